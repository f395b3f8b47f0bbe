/** Finds in the status and the events of a proxy what people have to know. Pure. */
import type { EndedDrill } from "../../shared/formats/drills/drill.ts";
import { asOutage, bad, MAX_NAMED, namesOf, OUTAGE, type Finding } from "../status/findings/finding.ts";
import { findings } from "../status/findings/findings.ts";
import { asSeen, mayBeCutOff, UNDER_SYSTEMD } from "../status/findings/judged-view.ts";
import { stepsDuringWork, warnsOfServed } from "../status/findings/pool-findings.ts";
import { isWork } from "../../shared/wire/work.ts";
import { followsLoss, type ServedEvent } from "../core/change-events.ts";
import type { Notice } from "../core/notices/matter.ts";
import type { ProxyStatus } from "../status/proxy-status.ts";
import { causeText } from "../status/cause-text.ts";
import { drillText } from "../status/drill-text.ts";
import { spanText } from "../../shared/runtime/output/time-text.ts";

/** What passes sooner repaired itself. */
const BAD_MS = 60_000;
/** While all is served, a machine may restart after an upgrade. */
const WARN_MS = 300_000;
const MAX_ABOUT = 300;
const WAITING = "Requests wait for a while, then they fail with 503.";

/** Returns what needs a person on the page, and whether a host is taking over, which often ends it. */
export function noticesOf(
  status: ProxyStatus,
  startCommand = UNDER_SYSTEMD.startCommand,
): { readonly found: readonly Notice[]; readonly isMoving: boolean } {
  // People cannot learn from a message that no message reaches them.
  const all = findings({ ...status, untold: [] }, { ...UNDER_SYSTEMD, startCommand }).filter(
    ({ tone }) => tone !== "ok",
  );
  const moving = status.pools.filter(({ state }) => state === "taking-over");
  const working = moving.flatMap(({ id, trouble }) => (isWork(trouble) ? [{ id, work: trouble }] : []));
  const found = [...longWork(working).map(asOutage), ...all.filter(({ tone }) => tone !== "moving")].map(
    ({ tone, headline, detail, steps, kind }, rank): Notice => {
      const isBad = tone === "bad";
      const lastsMs = isBad ? BAD_MS : WARN_MS;
      const about = withoutCount(headline, status).slice(0, MAX_ABOUT);
      const seen = { headline: asSeen(headline, status), ...(mayBeCutOff(status) && { isCutOff: true }) };
      const notice = { about, ...seen, detail, steps, kind, isBad, rank, lastsMs };
      return warnsOfServed(headline) ? { ...notice, worsensTo: OUTAGE } : notice;
    },
  );
  return { found, isMoving: moving.length > working.length };
}

/** Many pools come back one by one, and each proxy counts them at another moment. For people it stays one matter. */
const withoutCount = (headline: string, { pools }: ProxyStatus): string =>
  headline.replace(/^(\S+), \S+ and \d+ others/, (names, first) =>
    pools.some(({ id }) => id === first) ? "Several pools" : names,
  );

/** Such a takeover is an outage of its own. The words for other outages would send people to restart the host that is at work. */
function longWork(pools: readonly { readonly id: string; readonly work: string }[]): readonly Finding[] {
  const [first] = pools;
  if (first === undefined || pools.length <= MAX_NAMED)
    return pools.map(({ id, work }) =>
      bad(`${id} waits for its next primary.`, `${work}. ${WAITING}`, ...stepsDuringWork(id)),
    );
  const detail = `For ${first.id}, ${first.work}. ${WAITING}`;
  return [bad(`${namesOf(pools)} wait for their next primaries.`, detail, ...stepsDuringWork("<pool>"))];
}

/** What people have to do after a takeover, by its cause. */
const AFTERWARDS: ReadonlyMap<string, string> = new Map([
  ["clock", ". Set the clock of that machine"],
  ["certificate", ". Replace the certificate of that machine"],
  ["storage", ". Look at the vault on that machine"],
]);

/**
 * Returns the notice of a takeover that nobody planned; `null`: it is none.
 * @param before the host that served the pool until then; absent: this proxy does not know it
 * @param lastEpoch in which that host served
 */
export function takeoverNotice(
  event: ServedEvent,
  before: string | undefined,
  lastEpoch = event.epoch - 1,
): Notice | null {
  if (!followsLoss(event)) return null;
  const { pool, host, epoch, phases } = event;
  // A host that stops hands its pools over.
  if (host === before || event.isResumed === true || phases.cause.startsWith("not serving")) return null;
  // In an epoch between them another host had the pool, and failed before it served.
  const failed =
    epoch > lastEpoch + 1 ? "another host, which had it in between," : (before ?? "the host that served it");
  const rest = AFTERWARDS.get(phases.cause) ?? ", and this takeover needs nothing from you";
  const reason = `The reason: ${causeText(phases.cause, failed)}.`;
  const outcome = `No acknowledged write is lost${rest}.`;
  const [opening, after] = [`${host} has taken `, ` over${before === undefined ? "" : ` from ${before}`}.`];
  return {
    about: `takeover of ${pool} in epoch ${epoch}`,
    headline: `${opening}${pool}${after}`,
    detail: `${reason} The takeover took ${spanText(phases.totalMs)}, and began epoch ${epoch}. ${outcome}`,
    gathered: { pool, before: opening, after, detail: `${reason} ${outcome}` },
    steps: [],
    isBad: false,
    lastsMs: 0,
  };
}

/** People learn the result of each drill: one that is left out again and again proves nothing. */
export const drillNotice = (drill: EndedDrill): Notice => ({
  about: `drill ${drill.id}`,
  ...drillText(drill),
  steps: [],
  isBad: false,
  lastsMs: 0,
});
