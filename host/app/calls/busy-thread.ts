/**
 * Names the line and the request with which an application keeps a thread busy. Another thread asks through the inspector,
 * which interrupts a loop for a moment and opens no port. A thread inside one SQL statement answers only after its end.
 */
import type { Session } from "node:inspector";
import type { Log } from "../../../shared/log.ts";
import { nearestPlace, withLongStacks } from "../../../shared/runtime/application-place.ts";

export const THREAD_BUSY = "the application keeps its thread busy";

interface Sighting {
  readonly stack?: string | undefined;
  /** Method and path; `null`: unknown. */
  readonly request: string | null;
}

interface Evaluated {
  readonly result?: { readonly value?: unknown };
}

/** The store waits there for another program's lock, and logs that itself. The application is on the stack only as the caller. */
const WAITS_FOR_LOCK = /\n\s+at SqliteConnection\.begin /;
const KEY = "hotspare.busy-thread";
const QUESTION = { expression: `globalThis[Symbol.for("${KEY}")]?.()`, returnByValue: true };

/** Lets this thread answer. `request` runs in the middle of any other code, so it must change nothing. */
export function answerWhenBusy(request: () => string | null): void {
  const answer = (): Sighting => ({ stack: withLongStacks(() => new Error("busy").stack), request: request() });
  Reflect.set(globalThis, Symbol.for(KEY), answer);
}

/** Lets this thread answer while it loads an application. Another pool of the thread may name its requests already. */
export function answerWhileLoading(): void {
  if (!Reflect.has(globalThis, Symbol.for(KEY))) answerWhenBusy(() => null);
}

/**
 * Logs where a thread is, unless it runs only code of Hotspare. It may never resolve.
 * @param threadId a thread that the caller has started; `null`: the main thread
 */
export async function logBusyThread(threadId: number | null, log: Pick<Log, "error">): Promise<void> {
  // Node.js may be built without the inspector.
  const inspector = await import("node:inspector").catch(() => null);
  if (inspector === null) return;
  const session = new inspector.Session();
  const answer = await (threadId === null ? askMain(session) : askThread(session, threadId)).catch(() => undefined);
  session.disconnect();
  const sighting = answer?.result?.value as Sighting | undefined;
  const place = WAITS_FOR_LOCK.test(sighting?.stack ?? "") ? null : nearestPlace(sighting);
  if (place !== null) log.error({ place, request: sighting?.request }, THREAD_BUSY);
}

const askMain = (session: Session): Promise<Evaluated | undefined> =>
  new Promise((resolve) => {
    session.connectToMainThread();
    session.post("Runtime.evaluate", QUESTION, (_error, answer) => resolve(answer));
  });

const askThread = (session: Session, threadId: number): Promise<Evaluated | undefined> =>
  new Promise((resolve) => {
    let asked: string | null = null;
    session.connect();
    session.on("NodeWorker.attachedToWorker", ({ params: { sessionId, workerInfo } }) => {
      // The inspector numbers threads in its own way.
      if (!workerInfo.title.startsWith(`[worker ${threadId}]`)) return;
      asked = sessionId;
      const message = JSON.stringify({ id: 1, method: "Runtime.evaluate", params: QUESTION });
      session.post("NodeWorker.sendMessageToWorker", { sessionId, message });
    });
    session.on("NodeWorker.receivedMessageFromWorker", ({ params }) =>
      resolve((JSON.parse(params.message) as { readonly result?: Evaluated }).result),
    );
    session.on("NodeWorker.detachedFromWorker", ({ params }) => {
      if (params.sessionId === asked) resolve(undefined);
    });
    session.post("NodeWorker.enable", { waitForDebuggerOnStart: false }, () => {
      if (asked === null) resolve(undefined);
    });
  });
