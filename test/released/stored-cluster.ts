/**
 * A cluster of two hosts and one proxy in a movable folder: its configuration has relative paths, and takes ports and
 * the application's place from the environment. `store-data.ts` runs it with the released program, and tests continue
 * it with today's.
 */
import { spawn, type ChildProcess } from "node:child_process";
import { randomBytes } from "node:crypto";
import { closeSync, mkdtempSync, openSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { freePorts } from "../cluster/free-ports.ts";
import type { Status } from "../cluster/nodes.ts";
import { until } from "../until.ts";
import { keepFolder } from "../kept-folder.ts";
import { readWholeLines } from "../whole-lines.ts";

export type StoredNode = "host-a" | "host-b" | "proxy-1" | "standalone";

export interface CommandEnd {
  readonly code: number | null;
  readonly out: string;
  readonly err: string;
}

const APP = join(import.meta.dirname, "varied-app.ts");
const PORTS = ["PROXY", "ADMIN", "A_DATA", "A_CONTROL", "B_DATA", "B_CONTROL", "STANDALONE"];
const POOLS = 2;
const PATIENCE = { everyMs: 50 };

export const CONFIG = `cluster: stored
secret: { file: cluster.key }
vault: { directory: ./vault }
proxies:
  - { id: proxy-1, listen: "127.0.0.1:\${PROXY}", admin: "127.0.0.1:\${ADMIN}" }
hosts:
  - { id: host-a, listen: "127.0.0.1:\${A_DATA}", control: "127.0.0.1:\${A_CONTROL}", data: ./data/host-a, mode: primary }
  - { id: host-b, listen: "127.0.0.1:\${B_DATA}", control: "127.0.0.1:\${B_CONTROL}", data: ./data/host-b }
pools:
  - { id: main, app: spaces, routes: [{ path: / }] }
  - { id: varied, app: "\${VARIED_APP}", routes: [{ path: /varied }] }
`;

export class StoredCluster {
  readonly folder = mkdtempSync(join(tmpdir(), "hotspare-stored-"));
  readonly #main: string;
  readonly #env: NodeJS.ProcessEnv;
  readonly #running = new Map<StoredNode, ChildProcess>();
  readonly #onExit = (): void => this.#running.forEach((child) => child.kill("SIGKILL"));

  /** @param main the command line of the program for nodes and commands. */
  static async make(main: string): Promise<StoredCluster> {
    return new StoredCluster(main, await freePorts(PORTS.length));
  }

  private constructor(main: string, ports: readonly number[]) {
    this.#main = main;
    const given = Object.fromEntries(PORTS.map((name, at) => [name, String(ports[at])]));
    this.#env = { ...process.env, NODE_ENV: "production", VARIED_APP: APP, ...given };
    // Only its owner can read it, and no stored data depends on it.
    writeFileSync(join(this.folder, "cluster.key"), randomBytes(32).toString("hex"), { mode: 0o600 });
    process.once("exit", this.#onExit);
  }

  get url(): string {
    return `http://127.0.0.1:${this.#env["PROXY"]}`;
  }

  get standaloneUrl(): string {
    return `http://127.0.0.1:${this.#env["STANDALONE"]}`;
  }

  start(id: StoredNode, main = this.#main): void {
    const log = openSync(join(this.folder, `${id}.log`), "a");
    const child = spawn(process.execPath, [main, ...this.#argumentsOf(id)], {
      stdio: ["ignore", log, log],
      env: this.#env,
    });
    closeSync(log);
    this.#running.set(id, child);
  }

  async stop(id: StoredNode, signal: "SIGTERM" | "SIGKILL"): Promise<void> {
    const child = this.#running.get(id);
    this.#running.delete(id);
    if (!child || child.exitCode !== null || child.signalCode !== null) return;
    const ended = new Promise((resolve) => child.once("exit", resolve));
    child.kill(signal);
    await ended;
  }

  /** Waits until a host serves each pool. */
  served(): Promise<void> {
    return this.#untilEachPool(({ state }) => state === "serving");
  }

  /** Waits until this host serves or follows each pool. */
  takesPart(id: StoredNode): Promise<void> {
    return this.#untilEachPool(
      ({ state, primary, standbys }) =>
        state === "serving" && [primary, ...standbys.map(({ host }) => host)].includes(id),
    );
  }

  /** Waits until this host serves each pool. */
  serves(id: StoredNode): Promise<void> {
    return this.#untilEachPool(({ state, primary }) => state === "serving" && primary === id);
  }

  /** Waits until the standalone process answers. */
  answers(): Promise<void> {
    return until(() => fetch(this.standaloneUrl).then(Boolean, () => false), PATIENCE);
  }

  command(...args: readonly string[]): Promise<CommandEnd> {
    return this.commandOf(this.#main, ...args);
  }

  /** Runs the same command of another program. */
  async commandOf(main: string, ...args: readonly string[]): Promise<CommandEnd> {
    const child = spawn(process.execPath, [main, ...args, "--config", join(this.folder, "hotspare.yaml")], {
      stdio: ["ignore", "pipe", "pipe"],
      env: this.#env,
    });
    let [out, err] = ["", ""];
    child.stdout.on("data", (chunk) => (out += String(chunk)));
    child.stderr.on("data", (chunk) => (err += String(chunk)));
    const code = await new Promise<number | null>((resolve) => child.once("close", resolve));
    return { code, out, err };
  }

  log(id: StoredNode): string {
    return readWholeLines(join(this.folder, `${id}.log`));
  }

  /** Ends every process and removes the folder; with `keep` it prints its place instead. */
  async end({ keep = false } = {}): Promise<void> {
    await Promise.all([...this.#running.keys()].map((id) => this.stop(id, "SIGKILL")));
    process.off("exit", this.#onExit);
    if (keep) process.stderr.write(`the cluster's folder is kept: ${keepFolder(this.folder)}\n`);
    else rmSync(this.folder, { recursive: true, force: true });
  }

  #untilEachPool(holds: (pool: Status["pools"][number]) => boolean): Promise<void> {
    return until(async () => {
      const answer = await fetch(`http://127.0.0.1:${this.#env["ADMIN"]}/api/v1/status`).catch(() => null);
      const pools = ((await answer?.json()) as Status | undefined)?.pools ?? [];
      return pools.length === POOLS && pools.every(holds);
    }, PATIENCE);
  }

  #argumentsOf(id: StoredNode): readonly string[] {
    if (id !== "standalone") {
      const kind = id === "proxy-1" ? "proxy" : "host";
      return [kind, "--id", id, "--config", join(this.folder, "hotspare.yaml")];
    }
    const data = join(this.folder, "alone");
    return ["host", "--standalone", "--app", APP, "--data", data, "--listen", new URL(this.standaloneUrl).host];
  }
}
