/**
 * The application of a pool with `run`: passes each request on to the program, and its answer back when everything on
 * which it rests is published. Nothing is loaded into the program.
 */
import type { OutgoingHttpHeaders } from "node:http";
import type { Duplex } from "node:stream";
import { buffer } from "node:stream/consumers";
import { finished } from "node:stream/promises";
import type { FastifyBaseLogger, FastifyReply, FastifyRequest } from "fastify";
import type { Clock } from "../../shared/clock.ts";
import { assert, HotspareError, isHotspareError } from "../../shared/errors.ts";
import { Agent, IncomingMessage, METHODS } from "../../shared/net/node-http.ts";
import { REQUEST_HEADER } from "../../shared/wire/headers.ts";
import { PROBLEM_TYPE, problemOf } from "../../shared/wire/problem.ts";
import type { LoadedApp } from "../app/app.ts";
import { RequestHash } from "../app/body/request-hash.ts";
import type { WatchedWrite } from "../app/calls/failed-writes.ts";
import { fileTables } from "../app/files/file-tables.ts";
import { jobTables } from "../app/jobs/tables/job-tables.ts";
import type { Pool } from "../app/pool.ts";
import { identify, lineOf, scopedKey } from "../app/request-identity.ts";
import { passUpgrade } from "./pass-upgrade.ts";
import {
  answerHeaders,
  bodyOf,
  forward,
  isEventStream,
  passOn,
  receivedBody,
  shortBody,
  type Body,
  type ProgramRequest,
} from "./program-exchange.ts";
import type { ProgramRunner } from "./program-runner.ts";
import type { RunningProgram } from "./running-program.ts";
import { programStarts } from "./tables/program-starts.ts";
import { replacedBlocks } from "./tables/replaced-blocks.ts";
import { programParts } from "./tables/program-parts.ts";
import { programTables, programTimes } from "./tables/program-tables.ts";
import { findAnswer, type StoredAnswer } from "./tables/stored-answers.ts";

export interface ProgramAppOptions {
  /** Returns the runner, which needs the pool and so exists later than the application. */
  readonly runner: () => ProgramRunner | null;
  /** How long answers are kept, in log time. */
  readonly keepMs: { readonly clientMs: number; readonly proxyMs: number };
  readonly clock: Clock;
}

const SAFE: ReadonlySet<string> = new Set(["GET", "HEAD", "OPTIONS", "TRACE"]);
/** A larger answer of a request that wrote is not stored. If it gets lost, the client learns that the outcome is unknown. */
const MAX_STORED_BYTES = 1024 * 1024;
/** So long the answer to a request of this host is kept if nobody deletes it before. */
const OWN_MS = 30 * 24 * 60 * 60_000;
const OWN_BYTES = 1024;

export interface ProgramApp extends LoadedApp {
  /**
   * Sends a request of this host, once for each key. Returns `null` if it may have written, and nobody knows its answer.
   * @throws {Error} if the program ended before its answer. The request may be sent again
   */
  readonly send: (request: OwnRequest, key: string) => Promise<WholeAnswer | null>;
}

export function programApp(options: ProgramAppOptions): ProgramApp {
  let answers: ProgramAnswers | null = null;
  return {
    name: "run",
    schema: [programTables, programStarts, replacedBlocks, jobTables, fileTables, programParts, programTimes],
    register: (app, { pool }) => {
      const own = new ProgramAnswers(options, pool, app.log);
      answers = own;
      app.removeAllContentTypeParsers();
      app.addContentTypeParser("*", (_request, body, done) => done(null, body));
      // Servers of calendars, files and repositories know more methods than Fastify, such as PROPFIND.
      for (const method of METHODS)
        if (!app.supportedMethods.includes(method)) app.addHttpMethod(method, { hasBody: true });
      app.addHook("onRequest", ({ raw }, _reply, done) => (own.hash(raw), done()));
      app.all("/*", (request, reply) => own.answer(request, reply));
      app.server.on(
        "upgrade",
        (request: IncomingMessage, client: Duplex, head: Buffer) =>
          void passUpgrade(options.runner()?.running ?? null, request, client, { head, clock: options.clock }),
      );
    },
    send: async (request, key) => {
      assert(answers !== null, "the application of a server registers before the host sends requests");
      return await answers.send(request, key);
    },
  };
}

class ProgramAnswers {
  readonly #options: ProgramAppOptions;
  readonly #pool: Pool;
  readonly #kept = new Agent({ keepAlive: true });
  /** The program may close a kept connection just when a request is sent, which must not happen to one that writes. */
  readonly #fresh = new Agent({ keepAlive: false });
  /** A request whose connection broke may come again while the first attempt still runs. */
  readonly #writing = new Map<string, Promise<WholeAnswer | null>>();
  readonly #hashes = new WeakMap<ProgramRequest["raw"], RequestHash>();
  readonly #log: FastifyBaseLogger;
  #unnamed = 0;
  #hasToldOfStream = false;

  constructor(options: ProgramAppOptions, pool: Pool, log: FastifyBaseLogger) {
    this.#log = log;
    this.#options = options;
    this.#pool = pool;
  }

  /** Call it before the body arrives. Only a client can use its key for another request. */
  hash(raw: IncomingMessage): void {
    if (raw.headers["idempotency-key"] !== undefined) this.#hashes.set(raw, new RequestHash(raw));
  }

  async answer(request: FastifyRequest, reply: FastifyReply): Promise<unknown> {
    const running = this.#options.runner()?.running ?? null;
    if (running === null) throw new HotspareError("HS_NOT_PRIMARY", { pool: this.#pool.id });
    try {
      const body = await receivedBody(request.body).catch(() => {
        throw new Unanswered();
      });
      // The proxy learns that the program has not seen the request yet, and then that it gets it.
      const isHeld = this.#options.runner()?.isRunning === false && request.headers[REQUEST_HEADER] !== undefined;
      if (isHeld) reply.raw.writeProcessing();
      const program = await running;
      if (isHeld) reply.raw.writeProcessing();
      const answered = this.#answerBy(program, { request, body }, reply);
      program.requests.add(answered);
      return await answered.finally(() => program.requests.delete(answered));
    } catch (error) {
      if (!(error instanceof Unanswered)) throw error;
      // The proxy sends the request again, and learns what has become of it.
      reply.hijack();
      reply.raw.destroy();
      return reply;
    }
  }

  async #answerBy(program: RunningProgram, received: Received, reply: FastifyReply): Promise<unknown> {
    if (SAFE.has(received.request.method)) return await this.#read(program, received, reply);
    return sendWhole(reply, await this.#writeOnce(program, received));
  }

  /** Passes each piece of the answer on as soon as what the program has written before is published. */
  async #read(
    { port, gate, ready, scanTouched, ends, health }: RunningProgram,
    { request, body: sent }: Received,
    reply: FastifyReply,
  ): Promise<unknown> {
    // Proves that this host was still the primary when the request had come, while the program answers.
    const isPrimary = this.#pool.read(request, () => null);
    isPrimary.catch(() => undefined);
    const ask = async (agent: Agent): Promise<BegunAnswer> => {
      const response = await forward({ raw: request.raw, body: sent }, { port, agent });
      return { response, body: await shortBody(response, this.#options.clock) };
    };
    await ready().catch(notReceived);
    const asked = { line: lineOf(request.raw), sentMs: this.#options.clock.monotonicMs() };
    // The program may close a kept connection just when the request is sent. A long body cannot be sent twice.
    const begun = await ask(this.#kept).catch((first: unknown) =>
      (sent instanceof IncomingMessage ? Promise.reject(first as Error) : ask(this.#fresh)).catch(
        async (second: unknown) => {
          if (await ends()) throw isRefused(first) && isRefused(second) ? notApplied() : new Unanswered();
          return null;
        },
      ),
    );
    if (begun === null) {
      health.heard({ ...asked, status: 502, isBrokenOff: true });
      return sendWhole(reply, brokenOff(0));
    }
    const { response } = begun;
    let { body } = begun;
    const status = response.statusCode ?? 502;
    if (await ends({ ...asked, status })) throw new Unanswered();
    const headers = answerHeaders(response.headers, port);
    for (;;) {
      // Otherwise it may have read a mixture of two databases, or written to a file of which no mark knows.
      await scanTouched().catch(() => {
        throw new Unanswered();
      });
      await gate.flushed();
      await isPrimary;
      if (body !== null) return sendWhole(reply, { status, headers, body });
      if (!response.complete) break;
      body = bodyOf(response);
    }
    reply.hijack();
    reply.raw.writeHead(status, headers);
    reply.raw.once("close", () => response.destroy());
    reply.raw.flushHeaders();
    const passed = passOn(response, reply.raw, async () => {
      await scanTouched();
      await gate.flushed();
    });
    // Nobody waits for the end of an endless answer.
    if (!isEventStream(response)) await passed;
    return reply;
  }

  async #writeOnce(program: RunningProgram, { request: { raw }, body }: Received): Promise<WholeAnswer> {
    const { key: identity } = identify(raw);
    const request = { raw, body };
    if (identity === null) return await this.#write(program, request, { key: this.#nextName(), keepMs: 0 });
    const key = scopedKey(identity.source, identity.scope, null);
    const keepMs = this.#options.keepMs[`${identity.source}Ms`];
    const answer = (await this.#once(program, request, { key, keepMs })) ?? unknownOutcome();
    const hash = this.#hashes.get(raw);
    if (hash === undefined || answer.requestHash === undefined) return answer;
    if (hash.rest !== null)
      await finished(raw.resume()).catch(() => {
        throw new Unanswered();
      });
    if (hash.digest() !== answer.requestHash) throw new HotspareError("HS_KEY_REUSED");
    return answer;
  }

  /** Returns `null` if the request may have written before, and nobody knows its answer. */
  async #once(
    program: RunningProgram,
    request: ProgramRequest,
    { key, keepMs }: { readonly key: string; readonly keepMs: number },
  ): Promise<WholeAnswer | null> {
    const answer = async (): Promise<WholeAnswer | null> => {
      // Also for a first attempt: after a partition it may arrive later than the second one.
      const known = await this.#pool.read("local", (db) => findAnswer(db, key));
      return known === "unanswered" ? null : (known ?? (await this.#write(program, request, { key, keepMs })));
    };
    const writing = this.#writing.get(key) ?? answer().finally(() => this.#writing.delete(key));
    this.#writing.set(key, writing);
    return await writing;
  }

  async send({ path, headers }: OwnRequest, key: string): Promise<WholeAnswer | null> {
    const running = this.#options.runner()?.running ?? null;
    if (running === null) throw new HotspareError("HS_NOT_PRIMARY", { pool: this.#pool.id });
    const program = await running;
    const request = { raw: { method: "POST", url: path, headers: {} }, body: null, own: headers };
    const answered = this.#once(program, request, { key, keepMs: OWN_MS });
    program.requests.add(answered);
    return await answered.finally(() => program.requests.delete(answered));
  }

  /** Nobody can send a request again that has neither a key nor a proxy's number. */
  #nextName(): string {
    this.#unnamed += 1;
    return `unnamed ${this.#unnamed}`;
  }

  async #write(
    { port, gate, ready, scan, ends, health, misplaced }: RunningProgram,
    request: ProgramRequest,
    { key, keepMs }: { readonly key: string; readonly keepMs: number },
  ): Promise<StoredAnswer> {
    const refusal = this.#options.runner()?.refusal ?? null;
    if (refusal !== null) throw refusal;
    const writer = await gate.admit(key);
    let problem: string | null = null;
    let awaited: ReturnType<WatchedWrite["awaits"]> = "program";
    const isUpload = (): boolean => request.body instanceof IncomingMessage && !request.body.complete;
    const watched: WatchedWrite = {
      line: lineOf(request.raw),
      awaits: () => (awaited === "program" && isUpload() ? "other" : awaited),
      isGivenUp: () => request.raw instanceof IncomingMessage && request.raw.socket.destroyed,
    };
    try {
      await ready().catch(notReceived);
      const sentMs = this.#options.clock.monotonicMs();
      writer.isSent = true;
      const beganMs = misplaced.begins(watched.line, request.raw.headers["content-type"]);
      if (request.own === undefined) health.failedWrites.began(watched);
      const answer = await this.#ask(request, port, keepMs).catch(async (error: unknown): Promise<StoredAnswer> => {
        // What it has written is gone together with the program.
        if (await ends()) throw isRefused(error) ? notApplied() : new Unanswered();
        // The program has a part of a long body. If it wrote something, nobody knows what.
        const isPart = request.body instanceof IncomingMessage && !request.body.readableEnded;
        return { ...brokenOff(keepMs), isStored: !isPart };
      });
      awaited = "other";
      const heard = { status: answer.status, line: watched.line, sentMs, isBrokenOff: isBrokenOff(answer) };
      if (await ends(heard)) throw new Unanswered();
      await scan();
      const hasWritten = await gate.answer(writer, { ...answer, request: watched.line });
      if (answer.status < 400) health.noted(hasWritten);
      if (answer.status < 400 && beganMs !== null) problem = misplaced.find(watched.line, beganMs, hasWritten);
      const outcome = { status: answer.status, write: hasWritten ? "done" : "none" } as const;
      health.failedWrites.heard(watched, problem === null ? outcome : { status: 500, write: "failed" });
      if (problem === null) return answer;
    } catch (error) {
      // A record may have its changes, or even its answer.
      const isGone = isHotspareError(error) && (error.code === "HS_NOT_PRIMARY" || error.code === "HS_NOT_APPLIED");
      throw isGone && !writer.isNamed ? error : new Unanswered();
    } finally {
      awaited = "nobody";
    }
    throw new HotspareError(
      "HS_APP_INVALID",
      { app: "run", reason: problem },
      { message: `The program has made this write, but Hotspare cannot keep it: ${problem}` },
    );
  }

  async #ask(request: ProgramRequest, port: number, keepMs: number): Promise<StoredAnswer> {
    const response = await forward(request, { port, agent: this.#fresh });
    if (isEventStream(response) && !this.#hasToldOfStream) {
      this.#hasToldOfStream = true;
      const reason = `${lineOf(request.raw)} may write, so its client gets the events only at their end. Serve them by GET or a WebSocket`;
      this.#log.warn({ reason }, "the host holds a stream back");
    }
    const whole = await buffer(response);
    // Of an answer to this host nobody reads more.
    const body = request.own === undefined ? whole : whole.subarray(0, OWN_BYTES);
    const isStored = body.length <= MAX_STORED_BYTES;
    const hash = this.#hashes.get(request.raw);
    return {
      status: response.statusCode ?? 502,
      headers: answerHeaders(response.headers, port),
      body,
      keepMs,
      isStored,
      ...(hash?.rest === null && { requestHash: hash.digest() }),
    };
  }
}

/** `body`: the whole one, if it was short. */
interface BegunAnswer {
  readonly response: IncomingMessage;
  readonly body: Buffer | null;
}

interface Received {
  readonly request: FastifyRequest;
  readonly body: Body;
}

export interface OwnRequest {
  readonly path: string;
  readonly headers: OutgoingHttpHeaders;
}

export type WholeAnswer = Pick<StoredAnswer, "status" | "headers" | "body" | "requestHash">;

/** The program, or this host, cannot answer the request any more. */
class Unanswered extends Error {
  override readonly message = "the server ended before its answer";
}

const notApplied = (): HotspareError => new HotspareError("HS_NOT_APPLIED", {});

/** The proxy must not count an execution: a request that the program never got cannot have ended it. */
function notReceived(error: unknown): never {
  throw isHotspareError(error) && error.code === "HS_NOT_PRIMARY" ? error : notApplied();
}

/** Whether the program no longer listened when the request was sent. */
const isRefused = (error: unknown): boolean =>
  error instanceof Error && "code" in error && error.code === "ECONNREFUSED";

function sendWhole(reply: FastifyReply, { status, headers, body }: WholeAnswer): FastifyReply {
  // Fastify would add headers of its own.
  reply.hijack();
  const length = body.length > 0 ? { "content-length": body.length } : {};
  reply.raw.writeHead(status, { ...headers, ...length }).end(body);
  return reply;
}

/** An answer, because the proxy would send the request again after an error of this host. */
function unknownOutcome(): WholeAnswer {
  const error = new HotspareError("HS_OUTCOME_UNKNOWN", { effect: "possible" });
  const body = Buffer.from(JSON.stringify(problemOf(error)));
  return { status: error.status, headers: { "content-type": PROBLEM_TYPE }, body };
}

const BROKEN_OFF = Buffer.from("The program ended this request without an answer.\n");

/** Whether this is no answer of the program itself. */
export const isBrokenOff = ({ status, body }: WholeAnswer): boolean => status === 502 && BROKEN_OFF.equals(body);

/** The program has broken the connection off, after it may have written. */
const brokenOff = (keepMs: number): StoredAnswer => ({
  status: 502,
  headers: { "content-type": "text/plain; charset=utf-8" },
  body: BROKEN_OFF,
  keepMs,
  isStored: true,
});
