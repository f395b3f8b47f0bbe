/** Gives the doctor the findings that proxies have, too. It judges the view with what it has asked itself put in. Pure. */
import { reportedHost } from "../../../../proxy/status/busy-workers.ts";
import { certificateIn } from "../../../../proxy/status/findings/certificate-findings.ts";
import type { FindingLine } from "../../../../proxy/status/findings/finding-line.ts";
import { differingCode } from "../../../../proxy/status/differing-code.ts";
import { findingsOf } from "../../../../proxy/status/findings/findings.ts";
import { UNDER_SYSTEMD, type JudgedView } from "../../../../proxy/status/findings/judged-view.ts";
import { OF_HOST } from "../../../../proxy/status/reported-fields.ts";
import type { HostStatus, PoolStatus } from "../../../../proxy/status/status-view.ts";
import { maintenanceAt, poolDecisions } from "../../../../shared/formats/revisions/decisions.ts";
import { exportEntry, isSealedByCopy } from "../../../../shared/formats/revisions/pool-decisions.ts";
import { machineOf } from "../../cluster/machine/nodes-on-this-machine.ts";
import type { CertificateConcern } from "../../../../shared/wire/message-fields.ts";
import { reportedPools, type DoctorFacts } from "./evidence/facts.ts";

/** Checks of the doctor put the lines with these subjects among their own. */
const PLACED = [
  "configuration",
  "certificates",
  "versions",
  "addresses",
  "clocks",
  "members",
  "pools",
  "operations",
] as const;

export const viewLines = (facts: DoctorFacts, subject: (typeof PLACED)[number]): readonly FindingLine[] =>
  allLines(facts).filter((line) => line.subject === subject);

export const otherViewLines = (facts: DoctorFacts): readonly FindingLine[] =>
  allLines(facts).filter(({ subject }) => !PLACED.some((placed) => placed === subject));

function allLines(facts: DoctorFacts): readonly FindingLine[] {
  const around = { ...UNDER_SYSTEMD, busy: facts.busy, machineOf: (id: string) => machineOf(facts.config, id) };
  return findingsOf(doctorView(facts), around).flatMap(({ lines = [] }) => lines);
}

export function doctorView(facts: DoctorFacts): JudgedView {
  const { status, config, members, tls } = facts;
  // The certificates of this machine have findings of their own.
  const known = new Set(tls.flatMap(({ concerns }) => concerns.map(({ reason }) => certificateIn(reason))));
  const withOthers = <Node extends { readonly certificates?: CertificateConcern[] }>(node: Node): Node => ({
    ...node,
    certificates: (node.certificates ?? []).filter(({ reason }) => !known.has(certificateIn(reason))),
  });
  const proxies = status.proxies.filter(({ id }) => config.proxies.some((proxy) => proxy.id === id));
  return {
    ...status,
    members,
    // The hosts' own reports are newer, and an older proxy does not compare them.
    differingCode: [...differingCode(reportedPools(facts))],
    maintenance: maintenanceAt(facts.decisions, facts.wallMs),
    pools: poolsOf(facts),
    hosts: hostsOf(facts).map(withOthers),
    proxies: proxies.map(withOthers),
  };
}

/** Has all pools that should be served: those of this machine's configuration, and those that only other nodes have. */
function poolsOf(facts: DoctorFacts): readonly PoolStatus[] {
  const { config, status, decisions } = facts;
  const ids = new Set([...config.pools, ...status.pools].map(({ id }): string => id));
  const exportOf = (id: string): ReturnType<typeof exportEntry> => exportEntry(poolDecisions(decisions), id);
  const served = [...ids].filter((id) => exportOf(id) === null || isSealedByCopy(exportOf(id)));
  return served.map((id) => ({
    ...(status.pools.find((pool) => pool.id === id) ?? { ...UNKNOWN_POOL, id }),
    ...(exportOf(id) !== null && { state: "exported", exported: exportOf(id) }),
    jobs: reportedPools(facts).find(({ pool, jobs }) => pool === id && jobs !== undefined)?.jobs ?? null,
  }));
}

const UNKNOWN_POOL = { state: "unknown", epoch: 0, primary: null, slot: null, standbys: [], parked: 0 };

/** A host says more to the doctor than to anybody, and what a proxy remembers of a silent one is out of date. */
const hostsOf = ({ hosts, status, config }: DoctorFacts): readonly HostStatus[] =>
  hosts.map(({ host: { id }, report }) => ({
    ...(status.hosts.find((host) => host.id === id) ?? { ...UNKNOWN_HOST, id }),
    ...(report && reportedHost(report, report.probe, config.health.hangMs)),
    ...OF_HOST.from(report),
    certificates: report?.certificates ?? [],
  }));

const UNKNOWN_HOST = { role: null, health: "unknown", reason: null, version: null, configHash: null, alarms: [] };
