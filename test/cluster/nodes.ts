/**
 * A whole cluster of real processes on this machine, started like an operator does: with the command line, its own
 * ports and its own folder. Ends every process by its id, whatever the test's result is.
 */
import { execFileSync, spawn, type ChildProcess } from "node:child_process";
import {
  copyFileSync,
  existsSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  rmSync,
  writeFileSync,
  openSync,
  closeSync,
} from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import type { MemberState } from "../../shared/vault/members/member-states.ts";
import { MAIN } from "../program.ts";
import { until } from "../until.ts";
import { ClusterVault } from "./cluster-vault.ts";
import type { Links } from "./links.ts";
import { freePorts } from "./free-ports.ts";
import { hasProgramBelow, mostResidentKiB, processTree } from "./process-tree.ts";
import { keepFolder } from "../kept-folder.ts";
import { readWholeLines } from "../whole-lines.ts";

export interface ClusterShape {
  readonly hosts?: number;
  /** The part of their ids after `host-`. */
  readonly hostNames?: string;
  readonly proxies?: number;
  /** Worker processes of each proxy. */
  readonly workers?: number;
  /** Where clients reach each proxy without TLS, if `extra` has an authority for certificates. */
  readonly httpPort?: number;
  /** Additional lines of `hotspare.yaml`. */
  readonly extra?: string;
  /** The application's module; default: `spaces`. */
  readonly app?: string;
  /** Where nodes run, if not together on loopback. */
  readonly placement?: Placement;
  /** Gives each node its own link to every other one, which the test can cut. */
  readonly links?: Links;
  /** Gives each node its own copy of the configuration, in its own folder; commands use a separate copy. */
  readonly copies?: boolean;
  /** The program of nodes and commands; default: `MAIN`. A test that changes modules while they are loaded needs the source. */
  readonly program?: string;
  /** Keeps the vault on the disks of the first three nodes. Default: as `HOTSPARE_TEST_MEMBERS` says. */
  readonly onMembers?: boolean;
  /** Encrypts the vault, with the key in `vault.key`. Default: as `HOTSPARE_TEST_KEY` says. */
  readonly encrypted?: boolean;
  /** The terminal's Ctrl-C does not reach these nodes; the caller ends them. */
  readonly apart?: boolean;
}

/** The place of each node and its environment: its own network, its own wall clock. */
export interface Placement {
  /** Returns its address for other nodes and clients. */
  address(id: string): string;
  /** Returns the beginning of its command line. */
  launcher(id: string): readonly string[];
  environment(id: string): Readonly<Record<string, string>>;
}

export const ON_LOOPBACK: Placement = {
  address: () => "127.0.0.1",
  launcher: () => [],
  environment: () => ({}),
};

/** A process that ended without a request. */
export interface UnexpectedEnd {
  readonly id: string;
  readonly code: number | null;
  readonly signal: string | null;
}

/** A host's report on the pool, from its control listener. */
export interface HostReport {
  readonly workerProblem?: string;
  readonly role: string;
  readonly serving: boolean;
  readonly epoch: number;
  readonly slot: number;
  readonly lsn: number;
  /** Why it is no candidate. */
  readonly unfit: string | null;
  /** The server that the pool runs. */
  readonly program?: { readonly state: string };
}

export interface Ports {
  readonly listen: number;
  /** For a proxy: its admin listener. */
  readonly control: number;
  readonly member: number;
}

export interface ProxyPorts extends Ports {
  readonly gossip: number;
}

/** The fields of `/api/v1/status` that tests use. */
export interface Status {
  readonly pools: readonly {
    readonly id: string;
    readonly state: string;
    readonly epoch: number;
    readonly primary: string | null;
    readonly slot: number | null;
    readonly parked: number;
    readonly standbys: readonly { readonly host: string; readonly slot: number; readonly lagMs: number }[];
  }[];
  readonly hosts: readonly (ClockStatus & {
    readonly role: string | null;
    readonly health: string;
    readonly alarms: readonly string[];
  })[];
  readonly proxies: readonly ClockStatus[];
  readonly members: readonly MemberState[];
  readonly clockDispute: string | null;
  readonly maintenance: { readonly reason: string } | null;
  /** For the proxy that answers. */
  readonly workers: { readonly configured: number; readonly serving: number };
}

interface ClockStatus {
  readonly id: string;
  readonly clockOffsetMs: number | null;
  readonly clockErrorMs: number | null;
  readonly quarantined: string | null;
  readonly configProblem: string | null;
}

interface Hint {
  readonly pools: readonly { readonly stateHashes: readonly { readonly slot: number; readonly hash: string }[] }[];
}

const NEXT_MARK_MS = 3000;
const MEMBER = "-member";

export class Nodes {
  readonly folder = mkdtempSync(join(tmpdir(), "hotspare-cluster-"));
  readonly config = join(this.folder, "hotspare.yaml");
  readonly vault: ClusterVault;
  /** The file with the key of an encrypted vault. */
  readonly keyFile = join(this.folder, "vault.key");
  /** The ids of the processes that keep the vault; none: it is in a folder or bucket. */
  readonly members: readonly string[];
  readonly hosts: ReadonlyMap<string, Ports>;
  readonly proxies: ReadonlyMap<string, ProxyPorts>;
  readonly unexpectedEnds: UnexpectedEnd[] = [];
  readonly #running = new Map<string, ChildProcess>();
  /** Processes that were asked to end. */
  readonly #ending = new Set<ChildProcess>();
  readonly #placement: Placement;
  readonly #links: Links | null;
  readonly #copies: boolean;
  readonly #apart: boolean;
  readonly #program: string;
  /** Ends all nodes if this process ends before `end`. */
  readonly #onExit = (): void => this.#running.forEach((child) => child.kill("SIGKILL"));

  static async make(shape: ClusterShape = {}): Promise<Nodes> {
    const { hosts = 3, hostNames = "abcdef", proxies = 1 } = shape;
    const ports = await freePorts((hosts + proxies) * 4);
    const ids = [allot("host-", hostNames, hosts, ports), allot("proxy-", "123456", proxies, ports)] as const;
    const nodes = new Nodes(...ids, shape);
    writeFileSync(nodes.config, nodes.#yaml(shape));
    try {
      await nodes.#init();
      if (shape.copies) for (const id of nodes.ids) nodes.#copyTo(id);
      await shape.links?.open(nodes.config);
    } catch (error) {
      await nodes.end();
      throw error;
    }
    return nodes;
  }

  private constructor(
    hosts: ReadonlyMap<string, Ports>,
    proxies: ReadonlyMap<string, ProxyPorts>,
    {
      placement = ON_LOOPBACK,
      links,
      copies = false,
      apart = false,
      program = MAIN,
      onMembers,
      encrypted,
    }: ClusterShape,
  ) {
    const isOnMembers = onMembers ?? process.env["HOTSPARE_TEST_MEMBERS"] === "1";
    const owners = isOnMembers ? [...hosts.keys(), ...proxies.keys()].slice(0, 3) : [];
    const isEncrypted = encrypted ?? process.env["HOTSPARE_TEST_KEY"] === "1";
    if (isEncrypted) execFileSync(process.execPath, [program, "vault", "key", this.keyFile]);
    this.vault = new ClusterVault(this.folder, owners, isEncrypted ? this.keyFile : null);
    this.members = owners.map((id) => `${id}${MEMBER}`);
    this.hosts = hosts;
    this.proxies = proxies;
    this.#placement = placement;
    this.#links = links ?? null;
    this.#copies = copies;
    this.#apart = apart;
    this.#program = program;
    process.once("exit", this.#onExit);
  }

  /** A vault on members is made when they run, and they need the secret. */
  async #init(): Promise<void> {
    await this.command("init", "--yes");
    if (this.members.length === 0) return;
    for (const member of this.members) this.start(member);
    await until(async () => !(await this.command("init", "--yes", "--json")).includes('"vaultId":null'));
  }

  /** Returns the configuration of this node. Commands also work with it, and see the cluster as the node does. */
  configOf(id: string): string {
    if (this.#copies) return join(this.folder, id, "hotspare.yaml");
    return this.#links?.configOf(id) ?? this.config;
  }

  /**
   * Starts a host or a proxy; returns when its process exists, not when it is ready. @param output where it logs;
   * default: a file.
   */
  start(id: string, output?: number): void {
    const log = output ?? openSync(join(this.folder, `${id}.log`), "a");
    const isMember = this.members.includes(id);
    const owner = isMember ? id.slice(0, -MEMBER.length) : id;
    const kind = isMember ? "member" : this.hosts.has(id) ? "host" : "proxy";
    const config = isMember ? this.config : this.configOf(id);
    const node = [process.execPath, this.#program, kind, "--id", owner, "--config", config];
    const [program = "", ...args] = [...this.#placement.launcher(owner), ...node];
    const child = spawn(program, args, {
      stdio: ["ignore", log, log],
      detached: this.#apart,
      env: { ...process.env, NODE_ENV: "production", ...this.#placement.environment(owner) },
    });
    if (output === undefined) closeSync(log);
    child.once("exit", (code, signal) => {
      if (this.#running.get(id) === child && !this.#ending.has(child)) this.unexpectedEnds.push({ id, code, signal });
    });
    this.#running.set(id, child);
  }

  get ids(): readonly string[] {
    return [...this.hosts.keys(), ...this.proxies.keys()];
  }

  startAll(): void {
    for (const id of this.ids) this.start(id);
  }

  /** Sends a signal to a node's process; for SIGKILL and SIGTERM resolves when it has ended. */
  async signal(id: string, signal: NodeJS.Signals): Promise<void> {
    const child = this.#running.get(id);
    if (!child || child.exitCode !== null || child.signalCode !== null) throw new Error(`${id} does not run`);
    const ends = signal === "SIGKILL" || signal === "SIGTERM";
    if (!ends) return void child.kill(signal);
    this.#ending.add(child);
    const exited = new Promise((resolve) => child.once("exit", resolve));
    child.kill(signal);
    await exited;
    this.#running.delete(id);
  }

  runs(id: string): boolean {
    const child = this.#running.get(id);
    return child !== undefined && child.exitCode === null && child.signalCode === null;
  }

  /** Returns 0 if it does not run. */
  pid(id: string): number {
    return this.#running.get(id)?.pid ?? 0;
  }

  /** Returns the present and the highest memory use of a node's process with its descendants. */
  memoryMiB(id: string): { readonly now: number; readonly most: number } {
    const tree = processTree(this.pid(id));
    const sum = (kibibytes: readonly number[]): number => kibibytes.reduce((all, one) => all + one, 0) / 1024;
    return { now: sum(tree.map(({ rssKiB }) => rssKiB)), most: sum(tree.map(mostResidentKiB)) };
  }

  url(proxy = "proxy-1"): string {
    return `http://${this.#placement.address(proxy)}:${this.proxies.get(proxy)?.listen}`;
  }

  /** Returns a host's report from its control listener; `null` if it does not answer in time. */
  async report(id: string, timeoutMs = 1000): Promise<HostReport | null> {
    const url = `http://${this.#placement.address(id)}:${this.hosts.get(id)?.control}/live`;
    const signal = AbortSignal.timeout(timeoutMs);
    const answer = await fetch(url, { signal })
      .then((found) => found.json() as Promise<{ pools: readonly HostReport[] }>)
      .catch(() => null);
    return answer?.pools[0] ?? null;
  }

  async status(proxy = "proxy-1"): Promise<Status> {
    const answer = await fetch(`http://127.0.0.1:${this.proxies.get(proxy)?.control}/api/v1/status`);
    return (await answer.json()) as Status;
  }

  /** Returns the primary that the proxy knows; `null` if there is none. */
  async primary(proxy = "proxy-1"): Promise<string | null> {
    const pool = (await this.status(proxy).catch(() => null))?.pools[0];
    return ["serving", "read-only", "failing"].includes(pool?.state ?? "") ? (pool?.primary ?? null) : null;
  }

  /** Waits until a host serves, and returns it. */
  async served(): Promise<string> {
    let primary: string | null = null;
    await until(async () => (primary = await this.primary()) !== null, { everyMs: 50 });
    return primary ?? "";
  }

  /** Runs a command to its end. @throws if its exit code is not 0. */
  command(...args: string[]): Promise<string> {
    return this.commandIn({}, ...args);
  }

  /** Does the same with additional environment variables. */
  async commandIn(environment: Readonly<Record<string, string>>, ...args: string[]): Promise<string> {
    const { code, out, err } = await this.#run(args, environment);
    if (code !== 0) throw new Error(`hotspare ${args.join(" ")} ended with ${code}: ${err}`);
    return out;
  }

  /** Returns a command's output, whatever its exit code is. */
  async output(...args: string[]): Promise<string> {
    return (await this.#run(args)).out;
  }

  /** Starts a command; the caller must wait for its end. */
  startCommand(args: readonly string[], environment: Readonly<Record<string, string>> = {}): ChildProcess {
    const config = args.includes("--config") ? [] : ["--config", this.config];
    return spawn(process.execPath, [this.#program, ...args, ...config], {
      stdio: ["ignore", "pipe", "pipe"],
      env: { ...process.env, ...environment },
    });
  }

  /** Returns the number of operators' revisions, in a vault that is a folder. */
  revisions(): number {
    const folder = join(this.folder, "vault", "revisions");
    return existsSync(folder) ? readdirSync(folder).filter((name) => !name.startsWith(".")).length : 0;
  }

  async #run(
    args: readonly string[],
    environment: Readonly<Record<string, string>> = {},
  ): Promise<{ readonly code: number | null; readonly out: string; readonly err: string }> {
    const child = this.startCommand(args, environment);
    let [out, err] = ["", ""];
    child.stdout?.on("data", (chunk) => (out += String(chunk)));
    child.stderr?.on("data", (chunk) => (err += String(chunk)));
    const code = await new Promise<number | null>((resolve) => child.once("close", resolve));
    return { code, out, err };
  }

  /** Returns the state hash of each host at one new mark. A host that still hashes the previous mark skips it, and gets the next. */
  async freshHashes(): Promise<readonly string[]> {
    const first = await this.#mark();
    let markedMs = performance.now();
    let found: readonly string[] | null = null;
    await until(
      async () => {
        if (performance.now() - markedMs > NEXT_MARK_MS) {
          await this.#mark();
          markedMs = performance.now();
        }
        found = sharedHashes(await Promise.all([...this.hosts.keys()].map((id) => this.#hashesSince(id, first))));
        return found !== null;
      },
      { everyMs: 50 },
    );
    return found ?? [];
  }

  /** Takes a checkpoint. @returns its slot. */
  async #mark(): Promise<number> {
    return (JSON.parse(await this.command("checkpoint", "--json")) as { slot: number }).slot;
  }

  async #hashesSince(id: string, first: number): Promise<ReadonlyMap<number, string>> {
    const hint = JSON.parse((await this.vault.read(`hosts/${id}.json`)) ?? "null") as Hint | null;
    const claims = hint?.pools[0]?.stateHashes ?? [];
    return new Map(claims.filter(({ slot }) => slot >= first).map(({ slot, hash }) => [slot, hash]));
  }

  /** Returns the names of the hosts' status files in the vault. */
  hints(): Promise<readonly string[]> {
    return this.vault.list("hosts");
  }

  log(id: string): string {
    return readWholeLines(join(this.folder, `${id}.log`));
  }

  /** Ends every process and removes the folder; with `keep` it prints the place of the logs instead. */
  async end({ keep = false } = {}): Promise<void> {
    const ended = [...this.#running.values()].map((child) => {
      if (child.exitCode !== null || child.signalCode !== null) return Promise.resolve();
      const exited = new Promise<void>((resolve) => child.once("exit", () => resolve()));
      this.#ending.add(child);
      child.kill("SIGKILL");
      return exited;
    });
    await Promise.all(ended);
    // They write into the folder.
    await until(() => !hasProgramBelow(this.folder));
    await this.#links?.close();
    await this.vault.close();
    process.off("exit", this.#onExit);
    if (keep) process.stderr.write(`the cluster's folder is kept: ${keepFolder(this.folder)}\n`);
    else rmSync(this.folder, { recursive: true, force: true });
  }

  #copyTo(id: string): void {
    mkdirSync(join(this.folder, id));
    copyFileSync(this.config, this.configOf(id));
  }

  #yaml({ extra = "", app, workers = 1, httpPort }: ClusterShape): string {
    const at = (id: string, port: number): string => `"${this.#placement.address(id)}:${port}"`;
    const http = (id: string): string => (httpPort === undefined ? "" : `, http: ${at(id, httpPort)}`);
    // A cluster that older programs start must not have the key.
    const member = (id: string): string => {
      const { member: port } = this.hosts.get(id) ?? this.proxies.get(id) ?? { member: 0 };
      return this.members.includes(`${id}${MEMBER}`) ? `, member: ${at(id, port)}` : "";
    };
    const proxy = ([id, { listen, control, gossip }]: [string, ProxyPorts]): string =>
      `  - { id: ${id}, listen: ${at(id, listen)}, admin: "127.0.0.1:${control}", gossip: ${at(id, gossip)}, workers: ${workers}${http(id)}${member(id)} }`;
    const host = ([id, { listen, control }]: [string, Ports], index: number): string =>
      `  - { id: ${id}, listen: ${at(id, listen)}, control: ${at(id, control)}, data: ${this.folder}/data/${id}, mode: ${index === 0 ? "primary" : "restore"}${member(id)} }`;
    return [
      "cluster: test",
      `secret: { file: ${this.folder}/cluster.key }`,
      this.vault.yaml,
      "proxies:",
      ...[...this.proxies].map(proxy),
      "hosts:",
      ...[...this.hosts].map(host),
      ...(app ? ["pools:", `  - { id: main, app: "${app}", routes: [{ path: / }] }`] : []),
      extra,
      "",
    ].join("\n");
  }
}

function allot(prefix: string, names: string, count: number, ports: number[]): Map<string, ProxyPorts> {
  const port = (): number => ports.pop() ?? 0;
  const entries = Array.from(names.slice(0, count), (name): [string, ProxyPorts] => [
    `${prefix}${name}`,
    { listen: port(), control: port(), gossip: port(), member: port() },
  ]);
  return new Map(entries);
}

/** Returns the hashes at the newest mark that all hosts have hashed; `null` if there is none. */
function sharedHashes(hosts: readonly ReadonlyMap<number, string>[]): readonly string[] | null {
  const [one, ...others] = hosts;
  const shared = [...(one?.keys() ?? [])].filter((slot) => others.every((hashes) => hashes.has(slot)));
  const newest = Math.max(...shared);
  return shared.length === 0 ? null : hosts.flatMap((hashes) => hashes.get(newest) ?? []);
}
