/** The shipped units give nodes no right to write to their configuration, so it lacks the pools that commands have added. */
import { copyFileSync } from "node:fs";
import { join } from "node:path";
import { expect, onTestFinished, test } from "vitest";
import { systemClock } from "../../shared/system-clock.ts";
import { hotspare } from "../deploy/console.ts";
import { until } from "../until.ts";
import { Nodes } from "./nodes.ts";

test("a file that lacks only an added pool counts as the same configuration, and commands know that pool", async () => {
  const nodes = await Nodes.make({ hosts: 2, proxies: 1 });
  onTestFinished(() => nodes.end());
  nodes.startAll();
  await nodes.served();
  const unwritten = join(nodes.folder, "unwritten.yaml");
  copyFileSync(nodes.config, unwritten);
  await nodes.command("pool", "add", "later", "--app", "spaces", "--route", "/later");
  const run = (...args: readonly string[]) => hotspare([...args, "--config", unwritten], { clock: systemClock });
  await until(async () => (await run("config", "diff")).code === 0, { everyMs: 200 });
  await until(async () => /proxy-1.* same\b/.test((await run("upgrade", "check")).out), { everyMs: 200 });
  const { out } = await run("status");
  expect(out).toContain("later");
  expect(out).not.toContain("another configuration");
  await until(async () => (await run("jobs", "--pool", "later")).code === 0, { everyMs: 200 });
  for (const words of [["jobs"], ["undo", "--at", "1 second ago", "--dry-run"]])
    expect((await run(...words)).err).toContain("name a pool with --pool; it has main, later");
});
