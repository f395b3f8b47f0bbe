/**
 * An object store in this process with the part of S3 that a vault needs, and the exact meaning of its conditions: of
 * several writers that create one name, exactly one succeeds. It can simulate the failures of real stores.
 */
import { createServer, type IncomingMessage, type Server, type ServerResponse } from "node:http";
import type { AddressInfo } from "node:net";
import { buffer } from "node:stream/consumers";
import type { BucketUrl } from "../../../shared/vault/bucket-url.ts";

export const CREDENTIALS = { AWS_ACCESS_KEY_ID: "vault", AWS_SECRET_ACCESS_KEY: "secret" };

/** Failures of the next requests of a kind. */
export type Trouble =
  /** An error before the request is executed. */
  | { readonly type: "before"; readonly status: number; readonly code: string }
  /** The request is executed, but the response is an error. */
  | { readonly type: "after"; readonly status: number; readonly code: string }
  /** The request is executed, but there is no response. */
  | { readonly type: "cut" }
  /** The response ends in the middle of its body. */
  | { readonly type: "half" }
  /** The response does not say its length. */
  | { readonly type: "chunked" };

interface Asked {
  readonly method: string;
  readonly key: string;
  readonly query: URLSearchParams;
  readonly headers: IncomingMessage["headers"];
  readonly body: Buffer;
}

interface Answer {
  readonly status: number;
  readonly body?: string | Buffer;
  readonly headers?: Readonly<Record<string, string>>;
}

export class FakeStore {
  readonly objects = new Map<string, Buffer>();
  /** Every request: method and key, or `LIST` and the prefix. */
  readonly asked: string[] = [];
  /** With which access key each was signed. */
  readonly accessKeys: string[] = [];
  readonly #parts = new Map<string, Buffer[]>();
  readonly #troubles: { readonly method: string; readonly trouble: Trouble }[] = [];
  readonly #server: Server;
  /** Number of names in one response to a listing. */
  pageSize = 1000;
  /** Like stores without conditional puts: the last one wins. */
  ignoresConditions = false;
  /** Bodies of all requests and answers. */
  bytes = 0;
  /** Nobody reaches it: each connection breaks before its request is executed. */
  isAway = false;
  /** Returns the code with which it refuses a request of that access key; `null`: it does not. */
  forbids: (method: string, accessKey: string) => string | null = () => null;
  /** A request waits for the result before it is executed. */
  holds: (body: Buffer) => Promise<void> | null = () => null;

  static async start({ host = "127.0.0.1", port = 0 } = {}): Promise<FakeStore> {
    const store = new FakeStore();
    await new Promise<void>((resolve) => store.#server.listen(port, host, resolve));
    return store;
  }

  private constructor() {
    this.#server = createServer((request, response) => void this.#serve(request, response));
  }

  get place(): BucketUrl {
    const { address, port } = this.#server.address() as AddressInfo;
    return {
      bucket: "vaults",
      prefix: "demo",
      region: "nowhere",
      endpoint: `http://${address}:${port}`,
      pathStyle: true,
      encryption: null,
      credentials: null,
      profile: null,
      pollMs: 100,
    };
  }

  /** Applies to the next request with this method. */
  trouble(method: string, trouble: Trouble): void {
    this.#troubles.push({ method, trouble });
  }

  async stop(): Promise<void> {
    this.#server.closeAllConnections();
    await new Promise((resolve) => this.#server.close(resolve));
  }

  async #serve(request: IncomingMessage, response: ServerResponse): Promise<void> {
    if (this.isAway) return void request.socket.destroy();
    const url = new URL(request.url ?? "/", "http://store");
    const [, bucket = "", ...path] = decodeURIComponent(url.pathname).split("/");
    const { method = "" } = request;
    const accessKey = /Credential=([^/]*)/.exec(request.headers.authorization ?? "")?.[1] ?? "";
    this.accessKeys.push(accessKey);
    const body = plain(await buffer(request), request.headers);
    const asked = { method, key: path.join("/"), query: url.searchParams, headers: request.headers, body };
    this.asked.push(
      url.searchParams.has("list-type") ? `LIST ${url.searchParams.get("prefix")}` : `${method} ${asked.key}`,
    );
    await this.holds(body);
    const forbidden = this.forbids(method, accessKey);
    if (forbidden !== null) return send(response, refusal(403, forbidden));
    const at = this.#troubles.findIndex((one) => one.method === method);
    const trouble = at === -1 ? null : this.#troubles.splice(at, 1)[0]?.trouble;
    if (trouble?.type === "before") return send(response, refusal(trouble.status, trouble.code));
    const answer = bucket === "vaults" ? this.#answer(asked) : refusal(404, "NoSuchBucket");
    this.bytes += body.length + Buffer.byteLength(answer.body ?? "");
    if (trouble?.type === "cut") return void request.socket.destroy();
    if (trouble?.type === "chunked") return void response.writeHead(answer.status).end(answer.body);
    if (trouble?.type === "half") {
      response.writeHead(answer.status, { "content-length": Buffer.byteLength(answer.body ?? "") });
      response.write(answer.body?.slice(0, 3), () => request.socket.destroy());
      return;
    }
    send(response, trouble?.type === "after" ? refusal(trouble.status, trouble.code) : answer);
  }

  #answer(asked: Asked): Answer {
    const { method, key, query } = asked;
    if (method === "GET" && query.has("list-type")) return this.#list(query);
    if (method === "POST" && query.has("uploads")) return this.#begin(key);
    if (method === "PUT" && query.has("uploadId")) return this.#take(asked);
    if (method === "POST") return this.#complete(asked);
    if (method === "PUT") return this.#create(asked, asked.body);
    if (method === "DELETE") {
      this.objects.delete(key);
      return { status: 204 };
    }
    return this.#read(asked);
  }

  #create({ key, headers }: Asked, body: Buffer): Answer {
    const isConditional = headers["if-none-match"] === "*" && !this.ignoresConditions;
    if (isConditional && this.objects.has(key)) return refusal(412, "PreconditionFailed");
    this.objects.set(key, body);
    return { status: 200, headers: { etag: '"1"' } };
  }

  #read({ key, headers }: Asked): Answer {
    const found = this.objects.get(key);
    if (found === undefined) return refusal(404, "NoSuchKey");
    const [, from, to] = /^bytes=(\d+)-(\d*)$/.exec(headers.range ?? "") ?? [];
    if (from === undefined) return { status: 200, body: found };
    if (Number(from) >= found.length) return refusal(416, "InvalidRange");
    return { status: 206, body: found.subarray(Number(from), to === "" ? undefined : Number(to) + 1) };
  }

  #list(query: URLSearchParams): Answer {
    const prefix = query.get("prefix") ?? "";
    const names = [...this.objects.keys()]
      .filter((key) => key.startsWith(prefix))
      .map((key) => prefix + key.slice(prefix.length).replace(/\/.*$/, "/"));
    const all = [...new Set(names)].sort();
    const from = Number(query.get("continuation-token") ?? 0);
    const page = all.slice(from, from + this.pageSize);
    const items = page.map((name) =>
      name.endsWith("/")
        ? `<CommonPrefixes><Prefix>${name}</Prefix></CommonPrefixes>`
        : `<Contents><Key>${name}</Key></Contents>`,
    );
    const more = from + page.length < all.length;
    const next = more ? `<NextContinuationToken>${from + page.length}</NextContinuationToken>` : "";
    return { status: 200, body: xml("ListBucketResult", `<IsTruncated>${more}</IsTruncated>${next}${items.join("")}`) };
  }

  #begin(key: string): Answer {
    const id = String(this.#parts.size + 1);
    this.#parts.set(id, []);
    return { status: 200, body: xml("InitiateMultipartUploadResult", `<Key>${key}</Key><UploadId>${id}</UploadId>`) };
  }

  #take({ query, body }: Asked): Answer {
    const number = Number(query.get("partNumber"));
    const parts = this.#parts.get(query.get("uploadId") ?? "") ?? [];
    parts[number - 1] = body;
    return { status: 200, headers: { etag: `"${number}"` } };
  }

  #complete(asked: Asked): Answer {
    const parts = this.#parts.get(asked.query.get("uploadId") ?? "") ?? [];
    const answer = this.#create(asked, Buffer.concat(parts));
    return answer.status === 200
      ? { status: 200, body: xml("CompleteMultipartUploadResult", `<Key>${asked.key}</Key>`) }
      : answer;
  }
}

/** Removes the frames in which clients may send a body with a trailing checksum. */
function plain(body: Buffer, headers: IncomingMessage["headers"]): Buffer {
  if (!headers["content-encoding"]?.includes("aws-chunked")) return body;
  const chunks: Buffer[] = [];
  for (let at = 0; ;) {
    const end = body.indexOf("\r\n", at);
    const size = Number.parseInt(body.toString("latin1", at, end), 16);
    if (!(size > 0)) return Buffer.concat(chunks);
    chunks.push(body.subarray(end + 2, end + 2 + size));
    at = end + 4 + size;
  }
}

const xml = (name: string, content: string): string => `<?xml version="1.0"?><${name}>${content}</${name}>`;
const refusal = (status: number, code: string): Answer => ({
  status,
  body: xml("Error", `<Code>${code}</Code><Message>made up</Message>`),
});

function send(response: ServerResponse, { status, body = "", headers = {} }: Answer): void {
  response.writeHead(status, { "content-length": Buffer.byteLength(body), ...headers }).end(body);
}
