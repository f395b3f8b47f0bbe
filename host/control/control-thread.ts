/**
 * Entry of the thread that runs a host's control listener. If it cannot listen, it reports why and waits to be ended.
 * An unexpected error ends the thread, and `control.ts` then reports that the host has failed.
 */
import { isatty } from "node:tty";
import { parentPort } from "node:worker_threads";
import { assert, isHotspareError, reasonOf } from "../../shared/errors.ts";
import type { Log } from "../../shared/log.ts";
import { systemSockets, type Sockets } from "../../shared/net/sockets.ts";
import { systemRandom } from "../../shared/random.ts";
import { KeyRing } from "../../shared/signature/key-ring.ts";
import { systemClock } from "../../shared/system-clock.ts";
import { atNextMoment } from "../../shared/runtime/repeating-task.ts";
import { dataOfThread } from "../../shared/runtime/threads/spare-threads.ts";
import { TlsIdentity } from "../../shared/tls/tls-identity.ts";
import { TlsSockets } from "../../shared/tls/tls-sockets.ts";
import { closeNodeServer } from "../../shared/wire/transport/node-server.ts";
import type { MessageRefused } from "../../shared/wire/transport/message-server.ts";
import type { ControlThreadData, ToMain, ToThread } from "./control-messages.ts";
import { logBusyThread } from "../app/calls/busy-thread.ts";
import { ControlMetrics } from "./control-metrics.ts";
import { controlListener } from "./control-listener.ts";
import { InvitationRegistry } from "./invitation-registry.ts";
import { readJoinBundle } from "./join-bundle.ts";
import { ControlState } from "./control-state.ts";
import { MainThreadClient } from "./main-thread-client.ts";
import { RefusalLog } from "../../shared/wire/transport/refusal-log.ts";

assert(parentPort !== null, "control-thread runs as a worker");
const port = parentPort;
const post = (message: ToMain): void => port.postMessage(message);
const { identity, settings, cluster, vault, secrets, control, tick, files, tls } =
  (await dataOfThread()) as ControlThreadData;

const TICK_MS = 1000;
const STDOUT = 1;

const clock = systemClock;
const keys = new KeyRing(secrets, clock);
const state = new ControlState({
  identity,
  tick,
  startedMs: clock.monotonicMs(),
  settings,
  onQuarantine: (reason) => post({ type: "quarantine", reason }),
});
const main = new MainThreadClient({ post, clock, host: identity.host });
const metrics = new ControlMetrics();
const notices = new RefusalLog(clock, (refusal, count) => post({ type: "refused", refusal, count }));
const tlsIdentity = tls === null ? null : new TlsIdentity(tls);
const listener = controlListener({
  identity,
  cluster,
  vault,
  keys,
  state,
  main,
  metrics,
  clock,
  onRefused: (refusal) => notices.add(refusal),
  onRevision: () => post({ type: "revision" }),
  onVaultDoubted: () => post({ type: "vault-doubted" }),
  invitations: new InvitationRegistry({
    host: identity.host,
    cluster,
    keys,
    clock,
    random: systemRandom,
    read: () => readJoinBundle(files),
    onJoined: (node) => post({ type: "welcomed", node }),
  }),
});

port.on("message", (message: ToThread) => {
  switch (message.type) {
    case "pools":
      return state.setPools(message.pools, message.atMs);
    case "probe":
      return state.setProbe(message.probe, message.atMs);
    case "decisions":
      return state.setDecisions(message.decisions);
    case "stopping":
      return state.setStopping();
    case "duplicate":
      return state.setDuplicate(message.duplicate);
    case "lost-pools":
      return state.setLostPools(message.pools);
    case "backups":
      return state.setBackups(message.backups);
    case "certificates":
      return state.setCertificates(message.certificates);
    case "configured":
      return state.configure(message.settings);
    case "measured":
      return metrics.setMainThreadMetrics(message.metrics, message.atMs);
    case "secrets":
      return void keys.replace(message.secrets);
    case "tls":
      return tlsIdentity?.replace(message.material);
    case "stop":
      return void stop();
    default:
      return main.onResponse(message);
  }
});
/** The main thread's last tick, and how often this thread has seen it since. A process that slept has counted nothing. */
let seen = { tick: 0n, looks: 0 };
let ownLog: Promise<Log> | null = null;
keepTime();
await listen();

function keepTime(): void {
  state.passTime(clock.monotonicMs());
  const last = Atomics.load(tick, 0);
  seen = { tick: last, looks: last === seen.tick ? seen.looks + 1 : 0 };
  if (seen.looks === Math.ceil(state.settings.hangMs / TICK_MS)) void logHang().catch(() => undefined);
  atNextMoment(clock, TICK_MS, keepTime);
}

/** Only now does this thread need a log of its own. */
async function logHang(): Promise<void> {
  const { processLog } = await import("../../shared/runtime/process-log.ts");
  ownLog ??= processLog(identity.host, isatty(STDOUT));
  await logBusyThread(null, await ownLog);
}

async function listen(): Promise<void> {
  try {
    const address = await sockets().listen(listener, control, `control listener of ${identity.host}`);
    post({ type: "listening", address });
  } catch (error) {
    if (isHotspareError(error)) return post({ type: "unable", code: error.code, details: error.details });
    post({ type: "unable", code: "HS_INTERNAL", details: { what: reasonOf(error) } });
  }
}

function sockets(): Sockets {
  if (tlsIdentity === null) return systemSockets;
  const onRefused = (refusal: MessageRefused): void => notices.add(refusal);
  return new TlsSockets({ identity: tlsIdentity, under: systemSockets, clock, names: "checked", onRefused });
}

/** Ends only this thread. Requests that still wait for the main thread are cut off. */
async function stop(): Promise<void> {
  await closeNodeServer(listener);
  process.exit();
}
