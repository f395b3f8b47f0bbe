/**
 * Checks the API document against a running server. Requests are generated from its own schemas, so a new route is
 * tested as soon as it is in the document. Each request depends on the seed and on earlier answers: `SEED=… npx vitest
 * run <this file>` repeats a run, `ROUNDS=1000` makes a long one.
 */
import { mkdtempSync, rmSync } from "node:fs";
import { request as httpRequest, type IncomingHttpHeaders } from "node:http";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { Validator } from "@seriousme/openapi-schema-validator";
import * as fc from "fast-check";
import { afterAll, beforeAll, expect, it } from "vitest";
import { loadApp } from "../../../host/runtime/load-app.ts";
import { serveStandalone } from "../../../host/api/serve-standalone.ts";
import type { Service } from "../../../host/api/service.ts";
import { silent } from "../app/http/fake-pool-access.ts";
import { accepts, arbitraryOf, type JsonSchema } from "./schema-arbitrary.ts";

interface Parameter {
  readonly name: string;
  readonly in: "path" | "query" | "header";
  readonly required: boolean;
  readonly schema: JsonSchema;
}
type Content = Readonly<Record<string, { readonly schema: JsonSchema }>>;
interface Described {
  readonly content?: Content;
  readonly headers?: Readonly<Record<string, { readonly required?: boolean; readonly schema: JsonSchema }>>;
}
interface Operation {
  readonly operationId: string;
  readonly parameters: readonly Parameter[];
  readonly requestBody?: { readonly required: boolean; readonly content: Content };
  readonly responses: Readonly<Record<string, Described>>;
}
interface Document {
  readonly paths: Readonly<Record<string, Readonly<Record<string, Operation>>>>;
  readonly components: { readonly schemas: { readonly Problem: JsonSchema } };
}

interface Question {
  readonly method: string;
  readonly path: string;
  readonly headers: Readonly<Record<string, string>>;
  readonly body?: string;
}
interface Reply {
  readonly status: number;
  readonly headers: IncomingHttpHeaders;
  readonly text: string;
}

/** The same for each merge, so that CI fails only because of a change. Other seeds need more rounds. */
const USUAL_SEED = process.env["CI"] === undefined ? Math.floor(Math.random() * 2 ** 31) : 6;
const SEED = Number(process.env["SEED"] ?? USUAL_SEED);
const ROUNDS = Number(process.env["ROUNDS"] ?? 15);
/** Maximum number of rounds. Some operations need results of others, so the test continues until each has succeeded. */
const MAX_ROUNDS = 10 * ROUNDS;
/** Creates before it reads, and deletes last. */
const ORDER = ["PUT", "POST", "HEAD", "PATCH", "GET", "DELETE"];
const HANGS_MS = 20_000;
const JSON_TYPE = "application/json";

const folder = mkdtempSync(join(tmpdir(), "hotspare-openapi-"));
let service: Service;
let document: Document;
const FIRST = ["main", "a", "b"];
/** Values from the server's answers: names, tags, numbers. The first ones are fixed. */
const seen = [...FIRST];

beforeAll(async () => {
  const spaces = await loadApp("spaces", "/");
  service = await serveStandalone(spaces, { standalone: true, data: folder, listen: "127.0.0.1:0", log: silent });
  document = JSON.parse((await ask({ method: "GET", path: "/openapi.json", headers: {} })).text) as Document;
});
afterAll(async () => {
  await service.close();
  rmSync(folder, { recursive: true });
});

it("the API document is valid OpenAPI 3.1, and names each operation once", async () => {
  const found = await new Validator().validate(structuredClone(document) as never);
  expect(found).toEqual({ valid: true });
  const ids = operations().map(({ operation }) => operation.operationId);
  expect(new Set(ids).size).toBe(ids.length);
});

it("every operation answers as the API document says, to valid and to invalid requests", async () => {
  const served = new Set<string>();
  for (let round = 0; round < ROUNDS || (served.size < operations().length && round < MAX_ROUNDS); round++) {
    for (const [at, { path, method, operation }] of operations().entries()) {
      // Keeps created items for some rounds.
      if (method === "DELETE" && round < ROUNDS && round % 3 < 2) continue;
      // Similar seeds would begin with similar values.
      const drawn = { seed: Math.imul(SEED + round * 1000 + at, 0x9e3779b1), numRuns: 1 };
      const [right] = (await fc.sample(questionOf(method, path, operation), drawn)) as [Question];
      if ((await judged(right, operation, round)).status < 400) served.add(operation.operationId);
      const [wrong] = (await fc.sample(fc.constantFrom(...spoilt(right, path, operation)), drawn)) as [Question];
      const { status } = await judged(wrong, wrong.method === method ? operation : null, round);
      // A 503 was checked before: the request also asks for a future state, which the server checks first.
      expect([status === 503 || Math.floor(status / 100) === 4, told(wrong, round)]).toEqual([
        true,
        told(wrong, round),
      ]);
    }
  }
  const never = operations().filter(({ operation }) => !served.has(operation.operationId));
  expect(never.map(({ operation }) => `${operation.operationId} (seed ${SEED})`)).toEqual([]);
});

function operations(): { path: string; method: string; operation: Operation }[] {
  const found = Object.entries(document.paths).flatMap(([path, methods]) =>
    Object.entries(methods).map(([method, operation]) => ({ path, method: method.toUpperCase(), operation })),
  );
  return found.sort(
    (a, b) =>
      ORDER.indexOf(a.method) - ORDER.indexOf(b.method) || (a.method === "DELETE" ? b.path.length - a.path.length : 0),
  );
}

const told = (question: Question, round: number): string =>
  `seed ${SEED}, round ${round}: ${JSON.stringify(question).slice(0, 500)}`;

/** `null`: the document has no such operation. */
async function judged(question: Question, operation: Operation | null, round: number): Promise<Reply> {
  const reply = await ask(question);
  expect([...faults(question, reply, operation), told(question, round)]).toEqual([told(question, round)]);
  learn(reply);
  return reply;
}

function faults(
  { method }: Question,
  { status, headers, text }: Reply,
  operation: Operation | null,
): readonly string[] {
  const type = (headers["content-type"] ?? "").split(";")[0] ?? "";
  const isProblem = status >= 400;
  // An answer to HEAD has no body.
  if (isProblem && method === "HEAD") return [];
  const code = isProblem && text !== "" ? (JSON.parse(text) as { code?: string }).code : undefined;
  // A request for a future state must be repeated.
  if (status >= 500 && code !== "HS_LSN_AHEAD") return [`${status}: ${text}`];
  const described = operation?.responses[status] ?? (status >= 500 ? {} : undefined);
  if (operation !== null && described === undefined) return [`${status} is not in the document: ${text}`];
  if (isProblem) {
    const fits = type === "application/problem+json" && accepts(document.components.schemas.Problem, JSON.parse(text));
    return fits && /^HS_[A-Z_]+$/.test(code ?? "") ? [] : [`no problem with a stable code: ${type} ${text}`];
  }
  const missing = Object.entries(described?.headers ?? {}).filter(([name, { required = false, schema }]) => {
    const value = headers[name.toLowerCase()];
    return value === undefined ? required : !accepts(schema, value);
  });
  const schema = described?.content?.[type]?.schema;
  const isAsTold = schema === undefined || accepts(schema, JSON.parse(text));
  return [...missing.map(([name]) => `${name} is not as described`), ...(isAsTold ? [] : [`another body: ${text}`])];
}

function questionOf(method: string, path: string, operation: Operation): fc.Arbitrary<Question> {
  const valueOf = ({ name, schema }: Parameter): fc.Arbitrary<string> =>
    // Keeps waiting times short.
    name === "wait" ? fc.constantFrom("0", "10ms") : arbitraryOf(schema, seen).map(String);
  const values = operation.parameters.map((parameter) =>
    parameter.required
      ? valueOf(parameter)
      : fc.oneof({ weight: 5, arbitrary: fc.constant(undefined) }, { weight: 1, arbitrary: valueOf(parameter) }),
  );
  const [[type, { schema }] = [undefined, { schema: {} }]] = Object.entries(operation.requestBody?.content ?? {});
  const some = type === JSON_TYPE ? arbitraryOf(schema, seen).map((value) => JSON.stringify(value)) : fc.string();
  const body = operation.requestBody?.required ? some : fc.option(some, { freq: 1 });
  return fc.tuple(fc.tuple(...values), body).map(([given, text]) => {
    const of = (place: Parameter["in"]) =>
      operation.parameters.flatMap(({ name, in: where }, at) => {
        const value = given[at];
        return where === place && value !== undefined ? [[name, value] as const] : [];
      });
    const filled = of("path").reduce((url, [name, value]) => url.replace(`{${name}}`, () => encode(value)), path);
    const query = of("query").map(([name, value]) => `${name}=${encode(value)}`);
    return {
      method,
      path: query.length === 0 ? filled : `${filled}?${query.join("&")}`,
      headers: { ...Object.fromEntries(of("header")), ...(type && text !== null && { "content-type": type }) },
      ...(type && text !== null && { body: text }),
    };
  });
}

const encode = (text: string): string => encodeURIComponent(text.toWellFormed());

/** Returns variants of the request, each with one thing that the document does not allow. */
function spoilt(right: Question, path: string, { parameters, requestBody }: Operation): readonly Question[] {
  const { headers } = right;
  const [plain = ""] = right.path.split("?");
  const others = ["POST", "PUT", "PATCH", "DELETE"].filter(
    (method) => !(method.toLowerCase() in (document.paths[path] ?? {})),
  );
  const found: Question[] = others.map((method) => ({ method, path: plain, headers: {} }));
  for (const { name, in: place, schema } of parameters) {
    const bad = ["", "\u0000", "-", "%", "x".repeat(5000), "é"].filter((text) => !accepts(schema, text));
    if (place === "path")
      found.push(
        ...["%ZZ", "%C0%80", "%"].map((text) => ({
          ...right,
          path: path.replace(`{${name}}`, text).replaceAll(/\{\w+\}/g, "a"),
        })),
      );
    if (place === "query" && name !== "wait")
      found.push(...bad.map((text) => ({ ...right, path: `${plain}?${name}=${encode(text)}` })), {
        ...right,
        path: `${plain}?${name}=1&${name}=2`,
      });
    if (place === "header")
      found.push(
        ...bad
          .filter((text) => /^[ -~]+$/.test(text))
          .map((text) => ({ ...right, headers: { ...headers, [name]: text } })),
      );
  }
  const schema = requestBody?.content[JSON_TYPE]?.schema;
  if (schema === undefined) return found;
  const values = [null, 1, [], {}, { operations: [] }, { title: 1 }, { strange: 1 }].filter(
    (value) => !accepts(schema, value),
  );
  const bodies = [
    ...values.map((value) => JSON.stringify(value)),
    "{",
    "\u0000",
    '{"__proto__":1}',
    `${"[".repeat(300)}${"]".repeat(300)}`,
  ];
  if (requestBody?.required) bodies.push("");
  return [
    ...found,
    // The validator of a space accepts a missing body.
    ...bodies.filter((body) => body !== "null" || requestBody?.required).map((body) => ({ ...right, body })),
    ...["text/plain", "application/xml", "multipart/form-data"].map((type) => ({
      ...right,
      headers: { ...headers, "content-type": type },
    })),
  ];
}

/** Does not wait for the end of a stream. */
function ask({ method, path, headers, body }: Question): Promise<Reply> {
  return new Promise((resolve, reject) => {
    const [host, port] = service.address.split(":");
    const length = body === undefined ? {} : { "content-length": Buffer.byteLength(body) };
    const signal = AbortSignal.timeout(HANGS_MS);
    const sent = httpRequest({ host, port, method, path, headers: { ...headers, ...length }, signal }, (answer) => {
      const chunks: Buffer[] = [];
      const done = (): void =>
        resolve({ status: answer.statusCode ?? 0, headers: answer.headers, text: Buffer.concat(chunks).toString() });
      const end = (): void => {
        done();
        sent.destroy();
      };
      answer.on("data", (chunk: Buffer) => {
        chunks.push(chunk);
        if (answer.headers["content-type"]?.startsWith("text/event-stream")) end();
      });
      answer.on("end", done);
      answer.on("error", reject);
    });
    sent.on("error", reject);
    sent.end(body);
  });
}

/** Collects every short text of the answer except digests, so that later requests name existing items. */
function learn({ status, headers, text }: Reply): void {
  if (status >= 400) return;
  const words = [
    headers.etag,
    headers.location?.split("/").at(-1),
    headers["hotspare-lsn"],
    ...(text.match(/(?<=")[\w.-]{1,63}(?=")/g) ?? []),
  ];
  // Newest first, because these most likely still exist.
  for (const word of words) if (typeof word === "string" && !seen.includes(word)) seen.splice(FIRST.length, 0, word);
  seen.length = Math.min(seen.length, 40);
}
