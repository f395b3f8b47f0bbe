/** Waits after a takeover until the pool's program answers. Its host serves before that, but clients still wait. */
import { sleep } from "../../../shared/clock.ts";
import { maintenanceAt } from "../../../shared/formats/revisions/decisions.ts";
import type { PoolId } from "../../../shared/ids.ts";
import { brokenProgram, failureCount } from "../../../shared/wire/program-report.ts";
import type { FenceMessage } from "../../../shared/wire/reports.ts";
import {
  findServing,
  poolEntryIn,
  poolEntryAt,
  type ClusterClient,
  type ClusterSnapshot,
} from "../cluster/cluster-client.ts";

export interface FirstAnswer {
  /** How long clients waited for it. */
  readonly waitedMs: number;
  /** Why there is none; `null`: the program answers. */
  readonly failure: string | null;
}

type Term = Pick<FenceMessage, "owner" | "epoch">;

const WHY_MOVED = "hotspare events says why";
const LOOK_MS = 100;
/** A program that starts may be silent for as long as a host that publishes schema entries. */
const QUIET_MS = 300_000;
/** Longer than a host takes to find that a program hangs. */
const FIRST_ANSWER_MS = 20_000;

/** @param term in which the host has taken the pool over. */
export async function awaitProgram(
  link: Pick<ClusterClient, "clock" | "config" | "snapshot">,
  pool: PoolId,
  term: Term,
): Promise<FirstAnswer> {
  const { clock, config } = link;
  const { run = null, park } = config.pools.find(({ id }) => id === pool) ?? {};
  if (run === null || park === undefined) return { waitedMs: 0, failure: null };
  const beganMs = clock.monotonicMs();
  let [servedMs, spokeMs, listenedMs, failedMs] = [0, 0, 0, Number.POSITIVE_INFINITY];
  let [said, problem]: [string, string | null] = ["", null];
  let oldFailures: number | null = null;
  for (;;) {
    // The command first asks only the new primary, because a silent host would lengthen the measured pause.
    // Later it asks all hosts, because a deposed primary may still report that it serves.
    const isEarly = clock.monotonicMs() - beganMs < config.takeover.timeoutMs;
    const own = isEarly ? await link.snapshot((id) => id === term.owner) : null;
    const snapshot = own !== null && findServing(own, pool) !== null ? own : await link.snapshot();
    const look = programAt(snapshot, pool, term, oldFailures);
    const failures = failureCount(poolEntryAt(snapshot, term.owner, pool));
    oldFailures ??= failures;
    const waitedMs = clock.monotonicMs() - beganMs;
    if (look.type === "answers") return { waitedMs, failure: null };
    if (look.type !== "listens") listenedMs = waitedMs;
    else if (look.problem !== null || waitedMs - listenedMs >= FIRST_ANSWER_MS)
      return { waitedMs, failure: `${term.owner} took it over, but ${look.problem ?? look.text}` };
    problem = look.problem ?? problem;
    if (look.type !== "unserved") servedMs = waitedMs;
    if (look.problem !== null) failedMs = Math.min(failedMs, waitedMs);
    if (look.text !== said) [said, spokeMs] = [look.text, waitedMs];
    const isOver =
      look.type === "moved" ||
      waitedMs - servedMs >= config.takeover.timeoutMs ||
      waitedMs - spokeMs >= QUIET_MS ||
      // Until then requests wait for somebody to repair it.
      waitedMs - failedMs >= park.waitMs;
    const why = problem === null ? "" : `: ${problem}`;
    // At other times that host would hand the pool on now.
    if (look.type === "waits" && failures > oldFailures && maintenanceAt(snapshot.decisions, clock.wallMs()) !== null)
      return { waitedMs, failure: `${term.owner} took it over, but its program did not answer${why}` };
    if (look.type === "moved" && problem === null)
      return { waitedMs, failure: `${term.owner} took it over, and lost it again. ${look.text}; ${WHY_MOVED}` };
    if (isOver)
      return { waitedMs, failure: `${term.owner} took it over, but its program did not answer${why}. ${look.text}` };
    await sleep(clock, LOOK_MS);
  }
}

interface Look {
  /** `moved`: another host serves. `listens`: the program has requests, and has answered none. */
  readonly type: "answers" | "listens" | "waits" | "moved" | "unserved";
  /** What is wrong with the program; `null`: nothing is known. */
  readonly problem: string | null;
  /** For people: what happens now. */
  readonly text: string;
}

/** @param oldFailures how often the program had failed on that host before. Somebody may have repaired it since. */
function programAt(snapshot: ClusterSnapshot, pool: PoolId, { owner, epoch }: Term, oldFailures: number | null): Look {
  const serving = findServing(snapshot, pool);
  const entry = serving && poolEntryIn(serving.report, pool);
  const own = poolEntryAt(snapshot, owner, pool);
  const failure = failureCount(own) === oldFailures ? undefined : own?.program?.failed;
  const failed = own?.shortage ?? failure?.reason ?? null;
  if (serving === null || entry === null || (entry.fence?.epoch ?? 0) < epoch)
    return { type: "unserved", problem: null, text: "No host serves it now" };
  const { program } = entry;
  if (serving.host.id !== owner) {
    const isSilent = program !== undefined && program.state !== "answers";
    const broken = brokenProgram(entry);
    const but = `, but its program does not answer there yet${broken === null ? "" : `: ${broken}`}`;
    return { type: "moved", problem: failed, text: `${serving.host.id} serves it now${isSilent ? but : ""}` };
  }
  if (program?.owesFirstAnswer)
    return { type: "listens", problem: brokenProgram(entry), text: "its program has answered no request yet" };
  // An older host does not say.
  if (program === undefined || program.state === "answers") return { type: "answers", problem: null, text: "" };
  const said = program.output === undefined ? "" : `; its last output: ${program.output}`;
  return { type: "waits", problem: brokenProgram(entry), text: `${owner} still tries to start it${said}` };
}
