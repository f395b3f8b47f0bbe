/** What a host says of itself to the other hosts: in its status file, and in an answer to one that asks. */
import { Type, type Static } from "typebox";
import { Count, Hex256 } from "./message-fields.ts";

/** Largest number of state hashes and restored checkpoints for each pool; the newest ones. */
export const MAX_CLAIMS = 16;
export const MAX_BACKUPS = 64;

const Hash = Type.String({ pattern: "^([0-9a-f]{64})?$" });
/** What a host has in the folder of a server whose pool has no data yet. */
const FirstDataReport = Type.Object({
  /** Another text for each folder, also on another machine; empty: there is none. */
  folder: Hash,
  /** The same text for the same files; empty: there are none. */
  content: Hash,
});
export type FirstDataReport = Static<typeof FirstDataReport>;
const Claim = Type.Object({ slot: Count, hash: Hex256 });

/** Where a host sees the vault and runs, by which it recognises a copy of the vault. */
const HostHome = Type.Object({
  /** What the vault is known by. One that is the same is enough. */
  vault: Type.Array(Type.String({ maxLength: 1024 }), { maxItems: 16 }),
  /** The host's control address. */
  control: Type.String({ maxLength: 512 }),
  machine: Type.String({ maxLength: 256 }),
});
export type HostHome = Static<typeof HostHome>;

export const HostStatusFile = Type.Object({
  host: Type.String({ minLength: 1, maxLength: 64 }),
  bootId: Type.String({ pattern: "^[0-9a-f]{32}$" }),
  version: Type.String({ maxLength: 64 }),
  /** Increases while the host's main thread ticks. If it stops, the host counts as silent. */
  tick: Count,
  /** For people. */
  wallMs: Type.Number(),
  /** Where the host runs, for people; an older one does not say. */
  place: Type.Optional(Type.String({ maxLength: 512 })),
  /** Absent: an older host does not say. */
  home: Type.Optional(HostHome),
  /** For how long the host may leave the file as it is; absent: it replaces it at least every three seconds. */
  restMs: Type.Optional(Count),
  /** Number of the newest revision that the host has read; absent: an older host does not say. */
  revision: Type.Optional(Count),
  /** Names of the entries of `backup` with which the host runs; absent: none, or an older host, which makes no backups. */
  backups: Type.Optional(Type.Array(Type.String({ maxLength: 64 }), { maxItems: MAX_BACKUPS })),
  pools: Type.Array(
    Type.Object({
      pool: Type.String({ minLength: 1, maxLength: 64 }),
      role: Type.String({ maxLength: 64 }),
      slot: Count,
      lsn: Count,
      /** Increases while the pool's thread ticks; absent: the pool runs on the main thread (`tick` above). */
      tick: Type.Optional(Count),
      /** The record that this host cannot apply; absent or `null` if there is none. */
      stuckAt: Type.Optional(Type.Union([Count, Type.Null()])),
      /** Hashes of the local state at marks. Forgotten when the host discards its local copy. */
      stateHashes: Type.Array(Claim, { maxItems: MAX_CLAIMS }),
      /** Checkpoints that this host restored and continued from. */
      restored: Type.Array(Claim, { maxItems: MAX_CLAIMS }),
      /** Absent: the pool has data, or runs no server, or an older host does not say. */
      firstData: Type.Optional(FirstDataReport),
    }),
    { maxItems: 1024 },
  ),
});

export type HostStatusFile = Static<typeof HostStatusFile>;
