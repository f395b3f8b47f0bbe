/** Says what people have done to the folder of a program while the program used it. Call it when the program has ended. */
import { existsSync } from "node:fs";
import { join } from "node:path";
import { reasonOf } from "../../shared/errors.ts";
import type { Log } from "../../shared/log.ts";
import type { PoolAccess } from "../commit/pool-access.ts";
import type { ProgramFolder } from "./data/program-folder.ts";
import type { PublishedFolder } from "./data/published-folder.ts";
import { companionData, deletedData, keptData, undoneData, unreadableData, unsavedData } from "./data-news.ts";
import type { DeletedFiles } from "./data/deleted-files.ts";
import { allFiles, isDenied, unpublishedFiles, unseenFiles } from "./data/unseen-files.ts";
import type { ProgramHealth } from "./process/program-health.ts";

export interface FolderNews {
  readonly access: Pick<PoolAccess, "id">;
  readonly published: Pick<PublishedFolder, "save" | "saveCopies" | "version">;
  readonly health: Pick<ProgramHealth, "putsBack" | "noticed" | "alsoNoticed">;
  readonly deleted: DeletedFiles;
  /** Whether somebody has deleted or replaced a database that the program had open. */
  readonly isLost: boolean;
  /** The `mark` of the folder when a program started that has never answered; `null`: it has. */
  readonly startMark: string | null;
  /** Whether it has ended by itself, now or at its last start. A handover may also end a start that goes well. */
  readonly hasFailed: boolean;
  /** Why the host has ended the program; absent: it has not. */
  readonly cause?: string | undefined;
  readonly log: Pick<Log, "warn">;
}

export function reportFolder(folder: ProgramFolder, news: FolderNews): void {
  const keep = (save: typeof saveUnseen): void => {
    try {
      save(folder, news);
    } catch (error) {
      news.health.noticed(
        `the host cannot keep the files in ${folder.path} that the pool does not have: ${reasonOf(error)}`,
      );
    }
  };
  keep(saveUnseen);
  reportDatabases(folder, news);
  keep(saveCompanions);
}

function reportDatabases(folder: ProgramFolder, { access, published, health, deleted, isLost }: FolderNews): void {
  if (folder.overwritten !== null) {
    const moved = published.save(folder.path, folder.foreign);
    health.putsBack(keptData(join(folder.path, folder.overwritten), moved));
    return;
  }
  const lost = isLost && folder.lost !== null ? join(folder.path, folder.lost) : null;
  const gone = folder.isGone ? folder.path : lost !== null && !existsSync(lost) ? lost : null;
  if (gone !== null) health.putsBack(deletedData(gone, access, deleted.recent));
}

/** People bring a database together with its uploads. Nobody can tell those from what unanswered requests have left. */
function saveCompanions(folder: ProgramFolder, { published, health }: FolderNews): void {
  if (folder.lost === null && folder.overwritten === null) return;
  const names = unpublishedFiles(folder);
  const kept = published.save(folder.path, names);
  if (kept !== null) health.alsoNoticed(companionData(folder.path, names, kept));
}

/** The pool cannot take a file that this host may not read, and takes none before the program has answered. */
function saveUnseen(
  folder: ProgramFolder,
  { published, health, startMark, hasFailed, cause = "", log }: FolderNews,
): void {
  const { path, isPublished } = folder;
  const unseen = unseenFiles(folder);
  // Before the first record all files are unpublished, and the pool must not begin without them.
  const unpublished = isPublished ? unpublishedFiles(folder) : unseen;
  // `mv` and `install` let others read a file only when they have copied it, so the host may be able to by now.
  const wasDenied = (file: string): boolean => cause.includes("EACCES") && cause.includes(`'${file}'`);
  const denied = unpublished.find((name) => wasDenied(join(path, name)) || isDenied(join(path, name)));
  if (denied !== undefined)
    return health.noticed(unreadableData(path, denied, published.save(path, unpublished) ?? path));
  if (startMark === null) return;
  // The pool was about to take the whole folder. Only if it has no data yet does the next start leave that as it is.
  const names = isPublished ? unseen : published.version > 0 ? allFiles(path) : [];
  const kept = names.length === 0 ? null : published.saveCopies(path, names);
  if (kept !== null && (hasFailed || !isPublished))
    health.noticed(unsavedData(path, names, kept), "the pool does not take a change");
  // Usually the program's own half of a migration, of which a copy at each start would fill the disk.
  if (isPublished && folder.mark !== startMark)
    log.warn({ reason: undoneData(path) }, "the pool does not take a change");
}
