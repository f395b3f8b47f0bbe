/**
 * Kills a host of `up` whose main thread hangs, as the watchdog of systemd does. A host in an endless loop of its application
 * never handles SIGTERM, so neither a repair of the code nor anything else would end it.
 */
import { ProbeBody } from "../../../proxy/status/status-view.ts";
import type { Clock } from "../../../shared/clock.ts";
import type { Config } from "../../../shared/config/settings/config.ts";
import type { Sockets } from "../../../shared/net/sockets.ts";
import { RepeatingTask } from "../../../shared/runtime/repeating-task.ts";
import { askJson } from "../cluster/ask-json.ts";
import type { LocalNode } from "./local-node.ts";

export interface HostWatchdogOptions {
  readonly config: Pick<Config, "hosts" | "health">;
  readonly hosts: readonly Pick<LocalNode, "id" | "pid" | "kill">[];
  /** Of `control`, which a thread of its own answers. */
  readonly sockets: Sockets;
  readonly clock: Clock;
  readonly note: (text: string) => void;
}

const LOOK_MS = 2000;
const TIMEOUT_MS = 1000;
/** Times `health.hang`. The proxies replace the host first, and its log names the line. */
const HANGS = 3;
/** So long after `health.hang` the host has logged the line of the loop. */
const NAMED_MS = 3000;

export class HostWatchdog {
  readonly #options: HostWatchdogOptions;
  readonly #task: RepeatingTask;
  /** Processes that ran when the code changed last. */
  #outdated: ReadonlySet<number | null> = new Set();

  constructor(options: HostWatchdogOptions) {
    this.#options = options;
    this.#task = new RepeatingTask({ clock: options.clock, gapMs: LOOK_MS, work: (signal) => this.#look(signal) });
  }

  /** The hosts that run now must end anyway, so they get little more than `health.hang`. */
  changed(): void {
    this.#outdated = new Set(this.#options.hosts.map(({ pid }) => pid));
  }

  stop(): void {
    this.#task.stop();
  }

  async #look(signal: AbortSignal): Promise<void> {
    const { config, hosts, sockets, clock, note } = this.#options;
    for (const host of hosts) {
      const { id, pid } = host;
      const address = config.hosts.find((one) => one.id === id)?.control;
      if (pid === null || address === undefined) continue;
      const { body } = await askJson({ address, path: "/health", sockets, clock, timeoutMs: TIMEOUT_MS }, ProbeBody);
      const ageMs = body?.host === id ? (body.mainTickAgeMs ?? 0) : 0;
      const limitMs = this.#outdated.has(pid) ? config.health.hangMs + NAMED_MS : config.health.hangMs * HANGS;
      if (ageMs <= limitMs || host.pid !== pid || signal.aborted) continue;
      note(`${id} has hung for ${Math.round(ageMs / 1000)} s, so up kills it`);
      host.kill();
    }
  }
}
