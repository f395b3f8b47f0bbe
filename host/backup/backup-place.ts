/**
 * Marks a place for backups as this cluster's, and remembers the mark in the vault. An unmounted disk is an empty folder:
 * without the mark, backups would go there and fill the wrong disk. Nor may two clusters mix theirs.
 */
import { Type, type Static } from "typebox";
import { Check } from "typebox/schema";
import { sha256 } from "../../shared/hash.ts";
import { HotspareError, isHotspareError } from "../../shared/errors.ts";
import { randomId, type RecordId } from "../../shared/ids.ts";
import type { Random } from "../../shared/random.ts";
import { backupPlaceName, type VaultName } from "../../shared/vault/layout.ts";
import type { Vault } from "../../shared/vault/vault.ts";
import { placeFileName } from "./backup-names.ts";
import { createFile } from "./backup-source.ts";
import { placeText } from "../../shared/vault/place-text.ts";

const Mark = Type.Object({
  /** Absent: no. */
  isEncrypted: Type.Optional(Type.Boolean()),
  format: Type.Literal(1),
  cluster: Type.String(),
  id: Type.String({ pattern: "^[0-9a-f]{32}$" }),
});
type Mark = Static<typeof Mark>;

const MAX_BYTES = 4096;
const OTHER_BACKUPS = "it has other backups than before. Is the right disk mounted, and do all hosts share it?";

export interface PlaceOptions {
  readonly vault: Vault;
  readonly backup: Vault;
  readonly to: string;
  readonly cluster: string;
  readonly isEncrypted: boolean;
  readonly random: Random;
}

/** @throws {HotspareError} HS_BACKUP_UNUSABLE if it is not mounted, or has the backups of another cluster; errors of both places */
export async function claimPlace({ vault, backup, to, cluster, isEncrypted, random }: PlaceOptions): Promise<void> {
  const remembered = backupPlaceName(sha256(to));
  const [known, found] = [await readMark(vault, remembered), await readMark(backup, placeFileName)];
  if (found !== null && found.cluster !== cluster)
    throw unusable(to, `it has the backups of cluster ${found.cluster}. Name another folder or prefix`);
  // Nothing is ever written in clear beside encrypted files, or the other way round.
  if (found !== null && (found.isEncrypted ?? false) !== isEncrypted)
    throw unusable(
      to,
      isEncrypted
        ? "its backups are not encrypted. Name another folder or prefix for encrypted ones"
        : "its backups are encrypted. Name their key with backup[].key",
    );
  if (found !== null && known?.id === found.id) return;
  if (known !== null)
    throw unusable(
      to,
      found === null
        ? "the backups that were there are gone, as this machine sees it. Is the disk mounted, and do all hosts share it? If they were deleted on purpose, name another folder or prefix"
        : OTHER_BACKUPS,
    );
  const mark: Mark = found ?? {
    format: 1,
    cluster,
    id: randomId<RecordId>(random),
    ...(isEncrypted && { isEncrypted }),
  };
  const bytes = Buffer.from(`${JSON.stringify(mark)}\n`);
  if (found === null)
    await createFile(backup, placeFileName, bytes).catch((error: unknown) => {
      const isMissing = isHotspareError(error) && error.code === "HS_VAULT_MISSING";
      throw isMissing ? unusable(to, "there is no such folder. Create it, or mount its disk") : error;
    });
  // Another host may have marked the place at the same time.
  const settled = (await readMark(backup, placeFileName)) ?? mark;
  await createFile(vault, remembered, Buffer.from(`${JSON.stringify(settled)}\n`));
  // Or it has marked a folder of the same name on its own machine.
  if (((await readMark(vault, remembered)) ?? settled).id !== settled.id) throw unusable(to, OTHER_BACKUPS);
}

/** Returns whose backups are there; `null`: there are none. @throws {HotspareError} HS_VAULT_IO */
export const readPlaceMark = (backup: Pick<Vault, "get">): Promise<Mark | null> => readMark(backup, placeFileName);

async function readMark(place: Pick<Vault, "get">, name: VaultName): Promise<Mark | null> {
  const bytes = await place.get(name, { offset: 0, maxBytes: MAX_BYTES });
  try {
    const mark: unknown = JSON.parse(bytes?.toString("utf8") ?? "null");
    return Check(Mark, mark) ? mark : null;
  } catch {
    return null;
  }
}

const unusable = (to: string, reason: string): HotspareError =>
  new HotspareError("HS_BACKUP_UNUSABLE", { place: placeText(to), reason });
