/** Assigns processes to cores: the proxy gets its own, if the machine has enough. */
import { readFileSync } from "node:fs";
import { TICK_MS } from "./process-cost.ts";

export interface Cores {
  /** For a proxy with one worker. */
  readonly proxy: number;
  readonly upstream: number;
  readonly generator: number;
  /** For a proxy with two workers. */
  readonly pair: readonly [number, number];
}

/** Returns the cores that this process may use. */
export function allowedCores(): readonly number[] {
  const list = /^Cpus_allowed_list:\s*(\S+)$/m.exec(readFileSync("/proc/self/status", "utf8"))?.[1] ?? "0";
  return parseCores(list);
}

/** @param list in the kernel's format, such as `0-2,5`. */
export function parseCores(list: string): readonly number[] {
  return list.split(",").flatMap((part) => {
    const [first = 0, last = first] = part.split("-").map(Number);
    return Array.from({ length: last - first + 1 }, (_, at) => first + at);
  });
}

export function placeOnCores(allowed: readonly number[]): Cores {
  const [proxy = 0, upstream = proxy, generator = upstream, second = upstream] = allowed;
  return { proxy, upstream, generator, pair: [proxy, second] };
}

/** Returns the busy time of this core since the machine started. */
export function busyMs(core: number): number {
  const line = new RegExp(`^cpu${core} +(.*)$`, "m").exec(readFileSync("/proc/stat", "utf8"))?.[1] ?? "";
  const [user = 0, nice = 0, system = 0, , , irq = 0, softirq = 0, steal = 0] = line.split(" ").map(Number);
  return (user + nice + system + irq + softirq + steal) * TICK_MS;
}

/** Formats the cores for the report. */
export function coresText({ proxy, upstream, generator, pair }: Cores): string {
  const around =
    upstream === generator
      ? `upstream and generator share core ${upstream}`
      : `upstream ${upstream}, generator ${generator}`;
  const shared = pair[1] === upstream ? ", which it shares with the upstream" : "";
  return `each proxy on core ${proxy}; ${around}; Hotspare with 2 workers on cores ${pair.join(" and ")}${shared}`;
}
