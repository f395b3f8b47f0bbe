/** Looks for what keeps a program from working as a service of the cluster while it runs. People learn it from `hotspare status`. */
import { sleep, type Clock } from "../../../shared/clock.ts";
import { misnamedIn, outerLinks } from "../data/folder-files.ts";
import { askProgram } from "./ask-program.ts";
import type { ProgramHealth } from "./program-health.ts";
import { endWriterText, otherWriters, type OtherWriter } from "./other-writers.ts";
import { openTransactionOf, problemOfDatabase, processesBelow } from "./program-problem.ts";
import type { ProgramProcess } from "./program-process.ts";
import { HANGS, OPEN_TRANSACTION } from "../../../shared/wire/program-report.ts";

export interface DiagnoseOptions {
  readonly pool: string;
  readonly program: Pick<ProgramProcess, "pid" | "port">;
  readonly folder: {
    readonly path: string;
    readonly hasDatabase: boolean;
    readonly files: ReadonlyMap<string, string>;
  };
  /** Requests that the program has not answered, the oldest first. */
  readonly requests: ReadonlySet<unknown>;
  readonly health: Pick<ProgramHealth, "found" | "remarked" | "answers">;
  readonly clock: Clock;
}

const LOOK_MS = 2000;
const LATER_MS = 30_000;
const TRANSACTION_LOOK_MS = 4000;
const TRANSACTION_LOOKS = 3;
/** A long request, such as an import, may need its transaction. */
const LOOKS_BESIDE_REQUEST = 7;
/** The longest request of many is served within this time. */
const SILENT_MS = 10_000;
/** A program may ignore the path of the host, and work on a long request or two. */
const MANY_REQUESTS = 3;
/** For the host's own request. */
const ANSWER_MS = 5000;

/** Returns when the signal is aborted. */
export async function diagnoseProgram(options: DiagnoseOptions, signal: AbortSignal): Promise<void> {
  await Promise.all([
    findDatabases(options, signal),
    findSilence(options, signal),
    findTransaction(options, signal),
    findLinks(options, signal),
    findMisnamed(options, signal),
  ]);
}

/** Looks for databases that the program keeps elsewhere, and for other writers: often until it has one in its folder, and then now and then. */
async function findDatabases({ program, folder, health, clock }: DiagnoseOptions, signal: AbortSignal): Promise<void> {
  // Looking at all processes takes milliseconds, and a harmful one is usually older than the program.
  let looksAtOthers = true;
  for (let restMs = LOOK_MS; !signal.aborted;) {
    await sleep(clock, restMs, signal).catch(() => undefined);
    restMs = folder.hasDatabase ? LATER_MS : LOOK_MS;
    if (signal.aborted) return;
    const others: readonly OtherWriter[] =
      looksAtOthers && folder.hasDatabase ? otherWriters(folder.path, processesBelow(program.pid)) : [];
    const harmful = others.find(({ isHarmful }) => isHarmful);
    looksAtOthers = harmful !== undefined || !folder.hasDatabase;
    const problem = harmful ? endWriterText(harmful) : problemOfDatabase(program.pid, folder.path, folder.hasDatabase);
    if (problem !== null) health.found(problem, 2 * restMs);
  }
}

/** Only a remark, because each machine may have what a link leads to. */
async function findLinks({ folder, health, clock }: DiagnoseOptions, signal: AbortSignal): Promise<void> {
  while (!signal.aborted) {
    await sleep(clock, LOOK_MS, signal).catch(() => undefined);
    const [found] = signal.aborted ? [] : outerLinks(folder.path, folder.files);
    if (found === undefined) continue;
    const text = `${found[0]} is a link to ${found[1]}. Other hosts get only the link, so a takeover leaves behind what the program writes there. If it does, move that into the folder, or mount it there`;
    return health.remarked(text, "the pool has only a link");
  }
}

/** Such names come from old archives, and from programs that work in Latin-1. */
async function findMisnamed({ folder, health, clock }: DiagnoseOptions, signal: AbortSignal): Promise<void> {
  for (let restMs = LOOK_MS; !signal.aborted; restMs = LATER_MS) {
    await sleep(clock, restMs, signal).catch(() => undefined);
    const found = signal.aborted ? null : misnamedIn(folder.path);
    if (found === null) continue;
    const text = `the name of ${found} is not UTF-8, so the pool does not have it, and the next start of the program will miss it. Rename all such files now, for example with convmv -f latin1 -t utf8 -r --notest`;
    return health.remarked(text, "the pool cannot take a file");
  }
}

/** After a `begin` without its end, the program answers writes that it never commits. */
async function findTransaction(
  { program, requests, health, clock }: DiagnoseOptions,
  signal: AbortSignal,
): Promise<void> {
  let before = new Set<unknown>();
  for (let looks = 0; !signal.aborted;) {
    await sleep(clock, TRANSACTION_LOOK_MS, signal).catch(() => undefined);
    // A new request may have a transaction of its own. An old one may never get its answer, and must not hide one for ever.
    const hasNew = !before.isSupersetOf(requests);
    before = new Set(requests);
    if (signal.aborted || hasNew) continue;
    const file = openTransactionOf(program.pid);
    looks = file === null ? 0 : looks + 1;
    if (looks < (requests.size === 0 ? TRANSACTION_LOOKS : LOOKS_BESIDE_REQUEST)) continue;
    const where = requests.size === 0 ? "outside of any request" : "beside a request that it has not answered";
    const problem = `${OPEN_TRANSACTION} in ${file}, ${where}. What it writes there is lost unless it commits: is a rollback missing after an error?`;
    health.found(problem, 2 * TRANSACTION_LOOK_MS);
  }
}

/** A program may work on one request for minutes, and still answer others. One that hangs does not even answer the host. */
async function findSilence(
  { pool, program, requests, health, clock }: DiagnoseOptions,
  signal: AbortSignal,
): Promise<void> {
  let [oldest, sinceMs, answers] = [undefined as unknown, 0, 0];
  while (!signal.aborted) {
    await sleep(clock, LOOK_MS, signal).catch(() => undefined);
    const [first] = requests;
    const nowMs = clock.monotonicMs();
    if (first !== oldest) [oldest, sinceMs, answers] = [first, nowMs, health.answers];
    if (first === undefined || nowMs - sinceMs < SILENT_MS || signal.aborted) continue;
    const answer = await askProgram({ port: program.port, limitMs: ANSWER_MS, clock });
    const isStuck = answer === "runtime" && requests.size >= MANY_REQUESTS && health.answers === answers;
    if (answer !== "silent" && answer !== "busy" && !isStuck) continue;
    const seconds = Math.round((clock.monotonicMs() - sinceMs) / 1000);
    const problem = `${HANGS}: it runs, but has answered nobody for ${seconds - (seconds % 10)} s. Its requests wait. \`hotspare switchover --pool ${pool}\` lets it start on another host, which answers them`;
    health.found(problem, 2 * (LOOK_MS + ANSWER_MS));
  }
}
