/** A pool changes its primary while a command waits for the old one. */
import { afterEach, beforeEach, expect, test } from "vitest";
import { until } from "../until.ts";
import { Nodes } from "./nodes.ts";

const MOVES = 8;

let nodes: Nodes;
afterEach(({ task }) => nodes.end({ keep: task.result?.state === "fail" }));
beforeEach(async () => {
  nodes = await Nodes.make({ hosts: 3, proxies: 1, extra: "health: { stable: 0, damp: 0 }" });
  nodes.startAll();
  await nodes.served();
  await until(async () => (await nodes.status()).pools[0]?.standbys.length === 2);
});

test("checkpoint asks the next primary if the pool moves meanwhile", async () => {
  for (let moves = 0; moves < MOVES; moves += 1) {
    const [taken] = await Promise.all([nodes.command("checkpoint", "--json"), nodes.command("switchover")]);
    expect(JSON.parse(taken)).toMatchObject({ pool: "main" });
  }
});

test("checkpoint names the way out if a maintenance keeps the standbys from taking over", async () => {
  await nodes.command("maintenance", "on", "--reason", "cables");
  await nodes.signal(await nodes.served(), "SIGKILL");
  await expect(nodes.command("checkpoint")).rejects.toThrow("Run hotspare failover --pool main");
});

test("jobs waits for a takeover that is due, and gets its answer from the next primary", async () => {
  const primary = await nodes.served();
  await nodes.signal("proxy-1", "SIGSTOP");
  await nodes.signal(primary, "SIGKILL");
  const asked = nodes.output("jobs", "--pause", "mail", "--new");
  await nodes.output("status");
  await nodes.signal("proxy-1", "SIGCONT");
  expect(await asked).toContain("mail");
});
