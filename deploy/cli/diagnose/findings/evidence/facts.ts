/** All facts that the doctor judges, collected once. The checks are pure functions of them. */
import type { UnwrittenEntries } from "../../../../../shared/live-config/write-membership.ts";
import type { Config, HostConfig, ProxyConfig, TlsFiles } from "../../../../../shared/config/settings/config.ts";
import type { Decisions } from "../../../../../shared/formats/revisions/decisions.ts";
import type { FileSystem } from "../../../../../shared/vault/mount.ts";
import type { TlsConcern } from "../../../../../shared/tls/tls-concerns.ts";
import type { Space } from "../../../../../shared/vault/vault.ts";
import type { ClockOffset } from "../../../../../shared/wire/messages.ts";
import type { MemberState } from "../../../../../shared/vault/members/member-states.ts";
import type { HostReport, PoolReport } from "../../../../../shared/wire/reports.ts";
import type { ClusterStatus } from "../../../cluster/cluster-status.ts";
import type { UnconfiguredPool } from "../../../../../host/vault/unconfigured-pools.ts";
import type { Difference } from "../../../cluster/copies/config-differences.ts";
import type { RefusalCause } from "./refusal-cause.ts";
import type { UpFacts } from "../../../cluster/machine/up-logs.ts";

/** Why a node takes no signed message from here. */
export interface Refusal {
  readonly cause: RefusalCause;
  readonly reason: string;
}

export interface HostFacts {
  readonly host: HostConfig;
  /** From a signed heartbeat; `null`: none, because of `refusal`. */
  readonly report: HostReport | null;
  readonly clock: ClockOffset | null;
  readonly refusal: Refusal | null;
  /** Why its data address accepts no connection from here; `null`: it does. */
  readonly unreached: string | null;
}

export interface ProxyFacts {
  readonly proxy: ProxyConfig;
  /** Why its `gossip` address accepts no message from here; `null`: it does. */
  readonly refusal: Refusal | null;
  /** Why its public address accepts no connection from here; `null`: it does. */
  readonly unreached: string | null;
}

export interface SecretFacts {
  /** The file, or the name of the variable. */
  readonly source: string;
  readonly isFile: boolean;
  /** Why it cannot be used; `null`: it can. */
  readonly trouble: string | null;
  /** Whether the trouble is in the keys themselves, and not in the way to them. */
  readonly isKeyInvalid: boolean;
  /** The owner of its folder, if the doctor can read the file only because it runs as root. */
  readonly deniedUser?: number | undefined;
  readonly keys: number;
}

export interface TlsFacts {
  readonly section: string;
  readonly files: Pick<TlsFiles, "cert" | "key">;
  /** Why it cannot be used; `null`: it can. */
  readonly trouble: string | null;
  readonly concerns: readonly TlsConcern[];
  /** The private key if other users can read it; `null`: they cannot. */
  readonly openKey: string | null;
  /** Files that root can read, but not the user who owns the folder of the configuration. */
  readonly denied?: { readonly user: number; readonly files: readonly string[] };
}

/** The disk with the data folder of a host on this machine. */
export interface DiskFacts {
  /** The pool whose server has that folder. Absent: it is the host's own. */
  readonly pool?: string;
  /** It is the folder of the vault's member on the machine of that host. */
  readonly isOfMember?: true;
  readonly host: string;
  readonly folder: string;
  readonly freeBytes: number;
  /** How many files it can still hold, if these are too few. */
  readonly fewInodes?: number | undefined;
  /** Why the user of the host may not use the folder, and the cure; `null`: it may, or nobody knows the user. */
  readonly denied: string | null;
}

/** The process that listens for a node on this machine. */
export interface ProcessFacts {
  readonly node: string;
  readonly uid: number;
  /** `null`: this command may not see it. */
  readonly pid: number | null;
  /** The letter of `ps`: `T` is stopped. `null`: unknown. */
  readonly state: string | null;
  /** One of its threads is stuck on a disk or share. Absent: none is, or this command does not know. */
  readonly waitsForDisk?: true;
}

export interface MachineFacts {
  readonly processes: readonly ProcessFacts[];
  /** How many threads ran or waited for the processor or the disk, on average of the last minute. */
  readonly load: number;
  readonly cores: number;
}

/** A file on this machine with the key of the vault or of a backup. */
export interface KeyFacts {
  readonly file: string;
  readonly of: "vault" | "backup";
  /** Where another copy is; `null`: nobody has said so. */
  readonly copy: string | null;
}

export interface PoolFileFacts {
  readonly pool: string;
  /** When the newest checkpoint was made; `null`: there is none. */
  readonly checkpointMs: number | null;
  /** Its size in the vault. Absent: there is none. */
  readonly checkpointBytes?: number;
  readonly recordsSince: number;
  /** When a host served it for the first time, by that host's clock; `null`: never, or unknown. */
  readonly beganMs: number | null;
  /** Whether it began with the data of a file, by `hotspare import`. */
  readonly isImported: boolean;
  /** Why the journal cannot be read to its end; `null`: it can. */
  readonly broken: string | null;
  /** The missing record is a fence before the newest checkpoint, so the present state is whole. */
  readonly lostFence?: number;
}

/** The status file of one host, watched for a while. */
export interface StatusFileFacts {
  readonly host: string;
  /** Whether it changed meanwhile. */
  readonly moves: boolean;
  /** Whether the present process of the host has written it, so that both use the same vault. Default: no. */
  readonly isPresent?: boolean;
  /** Age of the newest version when it was first seen, by both clocks; `null`: unknown. */
  readonly lateMs: number | null;
}

export type VaultFacts =
  | { readonly seen: false; readonly directory: string; readonly code: string; readonly reason: string }
  | {
      readonly seen: true;
      readonly directory: string;
      readonly mount: FileSystem;
      readonly space: Space;
      /** Why a name cannot be created exactly once from here; `null`: it can. */
      readonly unfit: string | null;
      /** Those that were read in time. */
      readonly pools: readonly PoolFileFacts[];
      /** Pools in the vault that no configuration has. */
      readonly unconfigured: readonly UnconfiguredPool[];
      readonly hints: readonly StatusFileFacts[];
    };

/** What this machine gives to connections that go out. */
export interface OutgoingPorts {
  readonly first: number;
  readonly last: number;
  /** Ports in between that it leaves free. */
  readonly reserved: readonly (readonly [first: number, last: number])[];
}

export type MissingHook = { readonly name: string } & ({ readonly program: string } | { readonly keyProblem: string });

export interface DoctorFacts {
  readonly config: Config;
  readonly unwritten?: UnwrittenEntries;
  /** Nodes that a command has removed, and that the file still has. */
  readonly undeleted?: readonly string[];
  /** The same for pools. */
  readonly forgotten?: readonly string[];
  readonly wallMs: number;
  /** Ids of the nodes on this machine. */
  readonly own: ReadonlySet<string>;
  /** `null`: not known on this system. */
  readonly outgoingPorts: OutgoingPorts | null;
  /** Units that run on this machine, and that systemd would not start after a reboot. */
  readonly disabledUnits?: readonly string[];
  /** Units of this machine that systemd starts again and again. */
  readonly loopingUnits?: readonly string[];
  /** By the name of a unit on this machine: why its last start has failed. */
  readonly startFailures?: ReadonlyMap<string, string>;
  /** Only for a cluster that `hotspare up` has run. */
  readonly up?: UpFacts | undefined;
  /** Of this command. */
  readonly version: string;
  readonly runtime: string;
  readonly status: ClusterStatus;
  readonly hosts: readonly HostFacts[];
  readonly proxies: readonly ProxyFacts[];
  readonly decisions: Decisions;
  readonly secret: SecretFacts;
  readonly tls: readonly TlsFacts[];
  readonly vault: VaultFacts;
  /** Hosts still serve from another vault than `vault`. */
  readonly isVaultMoving?: true;
  /** Of the vault; none: it is in a folder or bucket. */
  readonly members: readonly MemberState[];
  /** With which jobs the workers of a pool are busy while others wait. */
  readonly busy: ReadonlyMap<string, string>;
  readonly disks: readonly DiskFacts[];
  readonly machine: MachineFacts;
  /** Only keys that can be read. */
  readonly keys: readonly KeyFacts[];
  /** Only on the machine of a host. */
  readonly missingHooks?: readonly MissingHook[];
  /** A sentence for each application that this machine lacks, if it has a host. */
  readonly missingApps?: readonly string[];
  /** In what the configuration of each node differs from the one here; asked only if one does. */
  readonly differences: ReadonlyMap<string, readonly Difference[]>;
}

/** The hosts that reported their state. */
export const respondingHosts = ({
  hosts,
}: Pick<DoctorFacts, "hosts">): readonly (HostFacts & { readonly report: HostReport })[] =>
  hosts.flatMap((host) => (host.report === null ? [] : [{ ...host, report: host.report }]));

/** What each of them reports of each pool. */
export const reportedPools = (facts: Pick<DoctorFacts, "hosts">): readonly (PoolReport & { readonly host: string })[] =>
  respondingHosts(facts).flatMap(({ host, report: { pools } }) => pools.map((entry) => ({ ...entry, host: host.id })));
