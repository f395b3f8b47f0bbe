/**
 * Publishes databases in whose place a person has put other files while the program used them, and such that a person has
 * renamed. Call it when the program has ended: its next start would remove what the pool does not have.
 */
import { join } from "node:path";
import type { FastifyBaseLogger } from "fastify";
import { reasonOf } from "../../shared/errors.ts";
import type { AnswerGate } from "./answer-gate.ts";
import type { ProgramFolder } from "./data/program-folder.ts";
import type { PublishedFolder } from "./data/published-folder.ts";
import { hasUnusedLog } from "./data/write-ahead-log.ts";
import { refusedData, SAVES_WHOLE, renamedData, takenData } from "./data-news.ts";
import type { ProgramHealth } from "./process/program-health.ts";
import { publishProgram, type PublishOptions } from "./publish-program.ts";

interface ReplacedOptions extends Pick<PublishOptions, "access" | "files"> {
  readonly gate: Pick<AnswerGate<unknown>, "sent">;
  readonly published: Pick<PublishedFolder, "save">;
  /** Whether a later primary of this machine has the folder by now. */
  readonly isTaken: () => boolean;
  readonly log: Pick<FastifyBaseLogger, "error">;
}

/** Returns whether there was one. Then people know what has become of it. */
export async function publishReplaced(
  folder: ProgramFolder,
  health: ProgramHealth,
  { access, files, published, gate, isTaken, log }: ReplacedOptions,
): Promise<boolean> {
  if (folder.isGone) return false;
  const { foreign } = folder;
  try {
    // A program that commits nothing through SQLite may have saved the new file itself. Its request would take effect again.
    const unanswered = folder.replaced.some((name) => hasUnusedLog(join(folder.path, name))) ? gate.sent : [];
    const replaced = folder.openReplaced();
    const { renamed } = folder;
    if (replaced.length === 0 && renamed.size === 0) return false;
    const news = replaced.length === 0 ? renamedData(folder.path, renamed) : takenData(replaced.join(", "), access);
    await publishProgram({ access, folder, files, onStored: health.stored }, { answers: [], unanswered });
    health.noticed(unanswered.length === 0 ? news : `${news}${SAVES_WHOLE}`);
  } catch (error) {
    if (isTaken()) return false;
    const reason = reasonOf(error);
    log.error({ reason }, "the pool does not have the databases that somebody has replaced");
    const kept = published.save(folder.path, foreign);
    if (kept === null) return false;
    health.noticed(refusedData({ data: folder.path, aside: kept, changed: foreign }, reason));
  }
  return true;
}
