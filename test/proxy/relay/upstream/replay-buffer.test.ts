/** A body on its way through memory and a real temporary file, with hosts and clients of any speed. */
import { setImmediate as nextTurn } from "node:timers/promises";
import * as fc from "fast-check";
import { describe, expect, it } from "vitest";
import { systemRandom } from "../../../../shared/random.ts";
import { until } from "../../../until.ts";
import { ByteBudget } from "../../../../proxy/relay/upstream/byte-budget.ts";
import { ReplayBuffer, type BodySink, type BodySource } from "../../../../proxy/relay/upstream/replay-buffer.ts";
import { temporarySpoolFiles, type OpenSpoolFile } from "../../../../proxy/relay/upstream/spool-file.ts";

const open = temporarySpoolFiles({ env: process.env, random: systemRandom, onFailure: () => undefined });

class Source implements BodySource {
  paused = false;
  pause(): void {
    this.paused = true;
  }
  resume(): void {
    this.paused = false;
  }
  onBodyFull(): void {}
}

/** A host that takes `width` chunks and then waits for `drain`. */
class Host implements BodySink {
  received = "";
  ended: string | null = null;
  broken = false;
  readonly #width: number;
  #taken = 0;

  constructor(width: number) {
    this.#width = width;
  }

  get isSlow(): boolean {
    return this.#taken >= this.#width;
  }

  take(chunk: Buffer): boolean {
    this.received += chunk.toString("latin1");
    this.#taken += 1;
    return !this.isSlow;
  }

  finish(trailers: string): void {
    this.ended = trailers;
  }

  breakOff(): void {
    this.broken = true;
  }

  drain(body: ReplayBuffer): void {
    this.#taken = 0;
    body.more();
  }
}

const bodyWith = (
  source: Source,
  memoryBytes: number,
  disk: ByteBudget | null,
  files: OpenSpoolFile = open,
): ReplayBuffer =>
  new ReplayBuffer({
    source,
    memoryBytes,
    memory: new ByteBudget(1 << 20),
    disk: disk === null ? null : { budget: disk, open: files },
  });

/** Sends what the client may send, and lets the host read, until the host has everything. */
async function play(body: ReplayBuffer, source: Source, host: Host, chunks: string[]): Promise<void> {
  await until(async () => {
    if (!source.paused && chunks.length > 0) expect(body.feed(Buffer.from(chunks.shift()!, "latin1"))).toBe(true);
    if (chunks.length === 0 && host.ended === null) body.finish("");
    if (host.isSlow) host.drain(body);
    await nextTurn();
    return host.ended !== null;
  });
}

describe("a body that is too large for the memory", () => {
  it("reaches each host whole and in order, however slow hosts and disk are", async () => {
    const chunk = fc.string({ minLength: 1, maxLength: 40 });
    const property = fc.property(
      fc.array(chunk, { minLength: 1, maxLength: 30 }),
      fc.nat(100),
      fc.integer({ min: 1, max: 5 }),
      fc.nat(30),
      async (chunks, memoryBytes, width, firstAfter) => {
        const sent = chunks.map((text) => Buffer.from(text, "utf8").toString("latin1"));
        const source = new Source();
        const disk = new ByteBudget(1 << 20);
        const body = bodyWith(source, memoryBytes, disk);
        const rest = [...sent];
        for (const part of rest.splice(0, firstAfter)) body.feed(Buffer.from(part, "latin1"));
        const first = new Host(width);
        body.attach(first);
        await play(body, source, first, rest);
        expect(first.received).toBe(sent.join(""));
        expect(body.replayable).toBe(true);
        body.detach();
        const second = new Host(width);
        body.attach(second);
        await play(body, source, second, []);
        expect(second.received).toBe(sent.join(""));
        body.detach();
        body.release();
        expect(disk.taken).toBe(0);
      },
    );
    await fc.assert(property, { numRuns: 60 });
  });

  it("goes on when the host begins to answer while the client waits for the disk", async () => {
    const [source, host] = [new Source(), new Host(99)];
    const body = bodyWith(source, 0, new ByteBudget(1 << 20));
    const first = "a".repeat(100_000);
    body.attach(host);
    body.feed(Buffer.from(first));
    expect(source.paused).toBe(true);
    body.release();
    expect(source.paused).toBe(false);
    await play(body, source, host, ["b", "c"]);
    expect(host.received).toBe(`${first}bc`);
  });

  it("streams, and cannot be sent again, when the disk is used up", async () => {
    const source = new Source();
    const body = bodyWith(source, 4, new ByteBudget(8));
    const host = new Host(2);
    body.attach(host);
    await play(body, source, host, ["aaaa", "bbbb", "cccc", "dddd", "eeee"]);
    expect([host.received, body.replayable]).toEqual(["aaaabbbbccccddddeeee", false]);
  });

  it("lets the client wait while no host serves and the disk is used up", () => {
    const source = new Source();
    const body = bodyWith(source, 4, new ByteBudget(8));
    for (const part of ["aaaa", "bbbb", "cccc"]) expect(body.feed(Buffer.from(part))).toBe(true);
    expect([source.paused, body.isFull, body.replayable]).toEqual([true, true, true]);
    const host = new Host(9);
    body.attach(host);
    expect(host.received).toBe("aaaabbbbcccc");
    expect(source.paused).toBe(false);
    body.detach();
    body.release();
  });

  it("streams when no temporary file can be made", async () => {
    const source = new Source();
    const body = bodyWith(source, 4, new ByteBudget(1 << 20), () => Promise.reject(new Error("EROFS")));
    const host = new Host(1);
    body.attach(host);
    await play(body, source, host, ["aaaa", "bbbb", "cccc", "dddd"]);
    expect(host.received).toBe("aaaabbbbccccdddd");
    body.detach();
    body.release();
  });

  it("waits for a host when no temporary file can be made, and then streams", async () => {
    const source = new Source();
    let failed = false;
    const body = bodyWith(source, 6, new ByteBudget(1 << 20), () => {
      failed = true;
      return Promise.reject(new Error("EROFS"));
    });
    for (const part of ["aaaa", "bbbb"]) expect(body.feed(Buffer.from(part))).toBe(true);
    await until(() => failed);
    await nextTurn();
    expect([source.paused, body.isFull]).toEqual([false, false]);
    expect(body.feed(Buffer.from("cccc"))).toBe(true);
    expect([source.paused, body.isFull, body.replayable]).toEqual([true, true, true]);
    const host = new Host(9);
    body.attach(host);
    await play(body, source, host, ["dddd"]);
    expect(host.received).toBe("aaaabbbbccccdddd");
    body.detach();
    body.release();
  });

  it("is broken off when its file cannot be read", async () => {
    const source = new Source();
    let written = false;
    const body = bodyWith(source, 0, new ByteBudget(1 << 20), async () => {
      const file = await open();
      const write = (...parts: Parameters<typeof file.write>): Promise<void> =>
        file.write(...parts).finally(() => (written = true));
      return { ...file, write, read: () => Promise.reject(new Error("EIO")) };
    });
    body.feed(Buffer.from("aaaa"));
    body.finish("");
    // The disk has the bytes, and one turn later memory has them no longer.
    await until(() => written);
    await nextTurn();
    const host = new Host(9);
    body.attach(host);
    await until(() => host.broken || host.ended !== null);
    expect([host.broken, host.ended]).toEqual([true, null]);
    body.detach();
    body.release();
  });
});

it("the proxy is told once that no temporary file can be created", async () => {
  const told: string[] = [];
  const onFailure = (reason: string): void => void told.push(reason);
  const failing = temporarySpoolFiles({ env: { TMPDIR: "/dev/null/nowhere" }, random: systemRandom, onFailure });
  await expect(failing()).rejects.toThrow("ENOTDIR");
  await expect(failing()).rejects.toThrow("ENOTDIR");
  expect(told).toHaveLength(1);
});

it("the proxy is told once that temporary files take no data, as on a full disk", async () => {
  const told: string[] = [];
  const onFailure = (reason: string): void => void told.push(reason);
  const openFile = temporarySpoolFiles({ env: process.env, random: systemRandom, onFailure });
  for (const file of [await openFile(), await openFile()]) {
    file.close();
    await expect(file.write([Buffer.from("x")], 0)).rejects.toThrow();
  }
  expect(told).toHaveLength(1);
});
