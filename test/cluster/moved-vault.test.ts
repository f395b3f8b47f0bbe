/** The steps of docs/vault.md, "Moving the vault", and what people see if they leave out the last one. */
import { copyFileSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { expect, onTestFinished, test } from "vitest";
import { systemClock } from "../../shared/system-clock.ts";
import { hotspare } from "../deploy/console.ts";
import { until } from "../until.ts";
import { Nodes } from "./nodes.ts";

test("status and simulate name the proxies that still expect the old vault, until they are restarted", async () => {
  const nodes = await Nodes.make({ hosts: 2, proxies: 1 });
  onTestFinished(() => nodes.end());
  nodes.startAll();
  await nodes.served();
  const run = (...args: readonly string[]) => hotspare([...args, "--config", nodes.config], { clock: systemClock });
  const old = join(nodes.folder, "old.yaml");
  copyFileSync(nodes.config, old);
  writeFileSync(
    nodes.config,
    readFileSync(old, "utf8").replace(/^vault:.*(?:\n +.*)*/m, "vault: { directory: ./moved }"),
  );
  await nodes.command("init", "--yes");
  for (const host of ["host-b", "host-a"]) await nodes.signal(host, "SIGTERM");
  expect(await nodes.command("vault", "copy", "--from", old)).toContain("restart each proxy");
  for (const host of ["host-a", "host-b"]) nodes.start(host);
  const cause = "proxies still expect the old vault: restart proxy-1";
  await until(async () => (await run("status")).out.includes(cause), { everyMs: 200 });
  await until(async () => (await run("simulate", "--kill", "host-a")).err.includes(cause), { everyMs: 200 });
  await nodes.signal("proxy-1", "SIGTERM");
  nodes.start("proxy-1");
  await until(async () => (await run("simulate", "--kill", "host-a")).code === 0, { everyMs: 200 });
  expect((await run("status")).out).not.toContain(cause);
});
