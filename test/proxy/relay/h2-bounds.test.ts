/** Limits the cost of one HTTP/2 client: each way to make the proxy work for nothing ends, and other clients are served meanwhile. */
import { constants, type ClientHttp2Session } from "node:http2";
import * as fc from "fast-check";
import { afterAll, afterEach, beforeEach, describe, expect, it } from "vitest";
import { Authority } from "../../certificates.ts";
import { until } from "../../until.ts";
import { askH2, openH2, openSession } from "./h2-session.ts";
import { MAIN, startPlane, type Plane } from "./plane.ts";
import { block, END_HEADERS, END_STREAM, FRAME, frameOf, GET, POST, RawH2 } from "./raw-h2.ts";

const authority = new Authority();
const tls = authority.issue("public");
afterAll(() => authority.remove());

let plane: Plane;
let session: ClientHttp2Session;
let raw: RawH2;
beforeEach(async () => {
  plane = await startPlane({ park: { requests: 1000, bytes: 1 << 24, waitMs: 20_000 } }, { tls: { ...tls, ca: null } });
  plane.routeTo(plane.a, 1);
  session = openSession(plane.address, authority.ca);
  raw = await RawH2.open(plane.address, authority.ca);
});
afterEach(async () => {
  session.destroy();
  raw.end();
  await plane.stop();
});

/** Sends requests of another client, one after the other. */
async function othersAreServed(count: number): Promise<void> {
  for (let index = 0; index < count; index++) expect((await askH2(session)).status).toBe(200);
}

describe("a client of HTTP/2", () => {
  it("may have 512 requests at once, and the others wait at the client", async () => {
    plane.plane.setRoute(MAIN, null);
    const answers = Array.from({ length: 700 }, () => askH2(session));
    await until(() => plane.plane.parked(MAIN).requests === 512);
    plane.routeTo(plane.a, 2);
    const statuses = (await Promise.all(answers)).map(({ status }) => status);
    expect(statuses).toEqual(Array.from({ length: 700 }, () => 200));
  });

  it("may cancel all requests at once when it leaves a page, and the next page is served", async () => {
    plane.a.script = ({ url }, response) => (url === "/slow" ? undefined : void response.end("ok"));
    for (let round = 0; round < 8; round += 1) {
      const left = Array.from({ length: 100 }, () => openH2(session, { ":path": "/slow" }, true));
      await until(() => plane.plane.active(MAIN) === 100);
      for (const { stream } of left) stream.close(constants.NGHTTP2_CANCEL);
      const answers = await Promise.all(Array.from({ length: 100 }, () => askH2(session)));
      expect(answers.filter(({ status }) => status !== 200).map(({ code }) => code)).toEqual([]);
    }
  });

  it("gets no answer when it opens more requests at once than it was told", async () => {
    plane.plane.setRoute(MAIN, null);
    for (let index = 0; index < 513; index++) raw.request(2 * index + 1, GET);
    expect(await raw.outcome(1025)).not.toBe(200);
    expect(plane.plane.parked(MAIN).requests).toBeLessThanOrEqual(512);
    plane.routeTo(plane.a, 2);
    await othersAreServed(10);
  });

  it.each([
    ["of 33 KiB", { "x-large": "x".repeat(33_000) }],
    ["of 33 KiB in its path", { ":path": `/${"x".repeat(33_000)}` }],
    ["of 230 fields", Object.fromEntries(Array.from({ length: 230 }, (_, index) => [`x-${index}`, "1"]))],
  ])("gets 431 for a head %s", async (_, head) => {
    expect((await askH2(session, head)).status).toBe(431);
    await othersAreServed(1);
    expect(plane.a.received).toHaveLength(1);
  });

  it("is served with a head of 31 KiB", async () => {
    expect((await askH2(session, { "x-large": "x".repeat(31_000) })).status).toBe(200);
  });

  it("gets 414 for a path of more than 8 KiB", async () => {
    expect((await askH2(session, { ":path": `/${"x".repeat(8200)}` })).status).toBe(414);
  });

  it("gets 417 for an unknown expectation", async () => {
    expect((await askH2(session, { expect: "a miracle" })).status).toBe(417);
  });

  it.each([
    ["of 60 KiB", [...GET, ["x", "y".repeat(60_000)]]],
    ["of 300 fields", [...GET, ...Array.from({ length: 300 }, (_, index) => [`x-${index}`, ""])]],
  ] as const)("is refused with a head %s before that is read", async (_, fields) => {
    const bytes = block(fields.map(([name = "", value = ""]) => [name, value]));
    raw.frame(FRAME.headers, END_STREAM, 1, bytes.subarray(0, 16_000));
    for (let at = 16_000; at < bytes.length; at += 16_000)
      raw.frame(FRAME.continuation, 0, 1, bytes.subarray(at, at + 16_000));
    raw.frame(FRAME.continuation, END_HEADERS, 1);
    expect(["reset", "closed"]).toContain(await raw.outcome(1));
    await othersAreServed(1);
    expect(plane.a.received).toHaveLength(1);
  });
});

describe("a flood over HTTP/2", () => {
  /** Sends parts in separate turns of the event loop, until the connection is closed or all `parts` are sent. */
  async function flood(part: (index: number) => Buffer, parts: number): Promise<void> {
    for (let index = 0; index < parts && !raw.closed; index++) {
      raw.write(part(index));
      await new Promise((resolve) => setImmediate(resolve));
    }
  }
  const times = (count: number, one: (index: number) => Buffer): Buffer =>
    Buffer.concat(Array.from({ length: count }, (_, index) => one(index)));

  it("ends its connection when it consists of requests that are reset at once, and others are served", async () => {
    plane.a.script = ({ url }, response) => (url === "/" ? void response.end("ok") : undefined);
    const head = block([...GET.slice(0, 3), [":path", "/flood"]]);
    const reset = Buffer.from([0, 0, 0, constants.NGHTTP2_CANCEL]);
    const pair = (stream: number): Buffer =>
      Buffer.concat([
        frameOf(FRAME.headers, END_STREAM | END_HEADERS, stream, head),
        frameOf(FRAME.reset, 0, stream, reset),
      ]);
    const flooding = flood((part) => times(50, (index) => pair(2 * (50 * part + index) + 1)), 200);
    await othersAreServed(50);
    await flooding;
    await until(() => raw.closed);
    expect(raw.goneWith).not.toBe(null);
    await until(() => plane.plane.active(MAIN) === 0);
    // Only the requests below the limit.
    expect(plane.a.received.filter(({ url }) => url === "/flood").length).toBeLessThan(1000);
  });

  it("ends its connection when it consists of requests that the proxy must reset", async () => {
    // A body that is shorter than announced is an error of its stream alone: the proxy resets the stream.
    const head = block([...POST, ["content-length", "5"]]);
    const pair = (stream: number): Buffer =>
      Buffer.concat([
        frameOf(FRAME.headers, END_HEADERS, stream, head),
        frameOf(FRAME.data, END_STREAM, stream, Buffer.from("x")),
      ]);
    const flooding = flood((part) => times(50, (index) => pair(2 * (50 * part + index) + 1)), 400);
    await othersAreServed(20);
    await flooding;
    await until(() => raw.closed);
    await until(() => plane.plane.active(MAIN) === 0);
  });

  it("ends its connection when it consists of one endless head", async () => {
    raw.frame(FRAME.headers, END_STREAM, 1, block(GET));
    const flooding = flood(() => times(100, () => frameOf(FRAME.continuation, 0, 1, block([["x", "y"]]))), 1000);
    await othersAreServed(10);
    await flooding;
    await until(() => raw.closed);
    expect(plane.a.received).toHaveLength(10);
  });

  it("ends its connection when it consists of empty pieces of a body", async () => {
    raw.request(1, POST, 0);
    const flooding = flood(() => times(100, () => frameOf(FRAME.data, 0, 1)), 1000);
    await othersAreServed(10);
    await flooding;
    await until(() => raw.closed && plane.plane.active(MAIN) === 0);
  });

  it.each([
    ["pings", frameOf(FRAME.ping, 0, 0, Buffer.alloc(8))],
    ["settings", frameOf(FRAME.settings, 0, 0)],
    ["priorities", frameOf(FRAME.priority, 0, 1, Buffer.alloc(5))],
    ["window updates", frameOf(FRAME.windowUpdate, 0, 0, Buffer.from([0, 0, 0, 1]))],
  ])("does not disturb other clients when it consists of %s", async (_, frame) => {
    const flooding = flood(() => times(500, () => frame), 40);
    await othersAreServed(50);
    await flooding;
    await othersAreServed(10);
  });

  it("ends only its own connections when it consists of random frames", async () => {
    const payloads = fc.oneof(
      fc.constant(block(GET)),
      fc.constant(block([...POST, ["content-length", "5"]])),
      fc.constant(block([["x-trailer", "1"]])),
      fc.uint8Array({ maxLength: 40 }).map((octets) => Buffer.from(octets)),
      fc.constant(Buffer.alloc(4)),
    );
    const flags = fc.constantFrom(0, END_STREAM, END_HEADERS, END_STREAM | END_HEADERS);
    const types = fc.oneof(fc.constantFrom(FRAME.headers, FRAME.data, FRAME.reset), fc.nat({ max: 12 }));
    const frames = fc.array(fc.tuple(types, flags, fc.nat({ max: 9 }), payloads), { minLength: 1, maxLength: 30 });
    await fc.assert(
      fc.property(frames, fc.boolean(), async (sent, leavesAtOnce) => {
        const client = await RawH2.open(plane.address, authority.ca);
        for (const [type, flag, stream, payload] of sent) client.frame(type, flag, stream, payload);
        if (!leavesAtOnce) await new Promise((resolve) => setImmediate(resolve));
        client.end();
        await othersAreServed(1);
      }),
      { numRuns: 150 },
    );
    await until(() => plane.plane.active(MAIN) === 0);
  });

  it("ends its connection when it is no HTTP/2", async () => {
    raw.write(Buffer.from("GET / HTTP/1.1\r\nHost: a\r\n\r\n".repeat(100)));
    await until(() => raw.closed);
    await othersAreServed(10);
    expect(plane.a.received).toHaveLength(10);
  });
});
