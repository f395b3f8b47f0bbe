/**
 * Plans the remaining steps of an upgrade to this program's version, in an order in which no request fails, and finds
 * obstacles to the next step. Pure. Standbys come first, so that the successor of a primary that stops is already
 * upgraded; only proxies that would not wait for a schema entry come before them. Raising the record version comes last.
 */
import { ENTRY_FAILED, STARTING } from "../../../shared/wire/eligibility.ts";
import { rangeOf, type FormatRange } from "../../../shared/formats/journal/record-versions.ts";
import { commonVersion, rangeText, type ProtocolRange } from "../../../shared/wire/transport/protocol-range.ts";
import { adviceForMissingNode } from "../../../host/operations/format-upgrade.ts";
import { ignoresEntries } from "../../../shared/wire/release-name.ts";
import type { PoolReport } from "../../../shared/wire/reports.ts";
import type { MemberState } from "../../../shared/vault/members/member-states.ts";
import type { PoolRow } from "../cluster/pool-row.ts";
import type { NodeVersions } from "./node-versions.ts";

/** The versions of this program. */
export interface OwnVersions {
  readonly program: string;
  readonly node: string;
  readonly protocol: ProtocolRange;
  readonly records: FormatRange;
  readonly configHash: string;
}

export type UpgradeStep =
  /** `serves`: the pools that it hands over when it stops. */
  | {
      readonly type: "update";
      readonly node: string;
      readonly kind: NodeVersions["kind"];
      readonly serves: readonly string[];
    }
  /** The member of the vault with this id has to be restarted with the new program. */
  | { readonly type: "member"; readonly node: string }
  /** The address helper on the machine of this proxy has to be restarted. */
  | { readonly type: "helper"; readonly node: string }
  | { readonly type: "finish"; readonly pool: string; readonly from: number; readonly to: number };

export interface PoolFormat {
  readonly pool: string;
  readonly primary: string | null;
  /** The version in which its primary writes it; `null`: no primary. */
  readonly format: number | null;
}

/** A pool that should be served, and who could take it over from its primary now. */
export interface PoolHeirs extends Pick<PoolRow, "pool" | "primary" | "fit" | "unfit"> {
  /** Whether another host is meant to take it over. */
  readonly failsOver: boolean;
}

export interface UpgradePlan {
  readonly pools: readonly PoolFormat[];
  readonly steps: readonly UpgradeStep[];
  readonly inTheWay: readonly string[];
  /** Hosts that have not opened all their pools yet. */
  readonly starting: readonly string[];
}

/** What else runs on the machines of the hosts. */
export interface Beside {
  readonly members: readonly MemberState[];
  /** The machine of each node and member, by its id. Absent: it is not known to share one. */
  readonly machines: ReadonlyMap<string, string>;
}

export function planUpgrade(
  nodes: readonly NodeVersions[],
  heirs: readonly PoolHeirs[],
  own: OwnVersions,
  { members, machines }: Beside = { members: [], machines: new Map() },
): UpgradePlan {
  const pools = heirs.map(({ pool }) => poolFormat(pool, nodes));
  const old = members.filter(({ program = own.program }) => program !== own.program);
  const restarts = old.map(({ id }) => ({ type: "member", node: id }) as const);
  const hosts = nodes.flatMap(({ id, kind }) => (kind === "host" ? [id] : []));
  // The cluster lacks such a host until then.
  const isOut = ({ type, node: id }: NodeStep): boolean =>
    type === "update" &&
    nodes.some((node) => node.id === id && servedBy(node).length === 0 && node.pools.some(isTooOldFor));
  const updates = byMachine([...updateSteps(nodes, own), ...restarts], machines, hosts).toSorted(
    (one, other) => Number(isOut(other)) - Number(isOut(one)),
  );
  const helpers = nodes.filter((node) => node.hasOldHelper).map(({ id }) => ({ type: "helper", node: id }) as const);
  const steps = [...updates, ...helpers, ...pools.flatMap((pool) => finishStep(pool, own))];
  const [next = null] = steps;
  const starting = hosts.filter((id) =>
    heirs.some(({ unfit }) => unfit.some(({ host, reason }) => host === id && STARTING.test(reason))),
  );
  const inTheWay = [
    ...obstacles(nodes, pools, { own, heirs, next }),
    ...starting.flatMap((id) => awaitedBefore(next, id)),
  ];
  return { pools, steps, inTheWay, starting };
}

/** If another host stopped now, two would be missing. */
const awaitedBefore = (next: UpgradeStep | null, host: string): readonly string[] =>
  next?.type === "update" && next.kind === "host" && next.node !== host
    ? [`${host} is still starting: wait until it is a standby`]
    : [];

type NodeStep = Extract<UpgradeStep, { readonly type: "update" | "member" }>;

/**
 * The processes of a machine usually share their files, and must not go on for long with files that were replaced. So its
 * proxy and its member follow the last of its hosts, and come first if its hosts are new already.
 */
function byMachine(
  steps: readonly NodeStep[],
  machines: Beside["machines"],
  hosts: readonly string[],
): readonly NodeStep[] {
  const isHost = (step: NodeStep): boolean => step.type === "update" && step.kind === "host";
  const placeOf = (step: NodeStep, at: number): number => {
    const machine = machines.get(step.node);
    if (isHost(step) || machine === undefined || !hosts.some((id) => machines.get(id) === machine)) return at;
    const last = steps.findLastIndex((other) => isHost(other) && machines.get(other.node) === machine);
    return Math.min(at, last + 0.5);
  };
  const placed = steps.map((step, at) => ({ step, place: placeOf(step, at) }));
  return placed.toSorted((one, other) => one.place - other.place).map(({ step }) => step);
}

function updateSteps(nodes: readonly NodeVersions[], own: OwnVersions): readonly NodeStep[] {
  const old = nodes.filter((node) => isOlder(node, own));
  const steps = old.map(
    (node) => ({ type: "update", node: node.id, kind: node.kind, serves: servedBy(node) }) as const,
  );
  const stopped = new Set(old.filter(({ pools }) => pools.some(isTooOldFor)).map(({ id }) => id));
  const hasEntries = nodes.some(({ pools }) => pools.some(mayTakeLong));
  const urgent = new Set(old.filter(({ program }) => hasEntries && ignoresEntries(program)).map(({ id }) => id));
  const rank = ({ node, kind, serves }: (typeof steps)[number]): number =>
    kind === "proxy" ? (urgent.has(node) ? -1 : 3) : serves.length > 0 ? 2 : stopped.has(node) ? 0 : 1;
  return steps.toSorted((one, other) => rank(one) - rank(other));
}

/** The host has schema entries to run before it serves, which may take longer than old proxies wait. */
const mayTakeLong = ({ entriesMs, untried, work }: PoolReport): boolean => (entriesMs ?? untried ?? work) !== undefined;

/** The pool is written in a version that the host's program cannot read: the new program is the cure. */
export const isTooOldFor = ({ alarm }: PoolReport): boolean => alarm?.startsWith("HS_VAULT_FORMAT") === true;

/** The versions of a silent node are unknown. */
function isOlder({ program, protocol, records }: NodeVersions, own: OwnVersions): boolean {
  if (program === null) return false;
  const reads = records?.max ?? own.records.max;
  const speaks = protocol?.max ?? own.protocol.max;
  return program !== own.program || reads < own.records.max || speaks < own.protocol.max;
}

function finishStep({ pool, format }: PoolFormat, { records }: OwnVersions): readonly UpgradeStep[] {
  return format === null || format >= records.max ? [] : [{ type: "finish", pool, from: format, to: records.max }];
}

/** A deposed host that does not know it yet may also report that it serves, so the newest epoch counts. */
function poolFormat(pool: string, nodes: readonly NodeVersions[]): PoolFormat {
  const claims = nodes.flatMap(({ id, pools }) =>
    pools.filter((report) => report.pool === pool && report.serving).map((report) => ({ id, report })),
  );
  const epochOf = ({ report }: (typeof claims)[number]): number => report.fence?.epoch ?? 0;
  const [newest] = claims.toSorted((one, other) => epochOf(other) - epochOf(one));
  return { pool, primary: newest?.id ?? null, format: newest ? (newest.report.format ?? 1) : null };
}

const servedBy = ({ pools }: NodeVersions): readonly string[] =>
  pools.filter(({ serving }) => serving).map(({ pool }) => pool);

// --- Obstacles

interface Next {
  readonly own: OwnVersions;
  readonly heirs: readonly PoolHeirs[];
  readonly next: UpgradeStep | null;
}

function obstacles(
  nodes: readonly NodeVersions[],
  pools: readonly PoolFormat[],
  { own, heirs, next }: Next,
): readonly string[] {
  // Old proxies may be the reason why no host gets as far as to serve.
  const isCured = (pool: string): boolean =>
    next?.type === "update" &&
    next.kind === "proxy" &&
    nodes.some((node) => node.pools.some((report) => report.pool === pool && mayTakeLong(report)));
  const isFinished = pools.some(({ format }) => format !== null && format > own.records.min);
  return [
    ...nodes.flatMap((node) => obstaclesAt(node, own, isFinished)),
    ...pools
      .filter(({ pool, primary }) => primary === null && !isCured(pool))
      .map(({ pool }) => `no host serves pool ${pool}`),
    ...heirs.flatMap((pool) => withoutSuccessor(pool, next)),
    ...heirs.flatMap(rejectedEntries),
  ];
}

/** @param isFinished whether a pool has a format that the first release cannot read */
function obstaclesAt(node: NodeVersions, own: OwnVersions, isFinished: boolean): readonly string[] {
  const { id, protocol, records, pools, problem } = node;
  const cured = isOlder(node, own) ? isTooOldFor : () => false;
  const alarms = pools.flatMap((report) =>
    report.alarm === null || cured(report) ? [] : [`${id}: pool ${report.pool}: ${report.alarm}`],
  );
  const strange = protocol !== null && commonVersion(protocol, own.protocol) === null;
  const newer = records !== null && records.max > own.records.max;
  const mayBeOld = isFinished && node.kind === "host" && problem?.startsWith("refused") === true;
  return [
    ...(problem === null || strange ? [] : [`${silenceOf(id, problem)}${mayBeOld ? TOO_OLD : ""}`]),
    ...(strange
      ? [`${id} speaks protocol ${rangeText(protocol)}, this program ${rangeText(own.protocol)}: ${BETWEEN}`]
      : []),
    ...(newer ? [`${id} reads records of version ${rangeOf(records)}: use the command of the newer program`] : []),
    ...alarms,
  ];
}

/** A proxy that only this machine cannot ask may be well. */
const silenceOf = (id: string, problem: string): string =>
  problem.startsWith("unknown")
    ? `this machine cannot ask ${id} (${problem}): run this command on a machine whose proxy answers`
    : `${id} does not answer (${problem}): ${adviceForMissingNode(id)}`;

const TOO_OLD = ". If it has ended with HS_VAULT_FORMAT, give it the new program first";
const BETWEEN = "do not skip the version between them, which speaks both";

/** The rows of the pool break the new application's schema. With each updated host one more of them could not take over. */
const rejectedEntries = ({ pool, fit, unfit }: PoolHeirs): readonly string[] =>
  fit.length === 0
    ? []
    : unfit.flatMap(({ host, reason }) => (ENTRY_FAILED.test(reason) ? [`${host}: pool ${pool}: ${reason}`] : []));

/**
 * Without a successor, requests would wait until the stopped host is back. This counts also if no step is left, because
 * the application may be what is updated next.
 */
function withoutSuccessor({ pool, primary, fit, unfit, failsOver }: PoolHeirs, next: UpgradeStep | null): string[] {
  if (primary === null || fit.length > 0) return [];
  const stops = next?.type === "update" && next.serves.includes(pool);
  // The new program may be what the standby lacks.
  const mayCure = next?.type === "update" && next.kind === "host" && next.serves.length === 0;
  if (!stops && (mayCure || !failsOver)) return [];
  const details = unfit.map(({ host, reason }) => `${host}: ${reason}`).join(", ");
  return [`no host could take over pool ${pool} from ${primary}${details === "" ? "" : ` (${details})`}`];
}
