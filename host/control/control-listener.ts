/**
 * The control listener of a host. Accepts signed messages of other nodes, and unsigned probes and metrics. Runs in its
 * own thread, and answers heartbeats, probes and metrics from `ControlState`, even while the main thread hangs.
 */
import type { Server } from "node:http";
import { parse as parseQuery } from "node:querystring";
import type { Clock } from "../../shared/clock.ts";
import type { KeyRing } from "../../shared/signature/key-ring.ts";
import type { VaultMark } from "../../shared/wire/transport/envelope.ts";
import { json, nodeServer, type NodeRequest, type Reply } from "../../shared/wire/transport/node-server.ts";
import {
  MessageServer,
  type MessageHandlers,
  type MessageRefused,
} from "../../shared/wire/transport/message-server.ts";
import type { HostReport, PoolReport } from "../../shared/wire/reports.ts";
import type { HostIdentity } from "./control-messages.ts";
import type { ControlMetrics } from "./control-metrics.ts";
import { probe, PROBES } from "./health-endpoints.ts";
import type { ControlState } from "./control-state.ts";
import type { InvitationRegistry } from "./invitation-registry.ts";
import type { MainThreadClient } from "./main-thread-client.ts";
import { standStillSoon } from "./stand-still.ts";

export interface ControlListenerOptions {
  readonly identity: HostIdentity;
  readonly cluster: string;
  /** Where the cluster has its vault, if that is in a bucket. */
  readonly vault?: VaultMark | undefined;
  readonly keys: KeyRing;
  readonly state: ControlState;
  readonly main: MainThreadClient;
  readonly metrics: ControlMetrics;
  readonly clock: Clock;
  readonly onRefused: (refusal: MessageRefused) => void;
  /** Called when another node knows a revision that this host has not read. */
  readonly onRevision: () => void;
  /** Called when the vault refuses the writes of another host. */
  readonly onVaultDoubted: () => void;
  readonly invitations: InvitationRegistry;
}

/** An order that takes longer is answered with `accepted`; heartbeats report its progress. */
const PROMOTE_WAIT_MS = 1000;
const APPENDED_WAIT_MS = 1000;
const STATUS_FILE_WAIT_MS = 500;
const LAG_WAIT_MS = 500;
const CHECKPOINT_WAIT_MS = 15 * 60_000;
/** Includes the checkpoint that the last host takes before it leaves. */
const OPERATION_WAIT_MS = 60_000;
const CONFIGURATION_WAIT_MS = 1000;
const FINISH_WAIT_MS = 30_000;
/** The worker's host waits slightly longer. */
const WORK_MS = 9000;

/** Creates the listener without opening its port. */
export function controlListener(options: ControlListenerOptions): Server {
  const { identity, cluster, vault, keys, metrics, clock, onRefused, invitations } = options;
  const messages = new MessageServer({
    self: identity.host,
    bootId: identity.bootId,
    cluster,
    vault,
    secret: keys,
    invitations,
    clock,
    handlers: handlers(options),
    onRefused: (refusal) => {
      // A statement failed. The worker that sent it says so in the log of its own host.
      if (refusal.code === "HS_WRITE_DENIED") return;
      metrics.countRefused(refusal.code);
      onRefused(refusal);
    },
  });
  return nodeServer({ messages, get: (request) => answer(request, options) });
}

/** Answers probes and metrics, which need no signature. */
async function answer({ path, query }: NodeRequest, options: ControlListenerOptions): Promise<Reply | null> {
  const { state, metrics, clock } = options;
  if (path === "/metrics") {
    const text = await metrics.text(reportOf(options), state.clockDeviations(), clock.monotonicMs());
    return { status: 200, type: metrics.contentType, text };
  }
  const name = PROBES.find((probe) => path === `/${probe}`);
  if (name === undefined) return null;
  const takesPart = (pool: string): boolean => state.takesPart(pool);
  const { hangMs } = state.settings;
  const asked = { name, query: parseQuery(query), hangMs, takesPart };
  const report = reportOf(options);
  const { status, body } = probe(report, asked);
  if (status === 200 || name !== "standby" || asked.query.lag === undefined) return json(status, body);
  const { pool } = asked.query;
  const isAsked = (one: PoolReport): boolean => one.role === "standby" && (pool === undefined || pool === one.pool);
  const fresh = probe(await withFreshLags(report, isAsked, options), asked);
  return json(fresh.status, fresh.body);
}

/** While nothing happens, standbys look for records rarely. So they look now, before this host says that one is behind. */
async function withFreshLags(
  report: HostReport,
  isAsked: (pool: PoolReport) => boolean,
  { main, identity }: ControlListenerOptions,
): Promise<HostReport> {
  const pools = report.pools.map(async (pool) => {
    if (!isAsked(pool)) return pool;
    const body = { pool: pool.pool, slot: pool.slot, asksLag: true } as const;
    const asked = await main.ask("appended", { body, from: identity.host, waitMs: LAG_WAIT_MS }).catch(() => null);
    return asked?.type === "answered" ? { ...pool, lagMs: asked.answer.lagMs ?? pool.lagMs } : pool;
  });
  return { ...report, pools: await Promise.all(pools) };
}

const reportOf = (options: ControlListenerOptions): HostReport =>
  withKeys(options.state.report(options.clock.monotonicMs()), options);

const withKeys = (report: HostReport, { keys }: Pick<ControlListenerOptions, "keys">): HostReport => ({
  ...report,
  keys: [...keys.keyIds()],
});

/** Messages that only proxies answer. */
type OfProxies = "gossip" | "look" | "certificate" | "events";

function handlers(options: ControlListenerOptions): Required<Omit<MessageHandlers, OfProxies>> {
  const { state, main, metrics, clock, onRevision, invitations } = options;
  return {
    heartbeat: async (
      { bootId, originMs, clock: deviation = null, revision, poolsVersion, isUnreached, doubtsVault },
      from,
      receivedMs,
    ) => {
      // A message without a boot id may be an old one that is repeated.
      if (bootId !== null) {
        state.recordClockOffset(from, deviation, clock.monotonicMs());
        state.recordReach(from, isUnreached !== true, clock.monotonicMs());
        metrics.recordPeer(from, clock.monotonicMs());
      }
      if (state.isBehind(revision)) onRevision();
      if (doubtsVault) options.onVaultDoubted();
      const decisions = state.decisionsFor(revision);
      const { report, changes } = state.reportSince(poolsVersion, clock.monotonicMs());
      return {
        report: withKeys(report, options),
        ...(changes !== undefined && { changes }),
        decisions,
        originMs,
        receivedMs,
        sentMs: clock.wallMs(),
      };
    },
    promote: async (body, from) => {
      const asked = await main.ask("promote", { body, from, waitMs: PROMOTE_WAIT_MS });
      if (asked.type === "answered") return asked.answer;
      const fence = state.pool(body.pool)?.fence ?? null;
      return asked.state === "taken"
        ? { outcome: "accepted", reason: "the takeover is under way", fence, phases: {} }
        : { outcome: "refused", reason: main.stalled(PROMOTE_WAIT_MS).message, fence, phases: {} };
    },
    vote: (body, from) => main.forward("vote", { body, from, waitMs: state.settings.voteWaitMs }),
    appended: (body, from) => main.forward("appended", { body, from, waitMs: APPENDED_WAIT_MS }),
    "status-file": (body, from) => main.forward("status-file", { body, from, waitMs: STATUS_FILE_WAIT_MS }),
    checkpoint: (body, from) => main.forward("checkpoint", { body, from, waitMs: CHECKPOINT_WAIT_MS }),
    handover: (body, from) => main.forward("handover", { body, from, waitMs: OPERATION_WAIT_MS }),
    decide: (body, from) => main.forward("decide", { body, from, waitMs: OPERATION_WAIT_MS }),
    revisions: (body, from) => main.forward("revisions", { body, from, waitMs: OPERATION_WAIT_MS }),
    invite: (body) => Promise.resolve(invitations.invite(body)),
    join: ({ publicKey }, from, _, keyId) => invitations.redeem(keyId, from, publicKey),
    enrol: (body, from) => main.forward("enrol", { body, from, waitMs: OPERATION_WAIT_MS }),
    configuration: (body, from) => main.forward("configuration", { body, from, waitMs: CONFIGURATION_WAIT_MS }),
    "finish-upgrade": (body, from) => main.forward("finish-upgrade", { body, from, waitMs: FINISH_WAIT_MS }),
    work: (body, from) => main.forward("work", { body, from, waitMs: WORK_MS }),
    drills: (body, from) => main.forward("drills", { body, from, waitMs: OPERATION_WAIT_MS }),
    "stand-still": async (body, from) => {
      const answer = await main.forward("stand-still", { body, from, waitMs: CONFIGURATION_WAIT_MS });
      standStillSoon(clock, body.forMs);
      return answer;
    },
  };
}
