/** Describes a pool for operators, from the hosts' reports: its primary, and the hosts that could take it over. Pure. */
import type { Config, Route } from "../../../shared/config/settings/config.ts";
import type { NodeId, PoolId } from "../../../shared/ids.ts";
import { hangProblemOf } from "../../../shared/wire/eligibility.ts";
import { brokenProgram, longStart } from "../../../shared/wire/program-report.ts";
import type { HostReport, PoolReport } from "../../../shared/wire/reports.ts";
import { isVaultAway } from "../../../shared/wire/vault-outage.ts";
import { poolDecisions } from "../../../shared/formats/revisions/decisions.ts";
import { exportedText, exportEntry, soleHostOf } from "../../../shared/formats/revisions/pool-decisions.ts";
import type { Candidate } from "../../../host/core/policy/rank-successors.ts";
import { findServing, poolEntryIn, type ClusterSnapshot } from "./cluster-client.ts";
import { rankHosts } from "./rank-hosts.ts";

export interface PoolRow {
  readonly pool: PoolId;
  readonly routes: readonly Route[];
  readonly app: string;
  /**
   * `hanging`: its thread on the primary hangs. `alone`: only one host may serve it. `exported`: no host may.
   * `inactive`: no host serves it now. The others are as in `hotspare status`.
   */
  readonly state: "serving" | Trouble["state"] | "alone" | "exported" | "inactive";
  readonly primary: NodeId | null;
  readonly epoch: number | null;
  readonly slot: number | null;
  /** Other hosts that could take it over now, best first. */
  readonly fit: readonly NodeId[];
  /** Other hosts that could not, and why. */
  readonly unfit: readonly { readonly host: NodeId; readonly reason: string }[];
  /** The only host that may serve it; `null`: it fails over. */
  readonly alone: string | null;
  /** Why no host serves it, by host, or who exported it; or the trouble of its primary. `null`: it is served. */
  readonly reason: string | null;
}

export function poolRows(config: Config, snapshot: ClusterSnapshot): readonly PoolRow[] {
  const decided = poolDecisions(snapshot.decisions);
  return config.pools.map(({ id: pool, routes, writtenApp: app }) => {
    const serving = findServing(snapshot, pool);
    const entry = serving && poolEntryIn(serving.report, pool);
    const primary = serving?.host.id ?? null;
    const trouble = serving && entry && troubleOf(serving.report, entry, config);
    const ranked = rankHosts(config, pool, { snapshot, except: primary });
    const [exported, alone] = [exportEntry(decided, pool), soleHostOf(decided, pool)];
    return {
      pool,
      routes,
      app,
      state: exported ? "exported" : (trouble?.state ?? stateOf(serving !== null, alone !== null)),
      primary,
      epoch: entry?.fence?.epoch ?? null,
      slot: entry?.slot ?? null,
      fit: ranked.filter(({ unfit }) => unfit === null).map(({ host }) => host),
      unfit: ranked.flatMap(({ host, unfit }) => (unfit === null ? [] : [{ host, reason: unfit }])),
      alone: alone?.host ?? null,
      reason: exported ? exportedText(exported) : serving === null ? rankedText(ranked) : (trouble?.reason ?? null),
    };
  });
}

const rankedText = (ranked: readonly Candidate[]): string =>
  ranked.map(({ host, unfit }) => `${host}: ${unfit ?? "it could"}`).join("; ");

interface Trouble {
  readonly state: "hanging" | "vault-unavailable" | "read-only" | "failing";
  readonly reason: string;
}

/** Returns why clients cannot write although a host serves the pool; `null`: they can. */
function troubleOf({ probe }: HostReport, entry: PoolReport, { health }: Config): Trouble | null {
  const reasons: readonly (readonly [Trouble["state"], string | null])[] = [
    ["hanging", hangProblemOf(entry, health.hangMs)],
    ["vault-unavailable", probe !== undefined && isVaultAway(probe) ? "it cannot write to the vault" : null],
    ["read-only", entry.writesRefused === undefined ? null : `it refuses writes: ${entry.writesRefused}`],
    ["failing", brokenProgram(entry) ?? longStart(entry)],
  ];
  return reasons.flatMap(([state, reason]) => (reason === null ? [] : [{ state, reason }]))[0] ?? null;
}

function stateOf(isServed: boolean, isAlone: boolean): PoolRow["state"] {
  if (!isServed) return "inactive";
  return isAlone ? "alone" : "serving";
}
