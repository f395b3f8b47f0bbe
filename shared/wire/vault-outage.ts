/** Tells people since when and why hosts cannot write to the vault, from their write probes. Pure. */
import type { HostReport } from "./reports.ts";

export interface ProbedHost {
  readonly host: string;
  /** `ageMs`: as of now. */
  readonly probe: Omit<HostReport["probe"], "latencyMs">;
}

/** A single write that fails or is late is no outage. */
const MIN_OUTAGE_MS = 1000;
/** A host that starts on a busy machine needs longer for its first write. */
const MIN_FIRST_OUTAGE_MS = 5000;
const MAX_START_MS = 30_000;

/** Ends the reason of a host that has its vault, and waits some seconds before its first write. */
export const ONLY_STARTS = "Nothing is to be done";

/** Returns the reason of a host that waits so long for a sign of another process with its id. */
export const looksForTwinText = (cause: string, host: string, waitMs: number): string =>
  `${cause}, so it looks for ${Math.round(waitMs / 1000)} s whether another ${host} runs. ${ONLY_STARTS}`;

/** In a bucket that wait is longer than the rest of a start. */
const announcedWaitMs = (reason = ""): number => Number(/ looks for (\d+) s whether /.exec(reason)?.[1] ?? 0) * 1000;

/** The reason of a host whose first look at its vault has not ended. */
export const NO_ANSWER = "it does not answer";

/** Describes the outage of the first of these hosts that knows its cause; `null`: there is none, or one of them can write. */
export function vaultOutage(hosts: readonly ProbedHost[], wallMs: number): string | null {
  const outages = hosts.map((host) => outageOf(host, wallMs));
  if (outages.includes(null)) return null;
  return outages[hosts.findIndex(({ probe }) => probe.reason !== NO_ANSWER)] ?? outages[0] ?? null;
}

/** Returns since when and why a host cannot write to the vault, as a remark on that host; `null`: it can. */
export const vaultRemark = (probe: ProbedHost["probe"], wallMs: number): string | null =>
  vaultOutage([{ host: "it", probe }], wallMs);

type ProbeState = Pick<HostReport["probe"], "ok" | "ageMs" | "untried" | "reason">;

/** Whether a host has not written only because it starts. A share that hangs meanwhile leaves the same reason, so this ends. */
export function isOnlyStarting({ ok, ageMs, untried = false, reason }: ProbeState): boolean {
  if (ok) return false;
  // A host begins to probe when it has loaded its applications. If its vault does not answer before, it gives a reason.
  const isLoading = untried && reason === undefined;
  if (isLoading || reason?.endsWith(ONLY_STARTS) === true) return ageMs < MAX_START_MS + announcedWaitMs(reason);
  return untried && ageMs < MIN_FIRST_OUTAGE_MS;
}

export const isVaultAway = (probe: ProbeState): boolean =>
  !probe.ok && probe.ageMs >= MIN_OUTAGE_MS && !isOnlyStarting(probe);

function outageOf({ host, probe }: ProbedHost, wallMs: number): string | null {
  if (!isVaultAway(probe)) return null;
  const { ageMs, reason = null } = probe;
  const since = new Date(wallMs - ageMs).toISOString();
  return `${host} has not written to the vault since ${since}${reason === null ? "" : `: ${reason}`}`;
}
