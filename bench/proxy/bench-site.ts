/**
 * The environment of the benchmark: its folder, the cores, the system's programs, and the common upstream servers.
 * Starts contenders, each with its own configuration, and checks their responses.
 */
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { connect } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";
import type { TlsFiles } from "../../shared/config/settings/config.ts";
import { Authority } from "../../test/certificates.ts";
import { freePorts } from "../../test/cluster/free-ports.ts";
import { until } from "../../test/until.ts";
import { TITLES, type Contender } from "./contender.ts";
import type { Cores } from "./cores.ts";
import { haproxyText } from "./haproxy-text.ts";
import { hotspareText } from "./hotspare-text.ts";
import { POST_BYTES, SHAPES, type Load, type LoadShape } from "./load.ts";
import { proxyText, upstreamText } from "./nginx-text.ts";
import { processCost, processTree, type ProcessCost } from "./process-cost.ts";
import { Programs, type Program } from "./programs.ts";
import type { Tools } from "./tools.ts";
import type { Address } from "../../shared/net/address.ts";
import { formatAddress } from "../../shared/net/address.ts";

type Upstream = LoadShape["upstream"];

/** A contender that answers. */
export interface Racer {
  readonly contender: Contender;
  readonly address: Address;
  /** `null`: there is no proxy. */
  readonly cost: () => ProcessCost | null;
  readonly end: () => Promise<void>;
}

export class BenchSite {
  readonly tools: Tools;
  readonly cores: Cores;
  readonly programs: Programs;
  readonly #folder = mkdtempSync(join(tmpdir(), "hotspare-bench-"));
  #authority: Authority | null = null;
  readonly #upstreams = new Map<Upstream, Address>();

  constructor(tools: Tools, cores: Cores, stop: AbortSignal) {
    this.tools = tools;
    this.cores = cores;
    this.programs = new Programs(tools.taskset, stop);
  }

  /** Starts `contender` in front of the upstream server of `load`; resolves after its first correct response. */
  async enter(contender: Contender, load: Load): Promise<Racer> {
    const upstream = await this.#upstream(SHAPES[load].upstream);
    if (contender === "direct") {
      await expectAnswer(upstream, load);
      return { contender, address: upstream, cost: () => null, end: () => Promise.resolve() };
    }
    const [port = 0, admin = 0, control = 0] = await freePorts(3);
    const address: Address = { host: "127.0.0.1", port };
    const tls = SHAPES[load].client === "http" ? null : this.#certificate();
    const command = this.#command(contender, { listen: port, admin, control }, { upstream, tls });
    const cores = contender === "hotspare-2" ? this.cores.pair : [this.cores.proxy];
    const program = this.programs.start({ name: TITLES[contender], command, cores });
    await listens(program, address);
    await expectAnswer(address, load);
    if (contender === "hotspare-2") await hasWorkers(program, 2);
    return { contender, address, cost: () => processCost(program.pid), end: () => program.end() };
  }

  /** Ends every process and removes the folder. Idempotent. */
  async close(): Promise<void> {
    await this.programs.endAll();
    this.programs.close();
    this.#authority?.remove();
    rmSync(this.#folder, { recursive: true, force: true });
  }

  async #upstream(kind: Upstream): Promise<Address> {
    const known = this.#upstreams.get(kind);
    if (known !== undefined) return known;
    const [port = 0] = await freePorts(1);
    const address: Address = { host: "127.0.0.1", port };
    const command = kind === "http" ? this.#nginxUpstream(port) : node("echo-main.ts", String(port));
    const program = this.programs.start({ name: "the upstream", command, cores: [this.cores.upstream] });
    await listens(program, address);
    this.#upstreams.set(kind, address);
    return address;
  }

  #certificate(): TlsFiles {
    this.#authority ??= new Authority();
    return this.#authority.issue("proxy");
  }

  #nginxUpstream(port: number): readonly string[] {
    const folder = this.#subfolder("upstream");
    for (const { path, answerBytes } of Object.values(SHAPES)) {
      if (answerBytes !== null) writeFileSync(join(folder, path), "x".repeat(answerBytes));
    }
    return this.#nginx(folder, upstreamText({ port, folder }, folder));
  }

  #command(
    contender: Exclude<Contender, "direct">,
    ports: { readonly listen: number; readonly admin: number; readonly control: number },
    { upstream, tls }: { readonly upstream: Address; readonly tls: TlsFiles | null },
  ): readonly string[] {
    const { listen: port } = ports;
    const folder = this.#subfolder(`${contender}-${port}`);
    switch (contender) {
      case "nginx":
        return this.#nginx(folder, proxyText({ port, folder }, upstream, tls));
      case "haproxy":
        return [this.#tool("haproxy"), "-db", "-f", write(join(folder, "haproxy.cfg"), haproxyText(port, upstream))];
      case "http-proxy":
        return node("http-proxy-main.ts", String(port), formatAddress(upstream));
      case "sockets":
        return node("sockets-main.ts", String(port), formatAddress(upstream));
      case "plain":
        return node(
          "plain-main.ts",
          String(port),
          formatAddress(upstream),
          ...(tls === null ? [] : [tls.cert, tls.key]),
        );
      case "hotspare-1":
      case "hotspare-2": {
        const text = hotspareText(ports, upstream, { workers: contender === "hotspare-2" ? 2 : 1, tls });
        return node("hotspare-main.ts", write(join(folder, "hotspare.yaml"), text));
      }
    }
  }

  #nginx(folder: string, text: string): readonly string[] {
    return [this.#tool("nginx"), "-e", "stderr", "-p", folder, "-c", write(join(folder, "nginx.conf"), text)];
  }

  #subfolder(name: string): string {
    const folder = join(this.#folder, name);
    mkdirSync(folder, { recursive: true });
    return folder;
  }

  #tool(name: "nginx" | "haproxy"): string {
    const found = this.tools[name];
    if (found === null) throw new Error(`there is no ${name}`);
    return found;
  }
}

const node = (program: string, ...args: readonly string[]): readonly string[] => [
  process.execPath,
  join(import.meta.dirname, program),
  ...args,
];

function write(file: string, text: string): string {
  writeFileSync(file, text);
  return file;
}

async function listens(program: Program, address: Address): Promise<void> {
  const takesConnections = async (): Promise<boolean> => {
    program.requireRunning();
    return canConnect(address);
  };
  await until(takesConnections, { everyMs: 20 });
}

function canConnect({ host, port }: Address): Promise<boolean> {
  const socket = connect({ host, port });
  return new Promise((resolve) => {
    socket.once("connect", () => resolve(true)).once("error", () => resolve(false));
  }).finally(() => socket.destroy()) as Promise<boolean>;
}

/** Checks that the workers exist. A proxy without them would be measured under the wrong name. */
async function hasWorkers({ name, pid }: Program, workers: number): Promise<void> {
  const count = (): number => processTree(pid).length - 1;
  await until(() => count() >= workers, { everyMs: 50 }).catch(() => {
    throw new Error(`${name} has ${count()} processes beside its own`);
  });
}

/** Finds wrong responses before they distort the figures. The echo's load generator checks its own. */
async function expectAnswer(address: Address, load: Load): Promise<void> {
  const { upstream, client, method, path, answerBytes } = SHAPES[load];
  // `h2load` and `wrk` trust every certificate, and check the status.
  if (upstream === "echo" || client !== "http") return;
  const body = method === "POST" ? { body: "x".repeat(POST_BYTES) } : {};
  const answer = await fetch(`http://${formatAddress(address)}${path}`, {
    method,
    headers: { connection: "close" },
    ...body,
  });
  const { length } = await answer.bytes();
  const isRight = answer.status === 200 && (answerBytes === null || length === answerBytes);
  if (!isRight) throw new Error(`${method} ${path} was answered with ${answer.status} and ${length} bytes`);
}
