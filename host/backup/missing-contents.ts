/** Finds contents of files that the newest state of a pool uses and the vault lacks. Only the state knows them, so it is restored. */
import { mkdtempSync, rmSync } from "node:fs";
import { join } from "node:path";
import { entryUsing } from "../app/files/content-table.ts";
import { fileTables } from "../app/files/file-tables.ts";
import { findMissingObjects } from "../app/files/missing-objects.ts";
import { followHistory, type FollowOptions } from "./follow-history.ts";
import { partsAfter } from "../program/tables/program-parts.ts";
import { openStore } from "../store/sqlite-store.ts";
import type { Store } from "../store/store.ts";
import { HotspareError } from "../../shared/errors.ts";
import type { Sha256 } from "../../shared/ids.ts";
import { contentName } from "../../shared/vault/layout.ts";

interface Source extends Omit<FollowOptions, "folder" | "goal"> {
  /** The local folder below which the state is restored. */
  readonly temporary: string;
}

/** Number of contents whose file is named. Each takes a pass over all entries. */
const NAMED = 100;

/** @throws errors of the vault, and of the disk for temporary files */
export async function missingContents(source: Source): Promise<readonly HotspareError[]> {
  const first = await search(source);
  if (first.size === 0) return [];
  // A primary may have removed a content after the restore. A later state does not use that one.
  return [...(await search(source))].flatMap(([name, error]) => (first.has(name) ? [error] : []));
}

async function search(source: Source): Promise<ReadonlyMap<string, HotspareError>> {
  const folder = mkdtempSync(join(source.temporary, "hotspare-verify-"));
  try {
    const { file } = await followHistory({ ...source, folder, goal: null });
    return await missingInState(file, source);
  } finally {
    rmSync(folder, { recursive: true, force: true });
  }
}

/** Returns an error for each name that the restored state in `file` uses and the vault lacks. @throws errors of the vault */
export async function missingInState(file: string, source: Source): Promise<ReadonlyMap<string, HotspareError>> {
  const store = openStore({ file, pool: source.pool });
  return await missingIn(store, source).finally(() => store.close());
}

async function missingIn(store: Store, { vault, pool }: Source): Promise<ReadonlyMap<string, HotspareError>> {
  if (!store.schema.includes(fileTables.id)) return new Map();
  const { missing } = await findMissingObjects({ pool, vault: () => vault, read: (run) => store.read(run) });
  const ofServer = missing.length === 0 ? [] : store.read((db) => partsAfter(db, 0));
  const fileOf = (sha256: Sha256): string | null =>
    ofServer.find(({ content }) => content.sha256 === sha256)?.path ?? store.read((db) => entryUsing(db, sha256));
  return new Map(
    missing.map((object, index) => {
      const name = contentName(pool, object);
      const file = index < NAMED ? fileOf(object.sha256) : null;
      const reason = `it is missing${file === null ? "" : `, and belongs to the file ${JSON.stringify(file)}`}`;
      return [name, new HotspareError("HS_FILE_DAMAGED", { name, reason })];
    }),
  );
}
