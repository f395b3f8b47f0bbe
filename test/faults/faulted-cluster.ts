/**
 * A cluster of real processes under load with its vault on a disk that the test chooses, and the check at the end of
 * every fault: acknowledged writes are present once, rejected ones are absent, all hosts have the same state, one of
 * them serves, and the journal is valid.
 */
import { cpSync, mkdirSync, readFileSync, renameSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { expect, onTestFinished } from "vitest";
import { Nodes, ON_LOOPBACK, type ClusterShape } from "../cluster/nodes.ts";
import { documentIds } from "../cluster/writers.ts";
import { SOURCE_MAIN } from "../program.ts";
import { until } from "../until.ts";
import { Clients } from "./clients.ts";
import { Injection, type InjectionOptions } from "./injection.ts";
import type { Mount } from "./mount.ts";
import { processOf, threadsOf } from "./node-process.ts";
import { shellCommand } from "./shell-command.ts";

export interface FaultedShape extends ClusterShape {
  /** Mounts the disk for the vault. Default: an ordinary folder. */
  readonly disk?: (point: string) => Promise<Mount>;
}

export interface Load {
  readonly clients?: number;
  /** Number of characters in each document. */
  readonly size?: number;
  /** Pause of each client after a response. */
  readonly restMs?: number;
}

type ThreadFault = Omit<InjectionOptions, "thread">;

const IMAGE_HOOK = new URL("./lasting-image-thread-hook.ts", import.meta.url).href;
/** For faults in the thread `hotspare-image`, which otherwise ends soon after each checkpoint. */
export const WITH_LASTING_IMAGE_THREAD: FaultedShape = {
  program: SOURCE_MAIN,
  placement: { ...ON_LOOPBACK, environment: () => ({ NODE_OPTIONS: `--import ${IMAGE_HOOK}` }) },
};

export const PATIENCE_MS = 60_000;
const SPACE = "load";
/** Number of slots that a standby under load may lag and still count as following. */
const NEAR = 200;

export class FaultedCluster {
  readonly nodes: Nodes;
  readonly vault: string;
  #clients: Clients | null = null;

  /** Creates a cluster that ends with the test; starts nothing yet. */
  static async make({ disk, ...shape }: FaultedShape = {}): Promise<FaultedCluster> {
    const nodes = await Nodes.make(shape);
    onTestFinished(({ task }) => nodes.end({ keep: task.result?.state === "fail" }));
    const cluster = new FaultedCluster(nodes);
    if (disk) await cluster.#moveVault(disk);
    return cluster;
  }

  private constructor(nodes: Nodes) {
    this.nodes = nodes;
    this.vault = join(nodes.folder, "vault");
  }

  get clients(): Clients {
    if (!this.#clients) throw new Error("there is no load yet");
    return this.#clients;
  }

  /** Gives `host` another mount point of the vault. Call it before the host starts. */
  mountFor(host: string, point: string): void {
    const text = readFileSync(this.nodes.config, "utf8");
    const data = `data: ${this.nodes.folder}/data/${host},`;
    if (!text.includes(data)) throw new Error(`${host} is none of this cluster`);
    writeFileSync(this.nodes.config, text.replace(data, `${data} vault: "${point}",`));
  }

  /** Starts all nodes and the load; resolves when each client has a response and every standby follows. */
  async begin({ clients = 4, size = 64, restMs = 0 }: Load = {}): Promise<Clients> {
    this.nodes.startAll();
    await this.nodes.served();
    const url = this.nodes.url();
    const headers = { "content-type": "application/json" };
    const made = await fetch(`${url}/spaces/${SPACE}`, { method: "PUT", body: "{}", headers });
    expect(made.status, await made.text()).toBe(201);
    for (const host of this.nodes.hosts.keys()) await this.readsLocally(host);
    await this.follow();
    this.#clients = new Clients({ url: () => url, clients, space: SPACE, size, restMs });
    await this.progress(clients);
    return this.#clients;
  }

  /** Waits until this many more writes are acknowledged. */
  async progress(writes = 20): Promise<void> {
    const before = this.clients.acknowledged.length;
    await until(() => this.clients.acknowledged.length >= before + writes);
  }

  /** Waits until this many other hosts are standbys at the head; default: all. */
  async follow(standbys = this.nodes.hosts.size - 1): Promise<void> {
    const there = async (): Promise<boolean> => {
      const pool = (await this.nodes.status().catch(() => null))?.pools[0];
      const near = pool?.standbys.filter(({ slot }) => pool.slot !== null && slot >= pool.slot - NEAR) ?? [];
      return pool?.state === "serving" && near.length >= standbys;
    };
    await until(there, { everyMs: 50 });
  }

  /** Waits until a host other than these serves; returns it. */
  async servedByOther(...others: readonly string[]): Promise<string> {
    let primary: string | null = null;
    const there = async (): Promise<boolean> => {
      primary = await this.nodes.primary();
      return primary !== null && !others.includes(primary);
    };
    await until(there, { everyMs: 20 });
    return primary ?? "";
  }

  /** Resolves when `id` has ended by itself. */
  async ended(id: string): Promise<void> {
    await until(() => !this.nodes.runs(id));
  }

  /** Injects faults into the calls of a node's thread of that name, until the end of the test at the latest. */
  async inject(id: string, thread: string, fault: ThreadFault): Promise<Injection> {
    const [found] = threadsOf(processOf(this.nodes.config, id), thread);
    if (found === undefined) throw new Error(`${id} has no thread ${thread}`);
    const injection = await Injection.into({ ...fault, thread: found });
    onTestFinished(() => injection.end());
    return injection;
  }

  /** Returns the lines of a node's log with that message, as JSON. */
  said(id: string, message: string): readonly Record<string, unknown>[] {
    const lines = this.nodes.log(id).split("\n");
    return lines.filter((line) => line.includes(`"msg":"${message}"`)).map((line) => JSON.parse(line) as never);
  }

  /** Number of takeovers that proxies have ordered. */
  get orders(): number {
    const logs = [...this.nodes.proxies.keys()].map((id) => this.nodes.log(id));
    return logs.join("").split('"event":"ordered"').length - 1;
  }

  /** Returns the response to `GET /<probe>` on a host's control address. */
  async probe(
    id: string,
    probe: "live" | "ready" | "primary",
  ): Promise<{ readonly status: number; readonly reason: string }> {
    const answer = await fetch(`http://127.0.0.1:${this.nodes.hosts.get(id)?.control}/${probe}`);
    const { reason } = (await answer.json()) as { reason: string | null };
    return { status: answer.status, reason: reason ?? "" };
  }

  /** Returns the value of one of a host's metrics without labels. */
  async metric(id: string, name: string): Promise<number> {
    const answer = await fetch(`http://127.0.0.1:${this.nodes.hosts.get(id)?.control}/metrics`);
    return Number(new RegExp(`^${name} (.*)$`, "m").exec(await answer.text())?.[1]);
  }

  /** Resolves when a host's write probe of the vault is good, or bad. */
  async seesVault(id: string, how: "good" | "bad"): Promise<void> {
    const wanted = how === "good" ? 1 : 0;
    await until(async () => (await this.metric(id, "hotspare_vault_probe_ok")) === wanted, {
      everyMs: 50,
    });
  }

  /** Checks that a host answers a local read, whatever the state of the vault is. */
  async readsLocally(id: string): Promise<void> {
    const url = `http://127.0.0.1:${this.nodes.hosts.get(id)?.listen}/spaces/${SPACE}`;
    const headers = { "hotspare-consistency": "local", connection: "close" };
    const status = async (): Promise<number> => {
      const answer = await fetch(url, { headers });
      await answer.arrayBuffer();
      return answer.status;
    };
    await until(async () => (await status().catch(() => 0)) === 200, { everyMs: 20 });
  }

  /** Kills a host and restarts it, like an operator. */
  async restart(id: string): Promise<void> {
    await this.nodes.signal(id, "SIGKILL");
    this.nodes.start(id);
  }

  /** Stops the load and checks every response. All hosts must run and follow, or be about to. */
  async check(): Promise<void> {
    await this.clients.stop();
    await this.checkWritten();
    await this.#checkOnePrimary();
    await this.#checkSameState();
    await this.nodes.command("vault", "verify");
  }

  /** Returns the ids of the present documents. */
  documents(): Promise<readonly string[]> {
    return documentIds(this.nodes.url(), SPACE);
  }

  async checkWritten(): Promise<void> {
    const { acknowledged, refused, unknown, unexpected } = this.clients;
    expect(unexpected).toEqual([]);
    const found = await this.documents();
    const there = new Set(found);
    expect(there.size, "each document once").toBe(found.length);
    expect(
      acknowledged.filter(({ id }) => !there.has(id)).map(({ id }) => id),
      "lost",
    ).toEqual([]);
    expect(
      refused.filter(({ id }) => there.has(id)),
      "refused, and yet there",
    ).toEqual([]);
    const known = new Set([...acknowledged.map(({ id }) => id), ...unknown]);
    expect(
      found.filter((id) => !known.has(id)),
      "written by nobody",
    ).toEqual([]);
    expect(new Set(acknowledged.map(({ lsn }) => lsn)).size, "an LSN for each").toBe(acknowledged.length);
  }

  async #checkOnePrimary(): Promise<void> {
    await this.follow();
    const serving: string[] = [];
    for (const id of this.nodes.hosts.keys()) {
      if ((await this.probe(id, "primary")).status === 200) serving.push(id);
    }
    expect(serving).toEqual([await this.nodes.primary()]);
  }

  async #checkSameState(): Promise<void> {
    expect(new Set(await this.nodes.freshHashes()).size).toBe(1);
  }

  /** Copies the files of `init` to the disk; an empty folder stays under the mount. */
  async #moveVault(disk: (point: string) => Promise<Mount>): Promise<void> {
    const made = `${this.vault}.made`;
    renameSync(this.vault, made);
    mkdirSync(this.vault);
    const mount = await disk(this.vault);
    onTestFinished(() => mount.end());
    cpSync(made, this.vault, { recursive: true });
    // Makes them as durable as `init` did.
    await shellCommand("sync", "--file-system", this.vault);
  }
}
