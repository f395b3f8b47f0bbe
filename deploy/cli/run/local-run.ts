/**
 * One run of `hotspare up`: prepares the folder, starts the nodes, prints the addresses, optionally writes load, and
 * stops in order. It never leaves a process behind.
 */
import { dirname } from "node:path";
import { sleep, type Clock } from "../../../shared/clock.ts";
import type { Config } from "../../../shared/config/settings/config.ts";
import { HotspareError, reasonOf } from "../../../shared/errors.ts";
import type { NodeSockets } from "../../../shared/net/sockets.ts";
import type { CommandContext, JsonOption } from "../terminal/command.ts";
import { clusterStatus, isAsWanted } from "../cluster/cluster-status.ts";
import { VAULT_GONE } from "../../../host/program/data-news.ts";
import type { PoolStatus } from "../../../proxy/status/status-view.ts";
import { openCommandNetworks } from "../cluster/command-networks.ts";
import type { ServerOptions } from "../init/chosen-app.ts";
import { LiveLine } from "../terminal/live-line.ts";
import { LoadDemo } from "./load-demo.ts";
import { Load, type LoadProof } from "./load.ts";
import { startLocalMembers } from "./local-members.ts";
import type { LocalNode } from "./local-node.ts";
import { LocalNodes } from "./local-nodes.ts";
import type { LogSummary } from "../events/summary.ts";
import { watchNpmParent } from "./npm-parent.ts";
import { prepareFolder, requireStopped, type FolderOptions, type PreparedFolder } from "./prepare-folder.ts";
import { onStopSignals } from "../terminal/stop-signals.ts";
import { UpReport, withShortPaths } from "./up-report.ts";
import { deletedCluster, hasServerData, isDeleted } from "./damaged-folder.ts";
import { findSuccessors, findUnanswered, haveStandbysNoCode } from "./watch/find-successors.ts";
import { watchedFolders, watchFiles } from "./watch/watched-files.ts";
import { logFolderOf } from "../cluster/machine/up-logs.ts";

export interface UpOptions extends FolderOptions, ServerOptions, JsonOption {
  readonly watch?: true;
}

const POLL_MS = 200;
/** How long it waits for a standby: the other hosts may be unable to follow. */
const STANDBY_MS = 10_000;
/** A host puts the data of a server back within this time, if somebody has deleted everything. */
const RESCUE_MS = 15_000;
const SAME_COMMAND_MS = 1000;
/** Time before it reports that no pool is served yet. */
const PATIENCE_MS = 60_000;

/** @throws {HotspareError} as `prepareFolder`; HS_NODE_ENDED; HS_INTERNAL if an acknowledged write is lost. */
export async function localRun(options: UpOptions, context: CommandContext): Promise<void> {
  const stopMembers = await startLocalMembers(options.folder, context, (found) => requireStopped(found, context));
  try {
    const { config, chosen, notes } = await prepareFolder(options, context);
    const { sockets } = await openCommandNetworks(config, ["public", "admin", "control", "data"], context);
    const run = new LocalRun({ config, chosen }, options, context, sockets);
    await run.go(notes);
  } finally {
    await stopMembers();
  }
}

class LocalRun {
  readonly #config: Config;
  readonly #options: UpOptions;
  readonly #context: CommandContext;
  readonly #clock: Clock;
  readonly #sockets: NodeSockets;
  readonly #live: LiveLine;
  readonly #report: UpReport;
  readonly #nodes: LocalNodes;
  /** Aborted when it is time to stop; with an error if a node cannot run. */
  readonly #ending = new AbortController();
  #failure: HotspareError | null = null;
  #everServed = false;
  /** Whether somebody has deleted the cluster's folder: with the data of a server, or not. */
  #deleted: "with data" | "alone" | null = null;
  #loadDemo: LoadDemo | null = null;

  constructor(
    { config, chosen }: Pick<PreparedFolder, "config" | "chosen">,
    options: UpOptions,
    context: CommandContext,
    sockets: NodeSockets,
  ) {
    this.#config = config;
    this.#options = options;
    this.#context = context;
    this.#clock = context.clock;
    this.#sockets = sockets;
    this.#live = new LiveLine(context);
    this.#report = new UpReport(context, this.#live, options);
    this.#nodes = new LocalNodes({
      config,
      chosen,
      isWatched: options.watch === true,
      unanswered: async () =>
        config.pools.some(({ run }) => run !== null)
          ? await findUnanswered(config, sockets.control, context.clock)
          : [],
      haveStandbysNoCode: () => haveStandbysNoCode(config, sockets.control, context.clock),
      successors: async (among) => await findSuccessors(config, among, sockets.control, context.clock),
      note: (text) => this.#report.note(text),
      logs: this.#logs,
      program: context.program,
      env: context.env,
      clock: context.clock,
      sockets: sockets.control,
      onSummary: (news, node) => this.#onSummary(news, node),
      failed: (error) => this.#fail(error),
    });
  }

  async go(notes: readonly string[]): Promise<void> {
    const signals = onStopSignals(this.#clock, {
      stop: () => this.#quit("stopping; press again to stop at once"),
      abort: () => this.#nodes.kill(),
    });
    const endWatch = watchNpmParent({
      env: this.#context.env,
      clock: this.#clock,
      parentPid: () => process.ppid,
      gone: signals.listener,
    });
    let unwatch = (): Promise<void> => Promise.resolve();
    try {
      for (const note of notes) this.#report.note(note);
      this.#report.note(`starting ${this.#nodes.all.map(({ id }) => id).join(", ")}; logs are in ${this.#logs}`);
      if (this.#options.watch) unwatch = await this.#watch();
      this.#nodes.start();
      const pools = await this.#untilServed();
      for (const pool of pools) this.#noteExport(pool);
      const isServed = pools.some(({ exported = null }) => exported === null);
      if (!this.#ending.signal.aborted) this.#report.ready(this.#config, isServed);
      if (this.#options.load) await this.#withLoad(signals.listener);
      else await this.#untilEnding();
    } finally {
      await unwatch();
      await this.#nodes.stop();
      endWatch();
      signals.end();
    }
    if (this.#deleted !== null) throw deletedCluster(this.#config, this.#deleted === "with data");
    // A node may have ended while only a part of the folder was gone.
    if (this.#failure && isDeleted(this.#config, this.#logs)) throw deletedCluster(this.#config, false);
    if (this.#failure) throw this.#failure;
    this.#report.note("stopped; no process is left");
  }

  async #watch(): Promise<() => Promise<void>> {
    const folders = watchedFolders(this.#config);
    this.#report.note(`watching the code in ${folders.join(", ")}`);
    return await watchFiles(
      this.#config,
      (path) => {
        // Hosts that run apply the configuration by themselves. Others may have ended because of a mistake in it.
        const isNeeded =
          path !== this.#config.file || this.#nodes.all.some(({ kind, pid }) => kind === "host" && pid === null);
        if (isNeeded) this.#nodes.changed(path);
      },
      this.#context.clock,
    );
  }

  get #logs(): string {
    return logFolderOf(this.#config);
  }

  /** Hides the proxies' events until a host serves, because they only report missing hosts. */
  #onSummary(news: LogSummary, node: LocalNode): void {
    // Nodes only complain about each missing file, except for one that has put data back.
    if (this.#isDeleted()) {
      if (!news.text.includes(VAULT_GONE)) return;
      this.#deleted = "with data";
    }
    if (news.kind === "serving") this.#everServed = true;
    if (this.#everServed || node.kind === "host") this.#report.news(news, node.id);
    if (news.kind === "serving") this.#loadDemo?.served(node);
  }

  #isDeleted(): boolean {
    if (this.#deleted !== null) return true;
    if (!isDeleted(this.#config, this.#logs)) return false;
    this.#deleted = hasServerData(this.#config) ? "alone" : "with data";
    this.#nodes.leave();
    void this.#endDeleted();
    return true;
  }

  /** A host may have the last copy of a server's data, and puts it back before it ends. */
  async #endDeleted(): Promise<void> {
    const untilMs = this.#clock.monotonicMs() + RESCUE_MS;
    // One command may delete both folders, and this one first.
    await sleep(this.#clock, SAME_COMMAND_MS);
    while (!hasServerData(this.#config) && this.#clock.monotonicMs() < untilMs) await sleep(this.#clock, POLL_MS);
    this.#quit(`${dirname(this.#config.file)} is gone: stopping`);
  }

  #quit(text: string): void {
    if (this.#ending.signal.aborted) return;
    this.#report.note(text);
    this.#ending.abort(new Error(text));
  }

  #fail(error: HotspareError): void {
    if (this.#isDeleted()) return;
    this.#failure ??= error;
    this.#ending.abort(error);
  }

  #untilEnding(): Promise<void> {
    const { signal } = this.#ending;
    return new Promise((resolve) => {
      if (signal.aborted) return resolve();
      signal.addEventListener("abort", () => resolve(), { once: true });
    });
  }

  /**
   * Returns the pools when each is served and would survive its primary's death, or it is time to stop. Users kill the primary
   * as soon as they read that all is ready.
   */
  async #untilServed(): Promise<readonly PoolStatus[]> {
    const { signal } = this.#ending;
    const beganMs = this.#clock.monotonicMs();
    let servedMs = Number.POSITIVE_INFINITY;
    for (let told = false; !signal.aborted;) {
      const { pools, proxies } = await clusterStatus(this.#config, { sockets: this.#sockets, clock: this.#clock });
      const isOwn = (proxy: string): boolean => this.#nodes.all.some(({ id }) => id === proxy);
      const haveStarted = proxies.every(({ id, health }) => health === "up" || !isOwn(id));
      const isServed = pools.every((pool) => isAsWanted(pool) && this.#hasServer(pool));
      if (isServed) servedMs = Math.min(servedMs, this.#clock.monotonicMs());
      const isAlone = this.#config.hosts.length === 1 || this.#clock.monotonicMs() - servedMs > STANDBY_MS;
      if (isServed && (isAlone || (haveStarted && pools.every(isKept)))) return pools;
      const isLate = !isServed && this.#clock.monotonicMs() - beganMs > PATIENCE_MS;
      const obstacle = forgottenText(pools) ?? (isLate ? this.#lateText() : null);
      if (obstacle !== null && !told) this.#report.note(obstacle);
      told ||= obstacle !== null;
      await sleep(this.#clock, POLL_MS, signal).catch(() => undefined);
    }
    return [];
  }

  /** The doctor cannot ask a host that has ended, so it does not know why the application cannot be loaded. */
  #lateText(): string {
    const cause = this.#nodes.loadError ?? `Run hotspare doctor, or check the logs in ${this.#logs}`;
    return `not served after ${PATIENCE_MS / 1000} s. ${withShortPaths(cause, process.cwd())}`;
  }

  #noteExport({ id, exported = null }: PoolStatus): void {
    if (exported !== null)
      this.#report.note(`pool ${id} is exported, so no host serves it until you run hotspare pool attach ${id}`);
  }

  /** A host serves a pool a moment before it says anything of the pool's server. */
  #hasServer({ id, state, program }: PoolStatus): boolean {
    const needsOne = state === "serving" && this.#config.pools.some((pool) => pool.id === id && pool.run !== null);
    return !needsOne || program?.state === "answers";
  }

  async #withLoad(quit: () => void): Promise<void> {
    if (this.#ending.signal.aborted) return;
    const { proxies, hosts } = this.#config;
    const [front] = proxies.length > 0 ? proxies : hosts;
    if (!front) throw new HotspareError("HS_INTERNAL", { what: "a configuration without nodes was accepted" });
    const sockets = proxies.length > 0 ? this.#sockets.public : this.#sockets.data;
    const run = this.#context.random.bytes(4).toString("hex");
    const load = new Load({ address: front.advertise, sockets, run, clock: this.#clock });
    await load.start();
    this.#loadDemo = new LoadDemo({
      load,
      nodes: this.#nodes,
      config: this.#config,
      sockets: this.#sockets,
      context: this.#context,
      live: this.#live,
      report: this.#report,
      quit,
    });
    this.#loadDemo.start();
    await this.#untilEnding();
    for (const node of this.#nodes.all) node.resume();
    await load.stop();
    this.#loadDemo.stop();
    await this.#prove(load);
  }

  async #prove(load: Load): Promise<void> {
    const { counts } = load;
    let proof: LoadProof | null = null;
    try {
      proof = await load.verify();
    } catch (error) {
      this.#report.note(reasonOf(error));
    }
    load.close();
    this.#report.summary(counts, proof);
    if (proof === null || proof.lost.length === 0) return;
    const [first = ""] = proof.lost;
    const what = `the acknowledged writes of ${proof.lost.length} documents are missing, the first is ${first}`;
    this.#failure ??= new HotspareError("HS_INTERNAL", { what });
  }
}

/** Whether the pool survives the death of its primary. */
const isKept = ({ state, standbys }: PoolStatus): boolean => state !== "serving" || standbys.length > 0;

/** Proxies treat a forgotten pool of the file like an exported one, but no decision names its export. */
function forgottenText(pools: readonly PoolStatus[]): string | null {
  const id = pools.find(({ state, exported = null }) => state === "exported" && exported === null)?.id;
  return id === undefined
    ? null
    : `pool ${id} was forgotten, so no host serves it until you run hotspare pool add ${id}`;
}
