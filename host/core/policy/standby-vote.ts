/**
 * Decides a standby's vote on the owner of a fence, which replaces the votes of silent proxies. Pure.
 *
 * `down` needs two independent findings: this host's own probe of the owner fails, and the vault has not changed while
 * this host watched. So neither a network cut between the two hosts nor a slow share leads to `down` alone. A vote is
 * not binding and not stored. A wrong one costs at most a needless takeover: the journal decides who owns the pool.
 */
import { hangProblemOf, hangsAllowed } from "../../../shared/wire/eligibility.ts";
import type { RecordId } from "../../../shared/ids.ts";
import type { FenceRef } from "../../../shared/formats/journal/record.ts";
import type { Answer } from "../../../shared/wire/messages.ts";
import type { HostReport, PoolReport } from "../../../shared/wire/reports.ts";
import { isServing, roleOf } from "../replica/step.ts";
import type { ReplicaState } from "../replica/state.ts";
import { inactivityOf, type Inactivity, type VaultActivity } from "./vault-inactivity.ts";

type VoteAnswer = Answer<"vote">;

/** Facts that this host knows without asking others. */
export interface LocalEvidence {
  readonly pool: ReplicaState;
  readonly activity: VaultActivity;
  /** Its own write probe of the vault. */
  readonly probe: { readonly ok: boolean; readonly ageMs: number };
  readonly nowMs: number;
}

export interface VoteRules {
  /** Minimum time without a change in the vault. */
  readonly stillMs: number;
  /** Maximum age of the last tick of a main thread or executor. An older one counts as failed. */
  readonly hangMs: number;
  /** Maximum time without a successful write to the vault. */
  readonly storageMs: number;
}

/** Result of asking the owner. */
export type ProbeResult =
  | { readonly type: "report"; readonly report: HostReport }
  /** The owner did not answer. */
  | { readonly type: "failed"; readonly reason: string }
  /** The owner refused to answer this host, or the probe was not finished. */
  | { readonly type: "unclear"; readonly reason: string };

/** `ask`: the vote depends on the owner's answer. */
export type VoteDecision =
  | { readonly type: "answer"; readonly answer: VoteAnswer }
  | { readonly type: "ask"; readonly fence: FenceRef; readonly stillMs: number };

/** @param fence Id of the fence that the question is about; `null`: the proxy knows no fence. */
export function decideVote(fence: RecordId | null, evidence: LocalEvidence, rules: VoteRules): VoteDecision {
  const { pool, activity, nowMs } = evidence;
  if (isServing(pool)) return onOwnTerm(fence, pool);
  const unable = reasonToAbstain(fence, evidence, rules);
  if (unable !== null) return unsure(unable);
  const journal = inactivityOf(activity.journal, nowMs, rules.stillMs);
  if (journal.type === "moved") return withSign(alive("the journal grows", journal.stillMs), evidence);
  if (journal.type !== "still") return decideBehindJournal(journal, evidence, rules);
  const { newestFence } = pool;
  if (newestFence === null) return down("there is no fence, and the journal is empty", journal.stillMs);
  if (newestFence.owner === pool.settings.self) return onOwnFence(pool, journal.stillMs);
  return decideByOwnerStatus(newestFence, journal, evidence, rules);
}

/**
 * Returns the vote after the owner's answer. `evidence` must be newer than that answer, because the vault may have
 * changed meanwhile.
 */
export function finishVote(
  fence: RecordId | null,
  probed: ProbeResult,
  evidence: LocalEvidence,
  rules: VoteRules,
): VoteAnswer {
  const decision = decideVote(fence, evidence, rules);
  if (decision.type === "answer") return decision.answer;
  return conclude(decision, interpretReply(probed, decision.fence, evidence, rules), evidence, rules).answer;
}

/** Returns why this host cannot vote on that fence, or `null`. */
function reasonToAbstain(fence: RecordId | null, { pool, probe }: LocalEvidence, rules: VoteRules): string | null {
  const role = roleOf(pool);
  if (role !== "standby") return `it is ${role}`;
  if (pool.alarm !== null) return `it has an alarm: ${pool.alarm.code}`;
  if (!probe.ok || probe.ageMs > rules.stillMs) return "its write probe of the vault fails or is too old";
  const { newestFence } = pool;
  if ((newestFence?.id ?? null) === fence) return null;
  if (newestFence === null) return "it knows no fence";
  const known = `epoch ${newestFence.epoch} of ${newestFence.owner}`;
  return fence === null ? `a newer fence is known: ${known}` : `another fence is the newest that it knows: ${known}`;
}

function onOwnTerm(fence: RecordId | null, { phase }: ReplicaState): VoteDecision {
  const own = phase.type === "primary" ? phase.primary.fence : null;
  if (own !== null && own.id === fence) return alive("it serves", 0);
  return unsure(`a newer fence is known: epoch ${own?.epoch} of this host`);
}

/** This host owns the fence, so it needs no probe. */
function onOwnFence({ phase }: ReplicaState, stillMs: number): VoteDecision {
  const begins = phase.type === "standby" && phase.waitsForOrderUntilMs !== null;
  return begins ? unsure("it takes over by itself", stillMs) : down("it owns the fence and does not serve", stillMs);
}

/** A standby that never reaches the end of a busy journal proves no standstill, but still sees the owner's file change. */
function decideBehindJournal(journal: Inactivity, evidence: LocalEvidence, rules: VoteRules): VoteDecision {
  const { pool, activity, nowMs } = evidence;
  return isOfOwner(evidence) && inactivityOf(activity.ownerStatus, nowMs, rules.stillMs).type === "moved"
    ? withSign(alive(`the status file of ${pool.newestFence?.owner} changes`, 0), evidence)
    : unsure(watchedTooBriefly("the journal", journal, rules), journal.stillMs);
}

function decideByOwnerStatus(
  fence: FenceRef,
  journal: Inactivity,
  evidence: LocalEvidence,
  rules: VoteRules,
): VoteDecision {
  const { activity, nowMs } = evidence;
  const mark = inactivityOf(activity.ownerStatus, nowMs, rules.stillMs);
  const stillMs = Math.min(journal.stillMs, mark.stillMs);
  const file = `the status file of ${fence.owner}`;
  if (activity.ownerStatus === null || mark.type === "unseen") return unsure(`${file} cannot be read`);
  const { value } = activity.ownerStatus;
  if (mark.type === "moved" && value.bootId === fence.bootId && isOwnerRole(value.role)) {
    return withSign(alive(`${file} changes`, stillMs), evidence);
  }
  // The owner's file says that it does not serve, or that it was restarted. Then its answer decides.
  const idle = value.bootId !== fence.bootId || !isOwnerRole(value.role);
  const settled =
    mark.type === "still" || (idle && inactivityOf(activity.ownerBoot, nowMs, rules.stillMs).type === "still");
  return settled ? { type: "ask", fence, stillMs } : unsure(watchedTooBriefly(file, mark, rules), stillMs);
}

const isOwnerRole = (role: string | null): boolean => role === "primary" || role === "taking-over";

/**
 * Adds how long ago the owner was certainly at work. A host may find the last record of a dead primary seconds later, so
 * a change counts from the last look before it.
 */
function withSign({ answer: plain }: Answered, evidence: LocalEvidence): Answered {
  const { journal, ownerStatus } = evidence.activity;
  const signsMs = [journal, isOfOwner(evidence) ? ownerStatus : null].flatMap((span) => span?.otherMs ?? []);
  return { type: "answer", answer: { ...plain, signAgeMs: evidence.nowMs - Math.max(...signsMs) } };
}

/** Returns whether the status file is from the process that wrote the fence, and says that it has the pool. */
const isOfOwner = ({ pool, activity: { ownerStatus } }: LocalEvidence): boolean =>
  ownerStatus !== null && ownerStatus.value.bootId === pool.newestFence?.bootId && isOwnerRole(ownerStatus.value.role);

type OwnerState = {
  readonly type: "gone" | "idle" | "serves" | "unclear";
  readonly reason: string;
};

/** Interprets the owner's answer for that fence. */
function interpretReply(
  probed: ProbeResult,
  fence: FenceRef,
  { pool, activity }: LocalEvidence,
  rules: VoteRules,
): OwnerState {
  if (probed.type === "failed") return { type: "gone", reason: `it does not answer: ${probed.reason}` };
  if (probed.type === "unclear") return probed;
  const { bootId, mainTickAgeMs, probe, pools } = probed.report;
  const entry = pools.find((one) => one.pool === pool.settings.pool);
  const isOnMainThread = entry !== undefined && (entry.tickAgeMs ?? null) === null;
  if (mainTickAgeMs >= rules.hangMs * (isOnMainThread ? hangsAllowed(entry) : 1)) {
    return { type: "gone", reason: `its main thread has not ticked for ${Math.round(mainTickAgeMs)} ms` };
  }
  if (probe.ageMs >= rules.storageMs) {
    return { type: "gone", reason: `it could not write to the vault for ${Math.round(probe.ageMs)} ms` };
  }
  const hang = entry ? hangProblemOf(entry, rules.hangMs) : null;
  if (hang !== null) return { type: "gone", reason: hang };
  if (!entry || bootId !== activity.ownerBoot?.value) return { type: "unclear", reason: "it was just started" };
  return readEntry(entry, fence);
}

function readEntry({ serving, fence: known, role, takingOver }: PoolReport, fence: FenceRef): OwnerState {
  if (known !== null && known.epoch > fence.epoch) return { type: "unclear", reason: "it knows a newer fence" };
  if (serving && known?.id === fence.id) return { type: "serves", reason: "it answers that it serves" };
  if (serving) return { type: "unclear", reason: "it serves under another fence" };
  if (takingOver || role === "taking-over") return { type: "unclear", reason: "it is taking over" };
  return { type: "idle", reason: `it answers that it does not serve: ${role}` };
}

function conclude(
  { fence, stillMs }: VoteDecision & { type: "ask" },
  { type, reason }: OwnerState,
  { activity, nowMs }: LocalEvidence,
  rules: VoteRules,
): VoteDecision & { type: "answer" } {
  const finding = `${fence.owner}: ${reason}`;
  switch (type) {
    case "serves":
      return alive(finding, stillMs);
    case "idle":
      return down(finding, stillMs);
    case "unclear":
      return unsure(finding, stillMs);
    case "gone":
      // A process that still writes is alive, even if this host cannot reach it.
      if (inactivityOf(activity.ownerStatus, nowMs, rules.stillMs).type === "still") return down(finding, stillMs);
      return alive(`the status file of ${fence.owner} still changes, although ${reason}`, stillMs);
  }
}

const watchedTooBriefly = (what: string, { stillMs }: Inactivity, rules: VoteRules): string =>
  `it has seen no change in ${what} for ${Math.round(stillMs)} of ${rules.stillMs} ms`;

/** Maximum length of a reason in a message, in characters. A reason may quote others. */
const LONGEST_REASON = 500;

type Answered = VoteDecision & { readonly type: "answer" };
const answer = (verdict: VoteAnswer["verdict"], reason: string, stillMs: number): Answered => ({
  type: "answer",
  answer: { verdict, reason: reason.slice(0, LONGEST_REASON), stillMs },
});
const down = (reason: string, stillMs: number): Answered => answer("down", reason, stillMs);
const alive = (reason: string, stillMs: number): Answered => answer("alive", reason, stillMs);
const unsure = (reason: string, stillMs = 0): Answered => answer("unsure", reason, stillMs);
