/** Runs one load on all contenders, round by round and in turns, so that other work on the machine affects all of them alike. */
import { isHotspare, type Contender } from "./contender.ts";
import type { BenchSite, Racer } from "./bench-site.ts";
import { busyMs } from "./cores.ts";
import { loadCommand, readFigures, SHAPES, type Load, type LoadFigures } from "./load.ts";

/** One contender under one load in one round. The cost is `null` without a proxy. */
export interface Measurement extends LoadFigures {
  readonly contender: Contender;
  readonly cpuMs: number | null;
  /** Time that other processes used on the proxy's core meanwhile; `null` if the proxy has no core of its own. */
  readonly othersMs: number | null;
  readonly residentBytes: number | null;
}

const MAX_PLAIN_BYTES = 1024 * 1024;
/** Duration of the warm-up, as a multiple of a measurement. */
const WARM_UPS = 4;

export interface ComparisonOptions {
  readonly contenders: readonly Contender[];
  readonly seconds: number;
  readonly rounds: number;
  readonly says: (line: string) => void;
}

/** @returns the measurements of each round. */
export async function compare(
  site: BenchSite,
  load: Load,
  { contenders, seconds, rounds, says }: ComparisonOptions,
): Promise<readonly (readonly Measurement[])[]> {
  const racers: Racer[] = [];
  try {
    for (const contender of contenders.filter((one) => enters(one, load)))
      racers.push(await site.enter(contender, load));
    // Proxies run for weeks, so the measurement starts after their engine has compiled the hot code.
    for (const racer of racers) await measure(site, load, racer, WARM_UPS * seconds);
    const all: (readonly Measurement[])[] = [];
    for (let round = 0; round < rounds; round += 1) {
      says(`${SHAPES[load].title}: round ${round + 1} of ${rounds}`);
      const measurements: Measurement[] = [];
      for (const racer of inTurn(racers, round)) measurements.push(await measure(site, load, racer, seconds));
      all.push(measurements);
    }
    return all;
  } finally {
    await Promise.all(racers.map((racer) => racer.end()));
  }
}

/** The others have no TLS here. The plainest proxy has it for HTTP/2, and keeps each message in memory. */
const enters = (contender: Contender, load: Load): boolean => {
  const { client, upstream, answerBytes } = SHAPES[load];
  if (contender === "plain") return client !== "https" && upstream === "http" && (answerBytes ?? 0) < MAX_PLAIN_BYTES;
  return client === "http" || contender === "nginx" || isHotspare(contender);
};

/** Starts each round with another item. */
export const inTurn = <Item>(items: readonly Item[], round: number): readonly Item[] => {
  const first = items.length === 0 ? 0 : round % items.length;
  return [...items.slice(first), ...items.slice(0, first)];
};

async function measure(site: BenchSite, load: Load, racer: Racer, seconds: number): Promise<Measurement> {
  const { wrk, h2load } = site.tools;
  const command = loadCommand(load, { address: racer.address, seconds, wrk: wrk ?? "", h2load: h2load ?? "" });
  const isAlone = site.tools.taskset !== null && racer.contender !== "hotspare-2";
  const [before, busyBeforeMs] = [racer.cost(), busyMs(site.cores.proxy)];
  const name = `the load ${load} on ${racer.contender}`;
  const output = await site.programs.run({ name, command, cores: [site.cores.generator] });
  const [after, busyAfterMs] = [racer.cost(), busyMs(site.cores.proxy)];
  const cpuMs = before && after && after.cpuMs - before.cpuMs;
  return {
    contender: racer.contender,
    ...readFigures(output),
    cpuMs,
    othersMs: isAlone && cpuMs !== null ? Math.max(0, busyAfterMs - busyBeforeMs - cpuMs) : null,
    residentBytes: after && after.residentBytes,
  };
}
