/**
 * Asks the hosts themselves whether their code could take the pools over. Proxies learn that later, and not whether a host
 * still tries a new schema on a copy of its state.
 */
import { NO_DATA_YET } from "../../../../host/program/data/first-data.ts";
import type { Clock } from "../../../../shared/clock.ts";
import type { Config } from "../../../../shared/config/settings/config.ts";
import type { NodeSockets } from "../../../../shared/net/sockets.ts";
import { maxLagMsOf } from "../../../../shared/wire/eligibility.ts";
import { ProbeBody } from "../../../../proxy/status/status-view.ts";
import { askJson } from "../../cluster/ask-json.ts";

type PoolHealth = Pick<
  ProbeBody["pools"][number],
  "pool" | "role" | "serving" | "slot" | "lagMs" | "unfit" | "untried" | "program"
> & {
  /** Whether its host has written to the vault and read the end of the journal, as a primary wants it of its successor. */
  readonly isCurrent: boolean;
};

/** `never`: all hosts that follow a pool say that they cannot serve it, so its primary must not stop. */
export type Successors = "ready" | "later" | "never";

const TIMEOUT_MS = 1000;

/** Returns the hosts whose pools nobody can use, because their servers start, fail or listen on another port. */
export async function findUnanswered(
  { hosts }: Pick<Config, "hosts">,
  sockets: NodeSockets["control"],
  clock: Clock,
): Promise<readonly string[]> {
  const question = { path: "/health", sockets, clock, timeoutMs: TIMEOUT_MS };
  const all = hosts.map(async ({ id, control: address }) => {
    const { body } = await askJson({ ...question, address }, ProbeBody);
    const served = body?.pools.filter(({ serving }) => serving) ?? [];
    return served.length > 0 && served.every(isUnanswered) ? [id] : [];
  });
  return (await Promise.all(all)).flat();
}

/** Returns whether all hosts answer, and no standby has loaded code: an existing server reads its own only when it starts. */
export async function haveStandbysNoCode(
  { hosts, pools }: Pick<Config, "hosts" | "pools">,
  sockets: NodeSockets["control"],
  clock: Clock,
): Promise<boolean> {
  if (pools.some(({ run }) => run === null)) return false;
  const question = { path: "/health", sockets, clock, timeoutMs: TIMEOUT_MS };
  const answers = await Promise.all(hosts.map(({ control: address }) => askJson({ ...question, address }, ProbeBody)));
  // A server may start in advance, and an application may have been added since the start of `up`.
  return answers.every(({ body }) => body?.pools.every(({ serving, program }) => serving === (program !== undefined)));
}

const isUnanswered = ({ program }: Pick<PoolHealth, "program">): boolean =>
  program !== undefined && program.state !== "answers";

/** @param among the ids of the hosts that count as successors */
export async function findSuccessors(
  { hosts, vault }: Pick<Config, "hosts" | "vault">,
  among: readonly string[],
  sockets: NodeSockets["control"],
  clock: Clock,
): Promise<Successors> {
  const question = { path: "/health", sockets, clock, timeoutMs: TIMEOUT_MS };
  let isComplete = false;
  const maxLagMs = maxLagMsOf({ vault });
  const ask = async (): Promise<readonly PoolHealth[]> => {
    const answers = await Promise.all(
      hosts.map(({ control: address }) => askJson({ ...question, address }, ProbeBody)),
    );
    isComplete = answers.every(({ body }) => namesAllPools(body));
    return answers.flatMap(({ body }, at) => {
      const pools = body?.pools.filter(({ serving }) => serving || among.includes(hosts[at]?.id ?? "")) ?? [];
      return pools.map((pool) => ({ ...pool, isCurrent: body?.vault?.ok === true && pool.lagMs <= maxLagMs }));
    });
  };
  const before = await ask();
  const reports = await ask();
  return successorsIn(before, reports, isComplete);
}

/** A host that starts answers before it has opened its pools, and is no proof that a pool has only its primary. */
export const namesAllPools = (body: Pick<ProbeBody, "opening"> | null): boolean =>
  body !== null && body.opening === undefined;

/**
 * From the reports of all hosts about their pools. Standbys must have what the primary had `before`: while clients write,
 * they are always a little behind. A busy host may not answer in time, and nobody may conclude from its silence that
 * nothing needs a successor.
 */
export function successorsIn(
  before: readonly PoolHealth[],
  reports: readonly PoolHealth[],
  isComplete: boolean,
): Successors {
  const primaries = before.filter(({ serving }) => serving);
  const isKnown = (pool: string): boolean => primaries.some((primary) => primary.pool === pool);
  if (primaries.length === 0 || !reports.every(({ pool }) => isKnown(pool))) return "later";
  const all = primaries.map((primary) => successorsOf(primary, reports, isComplete));
  return all.find((found) => found === "never") ?? all.find((found) => found === "later") ?? "ready";
}

function successorsOf(primary: PoolHealth, reports: readonly PoolHealth[], isComplete: boolean): Successors {
  // Its clients wait in any case.
  if (isUnanswered(primary)) return "ready";
  const others = reports.filter(({ pool, serving }) => pool === primary.pool && !serving);
  const isReady = ({ role, unfit, untried, slot, isCurrent }: PoolHealth): boolean =>
    isCurrent && role === "standby" && unfit === null && untried === undefined && slot >= primary.slot;
  // A pool may have only one host. Or the others have just been started anew, and do not answer yet.
  if (others.length === 0) return isComplete ? "ready" : "later";
  if (others.some(isReady)) return "ready";
  const lacksFirstData = ({ unfit, slot }: PoolHealth): boolean =>
    slot < primary.slot && unfit?.includes(NO_DATA_YET) === true;
  return others.every((one) => one.role === "standby" && one.unfit !== null && !lacksFirstData(one))
    ? "never"
    : "later";
}
