/**
 * Entry of a worker's process. Loads the application's module and runs it until the host says stop. Ignores signals,
 * because Ctrl-C and most supervisors send them to all processes at once, while the host still serves. An error of the
 * module ends the process.
 */
import { existsSync } from "node:fs";
import { pathToFileURL } from "node:url";
import { Worker } from "node:worker_threads";
import { isHotspareError, reasonOf } from "../../../shared/errors.ts";
import { nearestPlace, placeInApplication, withLongStacks } from "../../../shared/runtime/application-place.ts";
import { SMALL_THREAD_HEAP } from "../../../shared/runtime/threads/thread-heap.ts";
import { systemClock } from "../../../shared/system-clock.ts";
import { threadUrl } from "../../../shared/runtime/threads/thread-url.ts";
import type { AppWorker, AppWorkerOptions } from "../app-worker.ts";
import { NO_JOB_TABLES } from "../jobs/tables/job-tables.ts";
import { importModule } from "../modules/import-module.ts";
import { onDroppedJob } from "../calls/dropped-jobs.ts";
import { placeOfProperty } from "../calls/source/source-text.ts";
import { LEFT, LOOK_MS, UNANSWERED } from "./busy-limit.ts";
import { currentJob, onlyJob, type CurrentJob } from "./current-job.ts";
import { WorkerClient } from "./worker-client.ts";
import type { FromAppWorker, ToAppWorker, AppWorkerConfig } from "./worker-messages.ts";
import { hasUnstartedJobs, onJobFailure, onUnknownJob, sendNotice } from "./worker-notices.ts";

const MAX_REASON_LETTERS = 2000;

process.on("SIGTERM", () => undefined);
process.on("SIGINT", () => undefined);
/** What ends the process. Its stack begins in the application, or leads there. */
let lastError: { readonly error: string; readonly place: string | null } | null = null;
process.on("uncaughtExceptionMonitor", (error, origin) => {
  const hint = origin === "unhandledRejection" ? ". Nobody awaited that promise" : "";
  lastError = { error: `${reasonOf(error)}${hint}`, place: nearestPlace(error) };
});
process.on("exit", (code) => {
  const job = currentJob();
  if (job === null) return tellOnlyJob();
  // `process.exit` calls this, so the stack leads to the line of the job.
  const place = lastError === null ? withLongStacks(() => nearestPlace(new Error("exit"))) : lastError.place;
  const at = place === null ? inJob(job) : ` at ${place}`;
  const why = lastError === null ? "" : `: ${lastError.error}`;
  const reason = `it ended its process with exit code ${code}${at}${why}`.slice(0, MAX_REASON_LETTERS);
  sendNotice({ type: "job", ...job, reason });
});

/** An error of a stream or a socket has no line of the application. */
const inJob = ({ name, declaredAt }: CurrentJob): string =>
  typeof declaredAt === "string" ? ` in the job at ${placeOfProperty(declaredAt, name)}` : "";

/** Names the job whose attempt has failed, without the claim that it is to blame. */
function tellOnlyJob(): void {
  const job = onlyJob();
  if (job !== null && lastError !== null) sendNotice({ type: "failed", ...job, ...lastError, call: null });
}

onJobFailure((failure) => sendNotice({ type: "failed", ...failure }));
onDroppedJob((dropped) => sendNotice({ type: "dropped", ...dropped }), { hasHandlers: false });
onUnknownJob((job) => sendNotice({ type: "unknown", ...job }));
process.once("message", (message: ToAppWorker) => {
  if (message.type === "start") void run(message.plan);
});

async function run({
  pool,
  module,
  number,
  count,
  host,
  hostLife,
  isShared,
  silenceMs,
  lastEnd,
}: AppWorkerConfig): Promise<void> {
  const left = new Int32Array(new SharedArrayBuffer(2 * Int32Array.BYTES_PER_ELEMENT));
  const thread = { workerData: { silenceMs, left }, resourceLimits: SMALL_THREAD_HEAP };
  const watchdog = new Worker(threadUrl("./parent-watchdog-thread", import.meta.url), thread);
  watchdog.on("message", () => Atomics.store(left, UNANSWERED, 0));
  watchdog.unref();
  const client = new WorkerClient(pool, send, sendNotice);
  process.on("message", (message: Exclude<ToAppWorker, { type: "start" }>) => client.hear(message));
  const stopped = new Promise((resolve) => client.signal.addEventListener("abort", resolve));
  const worker = await load(module).catch(endPlainly);
  sendNotice({ type: "loaded" });
  const options: AppWorkerOptions = {
    pool: client,
    reach: (lsn) => client.reach(lsn),
    changes: client.changes,
    clock: systemClock,
    signal: client.signal,
    number,
    count,
    host,
    hostLife,
    isShared,
    lastEnd,
    killAfter: (ms) => {
      if (Atomics.exchange(left, LEFT, ms === null ? 0 : Math.ceil(ms / LOOK_MS) + 1) === 0)
        watchdog.postMessage("look");
    },
  };
  try {
    await worker(options);
  } catch (error) {
    if (!reasonOf(error).endsWith(NO_JOB_TABLES)) throw error;
    // No line of code is to blame, so a stack would only hide the advice.
    console.error(`Error: the worker ${module} runs jobs, but ${NO_JOB_TABLES}, and export that schema`);
    process.exit(1);
  }
  // Other workers may leave the jobs to the first one.
  if (number === 1 && !client.signal.aborted && hasUnstartedJobs()) sendNotice({ type: "idle", module });
  await stopped;
  process.exit();
}

async function load(module: string): Promise<AppWorker> {
  if (!existsSync(module))
    throw new Error(
      `the worker ${module} does not exist. Correct \`export const worker\` in the application, or pools[].workers`,
    );
  const { default: worker } = (await importModule(pathToFileURL(module).href)) as { readonly default?: AppWorker };
  if (typeof worker === "function") return worker;
  throw new Error(`${module} has no default export that is a function. For jobs write: export default runJobs({ … })`);
}

/** Node.js would first quote the line that has thrown. That helps only if the application has that line. */
function endPlainly(error: unknown): never {
  if (!(error instanceof Error)) throw error;
  const place = nearestPlace(error);
  if (isHotspareError(error) && error.code === "HS_JOB_INVALID" && place !== null) {
    // The stack leads only to `runJobs`, which has all jobs.
    console.error(`Error: ${error.message} (${placeOfProperty(place, String(error.details["name"]))})`);
    process.exit(1);
  }
  // `importModule` has put the place of that cause into the message.
  if (error instanceof SyntaxError && error.cause instanceof SyntaxError) delete error.cause;
  else if (error instanceof SyntaxError || placeInApplication(error) !== null) throw error;
  console.error(error);
  process.exit(1);
}

function send(message: FromAppWorker): void {
  process.send?.(message, () => undefined);
}
