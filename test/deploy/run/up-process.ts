/** One `hotspare up --json` and its output. */
import { spawn, spawnSync, type ChildProcess } from "node:child_process";
import { join } from "node:path";
import { expect } from "vitest";
import { hasProgramBelow } from "../../cluster/process-tree.ts";
import { MAIN } from "../../program.ts";
import { until } from "../../until.ts";

export class Up {
  readonly folder: string;
  readonly config: string;
  readonly #base: string;
  readonly #child: ChildProcess;
  readonly #exited: Promise<number | null>;
  out = "";
  err = "";

  constructor(base: string, args: readonly string[]) {
    this.#base = base;
    this.folder = join(base, "data");
    this.config = join(this.folder, "hotspare.yaml");
    this.#child = spawn(process.execPath, [MAIN, "up", "--json", "--folder", this.folder, ...args], {
      stdio: ["ignore", "pipe", "pipe"],
      env: { ...process.env, NODE_ENV: "production" },
    });
    this.#child.stdout?.on("data", (chunk) => (this.out += String(chunk)));
    this.#child.stderr?.on("data", (chunk) => (this.err += String(chunk)));
    this.#exited = new Promise((resolve) => this.#child.once("close", (code) => resolve(code)));
  }

  events(): readonly { readonly event: string; readonly text?: string; readonly node?: string }[] {
    return this.out
      .split("\n")
      .slice(0, -1)
      .map((line) => JSON.parse(line) as { event: string });
  }

  says(pattern: RegExp): boolean {
    return this.events().some(({ text }) => text !== undefined && pattern.test(text));
  }

  async ready(): Promise<void> {
    await until(() => this.out.includes('"event":"ready"') || this.#ended(), { everyMs: 50 });
    expect(this.err).toBe("");
    expect(this.out).toContain('"event":"ready"');
  }

  signal(signal: NodeJS.Signals): void {
    this.#child.kill(signal);
  }

  exit(): Promise<number | null> {
    return this.#exited;
  }

  /** Returns the pids of its nodes, by id; finds them by their folder, which no other process uses. */
  pids(): ReadonlyMap<string, number> {
    const { stdout } = spawnSync("ps", ["-eo", "pid=,args="], { encoding: "utf8" });
    const nodes = stdout.split("\n").flatMap((line) => {
      const match = /^\s*(\d+)\s.* (?:host|proxy) --id (\S+) --config (\S+)$/.exec(line);
      return match?.[3] === this.config ? [[match[2], Number(match[1])] as [string, number]] : [];
    });
    return new Map(nodes);
  }

  async end(): Promise<void> {
    if (!this.#ended()) this.#child.kill("SIGKILL");
    await this.#exited;
    for (const pid of this.pids().values()) process.kill(pid, "SIGKILL");
    await until(() => this.pids().size === 0 && !hasProgramBelow(this.#base));
  }

  #ended(): boolean {
    return this.#child.exitCode !== null || this.#child.signalCode !== null;
  }
}
