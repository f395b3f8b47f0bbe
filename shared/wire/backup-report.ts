/** A host's report on the backup of one pool at one place, in heartbeats and in the status of the cluster. */
import { Type, type Static } from "typebox";
import { Id, Millis, orNull, Text } from "./message-fields.ts";

export const BackupReport = Type.Object({
  pool: Id,
  /** The folder or bucket, as the configuration names it. */
  to: Text,
  /** Age of the last complete copy: so much would be lost with the vault. `null`: this host has made none. */
  ageMs: orNull(Millis),
  /** Why the last attempt failed; `null`: it did not. */
  problem: orNull(Text),
  /** The last restore on trial: its age, how long it took, and why it failed; absent: there was none. */
  proof: Type.Optional(Type.Object({ ageMs: Millis, tookMs: Millis, problem: orNull(Text) })),
});
export type BackupReport = Static<typeof BackupReport>;

/** A copy may take a while, and another host may have to begin it. */
const PATIENCE_MS = 120_000;

/** Returns the age above which a backup is late. */
export const oldestBackupMs = (everyMs: number): number => 2 * everyMs + PATIENCE_MS;

/** The problem of a backup whose own place is not to blame. */
export const SOURCE_AWAY = "it cannot read the vault from which it copies";
