/** What only proxies saw is in the list of events: from a proxy whose admin address is out of reach, and after all have restarted. */
import { readFileSync, writeFileSync } from "node:fs";
import { expect, onTestFinished, test } from "vitest";
import { until } from "../until.ts";
import { freePorts } from "./free-ports.ts";
import { Nodes } from "./nodes.ts";

test("the events have the death of a standby once for each proxy, after all proxies were killed", async () => {
  const nodes = await Nodes.make({ hosts: 2, proxies: 2 });
  onTestFinished(({ task }) => nodes.end({ keep: task.result?.state === "fail" }));
  nodes.startAll();
  const standby = (await nodes.served()) === "host-a" ? "host-b" : "host-a";
  const proxies = [...nodes.proxies.keys()];
  const seen = (health: string): Promise<void> =>
    until(async () => {
      const all = await Promise.all(proxies.map((id) => nodes.status(id).catch(() => null)));
      return all.every((status) => status?.hosts.find(({ id }) => id === standby)?.health === health);
    });
  await seen("up");
  const sinceMs = Date.now();
  await nodes.signal(standby, "SIGKILL");
  await seen("down");
  nodes.start(standby);
  await seen("up");
  for (const id of proxies) await nodes.signal(id, "SIGKILL");
  for (const id of proxies) nodes.start(id);
  await seen("up");
  // As on another machine, where the admin address is on loopback.
  const [closed] = await freePorts(1);
  const admin = `127.0.0.1:${nodes.proxies.get("proxy-2")?.control}`;
  writeFileSync(nodes.config, readFileSync(nodes.config, "utf8").replace(admin, `127.0.0.1:${closed}`));

  const lines = (await nodes.command("events", "--json", "--limit", "1000")).trim().split("\n");
  const events = lines.map((line) => JSON.parse(line) as { atMs?: number; by?: string; text?: string });
  const deaths = events.filter(({ atMs = 0, text }) => atMs >= sinceMs && text?.startsWith(`${standby} is down`));
  expect(deaths.map(({ by }) => String(by)).toSorted()).toEqual(proxies);
  expect(lines.filter((line) => line.includes('"silent"'))).toEqual([]);
});
