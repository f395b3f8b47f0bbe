/** Formats one takeover for people: its facts, and its steps in the order of time. */
import type { Vote } from "../../../shared/formats/journal/record.ts";
import { causeText } from "../../../proxy/status/cause-text.ts";
import { plainTable, type Cell } from "../terminal/plain-table.ts";
import { safeText } from "../terminal/safe-text.ts";
import { detectionMs, type PastTakeover } from "../vault-reader/takeover-history.ts";
import { formatClockTime, formatTime } from "../../../shared/runtime/output/time-text.ts";

/** Time by the clock of `who`; milliseconds since the first sign, which do not change if a clock is set. */
type Moment = readonly [time: Cell, ms: Cell, who: string, what: string];

/** For longer takeovers the time of day alone would mislead. */
const SAME_DAY_MS = 12 * 3_600_000;

export function takeoverText(takeover: PastTakeover): string {
  const { epoch, owner, slot, id, bootId, wallMs, schema, isVoid, givesUpFrom } = takeover;
  const facts = [
    ["when", formatTime(wallMs)],
    ["why", whyText(takeover)],
    ["deposed", deposedText(takeover)],
    ["fence", `slot ${slot}, id ${id}, boot ${bootId}`],
    ["schema", schema.join(", ") || "none"],
    ...(givesUpFrom === undefined ? [] : [["given up", `the changes of slots ${givesUpFrom} to ${slot - 1}`]]),
    ...receiptFacts(takeover),
  ];
  const lines = facts.map(([name = "", text = ""]) => `  ${name.padEnd(8)} ${safeText(text)}`);
  const head = `epoch ${epoch}: ${owner}${isVoid ? ", void: no write in it was acknowledged" : ""}`;
  const timeline = plainTable(["time", "ms", "who", "what"], momentsOf(takeover));
  return [head, ...lines, "", timeline].join("\n");
}

export function whyText({ reason, orderedBy, cause: word, deposed }: PastTakeover): string {
  const cause = causeText(word, deposed?.owner ?? "the primary");
  if (reason === "switchover") {
    if (orderedBy === null) return `named by the release: ${cause}`;
    // A command also orders takeovers; its cause says which command and by whom.
    return orderedBy === deposed?.owner ? `${orderedBy} handed over: ${cause}` : cause;
  }
  return orderedBy === null ? `${reason}: ${cause}` : `${reason} of ${orderedBy}: ${cause}`;
}

function deposedText({ deposed, previous }: PastTakeover): string {
  if (previous === null) return "none: this is the first term of the pool";
  return deposed ? `${deposed.owner}, epoch ${deposed.epoch}` : `the owner of the fence at slot ${previous.slot}`;
}

function receiptFacts(takeover: PastTakeover): readonly (readonly string[])[] {
  const { receipt } = takeover;
  if (receipt === null) return [["receipt", "none: no host served with this fence"]];
  const facts = [["void", voidTexts(takeover).join("; ") || "unknown"]];
  switch (receipt.type) {
    case "receipt": {
      const { slot, lsn, servedAtMs, version } = receipt.receipt;
      const serves = ["serves", `from slot ${slot}, LSN ${lsn}, since ${formatTime(servedAtMs)}`];
      return [serves, ...facts, ["receipt", `written by hotspare ${version}`]];
    }
    case "damaged":
      return [...facts, ["receipt", `damaged: ${receipt.reason}`]];
    case "missing":
      return [...facts, ["receipt", "missing: not written yet, or the primary ended before it could write it"]];
  }
}

function voidTexts({ receipt, deposedEnd, deposed }: PastTakeover): readonly string[] {
  const voidFences = receipt?.type === "receipt" ? receipt.receipt.voidFences : [];
  const texts = voidFences.map(({ owner, slot, epoch }) => `the fence of ${owner} at slot ${slot}, epoch ${epoch}`);
  if (deposedEnd?.type === "damaged")
    return [...texts, `the report of ${deposed?.owner} is damaged: ${deposedEnd.reason}`];
  const batch = deposedEnd?.type === "receipt" ? deposedEnd.receipt.batch : null;
  if (!batch) return texts;
  const perhaps = batch.fate === "void" ? "" : ", perhaps: it could not tell";
  return [...texts, `a batch of ${deposed?.owner} for slot ${batch.slot}, ${batch.commits} commits${perhaps}`];
}

// --- Steps in the order of time

function momentsOf(takeover: PastTakeover): readonly Moment[] {
  const votes = takeover.votes.toSorted((one, other) => (one.seenAtMs ?? Infinity) - (other.seenAtMs ?? Infinity) || 0);
  return [...votes.map(voteMoment), ...orderMoments(takeover), ...hostMoments(takeover), ...deposedMoments(takeover)];
}

function voteMoment({ by, verdict, standsFor, seenAtMs }: Vote): Moment {
  const who = standsFor === undefined ? by : `${by} for ${standsFor}`;
  const time = seenAtMs === undefined ? null : formatClockTime(seenAtMs);
  return [time, null, safeText(who), safeText(seenAtMs === undefined ? verdict : `first sign; ${verdict}`)];
}

/** Returns the steps before the order, by the clock of the node that gave it, if it reported the time of the first sign. */
function orderMoments({ phases = {}, orderedBy, votes }: PastTakeover): readonly Moment[] {
  const seenAtMs = votes.find(({ by, standsFor }) => by === orderedBy && standsFor === undefined)?.seenAtMs;
  let ms = 0;
  return Object.entries(phases).map(([step, tookMs]) => {
    ms += tookMs;
    const time = seenAtMs === undefined ? null : formatClockTime(seenAtMs + ms);
    return [time, Math.round(ms), safeText(orderedBy ?? ""), safeText(step)];
  });
}

function hostMoments(takeover: PastTakeover): readonly Moment[] {
  const { owner, slot, wallMs, orderedBy, receipt } = takeover;
  const beforeMs = detectionMs(takeover);
  const at = (ms: number, what: string): Moment => [
    formatClockTime(wallMs + ms),
    Math.round(beforeMs + ms),
    owner,
    what,
  ];
  const began = at(0, orderedBy === null ? "begins the takeover by itself" : "receives the order");
  if (receipt?.type !== "receipt") return [began];
  const { phases, replayed, lsn } = receipt.receipt;
  const steps = [
    [phases.verify, "has verified the journal"],
    [phases.fence, `has written the fence at slot ${slot}`],
    [phases.confirm, "has checked that the fence is the newest"],
    [phases.apply, replayed === 0 ? "has no records to replay" : `has replayed ${replayed} records`],
    [phases.open, `serves, from LSN ${lsn}`],
  ] as const;
  let ms = 0;
  return [began, ...steps.map(([tookMs, what]) => at((ms += tookMs), what))];
}

/** The deposed host often reports much later, when it was paused or isolated. */
function deposedMoments({ deposed, deposedEnd, wallMs }: PastTakeover): readonly Moment[] {
  if (!deposed || deposedEnd?.type !== "receipt") return [];
  const { endedAtMs, reason } = deposedEnd.receipt;
  const time = Math.abs(endedAtMs - wallMs) < SAME_DAY_MS ? formatClockTime(endedAtMs) : formatTime(endedAtMs);
  return [[time, null, deposed.owner, safeText(`ends: ${reason}`)]];
}
