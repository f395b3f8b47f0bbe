/**
 * Starts a Node.js server on a standby (`start: loaded`), which loads its modules and then waits before it touches its data or
 * listens. So the takeover is faster, no timer of the server runs here, and it keeps nothing old in memory.
 */
import { existsSync, mkdirSync, rmSync, writeFileSync } from "node:fs";
import { createServer, type Server } from "node:net";
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import { sleep } from "../../shared/clock.ts";
import { reasonOf } from "../../shared/errors.ts";
import { NOT_LOADED, type ProgramReport } from "../../shared/wire/program-report.ts";
import { otherStepOf } from "./process/other-step.ts";
import { ProgramHealth, type ProgramHealthOptions } from "./process/program-health.ts";
import { usesFolder } from "./process/program-problem.ts";
import { ProgramProcess, type ProgramOptions } from "./process/program-process.ts";
import type { ProgramRunnerOptions } from "./program-runner.ts";

export type LoadedProgramOptions = Pick<
  ProgramRunnerOptions,
  "command" | "data" | "folder" | "name" | "env" | "unsetEnv" | "clock" | "log"
> &
  Pick<ProgramHealthOptions, "failures"> &
  Pick<ProgramOptions, "endNote">;

const PRELOAD = fileURLToPath(new URL("./wait-for-takeover.cjs", import.meta.url));
const MAX_LETTERS = 200;
const LOOK_MS = 200;

export class LoadedProgram {
  readonly #options: LoadedProgramOptions;
  readonly #health: ProgramHealth;
  readonly #over = new AbortController();
  readonly #ended: Promise<void>;
  /** A step of the command that could not wait, so that nothing is loaded. */
  readonly #otherStep: string | null;
  #running: { readonly process: ProgramProcess; readonly gate: string; readonly place: Server } | null = null;

  constructor(options: LoadedProgramOptions) {
    this.#options = options;
    this.#health = new ProgramHealth(options);
    this.#otherStep = otherStepOf(options.command);
    this.#ended = this.#otherStep === null ? this.#keep() : Promise.resolve();
  }

  get report(): ProgramReport {
    // Its start does not end before the takeover.
    const { forMs: _, ...report } = this.#health.report;
    return report;
  }

  get problem(): string | null {
    return this.#otherStep === null
      ? this.#health.problem
      : `${NOT_LOADED}, and its command runs ${this.#otherStep.slice(0, MAX_LETTERS)}`;
  }

  async stop(): Promise<void> {
    this.#over.abort();
    await this.#ended;
    await this.#end();
  }

  /** Lets the server use its data, which must be there. `null`: none is loaded, so it has to start. */
  async take(): Promise<ProgramProcess | null> {
    this.#over.abort();
    await this.#ended;
    if (this.#running === null) return null;
    const { process, gate, place } = this.#running;
    await closed(place);
    try {
      writeFileSync(gate, "");
    } catch (error) {
      this.#options.log.warn({ reason: reasonOf(error) }, "the program that was loaded in advance starts anew");
      await this.#end();
      return null;
    }
    this.#options.log.info({ port: process.port }, "the program that was loaded in advance continues its start");
    return process;
  }

  async #keep(): Promise<void> {
    const { clock } = this.#options;
    const { signal } = this.#over;
    while (!signal.aborted) {
      this.#health.started();
      // The disk may be full. The host must go on, because it can still take over.
      const reason = await this.#live(signal).catch(reasonOf);
      if (reason === null) return;
      await this.#end();
      await sleep(clock, this.#health.ended(reason), signal).catch(() => undefined);
    }
  }

  async #end(): Promise<void> {
    const running = this.#running;
    this.#running = null;
    if (running !== null) await Promise.all([running.process.stop(), closed(running.place)]);
  }

  /** Returns why it ended; `null`: it waits, and this host needs it. */
  async #live(signal: AbortSignal): Promise<string | null> {
    const { command, data, folder, name, env, unsetEnv, endNote, clock } = this.#options;
    const run = `${name}-${clock.monotonicMs()}`;
    const gate = join(folder, "gate");
    mkdirSync(folder, { recursive: true });
    for (const file of [gate, `${gate}.loading`, `${gate}.waits`]) rmSync(file, { force: true });
    const options = [globalThis.process.env["NODE_OPTIONS"], `--require ${JSON.stringify(PRELOAD)}`];
    const marks = { HOTSPARE_GATE: gate, NODE_OPTIONS: options.filter(Boolean).join(" ") };
    const { onLine } = this.#health;
    const process = await ProgramProcess.start({
      command,
      data,
      run,
      env: { ...env, ...marks },
      unsetEnv,
      clock,
      onLine,
      ...(endNote === undefined ? {} : { endNote }),
    });
    const place = createServer((socket) => socket.destroy());
    this.#running = { process, gate, place };
    // The server listens only at the takeover. Until then another program could get its port.
    const isTaken = await taken(place, process.port);
    if (isTaken) return `another program has taken port ${process.port}`;
    const ended = process.ended.then((how) => `${how}, before it used its data or listened`);
    while (!signal.aborted) {
      const how = await Promise.race([ended, sleep(clock, LOOK_MS, signal).catch(() => null)]);
      if (typeof how === "string") return how;
      if (this.#health.problem !== null && existsSync(`${gate}.waits`)) this.#health.loaded();
      if (existsSync(`${gate}.loading`) || !usesFolder(process.pid, data)) continue;
      return "start: loaded is only for Node.js. Choose start: early or takeover";
    }
    return null;
  }
}

/** Returns whether the port is not free any more. */
const taken = (place: Server, port: number): Promise<boolean> =>
  new Promise((resolve) => {
    place.once("error", () => resolve(true)).listen(port, () => resolve(false));
  });

const closed = (place: Server): Promise<void> => new Promise((resolve) => void place.close(() => resolve()));
