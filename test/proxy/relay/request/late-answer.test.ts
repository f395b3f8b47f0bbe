import type { ServerResponse } from "node:http";
import { afterEach, beforeEach, expect, test } from "vitest";
import { until } from "../../../until.ts";
import type { FakeHost } from "../../fake-host.ts";
import { MAIN, startPlane, type Plane } from "../plane.ts";
import { codeOf, send } from "../raw-client.ts";

let plane: Plane;
beforeEach(async () => (plane = await startPlane()));
afterEach(() => plane.stop());

/** Lets the host keep the next request. Returns its response, as soon as the request is there. */
async function kept(host: FakeHost): Promise<ServerResponse> {
  let held: ServerResponse | null = null;
  host.script = (_, response) => void (held = response);
  await until(() => held !== null);
  return held!;
}
const refuse = (response: ServerResponse): void =>
  void response.writeHead(503, { "Hotspare-Outcome": "not-primary" }).end("{}");

/** Withdraws the request from `from` before that has answered, because `to` serves now. */
function replace(from: FakeHost, to: FakeHost, epoch: number): void {
  plane.routeTo(to, epoch);
  plane.plane.abandon(MAIN, from.id, epoch - 1);
}

test("a request that was withdrawn from several hosts is no poison if each says later that nothing happened", async () => {
  const { a, b } = plane;
  plane.routeTo(a, 1);
  let here = kept(a);
  const sent = send(plane.address, { method: "POST" }, "x");
  for (let epoch = 2; epoch < 8; epoch += 1) {
    const [from, to] = epoch % 2 === 0 ? [a, b] : [b, a];
    const response = await here;
    here = kept(to);
    replace(from, to, epoch);
    refuse(response);
  }
  (await here).end("done");
  expect(await sent).toMatchObject({ status: 200, body: "done" });
});

test("a request that a host broke off is no poison if the next host is replaced and says that nothing happened", async () => {
  const { a, b } = plane;
  a.script = (_, __, socket) => {
    plane.plane.setRoute(MAIN, null);
    socket.resetAndDestroy();
  };
  plane.routeTo(a, 1);
  const sent = send(plane.address, { method: "POST" }, "x");
  await until(() => plane.plane.parked(MAIN).requests === 1);
  const second = kept(b);
  plane.routeTo(b, 2);
  const response = await second;
  const third = kept(a);
  replace(b, a, 3);
  refuse(response);
  (await third).end("done");
  expect(await sent).toMatchObject({ status: 200, body: "done" });
});

test("a request that was withdrawn from two silent hosts is poison, and reaches no third one", async () => {
  const { a, b } = plane;
  plane.routeTo(a, 1);
  const first = kept(a);
  const sent = send(plane.address, { method: "POST" }, "x");
  await first;
  const second = kept(b);
  replace(a, b, 2);
  await second;
  replace(b, a, 3);
  expect(codeOf(await sent)).toBe("HS_REQUEST_POISON");
  expect([a.received.length, b.received.length]).toEqual([1, 1]);
});

test.each(["at once", "after its withdrawal"])(
  "a withdrawn request stays counted if it returns to a host that has restarted since, and is refused there %s",
  async (when) => {
    const { a, b } = plane;
    plane.routeTo(a, 1);
    const first = kept(a);
    const sent = send(plane.address, { method: "POST" }, "x");
    await first;
    const returned = kept(a);
    plane.plane.abandon(MAIN, a.id, 1);
    const response = await returned;
    const second = kept(b);
    if (when === "at once") plane.routeTo(b, 2);
    else replace(a, b, 2);
    refuse(response);
    await second;
    a.script = (_, third) => void third.end("executed in a third term");
    replace(b, a, 3);
    expect(codeOf(await sent)).toBe("HS_REQUEST_POISON");
    expect([a.received.length, b.received.length]).toEqual([2, 1]);
  },
);

/** Sends a request to host-a, and withdraws it while no host serves. */
async function withdrawn(): Promise<{ sent: ReturnType<typeof send>; first: ServerResponse }> {
  plane.routeTo(plane.a, 1);
  const arrived = kept(plane.a);
  const sent = send(plane.address, { method: "POST" }, "x");
  const first = await arrived;
  plane.plane.setRoute(MAIN, null);
  plane.plane.abandon(MAIN, plane.a.id, 1);
  return { sent, first };
}

/** Resolves when the proxy has read the response, because it then closes the connection. */
async function answerLate(response: ServerResponse, status: number): Promise<void> {
  const { socket } = response;
  response.statusCode = status;
  response.end("late");
  await until(() => socket?.destroyed === true);
}

test("a request that waits gets the response of the host from which it was withdrawn, and goes to no other", async () => {
  const { sent, first } = await withdrawn();
  first.end("late");
  expect(await sent).toMatchObject({ status: 200, body: "late" });
  expect(plane.plane.parked(MAIN).requests).toBe(0);
});

test.each(["at once", "after its withdrawal"])(
  "a late response reaches the client if the next attempt is refused %s",
  async (when) => {
    const { sent, first } = await withdrawn();
    const second = kept(plane.a);
    plane.routeTo(plane.a, 1);
    const response = await second;
    await answerLate(first, 200);
    plane.plane.setRoute(MAIN, null);
    if (when !== "at once") plane.plane.abandon(MAIN, plane.a.id, 1);
    refuse(response);
    expect(await sent).toMatchObject({ status: 200, body: "late" });
  },
);

test("a late response gives way to the response of a later attempt, which may have written more", async () => {
  const { sent, first } = await withdrawn();
  const second = kept(plane.b);
  plane.routeTo(plane.b, 2);
  const response = await second;
  await answerLate(first, 409);
  response.end("written");
  expect(await sent).toMatchObject({ status: 200, body: "written" });
});

test("a late response does not reach the client if a later attempt may have been executed", async () => {
  const { sent, first } = await withdrawn();
  const second = kept(plane.b);
  plane.routeTo(plane.b, 2);
  const response = await second;
  await answerLate(first, 409);
  response.socket?.resetAndDestroy();
  expect(codeOf(await sent)).toBe("HS_REQUEST_POISON");
});

test("a late failure of the application leaves the request to the next host", async () => {
  const { sent, first } = await withdrawn();
  await answerLate(first, 500);
  plane.b.script = (_, response) => void response.end("done");
  plane.routeTo(plane.b, 2);
  expect(await sent).toMatchObject({ status: 200, body: "done" });
});
