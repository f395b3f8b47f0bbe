/**
 * Runs all processes of a cluster on this machine. Starts a host and a proxy, and the others as soon as these serve,
 * because on two cores all nodes together take twice as long to start. Stops them in order: first the proxies, which
 * finish their requests while the hosts still answer, then the standbys, then the primaries.
 */
import { longestTurnWaitMs } from "../../../host/among-pools/turns.ts";
import { mkdirSync } from "node:fs";
import { join } from "node:path";
import type { Cancel, Clock } from "../../../shared/clock.ts";
import type { Config } from "../../../shared/config/settings/config.ts";
import type { Env } from "../../../shared/config/env-substitution.ts";
import { HotspareError, reasonOf } from "../../../shared/errors.ts";
import { ONLY_STARTS } from "../../../shared/wire/vault-outage.ts";
import { AppRenewal } from "./watch/app-renewal.ts";
import type { Successors } from "./watch/find-successors.ts";
import { HostWatchdog, type HostWatchdogOptions } from "./host-watchdog.ts";
import { lastPrimary } from "./last-primary.ts";
import { LocalNode, type NodeEnd } from "./local-node.ts";
import { summarizeLine } from "../events/log-summary.ts";
import type { LogSummary } from "../events/summary.ts";
import { printedText } from "../events/printed-text.ts";
import { ShownNews } from "./shown-news.ts";

export interface LocalNodesOptions {
  readonly config: Config;
  /** The nodes to run, which may be a part of the cluster. */
  readonly chosen: Pick<Config, "hosts" | "proxies">;
  /** Folder for the logs, one for each node. Created if missing. */
  readonly logs: string;
  readonly program: readonly [node: string, ...main: string[]];
  readonly env: Env;
  readonly clock: Clock;
  readonly sockets: HostWatchdogOptions["sockets"];
  /** Returns the ids of the hosts that serve only pools whose servers do not answer. */
  readonly unanswered: () => Promise<readonly string[]>;
  /** Returns whether a host could take over each pool with its present code. */
  readonly successors: (among: readonly string[]) => Promise<Successors>;
  readonly haveStandbysNoCode: () => Promise<boolean>;
  readonly note: (text: string) => void;
  readonly onSummary: (news: LogSummary, node: LocalNode) => void;
  /** Whether the application starts anew after each change of its files. */
  readonly isWatched: boolean;
  /** Called for a node that cannot run, however often it is restarted. */
  readonly failed: (error: HotspareError) => void;
}

/** Slightly longer than a proxy or a host waits for its requests. */
const STOP_WAIT_MS = 15_000;
/** The others start after this time at the latest: the first host may be unable to serve alone. */
const OTHERS_AFTER_MS = 4000;

export class LocalNodes {
  readonly #options: LocalNodesOptions;
  readonly #proxies: readonly LocalNode[];
  readonly #hosts: readonly LocalNode[];
  readonly #shown: ShownNews;
  /** The host that began to serve each pool last. */
  readonly #primaries = new Map<string, { readonly node: LocalNode; readonly pid: number | null }>();
  readonly #renewal: AppRenewal;
  /** Ids of the nodes that have shown no life since `up` began. Proxies take them for dead. */
  readonly #starting = new Set<string>();
  /** Nodes that start later. */
  #waiting: LocalNode[] = [];
  #cancelOthers: Cancel = () => undefined;
  #watchdog: HostWatchdog | null = null;
  #stopped: Promise<void> | null = null;

  /** @throws {HotspareError} HS_DATA_UNSUITABLE if the logs cannot be written. */
  constructor(options: LocalNodesOptions) {
    this.#options = options;
    this.#shown = new ShownNews(options.clock);
    const { logs: directory, chosen } = options;
    try {
      mkdirSync(directory, { recursive: true });
      this.#proxies = chosen.proxies.map(({ id }) => this.#node(id, "proxy"));
      this.#hosts = chosen.hosts.map(({ id }) => this.#node(id, "host"));
    } catch (cause) {
      throw new HotspareError("HS_DATA_UNSUITABLE", { directory, reason: reasonOf(cause) }, { cause });
    }
    this.#renewal = new AppRenewal({
      clock: options.clock,
      hosts: this.#hosts,
      serves: (host) => [...this.#primaries.values()].some(({ node }) => node === host),
      unanswered: async () => {
        const ids = await options.unanswered();
        return this.#hosts.filter(({ id }) => ids.includes(id));
      },
      successors: (among) => options.successors(this.#hosts.flatMap((host) => (among.includes(host) ? [host.id] : []))),
      haveStandbysNoCode: options.haveStandbysNoCode,
      // Standbys that end because all stop say nothing about the new code.
      note: (text) => void (this.#stopped === null && options.note(text)),
    });
  }

  /** A file of the application is another now. */
  changed(path: string): void {
    // Without them it would seem that no host could show whether the new code can serve.
    this.#startOthers();
    this.#watchdog?.changed();
    this.#shown.forgetTexts();
    this.#renewal.changed(path);
  }

  /** Hosts and proxies. */
  get all(): readonly LocalNode[] {
    return [...this.#hosts, ...this.#proxies];
  }

  /** Why the hosts cannot load the application; `null`: none has said so. */
  get loadError(): string | null {
    return this.#shown.loadError;
  }

  find(id: string): LocalNode | null {
    return this.all.find((node) => node.id === id) ?? null;
  }

  start(): void {
    this.#watchdog = new HostWatchdog({ ...this.#options, hosts: this.#hosts });
    // The last primary serves again at once. Any other host waits for an order.
    const host = lastPrimary(this.#hosts);
    const first = new Set([...(host === null ? this.#hosts.slice(0, 1) : [host]), ...this.#proxies.slice(0, 1)]);
    for (const node of first) node.start();
    this.#waiting = this.all.filter((node) => !first.has(node));
    this.#cancelOthers = this.#options.clock.after(OTHERS_AFTER_MS, () => this.#startOthers());
  }

  #startOthers(): void {
    this.#cancelOthers();
    for (const node of this.#waiting.splice(0)) node.start();
  }

  /** Starts no node any more. Nodes that run go on. */
  leave(): void {
    this.#cancelOthers();
    this.#waiting = [];
    for (const node of this.all) node.leave();
  }

  /** Resolves when no process is left, within a limited time. Idempotent. */
  stop(): Promise<void> {
    this.#stopped ??= this.#stop();
    return this.#stopped;
  }

  /** Sends SIGKILL to all nodes, for a user who does not want to wait; `stop` then ends at once. */
  kill(): void {
    this.#waiting = [];
    for (const node of this.all) node.end();
  }

  async #stop(): Promise<void> {
    this.#watchdog?.stop();
    this.#cancelOthers();
    this.#waiting = [];
    // A paused host would delay the requests of the proxies.
    for (const node of this.all) node.resume();
    await Promise.all(this.#proxies.map((node) => node.stop(STOP_WAIT_MS)));
    this.#shown.stop();
    await this.#stopHosts();
  }

  /** A primary that stops hands its pools over, but must not choose a host that stops as well. */
  async #stopHosts(): Promise<void> {
    const primaries = new Set([...this.#primaries.values()].map(({ node }) => node));
    const standbys = this.#hosts.filter((node) => !primaries.has(node));
    await Promise.all(standbys.map((node) => node.stop(STOP_WAIT_MS)));
    const waitMs = STOP_WAIT_MS + longestTurnWaitMs(this.#primaries.size);
    for (const node of primaries) await node.stop(waitMs);
  }

  #node(id: string, kind: "host" | "proxy"): LocalNode {
    const { config, logs, program, env, clock } = this.#options;
    this.#starting.add(id);
    const node: LocalNode = new LocalNode({
      id,
      kind,
      config: config.file,
      log: join(logs, `${id}.log`),
      program,
      env,
      clock,
      line: (line) => {
        const news = summarizeLine(line, id);
        // A host that waits at its start does not listen yet.
        if (kind === "proxy" || news?.text.includes(ONLY_STARTS) === false) this.#starting.delete(id);
        if ((news?.follows ?? news?.serves) !== undefined) this.#forgetFormerPools(node);
        if (news?.serves !== undefined) {
          this.#primaries.set(news.serves, { node, pid: node.pid });
          this.#startOthers();
        }
        if (this.#options.isWatched && (news?.follows ?? news?.serves) !== undefined) this.#renewal.ready(node);
        if (news?.isOffline) this.#renewal.offline(node);
        if (news) this.#tell(news, node);
        else if (kind === "host" && this.#options.isWatched) this.#showPrint(line, node);
      },
      ended: (end) => this.#noteEnd(node, end),
    });
    return node;
  }

  /** Forgets the pools that a former process of the host served. No new primary replaces the entry of a removed or broken pool. */
  #forgetFormerPools(host: LocalNode): void {
    for (const [pool, { node, pid }] of this.#primaries)
      if (node === host && pid !== host.pid && host.pid !== null) this.#primaries.delete(pool);
  }

  #noteEnd(node: LocalNode, { how, restartMs }: NodeEnd): void {
    const isNews = this.#shown.isEndNews(node.id);
    if (restartMs !== null) {
      if (!isNews) return;
      const text = `${node.id} ${how}; it restarts in ${restartMs / 1000} s`;
      return this.#options.onSummary({ kind: "trouble", text }, node);
    }
    if (this.#options.isWatched && node.kind === "host") {
      const text = `${node.id} ${how}; it starts again after the next change of the application or its configuration`;
      return this.#options.onSummary({ kind: "trouble", text }, node);
    }
    this.#options.failed(new HotspareError("HS_NODE_ENDED", { node: node.id, reason: `it ${how}`, file: node.log }));
  }

  #showPrint(line: string, node: LocalNode): void {
    const printed = printedText(line);
    const text = printed === null ? null : this.#shown.printOf(node.id, printed);
    if (text !== null) this.#options.onSummary({ kind: "news", text }, node);
  }

  #tell(news: LogSummary, node: LocalNode): void {
    if (news.verdict !== undefined && this.#starting.has(news.verdict)) return;
    // That a host is away while it starts with new code is no trouble.
    if (this.#hosts.some(({ id, isRenewed }) => isRenewed && (id === news.verdict || news.isOfHandover)))
      return this.#shown.leaveOut(news);
    // The former code lacks the schema entries that the new one has just run. And its own error may be repaired by now.
    if (node.isLeaving && (news.isUnfit || news.loadError !== undefined)) return;
    this.#shown.tell(news, node.id, (text) => this.#options.onSummary({ ...news, text }, node));
  }
}
