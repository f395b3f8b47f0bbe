/**
 * Measures what open pages of the dashboard cost a proxy: as many clients as given load the overview every two seconds,
 * as a browser does while all is well. Prints the proxy's processor time with and without them.
 *
 *     npx node bench/open-pages.ts [--pages 50] [--seconds 20]
 */
import { setTimeout as sleep } from "node:timers/promises";
import { parseArgs } from "node:util";
import { Nodes } from "../test/cluster/nodes.ts";
import { numberOption } from "../test/number-option.ts";
import { processCost } from "./proxy/process-cost.ts";

const { values } = parseArgs({
  options: { pages: { type: "string", default: "50" }, seconds: { type: "string", default: "20" } },
});
const pages = numberOption("--pages", values.pages, { least: 1, most: 1000 });
const seconds = numberOption("--seconds", values.seconds, { least: 1, most: 600 });
/** As in `proxy/admin/page/page.js`. */
const PAUSE_MS = 2000;

const nodes = await Nodes.make({ hosts: 3, proxies: 2 });
try {
  nodes.startAll();
  await nodes.served();
  await sleep(20_000);
  const idle = await share();
  const closing = new AbortController();
  const clients = Array.from({ length: pages }, (_, at) => open((at * PAUSE_MS) / pages, closing.signal));
  const busy = await share();
  closing.abort();
  const loads = (await Promise.all(clients)).reduce((sum, count) => sum + count, 0);
  const percent = (part: number): string => `${(part * 100).toFixed(1)} %`;
  console.log(`idle ${percent(idle)} of a core; with ${pages} open pages ${percent(busy)} (${loads} loads)`);
} finally {
  await nodes.end();
}

/** Returns which part of a core the proxy used. */
async function share(): Promise<number> {
  const pid = nodes.pid("proxy-1");
  const [before, startMs] = [processCost(pid).cpuMs, performance.now()];
  await sleep(seconds * 1000);
  return (processCost(pid).cpuMs - before) / (performance.now() - startMs);
}

async function open(delayMs: number, signal: AbortSignal): Promise<number> {
  const url = `http://127.0.0.1:${nodes.proxies.get("proxy-1")?.control}/`;
  let loads = 0;
  await sleep(delayMs);
  for (; !signal.aborted; loads += 1) {
    const answer = await fetch(url);
    if (!answer.ok) throw new Error(`${url} answered ${answer.status}`);
    await answer.text();
    await sleep(PAUSE_MS);
  }
  return loads;
}
