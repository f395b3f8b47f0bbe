/** Pools in different threads share the turns that the main thread keeps. */
import { expect, onTestFinished, test } from "vitest";
import { amongPoolsOf, type AmongPools } from "../../../host/among-pools/among-pools.ts";
import type { MainThreadRequest } from "../../../host/runtime/executor-messages.ts";
import { mainThreadAnswers } from "../../../host/runtime/main-thread-answers.ts";
import { MainThread } from "../../../host/runtime/main-thread.ts";
import { ThreadResponder } from "../../../shared/runtime/threads/thread-requests.ts";
import { HandClock } from "../replica/hand-clock.ts";

function threadOf(amongPools: AmongPools): { readonly shared: AmongPools; readonly crash: () => void } {
  const responder: ThreadResponder<MainThreadRequest> = new ThreadResponder({
    perform: mainThreadAnswers({
      amongPools,
      client: { send: () => Promise.reject(new Error("nobody is asked")), close: () => undefined },
      readDecisions: () => Promise.resolve(null),
      readStatusFile: () => Promise.resolve(null),
    }),
    post: (response) => thread.onResponse(structuredClone(response)),
    otherwise: ({ call }) => ({ code: "HS_INTERNAL", details: { what: call } }),
  });
  const thread = new MainThread((message) =>
    message.type === "cancel" ? responder.onCancel(message) : void responder.onRequest(structuredClone(message)),
  );
  onTestFinished(() => responder.stop());
  return { shared: thread.amongPools, crash: () => responder.stop() };
}

test.each([
  ["handovers", 4],
  ["trials", 1],
  ["entries", 2],
] as const)(
  "pools in eight threads do their %s %i at a time, also after a thread has crashed",
  async (kind, atOnce) => {
    const clock = new HandClock();
    const amongPools = amongPoolsOf(clock);
    const threads = Array.from({ length: 8 }, () => threadOf(amongPools));
    const ends: (() => void)[] = [];
    for (const { shared } of threads) void shared[kind].run(0, () => new Promise<void>((end) => ends.push(end)));
    await clock.pass(0);
    expect(ends).toHaveLength(atOnce);
    ends[0]?.();
    await clock.pass(0);
    expect(ends).toHaveLength(atOnce + 1);
    threads[1]?.crash();
    await clock.pass(0);
    expect(ends).toHaveLength(atOnce + 2);
  },
);
