import { MessageChannel } from "node:worker_threads";
import { describe, expect, it } from "vitest";
import { MainThreadClient } from "../../../host/control/main-thread-client.ts";
import type { HotspareError } from "../../../shared/errors.ts";
import type { MainThreadCall } from "../../../host/control/control-messages.ts";
import type { ThreadRequest, ThreadResponse } from "../../../shared/runtime/threads/thread-requests.ts";
import { LateClock } from "../../late-clock.ts";
import { HOST, PROXY } from "../../shared/wire/nodes.ts";

function carrier() {
  const asks: ThreadRequest<MainThreadCall>[] = [];
  const timers: (() => void)[] = [];
  const clock = {
    monotonicMs: () => 1000,
    wallMs: () => 0,
    after: (_: number, run: () => void) => {
      const at = timers.push(run) - 1;
      return () => void (timers[at] = () => {});
    },
  };
  const carrying = new MainThreadClient({
    post: (ask) => void (ask.type === "request" && asks.push(ask)),
    clock,
    host: HOST,
  });
  const ask = () => carrying.ask("appended", { body: { pool: "main", slot: 1 }, from: PROXY, waitMs: 500 });
  const write = () => carrying.forward("work", { body: { pool: "main", call: "{}" }, from: PROXY, waitMs: 500 });
  return { carrying, asks, ask, write, expire: () => timers.splice(0).forEach((run) => run()) };
}

describe("a request from the control thread to the main thread", () => {
  it("contains the time until which it may begin", async () => {
    const { carrying, asks, ask } = carrier();
    const asked = ask();
    expect(asks).toMatchObject([{ id: 1, body: { name: "appended", from: PROXY, expiresMs: 1500 } }]);
    carrying.onResponse({ type: "done", id: 1, value: { slot: 1 } });
    expect(await asked).toEqual({ type: "answered", answer: { slot: 1 } });
  });

  it("is reported as late, begun or not, and a later answer is ignored", async () => {
    const { carrying, ask, expire } = carrier();
    const begun = ask();
    const waiting = ask();
    carrying.onResponse({ type: "begun", id: 1 });
    expire();
    expect(await begun).toEqual({ type: "late", state: "taken" });
    expect(await waiting).toEqual({ type: "late", state: "untaken" });
    carrying.onResponse({ type: "done", id: 1, value: { slot: 1 } });
    carrying.onResponse({ type: "failed", id: 2, error: { code: "HS_NOT_PRIMARY", details: {} } });
  });

  it("has an unknown outcome when it is late and has begun, and may be repeated when it has not", async () => {
    const { carrying, write, expire } = carrier();
    const codes = Promise.all([write(), write()].map((one) => one.catch((error: HotspareError) => error.code)));
    carrying.onResponse({ type: "begun", id: 1 });
    expire();
    expect(await codes).toEqual(["HS_OUTCOME_UNKNOWN", "HS_MAIN_STALLED"]);
  });

  it("has an unknown outcome when the thread that began it hung and was ended", async () => {
    const { carrying, write } = carrier();
    const written = write();
    carrying.onResponse({ type: "begun", id: 1 });
    const error = { code: "HS_MAIN_STALLED", details: { host: HOST, waitMs: 400 } } as const;
    carrying.onResponse({ type: "failed", id: 1, error });
    await expect(written).rejects.toMatchObject({ code: "HS_OUTCOME_UNKNOWN" });
  });

  it("must begin early enough for the control thread to hear of it in time", () => {
    const { asks, write } = carrier();
    void write();
    expect(asks[0]?.body.expiresMs).toBe(1400);
  });

  it("is refused when too many others wait for the main thread", async () => {
    const { asks, ask, expire } = carrier();
    const waiting = Array.from({ length: 256 }, ask);
    await expect(ask()).rejects.toMatchObject({ code: "HS_MAIN_STALLED" });
    expect(asks).toHaveLength(256);
    expire();
    await Promise.all(waiting);
    void ask();
    expect(asks).toHaveLength(257);
  });

  it("counts as begun if the main thread said so while the control thread did not run", async () => {
    const { port1: main, port2: control } = new MessageChannel();
    const clock = new LateClock();
    const carrying = new MainThreadClient({ post: () => undefined, clock, host: HOST });
    control.on("message", (response: ThreadResponse) => carrying.onResponse(response));
    const asked = carrying.ask("appended", { body: { pool: "main", slot: 1 }, from: PROXY, waitMs: 500 });
    main.postMessage({ type: "begun", id: 1 } satisfies ThreadResponse);
    clock.wake();
    expect(await asked).toEqual({ type: "late", state: "taken" });
    control.close();
  });
});
