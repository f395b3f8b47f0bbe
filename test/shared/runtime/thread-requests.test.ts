import { describe, expect, it } from "vitest";
import { HotspareError } from "../../../shared/errors.ts";
import {
  ThreadRequests,
  ThreadResponder,
  type ThreadCancel,
  type ThreadRequest,
} from "../../../shared/runtime/threads/thread-requests.ts";

const BROKEN = { code: "HS_INTERNAL", details: { what: "a test" } } as const;

/** Both sides of a channel; `perform` is the other side's work. */
function channel(perform: (body: string, signal: AbortSignal) => Promise<unknown>) {
  const posted: (ThreadRequest<string> | ThreadCancel)[] = [];
  const responder = new ThreadResponder<string>({
    perform,
    post: (response) => requests.onResponse(response),
    otherwise: () => BROKEN,
  });
  const requests: ThreadRequests<string> = new ThreadRequests((message) => {
    posted.push(message);
    if (message.type === "cancel") responder.onCancel(message);
    else void responder.onRequest(message);
  });
  return { requests, responder, posted };
}

describe("a request to another thread", () => {
  it("returns the value of the other thread, in whatever order the requests end", async () => {
    const slow = Promise.withResolvers<string>();
    const { requests } = channel((body) => (body === "slow" ? slow.promise : Promise.resolve(`${body}!`)));
    const first = requests.send("slow");
    expect(await requests.send("quick")).toBe("quick!");
    expect([requests.size, requests.oldest]).toEqual([1, "slow"]);
    slow.resolve("late");
    expect(await first).toBe("late");
    expect([requests.size, requests.oldest]).toEqual([0, null]);
  });

  it("fails with the error of the other thread, and with its text if it has no code", async () => {
    const { requests } = channel((body) =>
      Promise.reject(body === "known" ? new HotspareError("HS_NOT_PRIMARY", { pool: "main" }) : new Error("odd")),
    );
    await expect(requests.send("known")).rejects.toMatchObject({ code: "HS_NOT_PRIMARY" });
    await expect(requests.send("unknown")).rejects.toMatchObject({ code: "HS_INTERNAL", details: { reason: "odd" } });
  });

  it("ends at once on both sides when it is cancelled, and a late response is ignored", async () => {
    let seen: AbortSignal | null = null;
    const late = Promise.withResolvers<string>();
    const { requests, responder, posted } = channel((_, signal) => {
      seen = signal;
      return late.promise;
    });
    const abort = new AbortController();
    const request = requests.send("x", { signal: abort.signal });
    abort.abort(new Error("enough"));
    await expect(request).rejects.toThrow("enough");
    expect(seen).toMatchObject({ aborted: true });
    expect(posted).toEqual([
      { type: "request", id: 1, body: "x" },
      { type: "cancel", id: 1 },
    ]);
    late.resolve("too late");
    await Promise.resolve();
    expect([requests.size, responder.size]).toEqual([0, 0]);
    await expect(requests.send("y", { signal: abort.signal })).rejects.toThrow("enough");
    expect(posted).toHaveLength(2);
  });

  it("fails with an error of its own when the other thread has ended", async () => {
    const requests = new ThreadRequests<string>(() => undefined);
    const waiting = [requests.send("a"), requests.send("b")].map((request) =>
      request.catch((error: HotspareError) => error.details["what"]),
    );
    requests.rejectAll((body) => new HotspareError("HS_INTERNAL", { what: body }));
    expect(await Promise.all(waiting)).toEqual(["a", "b"]);
  });
});
