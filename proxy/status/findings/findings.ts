/**
 * What needs attention in the view of the cluster: the worst first, each with what to do about it. The page, notifications,
 * events and `hotspare doctor` show this list, and its first finding is the sentence at the top of the page. Pure.
 */
import type { ProxyStatus } from "../proxy-status.ts";
import { spanText } from "../../../shared/runtime/output/time-text.ts";
import { certificateFindings } from "./certificate-findings.ts";
import { asOutage, withEvents, type Finding } from "./finding.ts";
import { jobFindings } from "./job-findings.ts";
import { lostFindings, memberFindings, withoutVault } from "./vault-findings.ts";
import { awaitingOtherVault, differentConfigurations, nodeFindings, stillServing } from "./node-findings.ts";
import { clusterFindings } from "./cluster-findings.ts";
import { isActive, UNDER_SYSTEMD, type Around, type JudgedView } from "./judged-view.ts";
import type { PoolStatus } from "../status-view.ts";
import { clusterAddresses } from "../address-view.ts";
import { addressFindings } from "./address-findings.ts";
import {
  failing,
  refusingWrites,
  sealedByCopy,
  startingPrograms,
  takingOver,
  unserved,
  vaultAway,
  withoutSuccessor,
} from "./pool-findings.ts";
import { isServedElsewhere, partlyReached, unheardHosts, unheardPrimaries, worksUnheard } from "./reach-findings.ts";
import { silentHosts, silentProxies } from "./silent-findings.ts";

/** Proxies may need this long to agree. Until then a host that could take over is about to. */
const AGREEMENT_MS = 5000;

/** For the status of one proxy. Never empty: if nothing needs attention, the only finding says so. */
export function findings(status: ProxyStatus, around: Around = UNDER_SYSTEMD): readonly Finding[] {
  const pools = status.pools.map((pool) =>
    isAboutToMove(pool, status, around) ? { ...pool, state: "taking-over" } : pool,
  );
  const view = { ...status, pools, addresses: clusterAddresses(status, [status]) };
  const found = findingsOf(view, around);
  return found.length === 0 ? [well(view)] : found;
}

/** The one list of findings. */
export function findingsOf(view: JudgedView, around: Around): readonly Finding[] {
  const { causes, rejections, others } = certificateFindings(view, around);
  const unrouted = view.pools.filter((pool) => !isServedElsewhere(pool, view) && !worksUnheard(pool));
  // A machine that is cut off cannot tell which proxies run, and who has an address.
  const cutOff = unheardPrimaries(view);
  const reach = Map.groupBy(partlyReached(view).map(withEvents), ({ tone }) => tone);
  const [lost, moving] = [lostFindings(view), [...takingOver(view).map(withEvents), ...startingPrograms(view)]];
  const rest = [
    ...rejections,
    ...(moving.length > 0 ? [] : lost),
    ...memberFindings(view),
    ...(cutOff.length > 0 ? [] : addressFindings(view, around)).map(withEvents),
    ...withoutSuccessor(view, around),
    ...(reach.get("warn") ?? []),
    ...(cutOff.length > 0 ? [] : silentProxies(view, around)).map(withEvents),
    ...silentHosts(view, around).map(withEvents),
    ...jobFindings(view, around),
    ...nodeFindings(view),
    ...stillServing(view),
    ...others,
    ...withoutVault(view).map(withEvents),
    ...clusterFindings(view),
    ...awaitingOtherVault(view),
    ...differentConfigurations(view),
  ];
  return [
    ...vaultAway(view).map(withEvents).map(asOutage),
    ...refusingWrites(view).map(asOutage),
    ...failing(view).map(asOutage),
    ...sealedByCopy(view).map(asOutage),
    ...causes,
    ...(reach.get("bad") ?? []),
    ...cutOff.map(withEvents).map(asOutage),
    ...unserved({ ...view, pools: unrouted }, around, unheardHosts(view))
      .map(withEvents)
      .map(asOutage),
    // The pool that is being taken over may be the empty one in its place.
    ...(moving.length > 0 ? [...lost, ...moving] : []),
    // The first finding gives the page its colour, and a dead machine causes warnings beside the outage.
    ...rest.toSorted((one, other) => Number(other.tone === "bad") - Number(one.tone === "bad")),
  ];
}

function isAboutToMove({ id, state, next }: PoolStatus, { maintenance }: ProxyStatus, { waitingMs }: Around): boolean {
  const ms = waitingMs(id);
  return state === "waiting" && next !== null && maintenance === null && ms !== null && ms < AGREEMENT_MS;
}

function well({ pools, hosts, proxies }: JudgedView): Finding {
  const active = pools.filter(isActive);
  const [only] = active;
  if (only === undefined) {
    return { tone: "ok", headline: "There is no pool to serve.", detail: "", steps: [] };
  }
  const one = active.length === 1;
  return {
    tone: "ok",
    headline: one ? `${only.primary} serves ${only.id}.` : `All ${active.length} pools are served.`,
    detail:
      hosts.length < 2
        ? "There is no second host. If this one fails, requests wait until it is back."
        : `${nextText(active)} ${whenText(active, proxies.length)}. No acknowledged write would be lost.`,
    steps: [],
  };
}

/** Names the hosts where there are few answers. */
function nextText(pools: readonly PoolStatus[]): string {
  const [first] = pools;
  const isSame = pools.every(({ primary, next }) => primary === first?.primary && next === first.next);
  const able = (first?.able ?? []).join(" or ");
  if (pools.length === 1) return `If it failed now, ${able} would take over`;
  if (isSame) return `If ${first?.primary} failed now, ${able} would take over`;
  return "If a host failed now, others would take over";
}

/** A standby that has caught up is this far behind at most, also in a bucket with the default `poll`. */
const CAUGHT_UP_MS = 5000;
const QUICK_START_MS = 1000;
/** Each pool has a takeover of its own, and they share the processors. */
const FEW_POOLS = 8;

/** By the slowest pool. */
function whenText(pools: readonly PoolStatus[], proxies: number): string {
  const next = pools.flatMap((pool) => pool.standbys.filter(({ host }) => host === pool.next));
  const entriesMs = Math.max(0, ...next.map((standby) => standby.entriesMs ?? 0));
  if (entriesMs > 0) return `after about ${spanText(entriesMs)} for new schema entries`;
  const startMs = Math.max(0, ...next.map((standby) => standby.startMs ?? 0));
  if (startMs > QUICK_START_MS) return `after about ${spanText(startMs)} for the start of the server`;
  const most = Math.max(...[...Map.groupBy(pools, ({ primary }) => primary).values()].map(({ length }) => length));
  if (most > FEW_POOLS) return `up to ${most} pools, which may take half a minute or more on small machines`;
  if (next.some(({ lagMs }) => lagMs > CAUGHT_UP_MS)) return "after catching up with the journal";
  // One of two proxies is no majority, so it has to wait for the vote of a standby.
  return `within about a second${proxies === 2 ? ", or some seconds if a proxy fails with it" : ""}`;
}
