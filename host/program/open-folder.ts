/** Puts the data of a pool into the folder of its program, before the program starts. */
import { existsSync } from "node:fs";
import type { FastifyBaseLogger } from "fastify";
import { sleep, type Clock } from "../../shared/clock.ts";
import { HotspareError, isHotspareError } from "../../shared/errors.ts";
import type { NodeId } from "../../shared/ids.ts";
import { accessProblem } from "../../shared/vault/access-problem.ts";
import type { PoolAccess } from "../commit/pool-access.ts";
import type { Db, Row } from "../store/sqlite/db.ts";
import type { LeftFolder } from "./data/left-folder.ts";
import type { Neighbours } from "./data/neighbours.ts";
import { ProgramFolder } from "./data/program-folder.ts";
import { asideData, foreignData, movedData, olderData, rescuedData, restoredData, takenData } from "./data-news.ts";
import { editOf } from "./data/folder-edit.ts";
import { filesBelow } from "./data/folder-files.ts";
import { isOfVault } from "./program-end.ts";
import type { ProgramHealth } from "./process/program-health.ts";
import { beforeReplacing } from "./process/other-writers.ts";
import { endProgramsOn } from "./process/program-process.ts";
import { publishProgram, type PublishOptions } from "./publish-program.ts";
import type { PublishedFolder } from "./data/published-folder.ts";
import { isDamaged } from "./data/write-ahead-log.ts";
import { FILE_BLOCK_BYTES, filesOf, versionOf } from "./tables/program-tables.ts";

interface Following {
  readonly access: PoolAccess;
  readonly clock: Clock;
  /** The data as the pool has it. */
  readonly published: PublishedFolder;
}

export interface OpenFolderOptions extends Following {
  /** Folder with the program's data on this machine. */
  readonly data: string;
  readonly host: NodeId;
  readonly left: LeftFolder;
  readonly health: Pick<ProgramHealth, "noticed" | "isBack" | "stored">;
  readonly files: PublishOptions["files"];
  readonly log: Pick<FastifyBaseLogger, "warn">;
  readonly neighbours: Neighbours;
  /** Whether a later primary of this machine has the folder by now. */
  readonly isTaken: () => boolean;
}

const FOLLOW_BYTES = 4 * 1024 * 1024;

/** @throws {HotspareError} HS_VAULT_… if nobody can say whether this host has the newest data. */
export async function openFolder(options: OpenFolderOptions): Promise<ProgramFolder> {
  try {
    const folder = await openNewest(options);
    options.health.isBack();
    return folder;
  } catch (error) {
    // The first error says more than why nothing can be put back.
    await rescue(options, error).catch(() => undefined);
    throw error;
  }
}

/** Somebody may have deleted both the vault and the folder. Then this state is the last copy, and ends with this process. */
async function rescue({ access, data, published, left, health }: OpenFolderOptions, error: unknown): Promise<void> {
  const asked = async (): Promise<unknown> => access.read({ type: "linearizable" }, () => null).catch((cause) => cause);
  // A large file may be missing for another reason.
  if (!isOfVault(error) && !isOfVault(await asked())) return;
  const missing = await access.read({ type: "local" }, (db) => published.putBack(db, data));
  if (missing === null) return;
  left.enter();
  health.noticed(rescuedData(data, [...filesBelow(data, "")], missing));
}

async function openNewest(options: OpenFolderOptions): Promise<ProgramFolder> {
  const { access, data, published, left, health, neighbours } = options;
  // Another host of this machine may have the folder by now, also if this one was paused while it ended other programs.
  const follow = (): Promise<number | null> =>
    access.read({ type: "linearizable" }, (db) =>
      published.follow(db, Number.POSITIVE_INFINITY) ? versionOf(db) : null,
    );
  await followInParts(options, () => true);
  requireOwn(options);
  await endProgramsOn(data);
  let version = await follow();
  for (; version === null; version = await follow()) await published.fetch();
  const epoch = access.fence?.epoch ?? 0;
  if (version > 0 && (await isCopiedProject(options))) {
    published.own(data);
    left.enter();
  }
  const newer = version > 0 ? neighbours.changedSince(left, epoch) : [];
  const changed = await published.different(data, newer);
  let isOlder = false;
  if (version > 0 && left.isChanged(epoch)) {
    const rows = await access.read({ type: "local" }, filesOf);
    const known = rows.map((row) => String(row["path"]));
    const edit = editOf(data, { known, newer, changed });
    if (edit?.isEmptied) health.noticed(published.isOwn(data) ? restoredData(data, known) : movedData(data, known));
    else if (edit !== null && isEarlier(options, newer)) isOlder = true;
    else if (edit !== null) {
      const news = takenData(`${data}${edit.numbers}`, access);
      const folder = await takeEdited(options, rows);
      // Not before: while somebody has a database locked, or the vault is away, the host tries again.
      left.enter();
      if (folder !== null) {
        health.noticed(news);
        published.own(data);
        published.holds(data);
        return folder;
      }
    }
  }
  if (version > 0) beforeReplacing(data, options.log);
  requireOwn(options);
  if (version === 0) left.enter();
  if (version > 0) {
    const isForeign = !published.isOwn(data) && !neighbours.haveServed;
    const aside = left.refill(() => published.moveTo(data, isOlder ? [...filesBelow(data, "")] : changed));
    if (aside !== null && isForeign) health.noticed(foreignData(data, aside));
    else if (aside !== null && isOlder) health.noticed(olderData(data, aside));
    else if (aside !== null && changed.length > 0) health.noticed(asideData({ data, aside, changed }, options.host));
  } else if (!existsSync(data))
    throw new Error(
      accessProblem(data) ?? `there is no folder ${data}. Create it, with the data of the program if it has any`,
    );
  else published.own(data);
  published.holds(data);
  return new ProgramFolder(data, version > 0);
}

function requireOwn({ access, isTaken }: OpenFolderOptions): void {
  if (isTaken()) throw new HotspareError("HS_NOT_PRIMARY", { pool: access.id });
}

/** A folder of the pool that is back counts as old until somebody changes a file in it: a mere query touches the folder. */
const isEarlier = ({ data, left, published }: OpenFolderOptions, newer: readonly string[]): boolean =>
  !left.isTouched || (newer.length === 0 && left.isExchanged && published.hasHad(data));

/** A copy of the whole project has new files with the content that this host has left. Nobody has changed anything there. */
async function isCopiedProject({ access, data, published, left }: OpenFolderOptions): Promise<boolean> {
  if (left.epoch === 0 || !existsSync(data) || published.isOwn(data)) return false;
  const known = (await access.read({ type: "local" }, filesOf)).map((row) => String(row["path"]));
  const present = new Set(filesBelow(data, ""));
  if (present.size !== known.length || !known.every((name) => present.has(name))) return false;
  const files = known.filter((name) => !name.endsWith("/"));
  return (await published.different(data, files)).length === 0;
}

/**
 * Publishes the folder before the program starts. New code and a change by hand often come together, and a start that fails
 * is undone. Returns `null` as `openEdited` does.
 */
async function takeEdited(options: OpenFolderOptions, known: readonly Row[]): Promise<ProgramFolder | null> {
  const { access, files, data, health } = options;
  const folder = openEdited(data, known);
  if (folder === null) return null;
  try {
    await publishProgram({ access, folder, files, onStored: health.stored }, { answers: [], unanswered: [] });
    return folder;
  } catch (error) {
    folder.close();
    if (isOfVault(error) || (isHotspareError(error) && error.retry)) throw error;
    // Such as a file that this host may not read. The next record fails in the same way, and then the host names the file.
    return openEdited(data, known);
  }
}

/** Returns `null` if a database there is damaged. Then the files of people are kept, and the pool has its own data. */
function openEdited(data: string, known: readonly Row[]): ProgramFolder | null {
  const namesOf = (rows: readonly Row[]): readonly string[] => rows.map((row) => String(row["path"]));
  const plain = known.filter((row) => row["block_bytes"] === FILE_BLOCK_BYTES);
  try {
    return new ProgramFolder(data, false, namesOf(known), namesOf(plain));
  } catch (error) {
    if (isDamaged(error)) return null;
    throw error;
  }
}

/** In parts, because the host answers nobody while it writes one. */
export async function followInParts({ access, clock, published }: Following, isWanted: () => boolean): Promise<void> {
  const follow = (db: Db): boolean => !isWanted() || published.follow(db, FOLLOW_BYTES);
  while (!(await access.read({ type: "local" }, follow))) {
    await published.fetch();
    await sleep(clock, 0);
  }
}
