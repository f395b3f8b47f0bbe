/**
 * Machines with a proxy, a host and an address helper each, and one more with clients, on a network of their own. The
 * clients know only the floating address.
 */
import { spawn, type ChildProcess } from "node:child_process";
import { closeSync, mkdirSync, mkdtempSync, openSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { createInterface, type Interface } from "node:readline";
import { runProgram } from "../../chaos/run-program.ts";
import { keepFolder } from "../../kept-folder.ts";
import { MAIN } from "../../program.ts";
import { root } from "../../source-code.ts";
import { until } from "../../until.ts";
import { readWholeLines } from "../../whole-lines.ts";
import { AS_HELPER, Lan } from "../lan.ts";
import type { Status } from "../nodes.ts";
import type { WriterFigures } from "./writer-main.ts";

export const MACHINES = ["1", "2", "3"];
const APART = "4";
const CLIENTS = "clients";
export const HELPER = join(root, "deploy/systemd/address-helper.pl");
const WRITER = join(root, "test/cluster/addresses/writer-main.ts");
const STORE = join(root, "test/cluster/addresses/store-main.ts");
const STORE_PORT = 9000;

export type Part = "proxy" | "host" | "helper" | "member";

/** Returns the command line that moves the address on that machine. */
export type Mover = (address: string, machine: string, folder: string) => readonly string[];

export interface AddressShape {
  /** The machines with a proxy. Default: three. */
  readonly machines?: readonly string[];
  /** Number of floating addresses. */
  readonly addresses?: number;
  /** Of the floating addresses; the proxies talk to one another over IPv4. */
  readonly version?: "IPv4" | "IPv6";
  /** Lines of `hotspare.yaml`. */
  readonly extra?: string;
  /** One host on a machine of its own, so that no fault of a proxy's machine makes a host take over. */
  readonly hostApart?: boolean;
  /** Keeps the vault on the disks of the hosts' machines. `makeVault` makes it. */
  readonly onMembers?: boolean;
  /** Keeps the vault in a bucket on a machine of its own. `makeVault` makes it, with the credentials of the environment. */
  readonly inBucket?: boolean;
  /** The command that moves the addresses, in place of the helpers. */
  readonly move?: readonly string[];
  /** Another program that moves the address in place of the helpers. */
  readonly mover?: Mover;
}

export class AddressCluster {
  readonly lan = new Lan([...MACHINES, APART, CLIENTS]);
  readonly folder = mkdtempSync(join(tmpdir(), "hotspare-addresses-"));
  readonly config = join(this.folder, "hotspare.yaml");
  readonly addresses: readonly string[];
  readonly #machines: readonly string[];
  readonly #hosts: readonly string[];
  readonly #onMembers: boolean;
  readonly #inBucket: boolean;
  readonly #mover: Mover | undefined;
  readonly #way: string;
  readonly #running = new Map<string, ChildProcess>();
  readonly #onExit = (): void => this.#running.forEach((child) => child.kill("SIGKILL"));
  #answers: AsyncIterator<string> | null = null;
  #lines: Interface | null = null;

  constructor({
    machines = MACHINES,
    addresses = 1,
    version = "IPv4",
    extra = "",
    hostApart = false,
    onMembers = false,
    inBucket = false,
    mover,
    move,
  }: AddressShape = {}) {
    this.#mover = mover;
    this.#onMembers = onMembers;
    this.#inBucket = inBucket;
    this.#way = move === undefined ? "on: eth0" : `move: ${JSON.stringify(move)}`;
    this.#hosts = hostApart ? [APART] : machines;
    this.#machines = machines;
    process.once("exit", this.#onExit);
    this.addresses = Array.from({ length: addresses }, (_, at) => this.lan.floating(at + 1, version));
    writeFileSync(this.config, this.#yaml(extra));
    mkdirSync(join(this.folder, "vault"));
    if (!inBucket) runProgram(process.execPath, [MAIN, "init", "--yes", "--config", this.config]);
  }

  /** Makes a vault in a bucket or on the disks of the machines, which needs the store or their members. */
  async makeVault(): Promise<void> {
    if (this.#inBucket) await this.#startStore();
    else for (const machine of this.#hosts) this.start("member", machine);
    const [first = ""] = this.#hosts;
    await until(() => !this.command(first, "init", "--yes", "--json").includes('"vaultId":null'), { everyMs: 50 });
  }

  startAll(): void {
    for (const machine of this.#hosts) this.start("host", machine);
    for (const machine of this.#machines) for (const part of ["helper", "proxy"] as const) this.start(part, machine);
  }

  /** Starts the nodes of these machines, and clients that repeat nothing. Returns the chosen machine, which has the address. */
  async startWithHolder(isChosen: (machine: string) => boolean, machines = this.#machines): Promise<string> {
    for (const part of ["host", "proxy"] as const) for (const machine of machines) this.start(part, machine);
    await until(() => machines.every((machine) => this.isReady(machine)), { everyMs: 100 });
    const holder = machines.find((machine) => isChosen(machine)) ?? "";
    this.start("helper", holder);
    await this.settled();
    for (const machine of machines) if (machine !== holder) this.start("helper", machine);
    await this.write({ attemptMs: 60_000 });
    await this.written(500);
    return holder;
  }

  start(part: Part, machine: string, helper = HELPER): void {
    const id = part === "host" || part === "member" ? `host-${machine}` : `proxy-${machine}`;
    const socket = this.socketOf(machine);
    const command =
      part === "helper" && this.#mover !== undefined
        ? this.#mover(this.addresses[0] ?? "", machine, this.folder)
        : part === "helper"
          ? [...AS_HELPER, "perl", helper, socket]
          : [process.execPath, MAIN, part, "--id", id, "--config", this.config];
    this.#spawn(`${part} ${machine}`, [...this.lan.launcher(machine), ...command], {
      NODE_ENV: "production",
      HOTSPARE_ADDRESS_HELPER: socket,
      PATH: `${join(this.folder, "bin")}:${process.env["PATH"]}`,
    });
  }

  /** Where the machine's address helper listens. */
  socketOf(machine: string): string {
    return join(this.folder, `${machine}.sock`);
  }

  pid(part: Part, machine: string): number {
    return this.#running.get(`${part} ${machine}`)?.pid ?? 0;
  }

  /** Resolves at once for signals that end nothing. */
  async signal(part: Part, machine: string, signal: NodeJS.Signals): Promise<void> {
    const child = this.#running.get(`${part} ${machine}`);
    if (child === undefined) throw new Error(`the ${part} of machine ${machine} does not run`);
    const ended = new Promise((resolve) => child.once("exit", resolve));
    child.kill(signal);
    if (signal === "SIGSTOP" || signal === "SIGCONT") return;
    await ended;
  }

  /** Returns the machines that have the address now. */
  machinesWith(address = this.addresses[0] ?? ""): readonly string[] {
    return MACHINES.filter((machine) => this.lan.addresses(machine).includes(` ${address}/`));
  }

  /** Lets the machine hear no other one, but still its clients, as if the nodes had a network of their own that fails. */
  cutFromNodes(lost: string, from: readonly string[] = [...MACHINES, APART]): void {
    const others = from.filter((machine) => machine !== lost).map((one) => this.lan.address(one));
    const rule = `ip saddr { ${others.join(", ")} } ip daddr ${this.lan.address(lost)} drop;`;
    this.lan.run(lost, "nft", `table ip cut { chain input { type filter hook input priority 0; ${rule} }; }`);
  }

  healNodes(lost: string): void {
    this.lan.run(lost, "nft", "delete table ip cut");
  }

  /** Returns what the machine's proxy says of itself at that path. */
  ask(machine: string, path: string, ...options: readonly string[]): string {
    return this.lan.run(machine, "curl", "--silent", ...options, `http://127.0.0.1:809${machine}${path}`);
  }

  /** Returns the primary, as the machine's proxy sees it. */
  primaryOf(machine: string): string | null {
    const { pools } = JSON.parse(this.ask(machine, "/api/v1/status")) as Pick<Status, "pools">;
    return pools[0]?.primary ?? null;
  }

  /** Returns whether the machine's proxy could serve every pool. */
  isReady(machine: string): boolean {
    try {
      this.ask(machine, "/ready", "--fail", "--max-time", "2");
      return true;
    } catch {
      return false;
    }
  }

  /** Runs a command of an operator on that machine. */
  command(machine: string, ...args: readonly string[]): string {
    return this.lan.run(machine, process.execPath, MAIN, ...args, "--config", this.config);
  }

  /** Waits until exactly one machine has each address, and returns the machines in the order of the addresses. */
  async settled(): Promise<readonly string[]> {
    let holders: readonly (readonly string[])[] = [];
    const look = (): boolean => {
      const found = MACHINES.map((machine) => ({ machine, text: this.lan.addresses(machine) }));
      holders = this.addresses.map((address) =>
        found.filter(({ text }) => text.includes(` ${address}/`)).map(({ machine }) => machine),
      );
      return holders.every(({ length }) => length === 1);
    };
    await until(look, { everyMs: 20 });
    return holders.flat();
  }

  /** Starts clients on their own machine. Resolves when the first write is done. */
  async write({ attemptMs = 150, clients = 2, address = this.addresses[0] ?? "" } = {}): Promise<void> {
    const url = `http://${address.includes(":") ? `[${address}]` : address}:8080`;
    const command = [process.execPath, WRITER, url, String(attemptMs), String(clients)];
    const child = this.#spawn("clients", [...this.lan.launcher(CLIENTS), ...command], {}, true);
    if (child.stdout === null) throw new Error("the clients have no output");
    this.#lines = createInterface({ input: child.stdout });
    this.#answers = this.#lines[Symbol.asyncIterator]();
    await this.#answers.next();
  }

  /** Returns what the clients saw since the last `begin`. `check`: they look for all that they wrote. */
  async figures(what: "" | "begin" | "check" = ""): Promise<WriterFigures> {
    this.#running.get("clients")?.stdin?.write(`${what}\n`);
    const { value } = (await this.#answers?.next()) ?? {};
    return JSON.parse(String(value)) as WriterFigures;
  }

  /** Waits until the clients have written again. */
  async written(more = 10): Promise<void> {
    const { all } = await this.figures();
    await until(async () => (await this.figures()).all >= all + more, { everyMs: 50 });
  }

  log(part: Part, machine: string): string {
    return readWholeLines(join(this.folder, `${part} ${machine}.log`));
  }

  async end({ keep = false } = {}): Promise<void> {
    this.#lines?.close();
    await Promise.all(
      [...this.#running.values()].map((child) => {
        const ended = new Promise((resolve) => child.once("exit", resolve));
        child.kill("SIGKILL");
        return ended;
      }),
    );
    process.off("exit", this.#onExit);
    this.lan.remove();
    if (keep) process.stderr.write(`the cluster's folder is kept: ${keepFolder(this.folder)}\n`);
    else rmSync(this.folder, { recursive: true, force: true });
  }

  async #startStore(): Promise<void> {
    const command = [process.execPath, STORE, this.lan.address(APART), String(STORE_PORT)];
    this.#spawn("store", [...this.lan.launcher(APART), ...command], {});
    await until(() => readWholeLines(join(this.folder, "store.log")).includes("listening"), { everyMs: 50 });
  }

  #spawn(name: string, command: readonly string[], env: Readonly<Record<string, string>>, talks = false): ChildProcess {
    const [program = "", ...args] = command;
    const log = openSync(join(this.folder, `${name}.log`), "a");
    const child = spawn(program, args, {
      stdio: talks ? ["pipe", "pipe", log] : ["ignore", log, log],
      env: { ...process.env, ...env },
    });
    closeSync(log);
    this.#running.set(name, child);
    child.once("exit", () => this.#running.get(name) === child && this.#running.delete(name));
    return child;
  }

  #floating(): string {
    return `addresses: [${this.addresses.map((ip) => `{ ip: "${ip}/${ip.includes(":") ? 128 : 32}", ${this.#way} }`).join(", ")}]`;
  }

  #vault(): string {
    const endpoint = `http://${this.lan.address(APART)}:${STORE_PORT}`;
    if (this.#inBucket) return `s3: { bucket: vaults, region: nowhere, endpoint: "${endpoint}", pathStyle: true }`;
    const members = this.#onMembers ? `, members: [${this.#hosts.map((one) => `host-${one}`).join(", ")}]` : "";
    return `directory: ${this.folder}/vault${members}`;
  }

  #yaml(extra: string): string {
    const at = (machine: string, port: number): string => `"${this.lan.address(machine)}:${port}"`;
    return [
      "cluster: addresses",
      `secret: { file: ${this.folder}/cluster.key }`,
      `vault: { ${this.#vault()} }`,
      'tokens: [{ id: everybody, sha256: none, spaces: "*", rights: [read, write, manage] }]',
      ...(this.#mover === undefined ? [this.#floating()] : []),
      "proxies:",
      ...this.#machines.map(
        (one) =>
          `  - { id: proxy-${one}, listen: "[::]:8080", advertise: ${at(one, 8080)}, admin: "127.0.0.1:809${one}", gossip: ${at(one, 8090)} }`,
      ),
      "hosts:",
      ...this.#hosts.map(
        (one) =>
          `  - { id: host-${one}, listen: ${at(one, 7100)}, control: ${at(one, 7101)}, data: ${this.folder}/data/${one}, mode: ${one === this.#hosts.at(-1) ? "primary" : "restore"} }`,
      ),
      extra,
      "",
    ].join("\n");
  }
}
