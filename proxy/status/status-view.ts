/**
 * The status of a cluster: `cluster-view.ts` makes it, `proxy-status.ts` adds what a proxy knows, and the page shows it.
 * Commands read it from proxies, also of older versions, which lack what is optional here. Its types follow from this schema.
 * `reported-fields.ts` lists what it shows as nodes report it. Times are in milliseconds.
 */
import { Type, type Static } from "typebox";
import { BackupReport } from "../../shared/wire/backup-report.ts";
import { CertificateFields, orNull } from "../../shared/wire/message-fields.ts";
import { HostReport, PoolReport } from "../../shared/wire/reports.ts";
import { OF_HOST, OF_PRIMARY, OF_PROXY } from "./reported-fields.ts";
import type { MemberState } from "../../shared/vault/members/member-states.ts";

const BackupStatus = Type.Object({
  ...BackupReport.properties,
  /** Whether it is older than the configuration allows, or failed. */
  isLate: Type.Boolean(),
});
const Decided = { by: Type.String(), atMs: Type.Number(), reason: Type.String() };
const PoolStatus = Type.Object({
  id: Type.String(),
  /** `failing`: the host serves it, but the program that it runs for the pool does not work. */
  state: Type.String(),
  epoch: Type.Number(),
  primary: orNull(Type.String()),
  slot: orNull(Type.Number()),
  /** `entriesMs`: how long the schema entries take that the host would run first; absent: none takes long. */
  standbys: Type.Array(
    Type.Object({
      host: Type.String(),
      slot: Type.Number(),
      lagMs: Type.Number(),
      entriesMs: Type.Optional(Type.Number()),
      /** How long the program of the pool would probably take to start there; absent: it runs, or nobody knows. */
      startMs: Type.Optional(Type.Number()),
    }),
  ),
  parked: Type.Number(),
  /** The host that would take the pool over if its primary failed now; `null`: none could. */
  next: Type.Optional(orNull(Type.String())),
  /** All hosts that could, the best first. Under load their order changes all the time. */
  able: Type.Optional(Type.Array(Type.String())),
  /** The host that serves it whenever it can; `null`: any. */
  preferred: Type.Optional(orNull(Type.String())),
  /** Why the primary, or every host, cannot write, or why the proxy votes to depose it, and how many agree; `null`: all is well. */
  trouble: Type.Optional(orNull(Type.String())),
  /** The host that served it last, if it waits for that one; `null`: it waits for no host. */
  awaits: Type.Optional(orNull(Type.String())),
  /** The export of the pool, with its author; `null`: it is not exported. */
  exported: Type.Optional(orNull(Type.Object(Decided))),
  /** The only host that may serve the pool; `null`: the pool fails over. */
  alone: Type.Optional(orNull(Type.Object({ host: Type.String(), ...Decided }))),
  ...OF_PRIMARY.properties,
  /** The proxies that have the pool, if others lack it. The command adds this when it merges their views. */
  onlyAt: Type.Optional(Type.Array(Type.String())),
});
/** How far a node's clock is ahead of the proxy's, and of the median of at least three; `null`: unknown. */
const ClockStatus = {
  clockOffsetMs: Type.Optional(orNull(Type.Number())),
  clockErrorMs: Type.Optional(orNull(Type.Number())),
  clockDeviationMs: Type.Optional(orNull(Type.Number())),
  /** Why the node distrusts its own clock; `null`: it trusts it, or it has not reported. */
  quarantined: Type.Optional(orNull(Type.String())),
};
/** Why the node takes no part: an operator took it offline. */
const Offline = { offline: Type.Optional(orNull(Type.String())) };
const HostStatus = Type.Object({
  ...OF_HOST.properties,
  ...ClockStatus,
  ...CertificateFields,
  ...Offline,
  id: Type.String(),
  /** Role in the first pool, and in each. */
  role: orNull(Type.String()),
  roles: Type.Optional(Type.Record(Type.String(), Type.String())),
  health: Type.String(),
  reason: orNull(Type.String()),
  version: orNull(Type.String()),
  /** The same for people. */
  release: Type.Optional(orNull(Type.String())),
  configHash: orNull(Type.String()),
  /** Ids of the accepted keys; the node signs with the first. `null`: no report. */
  keys: Type.Optional(orNull(Type.Array(Type.String()))),
  /** Why it has no common protocol version with the proxy. */
  protocol: Type.Optional(orNull(Type.String())),
  alarms: Type.Array(Type.String()),
  /** Pools whose thread hangs on this otherwise healthy host, with the time. */
  hanging: Type.Optional(Type.Array(Type.String())),
  /** Its last write to the vault; `null`: no report. */
  vault: Type.Optional(
    orNull(
      Type.Object({
        ok: Type.Boolean(),
        latencyMs: Type.Optional(Type.Number()),
        ageMs: Type.Optional(Type.Number()),
        /** Since when and why it cannot write; `null`: it can, or its report is old. */
        problem: Type.Optional(orNull(Type.String())),
      }),
    ),
  ),
});
const ProxyNodeStatus = Type.Object({
  ...OF_PROXY.properties,
  ...ClockStatus,
  ...Offline,
  id: Type.String(),
  health: Type.Optional(Type.String()),
  /** Why the proxy rejects messages of this one; `null`: it accepts them. */
  reason: Type.Optional(orNull(Type.String())),
  /** Whether it sees the same primaries and epochs as this proxy; `null`: no report. */
  agrees: Type.Optional(orNull(Type.Boolean())),
  /** The pools that it has, each with the primary that it sees; `null`: no report. */
  pools: Type.Optional(
    orNull(Type.Array(Type.Object({ id: Type.String(), epoch: Type.Number(), primary: orNull(Type.String()) }))),
  ),
  /** How it sees each host; `null`: no report. */
  sees: Type.Optional(orNull(Type.Record(Type.String(), Type.String()))),
  version: Type.Optional(orNull(Type.String())),
  /** The protocol versions that this proxy speaks, and its Node.js version. Unknown for other proxies. */
  speaks: Type.Optional(orNull(Type.Object({ min: Type.Number(), max: Type.Number() }))),
  node: Type.Optional(orNull(Type.String())),
  protocol: Type.Optional(orNull(Type.String())),
  /** Its certificates from an authority, each with its end. */
  issued: Type.Optional(Type.Array(Type.Object({ name: Type.String(), endMs: Type.Number() }))),
});
const MaintenanceStatus = Type.Object({
  ...Decided,
  untilMs: orNull(Type.Number()),
});
const AddressStatus = Type.Object({
  /** With its netmask. */
  ip: Type.String(),
  /** The interface; `null`: a command moves the address. */
  on: orNull(Type.String()),
  /** The pool that gets its requests; `null`: their routes decide. */
  pool: orNull(Type.String()),
  /** `null`: no living proxy has it. */
  holder: orNull(Type.String()),
  /** Why the machine of the proxy that reports cannot have it now; `null`: it can. */
  problem: orNull(Type.String()),
  /** The hardware address of another machine that uses it while that proxy has it; `null`: none does. */
  rival: Type.Optional(orNull(Type.String())),
  /** The proxy of that machine. Absent: the machine is not known as one of the cluster. */
  rivalProxy: Type.Optional(Type.String()),
  /** Other living proxies whose machines could not take it over, by their beats. Absent: none, or an older proxy. */
  unable: Type.Optional(Type.Array(Type.String())),
  /** Proxies that have got no beat of some others for a long time. Absent: none, or an older proxy. */
  unheard: Type.Optional(Type.Array(Type.Object({ by: Type.String(), of: Type.Array(Type.String()) }))),
});
export const View = Type.Object({
  cluster: Type.String(),
  /** The cluster from which it was copied, while its jobs rest; `null`: it is no copy, or they go on. */
  copyOf: Type.Optional(orNull(Type.String())),
  pools: Type.Array(PoolStatus),
  hosts: Type.Array(HostStatus),
  proxies: Type.Optional(Type.Array(ProxyNodeStatus)),
  /** Floating addresses with their holders, as this proxy hears it. */
  addresses: Type.Optional(Type.Array(AddressStatus)),
  /** The proxy that sent this status, and whose clock it has. */
  self: Type.Optional(Type.String()),
  /** Two clocks that differ when it is unknown which one is wrong; `null`: none, or the median shows which. */
  clockDispute: Type.Optional(orNull(Type.String())),
  /** The processes of this proxy that carry requests. */
  workers: Type.Optional(Type.Object({ configured: Type.Number(), serving: Type.Number() })),
  /** The maintenance in force, during which the proxy orders no takeover; `null`: none. */
  maintenance: Type.Optional(orNull(MaintenanceStatus)),
  /** People to whom this proxy could not send a message, and why. */
  untold: Type.Optional(Type.Array(Type.String())),
  /** For each place and pool; none: the configuration has no backups. */
  backups: Type.Optional(Type.Array(BackupStatus)),
  /** Pools with data in the vault that no configuration names. */
  lostPools: Type.Optional(Type.Array(Type.String())),
  /** A sentence for each way in which hosts run different code of an application. */
  differingCode: Type.Optional(Type.Array(Type.String())),
  /** Of the vault, as this proxy reaches them; none: it is in a folder or bucket. Commands ask the members themselves. */
  members: Type.Optional(Type.Array(Type.Unsafe<MemberState>(Type.Object({})))),
});
/** What a host answers to anybody, for when no proxy answers. */
const { host, version, quarantined, duplicate, keys, probe, opening } = HostReport.properties;
const { pool, serving, slot, lagMs, alarm, ...ofPool } = PoolReport.properties;
const { unfit, untried, stranded, writesRefused, jobs, program, workerProblem } = ofPool;
const known = { pool, serving, slot, lagMs, alarm, untried, stranded, writesRefused, jobs, program };
export const ProbeBody = Type.Object({
  host,
  version,
  quarantined,
  duplicate,
  keys,
  ...CertificateFields,
  mainTickAgeMs: Type.Optional(Type.Number()),
  /** The host's write probe of the vault. Absent from older hosts. */
  vault: Type.Optional(Type.Omit(probe, ["latencyMs"])),
  opening,
  pools: Type.Array(
    Type.Object({
      ...known,
      role: Type.String(),
      workerProblem,
      schemaProblem: ofPool.schemaProblem,
      shortage: ofPool.shortage,
      otherHistory: ofPool.otherHistory,
      lostFiles: ofPool.lostFiles,
      unfit: Type.Optional(unfit),
      epoch: Type.Number(),
      /** For the pool's own thread; absent or `null`: the pool runs on the main thread. */
      tickAgeMs: Type.Optional(orNull(Type.Number())),
    }),
  ),
});

export type PoolStatus = Static<typeof PoolStatus>;
export type HostStatus = Static<typeof HostStatus>;
export type ProxyNodeStatus = Static<typeof ProxyNodeStatus>;
export type AddressStatus = Static<typeof AddressStatus>;
export type MaintenanceStatus = Static<typeof MaintenanceStatus>;
export type BackupStatus = Static<typeof BackupStatus>;
export type View = Static<typeof View>;
export type ProbeBody = Static<typeof ProbeBody>;
