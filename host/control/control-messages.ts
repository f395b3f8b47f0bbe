/**
 * Messages between the main thread of a host and its control thread. Times are monotonic and comparable between the
 * threads.
 */
import type { BackupReport } from "../../shared/wire/backup-report.ts";
import type { KeyObject } from "node:crypto";
import type { QuarantineRules } from "../../shared/clocks/judge-clock.ts";
import type { ConfigWarnings } from "../../shared/live-config/config-status.ts";
import type { HostConfig } from "../../shared/config/settings/config.ts";
import type { ErrorCode, ErrorDetails } from "../../shared/errors.ts";
import type { BootId, NodeId, VaultId } from "../../shared/ids.ts";
import type { Decisions } from "../../shared/formats/revisions/decisions.ts";
import type { TlsMaterial } from "../../shared/tls/tls-material.ts";
import type { VaultMark } from "../../shared/wire/transport/envelope.ts";
import type { MessageRefused } from "../../shared/wire/transport/message-server.ts";
import type { Request } from "../../shared/wire/messages.ts";
import type { ThreadCancel, ThreadRequest, ThreadResponse } from "../../shared/runtime/threads/thread-requests.ts";
import type { CertificateConcern } from "../../shared/wire/message-fields.ts";
import type { PoolReport } from "../../shared/wire/reports.ts";
import type { JoinBundleFiles } from "./join-bundle.ts";
import type { MetricsSnapshot } from "../../shared/runtime/metrics/metrics-snapshot.ts";
import type { Address } from "../../shared/net/address.ts";
import type { ProbeReport } from "../../shared/vault/write-probe.ts";

/** Messages about one pool. */
export const POOL_MESSAGES = [
  "promote",
  "vote",
  "appended",
  "checkpoint",
  "handover",
  "finish-upgrade",
  "work",
] as const;
export type PoolMessage = (typeof POOL_MESSAGES)[number];

/** Messages of operators about the host or the cluster. */
export const OPERATION_MESSAGES = ["decide", "revisions", "enrol", "drills", "stand-still"] as const;

/** Messages that only the main thread can answer. */
export const MAIN_THREAD_MESSAGES = [...POOL_MESSAGES, ...OPERATION_MESSAGES, "status-file", "configuration"] as const;
export type MainThreadMessage = (typeof MAIN_THREAD_MESSAGES)[number];

/** Identity of a host process. */
export interface HostIdentity {
  readonly host: NodeId;
  readonly bootId: BootId;
  readonly vaultId: VaultId | null;
  readonly version: string;
  readonly backupPlaces?: string[];
}

/** Settings of the control thread that the configuration may change while it runs. */
export interface ControlSettings {
  /** Maximum age of the main thread's last tick. After that it is not live (`health.hang`). */
  readonly hangMs: number;
  /** Maximum duration of a vote, including its probe. */
  readonly voteWaitMs: number;
  readonly quarantine: QuarantineRules;
  /** Ids of the configured pools. */
  readonly pools: readonly string[];
  /** The host's own report about its configuration. */
  readonly configReport: ConfigWarnings & { readonly configHash: string; readonly candidate: boolean };
}

/** Data with which the thread starts. */
export interface ControlThreadData {
  readonly identity: HostIdentity;
  readonly settings: ControlSettings;
  readonly cluster: string;
  readonly vault: VaultMark | undefined;
  readonly secrets: readonly KeyObject[];
  readonly control: HostConfig["control"];
  /** Time of the main thread's last tick, in microseconds. The main thread writes it. */
  readonly tick: BigInt64Array;
  /** Files that a joining machine receives. */
  readonly files: JoinBundleFiles;
  /** `null`: without TLS. */
  readonly tls: TlsMaterial | null;
}

/**
 * A message that the control thread passes on. `expiresMs`: after this time the sender has an answer, and the main
 * thread must not begin it.
 */
export interface MainThreadCall {
  readonly name: MainThreadMessage;
  readonly body: Request<MainThreadMessage>;
  readonly from: NodeId;
  readonly expiresMs: number;
}

export type ToMain =
  | { readonly type: "listening"; readonly address: Address }
  | { readonly type: "unable"; readonly code: ErrorCode; readonly details: ErrorDetails }
  | { readonly type: "refused"; readonly refusal: MessageRefused; readonly count: number }
  /** The host distrusts its clock, or (`null`) trusts it again. */
  | { readonly type: "quarantine"; readonly reason: string | null }
  /** Another node knows a newer revision than this host has read. */
  | { readonly type: "revision" }
  /** The vault refuses the writes of another host. */
  | { readonly type: "vault-doubted" }
  /** An invited machine received the configuration and the secret. */
  | { readonly type: "welcomed"; readonly node: NodeId }
  | ThreadRequest<MainThreadCall>
  | ThreadCancel;

export type ToThread =
  | { readonly type: "pools"; readonly pools: readonly PoolReport[]; readonly atMs: number }
  | { readonly type: "probe"; readonly probe: VaultProbe; readonly atMs: number }
  | { readonly type: "decisions"; readonly decisions: Decisions }
  /** Another process uses this host's id, or (`null`) none does any more. */
  | { readonly type: "duplicate"; readonly duplicate: string | null }
  | { readonly type: "stopping" }
  /** Pools with data in the vault that no configuration names. */
  | { readonly type: "lost-pools"; readonly pools: readonly string[] }
  | { readonly type: "backups"; readonly backups: readonly BackupReport[] }
  | { readonly type: "configured"; readonly settings: ControlSettings }
  /** Metrics of the main thread. */
  | { readonly type: "measured"; readonly metrics: MetricsSnapshot; readonly atMs: number }
  | { readonly type: "secrets"; readonly secrets: readonly KeyObject[] }
  | { readonly type: "tls"; readonly material: TlsMaterial }
  | { readonly type: "certificates"; readonly certificates: CertificateConcern[] }
  | { readonly type: "stop" }
  | ThreadResponse;

/** Result of the host's write probe of the vault. */
export type VaultProbe = Pick<ProbeReport, "ok" | "ageMs" | "latencyMs"> &
  Partial<Pick<ProbeReport, "reason" | "readable" | "untried" | "assumedMs">>;
