/** Files of a space over HTTP, on a real socket. */
import { createHash, randomBytes } from "node:crypto";
import { request as httpRequest, type IncomingMessage } from "node:http";
import { Readable } from "node:stream";
import { buffer } from "node:stream/consumers";
import { afterEach, beforeEach, describe, expect, it } from "vitest";
import { PART_BYTES } from "../../../host/app/files/split-stream.ts";
import { loadApp } from "../../../host/runtime/load-app.ts";
import { startStandaloneApp, type StandaloneApp } from "../app/http/standalone-app.ts";

let app: StandaloneApp;
let url: string;

beforeEach(async () => {
  app = await startStandaloneApp(await loadApp("spaces", "/"));
  url = await app.listen();
  await ask("PUT", "/spaces/s");
});
afterEach(() => app.close());

interface Answer {
  readonly status: number;
  readonly headers: IncomingMessage["headers"];
  readonly body: Buffer;
}
type Fields = Readonly<Record<string, string>>;

/** Sends the exact path; `fetch` would normalize and encode it. */
const ask = (method: string, path: string, body: Buffer | string | Readable = "", headers: Fields = {}) =>
  new Promise<Answer>((resolve, reject) => {
    const { hostname, port } = new URL(url);
    const length = body instanceof Readable ? {} : { "content-length": String(Buffer.byteLength(body)) };
    const fields = method === "GET" || method === "HEAD" ? headers : { ...length, ...headers };
    const call = httpRequest({ hostname, port, method, path, headers: fields, agent: false }, (answer) => {
      const { statusCode: status = 0, headers: found } = answer;
      buffer(answer).then((read) => resolve({ status, headers: found, body: read }), reject);
    });
    call.on("error", reject);
    if (method === "GET" || method === "HEAD") call.end();
    else if (body instanceof Readable) body.pipe(call);
    else call.end(body);
  });

const put = (path: string, body: Buffer | string | Readable, headers: Fields = {}) =>
  ask("PUT", `/spaces/s/files/${path}`, body, headers);
const get = (path: string, headers: Fields = {}) => ask("GET", `/spaces/s/files/${path}`, "", headers);
const codeOf = ({ status, body }: Answer) => [status, (JSON.parse(body.toString()) as { code: string }).code];
const digest = (body: Buffer | string): string => `sha-256=:${createHash("sha256").update(body).digest("base64")}:`;

describe("a file", () => {
  it("may be larger than all waiting writes together", async () => {
    const length = 70 * 1024 * 1024;
    const body = Buffer.alloc(length, "many equal parts");
    expect((await put("large", body)).status).toBe(201);
    expect((await ask("HEAD", "/spaces/s/files/large")).headers["content-length"]).toBe(String(length));
  });

  it("is created, replaced, read and deleted, with its type, its digest and the LSN of its last change as its tag", async () => {
    const created = await put("a.txt", "hello", { "content-type": "text/plain" });
    expect([created.status, created.headers.etag, created.headers["hotspare-lsn"]]).toEqual([201, '"2"', "2"]);
    const sha256 = createHash("sha256").update("hello").digest("hex");
    expect(JSON.parse(created.body.toString())).toEqual({ space: "s", path: "a.txt", lsn: 2, bytes: 5, sha256 });
    const read = await get("a.txt");
    expect([read.status, read.body.toString()]).toEqual([200, "hello"]);
    expect(read.headers).toMatchObject({
      "accept-ranges": "bytes",
      "content-disposition": "inline",
      "content-length": "5",
      "content-security-policy": "sandbox",
      "content-type": "text/plain",
      etag: '"2"',
      "hotspare-lsn": "2",
      "repr-digest": digest("hello"),
      "x-content-type-options": "nosniff",
    });
    expect((await put("a.txt", "other")).status).toBe(200);
    const head = await ask("HEAD", "/spaces/s/files/a.txt");
    expect([head.status, head.body.length, head.headers["content-length"]]).toEqual([200, 0, "5"]);
    expect([head.headers["content-type"], head.headers["repr-digest"]]).toEqual([
      "application/octet-stream",
      digest("other"),
    ]);
    expect((await ask("DELETE", "/spaces/s/files/a.txt")).status).toBe(204);
    expect(codeOf(await get("a.txt"))).toEqual([404, "HS_FILE_ABSENT"]);
    expect((await ask("HEAD", "/spaces/s/files/a.txt")).status).toBe(404);
    expect(codeOf(await ask("DELETE", "/spaces/s/files/a.txt"))).toEqual([404, "HS_FILE_ABSENT"]);
    const rows = await app.pool.read({ type: "local" }, (db) => db.prepare("select path, lsn from file_entries").all());
    expect(rows).toEqual([{ path: "a.txt", lsn: 4 }]);
  });

  it("may have any size and type, even without a length, empty, or as invalid JSON", async () => {
    const large = randomBytes(20_000_000);
    expect((await put("large", Readable.from(pieces(large)))).status).toBe(201);
    expect((await get("large")).body.equals(large)).toBe(true);
    expect((await put("empty", "")).status).toBe(201);
    expect((await get("empty")).headers["content-length"]).toBe("0");
    expect((await put("no.json", "{", { "content-type": "application/json" })).status).toBe(201);
    const read = await get("no.json");
    expect([read.body.toString(), read.headers["content-type"]]).toEqual(["{", "application/json"]);
  });

  it("may have any text as its path, with slashes as they are or encoded", async () => {
    const paths = ["a/b/c.txt", "ü ñ 🚀", "100%", "a//b", "/", "?#&+;=", "...", "x".repeat(1024), "..a/b..", "*"];
    for (const path of paths) {
      expect((await put(encodeURIComponent(path), path)).status).toBe(201);
      expect((await get(path.split("/").map(encodeURIComponent).join("/"))).body.toString()).toBe(path);
    }
    const list = await ask("GET", "/spaces/s/files");
    const found = JSON.parse(list.body.toString()) as { files: { path: string }[] };
    expect(found.files.map(({ path }) => path).toSorted()).toEqual(paths.toSorted());
    for (const path of ["", "x".repeat(1025), "a%00b", "a%2F..", "%2e%2e%2fa", "a/./b", "%FF"]) {
      expect((await put(path, "x")).status, path).toBe(400);
    }
  });

  it("is not stored with a wrong digest, a content encoding, a content range or an invalid type", async () => {
    const other = { "repr-digest": digest("other") };
    expect(codeOf(await put("a", "x", other))).toEqual([400, "HS_DIGEST_DIFFERS"]);
    expect(codeOf(await put("a", "x", { "content-digest": digest("other") }))).toEqual([400, "HS_DIGEST_DIFFERS"]);
    expect(codeOf(await put("a", "x", { "content-digest": "sha-256=abc" }))).toEqual([400, "HS_REQUEST_INVALID"]);
    expect(codeOf(await put("a", "x", { "content-encoding": "gzip" }))).toEqual([415, "HS_MEDIA_TYPE"]);
    expect(codeOf(await put("a", "x", { "content-range": "bytes 0-0/5" }))).toEqual([400, "HS_REQUEST_INVALID"]);
    const untyped = await put("a", "x", { "content-type": "text" });
    expect(codeOf(untyped)).toEqual([415, "HS_MEDIA_TYPE"]);
    expect(untyped.body.toString()).toContain("send a type and a subtype, such as image/png");
    // The LSN may have changed, because the host removes refused contents in its own commit.
    expect(JSON.parse((await ask("GET", "/spaces/s/files")).body.toString())).toMatchObject({ files: [] });
    const right = { "repr-digest": `sha-512=:AAAA:, ${digest("x")}`, "content-digest": digest("x") };
    expect((await put("a", "x", right)).status).toBe(201);
  });

  it("cannot run scripts in a browser: only harmless types are shown, and others are saved", async () => {
    const shown = async (type: string): Promise<unknown> => {
      await put("a", "<script>", { "content-type": type });
      return (await get("a")).headers["content-disposition"];
    };
    for (const type of ["image/png", "video/mp4", "text/plain; charset=utf-8"])
      expect(await shown(type)).toBe("inline");
    for (const type of ["text/html", "image/svg+xml", "application/pdf", "text/xml"]) {
      expect(await shown(type)).toBe("attachment");
    }
  });

  it("is stored once when it is sent again under its key, with the first answer", async () => {
    const key = { "idempotency-key": "k", "if-none-match": "*" };
    const body = randomBytes(2_000_000);
    const first = await put("a", body, key);
    await put("a", "other");
    const again = await put("a", body, key);
    expect([again.status, again.body.toString(), again.headers.etag]).toEqual([
      201,
      first.body.toString(),
      first.headers.etag,
    ]);
    expect((await get("a")).body.toString()).toBe("other");
    expect(codeOf(await put("a", "x", key))).toEqual([422, "HS_KEY_REUSED"]);
  });

  it("breaks off when it is damaged in the vault, and never looks complete", async () => {
    const body = randomBytes(3 * PART_BYTES);
    await put("a", body);
    const damage = (): void => app.vault.once("get", { type: "flipped bit", bit: 3 });
    damage();
    expect(codeOf(await get("a"))).toEqual([500, "HS_FILE_DAMAGED"]);
    // The host reads a later part only when the client has taken the earlier ones.
    const begun = await fetch(`${url}/spaces/s/files/a`);
    damage();
    await expect(begun.arrayBuffer().then(({ byteLength }) => byteLength)).rejects.toThrow("terminated");
    await put("small", "x");
    damage();
    expect(codeOf(await get("small"))).toEqual([500, "HS_FILE_DAMAGED"]);
    expect((await get("a")).body.equals(body)).toBe(true);
  });
});

describe("conditional requests for a file", () => {
  beforeEach(() => put("a", "0123456789"));

  const cases: [string, string, string, Fields, number][] = [
    ["If-Match with the tag", "PUT", "a", { "if-match": '"2"' }, 200],
    ["If-Match with an old tag", "PUT", "a", { "if-match": '"1"' }, 412],
    ["If-Match: * where it is not", "PUT", "b", { "if-match": "*" }, 412],
    ["If-None-Match: * where it is", "PUT", "a", { "if-none-match": "*" }, 412],
    ["If-None-Match: * where it is not", "PUT", "b", { "if-none-match": "*" }, 201],
    ["If-Match with an old tag", "DELETE", "a", { "if-match": '"1"' }, 412],
    ["If-Match with the tag", "DELETE", "a", { "if-match": '"2"' }, 204],
    ["absence before any condition", "DELETE", "b", { "if-match": '"2"' }, 404],
    ["If-None-Match with the tag", "GET", "a", { "if-none-match": '"2"' }, 304],
    ["If-None-Match with the tag, and a range", "GET", "a", { "if-none-match": '"2"', range: "bytes=0-1" }, 304],
    ["If-None-Match with an old tag", "GET", "a", { "if-none-match": '"1"' }, 200],
    ["If-None-Match with the tag", "HEAD", "a", { "if-none-match": '"2"' }, 304],
    ["If-Match with an old tag", "GET", "a", { "if-match": '"1"' }, 412],
  ];
  it.each(cases)("%s: %s %s %o is %i", async (_, method, path, headers, status) => {
    const answer = await ask(method, `/spaces/s/files/${path}`, "x", headers);
    expect(answer.status).toBe(status);
    if (status === 304) expect([answer.body.length, answer.headers.etag]).toEqual([0, '"2"']);
    if (status >= 400) expect(app.pool.lsn).toBe(2);
  });
});

describe("a range of a file", () => {
  beforeEach(() => put("a", "0123456789"));

  const cases: [string, Fields, number, string, string | undefined][] = [
    ["bytes=2-4", {}, 206, "234", "bytes 2-4/10"],
    ["bytes=2-", {}, 206, "23456789", "bytes 2-9/10"],
    ["bytes=-3", {}, 206, "789", "bytes 7-9/10"],
    ["bytes=-30", {}, 206, "0123456789", "bytes 0-9/10"],
    ["bytes=8-30", {}, 206, "89", "bytes 8-9/10"],
    ["bytes=4-2", {}, 200, "0123456789", undefined],
    ["bytes=0-1,4-5", {}, 200, "0123456789", undefined],
    ["lines=1-2", {}, 200, "0123456789", undefined],
    ["bytes=-", {}, 200, "0123456789", undefined],
    ["bytes=2-4", { "if-range": '"2"' }, 206, "234", "bytes 2-4/10"],
    ["bytes=2-4", { "if-range": '"1"' }, 200, "0123456789", undefined],
    ["bytes=2-4", { "if-range": 'W/"2"' }, 200, "0123456789", undefined],
    ["bytes=2-4", { "if-range": "Sat, 29 Oct 1994 19:43:31 GMT" }, 200, "0123456789", undefined],
  ];
  it.each(cases)("%s %o is %i", async (range, headers, status, body, told) => {
    const answer = await get("a", { range, ...headers });
    expect([answer.status, answer.body.toString(), answer.headers["content-range"]]).toEqual([status, body, told]);
    expect([answer.headers["content-length"], answer.headers["repr-digest"]]).toEqual([
      String(body.length),
      digest("0123456789"),
    ]);
  });

  it("beyond the end is refused with the size of the file", async () => {
    for (const range of ["bytes=10-", "bytes=10-20", "bytes=-0"]) {
      const answer = await get("a", { range });
      expect([...codeOf(answer), answer.headers["content-range"]]).toEqual([416, "HS_RANGE_UNFIT", "bytes */10"]);
    }
    await put("empty", "");
    expect((await get("empty", { range: "bytes=0-" })).status).toBe(416);
    expect((await get("empty", { range: "bytes=-5" })).status).toBe(200);
  });
});

describe("a body that is refused", () => {
  it("is not read, and the client gets the answer at once, and the end of the connection", async () => {
    await put("a", "x");
    const cases: [string, Fields, number][] = [
      ["/spaces/none/files/a", {}, 404],
      ["/spaces/s/files/a", { "if-none-match": "*" }, 412],
      ["/spaces/s/files/a%00", {}, 400],
      ["/nothing/here", {}, 404],
    ];
    for (const [path, headers, status] of cases) {
      const endless = new Endless();
      const answer = await ask("PUT", path, endless, { "content-length": String(10 ** 10), ...headers });
      expect([answer.status, answer.headers.connection]).toEqual([status, "close"]);
      expect(endless.given).toBeLessThan(100_000_000);
      endless.destroy();
    }
  });
});

describe("a space", () => {
  it("loses its files when it is deleted, and begins without them when it is created again", async () => {
    await put("a", "x");
    expect((await ask("DELETE", "/spaces/s")).status).toBe(204);
    expect(codeOf(await get("a"))).toEqual([404, "HS_SPACE_ABSENT"]);
    expect(codeOf(await put("a", "x"))).toEqual([404, "HS_SPACE_ABSENT"]);
    await ask("PUT", "/spaces/s");
    expect(codeOf(await get("a"))).toEqual([404, "HS_FILE_ABSENT"]);
  });

  it("is deleted even if it contains more than fits into one commit", async () => {
    const document = JSON.stringify("x".repeat(1_000_000));
    for (let n = 0; n < 20; n++) {
      await ask("PUT", `/spaces/s/documents/${n}`, document, { "content-type": "application/json" });
    }
    const before = app.pool.lsn;
    expect((await ask("DELETE", "/spaces/s")).status).toBe(204);
    expect(app.pool.lsn - before).toBeGreaterThan(1);
    const left = await app.pool.read({ type: "local" }, (db) => db.prepare("select id from documents").all());
    expect(left).toEqual([]);
  });
});

function* pieces(all: Buffer): Generator<Buffer> {
  for (let at = 0; at < all.length; at += 65_536) yield all.subarray(at, at + 65_536);
}

/** A stream that continues as long as it is read. */
class Endless extends Readable {
  given = 0;
  override _read(): void {
    this.given += 65_536;
    this.push(Buffer.alloc(65_536));
  }
}
