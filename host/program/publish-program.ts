/** Writes a record of a program into its pool: what has changed in its folder, with the answers that rest on it. */
import type { PoolFiles } from "../app/files/pool-files.ts";
import type { PoolAccess } from "../commit/pool-access.ts";
import type { Db } from "../store/sqlite/db.ts";
import type { Commit } from "../store/store.ts";
import type { GateRecord } from "./answer-gate.ts";
import { changedPieces, type ChangedPiece, type PieceOptions } from "./data/changed-pieces.ts";
import { ChangeExtent } from "./data/change-extent.ts";
import type { ChangedFile, readFile } from "./data/folder-files.ts";
import type { ProgramFolder } from "./data/program-folder.ts";
import { filesAnew } from "./tables/program-parts.ts";
import { completeVersion, versionOf, writeTo } from "./tables/program-tables.ts";
import { deleteIncomplete, hasIncomplete, replaceBlocks } from "./tables/replaced-blocks.ts";
import { storeAnswer, storeUnanswered, type StoredAnswer } from "./tables/stored-answers.ts";

export interface PublishOptions {
  readonly access: PoolAccess;
  readonly folder: ProgramFolder;
  /** Has the ordinary files while the program runs. */
  readonly read?: typeof readFile;
  /** For large files. */
  readonly files: Pick<PoolFiles, "store" | "refer">;
  readonly onStored: (bytes: number, mostBytes: number) => void;
}

/** Blocks in one commit, as bytes before compression. The host answers nobody while it makes one. */
const COMMIT_BYTES = 2 * 1024 * 1024;
/** Objects of the vault to which one commit refers. More would take so long that the first ones expire. */
const COMMIT_PARTS = 16;
/** Answers in one commit. Of further ones the pool only knows that there was one. */
const ANSWER_BYTES = 4 * 1024 * 1024;

/** Returns whether the vault has got parts of large files. */
export async function publishProgram(
  options: PublishOptions,
  { answers, unanswered }: GateRecord<StoredAnswer>,
): Promise<boolean> {
  const { access, folder, onStored } = options;
  // At once: what the program writes from now on belongs to the next record.
  const changes = folder.changes(options.read);
  // A record that failed, here or on another host, has left some of the next version.
  while (await access.read({ type: "local" }, hasIncomplete)) await writeTo(access, deleteIncomplete);
  const { version, anew } = await access.read({ type: "local" }, (db) => ({
    version: versionOf(db) + 1,
    anew: filesAnew(db, changes.changed),
  }));
  const extent = new ChangeExtent();
  const changed = changes.changed.map((file) => extent.measured(file));
  const { rest, hasParts } = await writeAllButLast({ ...options, anew }, changed, version);
  const deletedFiles = changes.deleted.filter((path) => !path.endsWith("/")).length;
  const origin = {
    request: requestsText(answers, unanswered.length),
    extent: await access.read({ type: "local" }, (db) => extent.of(db, deletedFiles)),
  };
  const write = (db: Db, commit: Commit): void => {
    for (const piece of rest) piece.write(db, version);
    completeVersion(db, version, changes);
    let bytes = 0;
    for (const { key, answer } of answers) {
      bytes += answer.body.length;
      storeAnswer(db, commit, key, { ...answer, isStored: answer.isStored && bytes <= ANSWER_BYTES });
    }
    for (const key of unanswered) storeUnanswered(db, commit, key);
    replaceBlocks(db, commit, version, { ...changes, anew });
  };
  await writeTo(access, write, origin);
  changes.published();
  onStored(0, 0);
  if (folder.hasLongLog) folder.emptyLogs();
  return hasParts;
}

/** A record may have the changes of several requests. `null`: of none that may write. */
function requestsText(answers: GateRecord<StoredAnswer>["answers"], unanswered: number): string | null {
  const requests = [...new Set(answers.flatMap(({ answer: { request = [] } }) => request))];
  const all = unanswered === 0 ? requests : [...requests, "a request without an answer yet"];
  return all.length === 0 ? null : all.join(" or ");
}

/** Writes pieces that do not fit into the last commit. They count only together with it. */
async function writeAllButLast(
  options: PublishOptions & PieceOptions,
  changed: readonly ChangedFile[],
  version: number,
): Promise<{ readonly rest: readonly ChangedPiece[]; readonly hasParts: boolean }> {
  const { access, onStored } = options;
  const mostBytes = changed.reduce((sum, file) => sum + file.bytes, 0);
  let portion: ChangedPiece[] = [];
  let [bytes, parts, doneBytes] = [0, 0, 0];
  let hasParts = false;
  for (const file of changed)
    for await (const piece of changedPieces(file, options)) {
      if (bytes + piece.recordBytes > COMMIT_BYTES || parts === COMMIT_PARTS) {
        const full = portion;
        await writeTo(access, (db) => full.forEach((one) => one.write(db, version)));
        onStored(doneBytes, mostBytes);
        [portion, bytes, parts] = [[], 0, 0];
      }
      portion.push(piece);
      bytes += piece.recordBytes;
      parts += piece.isStored ? 1 : 0;
      hasParts ||= piece.isStored;
      doneBytes += piece.fileBytes;
    }
  return { rest: portion, hasParts };
}
