/** What an application passes to `pool.files.store` is stored whole, or refused. */
import { createReadStream } from "node:fs";
import { Readable } from "node:stream";
import { buffer, text } from "node:stream/consumers";
import { expect, test } from "vitest";
import { bytesOf } from "../../../../host/app/body/file-source.ts";

const HI = [104, 105];
const ROWS = [{ id: 1 }, { id: 2 }];
const stored = async (source: unknown): Promise<string> => await text(bytesOf(source));
const web = (): ReadableStream<Uint8Array> => ReadableStream.from([Buffer.from("h"), Buffer.from("i")]);

function* lines(): Generator<string> {
  yield* ["h", "i"];
}

async function* slowLines(): AsyncGenerator<string> {
  yield* lines();
}

test.each<[string, () => unknown]>([
  ["a text", () => "hi"],
  ["a Buffer", () => Buffer.from("hi")],
  ["an ArrayBuffer", () => new Uint8Array(HI).buffer],
  ["pixels of a canvas", () => new Uint8ClampedArray(HI)],
  ["a view of a part", () => new Uint16Array(new Uint8Array([0, 0, ...HI, 0, 0]).buffer, 2, 1)],
  ["a File", () => new File(["hi"], "hi.txt")],
  ["an array of Buffers", () => [Buffer.from("h"), Buffer.from("i")]],
  ["a stream of texts", () => Readable.from(lines())],
  ["a stream of ArrayBuffers", () => Readable.from([new Uint8Array(HI).buffer])],
  ["a generator of texts", lines],
  ["an asynchronous generator of texts", slowLines],
  ["a web stream", web],
])("%s is stored whole", async (_, source) => {
  expect(await stored(source())).toBe("hi");
});

test.each<[string, () => unknown]>([
  ["text", () => ""],
  ["stream", () => Readable.from([])],
  ["web stream", () => ReadableStream.from([])],
])("an empty %s is an empty file", async (_, source) => {
  expect(await stored(source())).toBe("");
});

test.each<[string, () => unknown, string]>([
  ["an object", () => ROWS[0], "got an object. To store data as JSON"],
  ["a missing body", () => undefined, "got undefined"],
  ["rows", () => ROWS, "contains an object. To store data as JSON"],
  ["an array of numbers", () => HI, "contains a number"],
  ["an array of texts", () => ["h", "i"], "contains a text"],
  ["a Map", () => new Map([["h", "i"]]), "contains an array"],
  ["a stream of rows", () => Readable.from(ROWS), "gave an object"],
  ["a stream with rows after its header", () => Readable.from([Buffer.from("id\n"), ...ROWS]), "gave an object"],
])("%s is refused instead of stored in part", async (_, source, reason) => {
  await expect(stored(source())).rejects.toThrow(reason);
});

test("a stream that decodes its bytes is refused", async () => {
  await using stream = createReadStream(import.meta.filename, "latin1");
  await expect(stored(stream)).rejects.toThrow("decodes its bytes as latin1");
});

test.each<[string, (stream: ReadableStream<Uint8Array>) => Promise<unknown>]>([
  ["read to its end", (stream) => buffer(stream)],
  ["stored", stored],
  ["cancelled", (stream) => stream.cancel()],
])("a web stream that was %s before is refused", async (_, use) => {
  const stream = web();
  await use(stream);
  await expect(stored(stream)).rejects.toThrow("was read before");
});

test("the rest of a web stream is stored after the application has read its header", async () => {
  const stream = web();
  const reader = stream.getReader();
  await reader.read();
  reader.releaseLock();
  expect(await stored(stream)).toBe("i");
});

test("bytes are stored as they were at the call", async () => {
  const given = Buffer.from("hi");
  const source = bytesOf(given);
  given.fill(0);
  expect(String(await buffer(source))).toBe("hi");
});
