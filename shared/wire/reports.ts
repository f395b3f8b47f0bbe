/** A host's report on itself, in heartbeats and on request. */
import { Type, type Static } from "typebox";
import { BackupReport } from "./backup-report.ts";
import { JobReport } from "./job-report.ts";
import { LargeCommit } from "./large-commit.ts";
import {
  CertificateFields,
  ConfigWarningFields,
  Count,
  Hex128,
  Hex256,
  Id,
  KeyIds,
  Millis,
  orNull,
  ROLES,
  type Role,
  Text,
  Version,
  VersionRange,
} from "./message-fields.ts";
import { ProgramReport } from "./program-report.ts";
import { LostFiles, Stranded } from "./stranded.ts";
import { Work } from "./work.ts";

export const FenceMessage = Type.Object({
  slot: Count,
  id: Hex128,
  hash: Hex256,
  epoch: Count,
  owner: Id,
  bootId: Hex128,
});

/** A host's report on one pool. */
export const PoolReport = Type.Object({
  pool: Id,
  role: Type.Unsafe<Role>(Type.Union(ROLES.map((role) => Type.Literal(role)))),
  /** `true` only after step 3 of a takeover: this host owns `fence` and answers requests. */
  serving: Type.Boolean(),
  /** The newest fence that this host has applied (a primary: its own). */
  fence: orNull(FenceMessage),
  slot: Count,
  lsn: Count,
  logTimeMs: Millis,
  /** Age of the last listing of the journal that this host has applied completely. 0 for a primary. */
  lagMs: Millis,
  /** Why the host cannot be a candidate; `null` if it can. */
  unfit: orNull(Text),
  /** The problem that stops the pool, with an error code; `null`: none. */
  alarm: orNull(Text),
  /** Whether the host is executing an order or a start. */
  takingOver: Type.Boolean(),
  /** The host that the release after `fence` names; it takes over by itself. */
  successor: Type.Optional(orNull(Id)),
  /** Why the application could not serve this state here, until a person changes something. */
  schemaProblem: Type.Optional(Text),
  /** It serves because the last primary has handed the pool over. Absent: for another reason, or an older host. */
  isHandedOver: Type.Optional(Type.Literal(true)),
  /** The version in which the pool is written, as far as this host has applied it; absent before the first record. */
  format: Type.Optional(Version),
  /** Milliseconds since the pool's thread last ticked; absent: the pool runs on the main thread (`mainTickAgeMs`). */
  tickAgeMs: Type.Optional(Millis),
  /** From a primary: hosts that need its next checkpoint. Absent: none. */
  stranded: Type.Optional(Type.Array(Stranded, { maxItems: 1024 })),
  /** What the host does that takes long, and goes on: no other host should take its place. Absent: nothing. */
  work: Type.Optional(Work),
  /** Why nobody knows yet whether the application's new schema entries suit the rows; absent: it is known. */
  untried: Type.Optional(Text),
  /** How long the schema entries that this host would apply first probably take, judged by a trial; absent: none took long. */
  entriesMs: Type.Optional(Millis),
  /** Hash of the files of the application, as this host has loaded them. Absent: it has none, or an older host. */
  code: Type.Optional(Text),
  /** These files have changed on its disk since. Absent: they have not, or the host does not know. */
  isCodeOutdated: Type.Optional(Type.Literal(true)),
  /** Why the workers of the application end again and again here; absent: they do not. */
  workerProblem: Type.Optional(Text),
  /** From a standby whose application failed its writes when this process last served. Absent: it did not, or an older host. */
  failedWrites: Type.Optional(Type.Literal(true)),
  /** From a host that runs the program of a pool. */
  program: Type.Optional(ProgramReport),
  /** Why this host should not serve while another one can: a disk is nearly full. Absent: there is room, or an older host. */
  shortage: Type.Optional(Text),
  /** The folder of an earlier copy with records that the vault does not have. Absent: there is none, or an older host. */
  otherHistory: Type.Optional(Text),
  /** From a primary. Absent: it knows of none, or an older host. */
  lostFiles: Type.Optional(LostFiles),
  /** Why this primary refuses every write, with an error code; absent: it does not, or an older host does not say. */
  writesRefused: Type.Optional(Text),
  /** Why the vault has refused this host's last attempt to take the pool over. Absent: it has not, or an older host. */
  fenceRefused: Type.Optional(Text),
  /** From a primary whose clock was set since it began to serve: so much later is it now than the dates of its commits. */
  clockStepMs: Type.Optional(Type.Number()),
  /** From a primary whose application has jobs. */
  jobs: Type.Optional(JobReport),
  /** From a primary: the newest commits that changed much more than usual. Absent: none of late, or an older host. */
  largeCommits: Type.Optional(Type.Array(LargeCommit, { maxItems: 16 })),
});

export const HostReport = Type.Object({
  host: Id,
  bootId: Hex128,
  vaultId: orNull(Hex128),
  version: Text,
  configHash: Text,
  /** Milliseconds since the main thread last ticked. */
  mainTickAgeMs: Millis,
  /** The host's write probe of the vault: age of the last successful write, and whether the newest one succeeded. */
  probe: Type.Object({
    ok: Type.Boolean(),
    ageMs: Millis,
    latencyMs: Millis,
    /** Why the newest one was not good; `null` or absent: it was, or an older host does not say. */
    reason: Type.Optional(orNull(Text)),
    /**
     * The vault is full or read-only, and the host can still read it: it would learn there that it was deposed. Absent: it
     * can write, or cannot read either, or an older host does not say.
     */
    readable: Type.Optional(Type.Boolean()),
    /** How much older than `ageMs` the last write is, in a bucket; absent: not older, or an older host does not say. */
    assumedMs: Type.Optional(Millis),
    /** No write of this process has ended yet; absent: one has, or an older host does not say. */
    untried: Type.Optional(Type.Boolean()),
  }),
  candidate: Type.Boolean(),
  pools: Type.Array(PoolReport, { maxItems: 1024 }),
  /** Configured pools that the host has not opened yet, because it is starting; absent: none, or an older host. */
  opening: Type.Optional(Type.Array(Id, { maxItems: 1024 })),
  /** The host has left its pools and its data address, and ends after its last requests. Absent: no, or an older host. */
  isStopping: Type.Optional(Type.Literal(true)),
  /** Names this state of `pools`, ages aside; absent: the host always sends all of them. */
  poolsVersion: Type.Optional(Hex128),
  /** Why the host distrusts its own clock; `null` or absent if it does not. */
  quarantined: Type.Optional(orNull(Text)),
  /** Where another process uses this host's id, and where this one runs; `null` or absent: there is none. */
  duplicate: Type.Optional(orNull(Text)),
  /** The proxies that cannot connect to the host's data address, if they are most. Absent: they can, or an older host. */
  unreachedBy: Type.Optional(Type.Array(Id, { maxItems: 1024 })),
  /** Pools with data in the vault that no configuration names; absent: an older host, or it has not looked yet. */
  lostPools: Type.Optional(Type.Array(Id, { maxItems: 32 })),
  /** Backups that the host makes; absent: none. */
  backups: Type.Optional(Type.Array(BackupReport, { maxItems: 1024 })),
  /** The places of the entries of `backup` with which the host runs; absent: none, or an older host, which makes no backups. */
  backupPlaces: Type.Optional(Type.Array(Text, { maxItems: 1024 })),
  /** Ids of the accepted keys; the host signs with the first. */
  keys: Type.Optional(KeyIds),
  /** Number of the newest revision that the host has read. */
  revision: Type.Optional(Count),
  /** The host's version of Node.js. */
  node: Type.Optional(Text),
  /** The versions of vault files that the host can read, if they can be raised; absent: only the first. */
  formats: Type.Optional(Type.Object({ records: VersionRange, revisions: Type.Optional(VersionRange) })),
  ...ConfigWarningFields,
  ...CertificateFields,
});

export type FenceMessage = Static<typeof FenceMessage>;
export type PoolReport = Static<typeof PoolReport>;
export type HostReport = Static<typeof HostReport>;

/** In `writesRefused`, if other writes go on. */
export const ONLY_FILES = "its last files could not be stored";
