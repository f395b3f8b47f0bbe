/**
 * Makes the view of the cluster from the hosts' reports and the operators' decisions: for a proxy, and for a command when no
 * proxy answers. Each of the two adds what only it can know. Pure.
 */
import type { Config } from "../../shared/config/settings/config.ts";
import {
  exclusionReason,
  maintenanceAt,
  poolDecisions,
  type Decisions,
} from "../../shared/formats/revisions/decisions.ts";
import { exportEntry, soleHostOf } from "../../shared/formats/revisions/pool-decisions.ts";
import type { NodeId, PoolId } from "../../shared/ids.ts";
import { entryOf } from "../../shared/wire/pool-entry.ts";
import { brokenProgram, hasFailed, hopelessStart, likelyStart, longStart } from "../../shared/wire/program-report.ts";
import { releaseName, releaseOf } from "../../shared/wire/release-name.ts";
import type { HostReport, PoolReport } from "../../shared/wire/reports.ts";
import { EXPIRED, FENCE_REFUSED, hasExpired } from "../../shared/wire/eligibility.ts";
import { vaultOutage, vaultRemark } from "../../shared/wire/vault-outage.ts";
import { enteringText } from "../../shared/wire/work.ts";
import { backupStatus } from "./backup-status.ts";
import { reportedHost } from "./busy-workers.ts";
import { differingCode } from "./differing-code.ts";
import { knownVaultText } from "./known-vault.ts";
import { lostPools } from "./lost-pools.ts";
import { OF_HOST, OF_PRIMARY } from "./reported-fields.ts";
import type { PoolStatus, ProbeBody } from "./status-view.ts";

/** A signed report, or the part of it that a host tells anybody. */
interface Report extends Partial<Omit<HostReport, "probe" | "pools">> {
  readonly version: string;
  /** Older hosts tell it only in a signed report. */
  readonly probe?: (NonNullable<ProbeBody["vault"]> & { readonly latencyMs?: number }) | undefined;
  readonly pools: readonly (Omit<ProbeBody["pools"][number], "epoch"> &
    Partial<
      Pick<PoolReport, "work" | "fence" | "entriesMs" | "fenceRefused" | "code" | "isCodeOutdated" | "failedWrites">
    >)[];
}

export interface HeardHost {
  readonly id: NodeId;
  readonly health: string;
  readonly reason: string | null;
  /** Its last report; `null`: it has sent none. */
  readonly report: Report | null;
  /** The age of that report, and whether it is recent. */
  readonly ageMs: number;
  readonly isFresh: boolean;
}

/** `state`: the one that the pool has if its hosts report no problem. */
export type SeenPool = Pick<PoolStatus, "state" | "epoch" | "primary"> & { readonly id: PoolId };

export interface Heard {
  readonly config: Config;
  readonly decisions: Decisions;
  readonly hosts: readonly HeardHost[];
  readonly wallMs: number;
}

export function clusterView(heard: Heard, seen: readonly SeenPool[]) {
  const { config, decisions, hosts, wallMs } = heard;
  const current = hosts.filter(isCurrent);
  const reports = current.flatMap(({ report }) => report ?? []);
  const pools = seen.map((pool) => poolView(pool, heard));
  const copied = pools.filter(({ exported }) => exported === null).map(({ id }) => id);
  return {
    cluster: config.cluster,
    copyOf: config.copyOf,
    pools,
    hosts: hosts.map((host) => hostView(host, heard)),
    backups: backupStatus(config.backup, copied, reports),
    lostPools: lostPools(reports, pools),
    differingCode: [
      ...differingCode(
        current.flatMap(({ id, report }) => (report?.pools ?? []).map((pool) => ({ ...pool, host: id }))),
      ),
    ],
    maintenance: maintenanceAt(decisions, wallMs),
  };
}

/** Whether the host's last report says what is true now. */
export const isCurrent = ({ report, health, isFresh }: HeardHost): boolean =>
  report !== null && (health === "up" || isFresh);

function hostView(host: HeardHost, { config, decisions, wallMs }: Heard) {
  const { id, health, reason, report, isFresh } = host;
  const vault = vaultOf(host, wallMs);
  const isDown = health === "down";
  const { pools = [], duplicate } = report ?? {};
  // A verdict keeps its first reason, and a hung host first stops answering at its data address.
  const isHung = reason === "data-unreachable" && isFresh && (report?.mainTickAgeMs ?? 0) >= config.health.hangMs;
  // Its alarms may tell why it is down, but its work has ended.
  const lasting = isDown ? { pools: pools.map((pool) => ({ ...pool, work: undefined })) } : { pools, duplicate };
  const own = reportedHost(lasting, vault, config.health.hangMs);
  return {
    id,
    ...own,
    health,
    reason: isHung ? "hung" : reason,
    offline: exclusionReason(decisions, id),
    quarantined: isCurrent(host) && !isDown ? (report?.quarantined ?? null) : null,
    version: report?.version ?? null,
    release: report && releaseIn(report),
    configHash: report?.configHash ?? null,
    ...OF_HOST.from(report),
    // The host's secret may have been replaced since an older report.
    keys: isFresh ? (report?.keys ?? null) : null,
    certificates: isCurrent(host) ? (report?.certificates ?? []) : [],
    vault,
    hanging: isDown ? [] : own.hanging,
  };
}

/** Only a signed report has a hash. The second release was the first to tell anybody of its probe. */
const releaseIn = (report: Report): string =>
  report.configHash === undefined ? releaseName(report.version, report.probe !== undefined) : releaseOf(report);

/** Returns the host's last write to the vault, with its age as of now; `null`: unknown. */
const probeOf = ({ report, ageMs }: HeardHost) =>
  report?.probe === undefined ? null : { ...report.probe, ageMs: report.probe.ageMs + ageMs };

function vaultOf(host: HeardHost, wallMs: number) {
  const probe = probeOf(host);
  if (probe === null) return null;
  const { ok, latencyMs, ageMs } = probe;
  const remark = isCurrent(host) ? vaultRemark(probe, wallMs) : null;
  return { ok, ...(latencyMs !== undefined && { latencyMs }), ageMs, problem: remark && knownVaultText(remark) };
}

function poolView(seen: SeenPool, heard: Heard) {
  const { id, state, primary } = seen;
  // Reports of hosts that are down are out of date.
  const reports = heard.hosts.flatMap(({ id: host, report, health }) => {
    const entry = report === null || health === "down" ? null : entryOf(report.pools, id);
    return entry === null ? [] : [{ ...entry, host }];
  });
  const own = reports.find(({ host }) => host === primary);
  const entering = primary === null ? enteringText(reports) : null;
  const problem = writeProblem(seen, heard) ?? fenceProblem(seen, reports);
  // A host that rejects this proxy stays suspect for ever, and its last report would stand still.
  const unheard = heard.hosts.filter((host) => host.reason === "rejected" && !isCurrent(host)).map((host) => host.id);
  const standbys = reports.filter(
    ({ host, role }) => host !== primary && role === "standby" && !unheard.includes(host),
  );
  const broken = own === undefined ? null : (brokenProgram(own) ?? hopelessStart(own, standbys) ?? longStart(own));
  const decided = poolDecisions(heard.decisions);
  return {
    ...seen,
    state: entering === null ? (problem?.state ?? (broken === null ? state : "failing")) : "taking-over",
    slot: own?.slot ?? null,
    standbys: standbys.map(({ host, slot, lagMs, entriesMs, schemaProblem, program }) => {
      const start = program?.state === "answers" ? null : likelyStart(own?.program ?? null, host);
      return {
        host,
        slot,
        lagMs,
        // The time is that of an earlier trial, with rows that still suited the entries.
        ...(entriesMs !== undefined && schemaProblem === undefined && { entriesMs }),
        ...(start !== null && { startMs: start.ms }),
      };
    }),
    trouble:
      entering ?? problem?.trouble ?? (broken === null ? null : `${primary}: ${broken}${keptText(id, own, heard)}`),
    ...OF_PRIMARY.from(own),
    exported: exportEntry(decided, id),
    alone: soleHostOf(decided, id),
  };
}

/** At other times a host hands its pool on when the program has failed again and again. */
const keptText = (pool: string, own: Pick<PoolReport, "program"> | undefined, { decisions, wallMs }: Heard): string =>
  hasFailed(own ?? null) && maintenanceAt(decisions, wallMs) !== null
    ? `. During the maintenance no other host tries it by itself; hotspare switchover --pool ${pool} lets one do so`
    : "";

/**
 * Returns why nobody can write; `null`: somebody can. A primary without the vault answers reads of its own state, and no
 * writes. A pool without a primary waits for the vault if no host can write to it. `read-only`: the primary can write to
 * the vault, and yet refuses writes. A primary whose certificate has expired gets only what fits into open connections.
 */
function writeProblem({ id, state, primary }: SeenPool, { hosts, wallMs }: Heard) {
  if (state === "taking-over" || state === "exported") return null;
  // A host that waits for its vault serves no data address, so it counts as down, and yet it reports.
  const writing = hosts.filter(
    (host) => host.report !== null && (primary === null ? host.isFresh : host.id === primary),
  );
  // A host that does not tell of its probe counts as one that can write.
  const probed = writing.map((host) => ({ host: host.id, probe: probeOf(host) ?? { ok: true, ageMs: 0 } }));
  const outage = vaultOutage(probed, wallMs);
  if (outage !== null) return { state: "vault-unavailable", trouble: knownVaultText(outage) };
  const report = primary === null ? null : (writing[0]?.report ?? null);
  if (report !== null && hasExpired(report))
    return { state: "waiting", trouble: `${primary} cannot serve: ${EXPIRED}` };
  const refused = primary === null ? undefined : entryOf(writing[0]?.report?.pools ?? [], id)?.writesRefused;
  return refused === undefined ? null : { state: "read-only", trouble: `${primary} refuses writes: ${refused}` };
}

/** Hosts may write to the vault, but not to the journal of this pool. Then proxies order one takeover after the other in vain. */
function fenceProblem({ state, primary }: SeenPool, reports: readonly (Report["pools"][number] & { host: NodeId })[]) {
  if (primary !== null || state === "exported") return null;
  const refused = reports.filter(({ fenceRefused }) => fenceRefused !== undefined);
  const isHopeful = reports.some(({ role, fenceRefused }) => role === "taking-over" && fenceRefused === undefined);
  if (refused.length === 0 || isHopeful) return null;
  const hosts = refused.map(({ host }) => host).join(", ");
  return { state: "vault-unavailable", trouble: `${hosts} ${FENCE_REFUSED}: ${refused[0]?.fenceRefused}` };
}
