/**
 * Entry of an executor's thread. It runs some pools of a host with their own vault and listener, so that they share
 * nothing with the other pools that could hang. Its tick shows that it is alive. A fatal error ends only this thread,
 * and the main thread opens its pools again.
 */
import { flushCompileCache } from "node:module";
import { constants, getPriority, setPriority } from "node:os";
import { parentPort, workerData } from "node:worker_threads";
import type { Cancel } from "../../shared/clock.ts";
import { assert, unreachable } from "../../shared/errors.ts";
import { atNextMoment } from "../../shared/runtime/repeating-task.ts";
import { processLog } from "../../shared/runtime/process-log.ts";
import { systemRandom } from "../../shared/random.ts";
import { systemClock } from "../../shared/system-clock.ts";
import { ThreadResponder, type ThreadRequest } from "../../shared/runtime/threads/thread-requests.ts";
import { serializeError, deserializeError } from "../../shared/runtime/threads/thread-error.ts";
import { dataFailure, fatalDataFailure } from "../../shared/vault/data-failure.ts";
import { ThreadedVault } from "../../shared/vault/open/threaded-vault.ts";
import type { Answer } from "../../shared/wire/messages.ts";
import { ExecutorListener } from "../app/http/executor-listener.ts";
import { attestInProcess } from "../checkpoint/attest-process.ts";
import { ImageThreadLimit } from "../checkpoint/image-thread-limit.ts";
import { ImageWorker } from "../checkpoint/image-worker.ts";
import { restoreInThread } from "../checkpoint/restore-worker.ts";
import { pollIntervalsOf } from "../core/policy/poll-intervals.ts";
import { callHook } from "../hooks/call-hook.ts";
import { HostMetrics } from "./pool-metrics.ts";
import type { FromExecutor, ExecutorCall, ExecutorThreadData, ToExecutor } from "./executor-messages.ts";
import { MainThread } from "./main-thread.ts";
import { withAlarm } from "./replica-status.ts";
import { InlineExecutor } from "./inline-executor.ts";
import { DiskState } from "../replica/disk-state.ts";
import { startSchemaProcess } from "../store/schema-process.ts";
import { startWorker } from "../app/workers/worker-process.ts";
import { tickGapMs, writeTick } from "../../shared/runtime/write-tick.ts";
import { callHandler } from "../control/call-handler.ts";
import type { PoolMessage } from "../control/control-messages.ts";

assert(parentPort !== null, "the thread of an executor is started by `ThreadExecutor`");
const port = parentPort;
const { own, bootId, vaultPlace, capabilities, config, path, tick, isTerminal } = workerData as ExecutorThreadData;

const { reportMs, measureMs, yields } = pollIntervalsOf(config.pools.length);
/**
 * The system shares a host's CPU time among its threads. Beside dozens of others, those that answer probes and pass requests on
 * would get too little of it, and proxies would take an overloaded host for a dead one. On Linux a priority holds only for one
 * thread, and those that it starts.
 */
const YIELDING_STEPS = 5;
const priority =
  yields && process.platform === "linux"
    ? Math.min(constants.priority.PRIORITY_LOW, getPriority() + YIELDING_STEPS)
    : undefined;

const clock = systemClock;
const log = await processLog(own.id, isTerminal);
const mainThread = new MainThread(post);
const metrics = new HostMetrics(clock);
const vault = new ThreadedVault({ directory: vaultPlace, clock, priority, onFailure: die });
const responder = new ThreadResponder<ExecutorCall>({
  perform: async (call) => {
    try {
      return await perform(call);
    } catch (error) {
      throw dataFailure(error, own.data);
    }
  },
  // What has changed by it is known first.
  post: (response) => {
    postStatus(false);
    post(response);
  },
  otherwise: ({ call }) => ({ code: "HS_INTERNAL", details: { what: call } }),
});
const listener = new ExecutorListener({ servers: [], clock, log });
const executor = new InlineExecutor({
  ...capabilities,
  own,
  bootId,
  vault,
  vaultPlace,
  config,
  client: mainThread,
  readDecisions: mainThread.readDecisions,
  readStatusFile: mainThread.readStatusFile,
  amongPools: mainThread.amongPools,
  platform: {
    openVault: (options) => new ThreadedVault(options),
    openLocalState: (options) => new DiskState({ ...options, restore: restoreInThread }),
    openImages: (options) => new ImageWorker(options),
    attest: attestInProcess,
    callHook: (call) => callHook(call, { clock, env: process.env }),
    startSchemaProcess,
    startWorker,
  },
  app: null,
  imageThreadLimit: new ImageThreadLimit(1),
  metrics,
  listener,
  clock,
  random: systemRandom,
  log,
  die,
});

let { finishMs } = config.takeover;
let { hangMs } = config.health;
let cancelTick: Cancel = () => undefined;

executor.onRole(() => postStatus(true));
// Before the first message, which loads an application that may never return.
keepTicking();
port.on("message", onMessage);
// Node.js would write it only when this thread ends, and the next executors load the same modules.
flushCompileCache();
await listener.listen(path);
keepPostingStatus();
keepPostingMetrics();

function onMessage(message: ToExecutor): void {
  switch (message.type) {
    case "request":
      return void handleCall(message);
    case "cancel":
      return responder.onCancel(message);
    case "retire":
      return executor.retire(message.pool);
    case "configured":
      ({ finishMs } = message.config.takeover);
      ({ hangMs } = message.config.health);
      keepTicking();
      return executor.configure(message.config);
    case "decided":
      return executor.decided(message.decisions);
    case "probed":
      return executor.probed(message.probe);
    case "refuse":
      return executor.refuseWrites(message.error && deserializeError(message.error));
    default:
      return mainThread.onResponse(message);
  }
}

async function handleCall(request: ThreadRequest<ExecutorCall>): Promise<void> {
  await responder.onRequest(request);
  if (request.body.call === "stop") process.exit();
}

function perform(call: ExecutorCall): Promise<Answer<PoolMessage> | void> {
  switch (call.call) {
    case "open":
      return executor.open(call.pool, call.time);
    case "begin":
      return executor.begin(call.pool).finally(giveWay);
    case "leave":
      return executor.leave(call.pool, call.cause);
    case "close":
      return executor.close(call.pool);
    case "enrol":
      return executor.enrol();
    case "ask":
      return callHandler(executor.handlers, call.name, call.request, call.from);
    case "stop":
      return stop();
    default:
      return unreachable(call);
  }
}

/** Only after the first pool: few threads load their modules at a time, and beside busy programs that takes long enough. */
function giveWay(): void {
  if (priority !== undefined && getPriority() < priority) setPriority(priority);
}

async function stop(): Promise<void> {
  await executor.stop();
  await listener.close(finishMs);
  mainThread.close();
  await vault.close();
}

/** Ends the thread at once. Current requests get no answer. */
function die(error: unknown): void {
  log.fatal({ err: error }, "an executor thread failed and ends");
  const known = fatalDataFailure(error, own.data);
  post({ type: "dies", error: serializeError(known, { code: "HS_INTERNAL", details: { what: "an executor" } }) });
  process.exit(1);
}

function keepTicking(): void {
  cancelTick();
  writeTick(tick, clock.monotonicMs());
  cancelTick = atNextMoment(clock, tickGapMs(hangMs), keepTicking);
}

function keepPostingStatus(): void {
  postStatus(false);
  atNextMoment(clock, reportMs, keepPostingStatus);
}

function postStatus(hasNewRole: boolean): void {
  const atMs = clock.monotonicMs();
  const pools = withAlarm(executor.status(atMs), listener.alarm);
  post({ type: "status", pools, atMs, hasNewRole, vaultTroubledMs: vault.troubledMs() });
}

function keepPostingMetrics(): void {
  void metrics.register.getMetricsAsJSON().then((measured) => post({ type: "measured", metrics: measured }));
  clock.after(measureMs, keepPostingMetrics);
}

function post(message: FromExecutor): void {
  port.postMessage(message);
}
