/** The steps of docs/vault.md, "Moving the vault", and what people see if they leave out the last one. */
import { copyFileSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { expect, onTestFinished, test } from "vitest";
import { systemClock } from "../../shared/system-clock.ts";
import { hotspare } from "../deploy/console.ts";
import { until } from "../until.ts";
import { Nodes } from "./nodes.ts";

async function afterFirstStep() {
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
  return { nodes, run, old };
}

test("status and simulate name the proxies that still expect the old vault, until they are restarted", async () => {
  const { nodes, run, old } = await afterFirstStep();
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

test("the doctor asks for no restart before the copy, and leads on if hosts were restarted all the same", async () => {
  const { nodes, run, old } = await afterFirstStep();
  const cures = async (): Promise<readonly string[]> => {
    const { findings } = JSON.parse((await run("doctor", "--json")).out) as { findings: { mend: string | null }[] };
    return findings.flatMap(({ mend }) => mend ?? []);
  };
  const restart = async (host: string): Promise<void> => {
    await nodes.signal(host, "SIGTERM");
    nodes.start(host);
  };
  const slowly = { everyMs: 200 };
  const shown = (words: RegExp): Promise<void> => until(async () => words.test((await run("status")).out), slowly);
  const asksForNoRestart = async (): Promise<void> => {
    const found = await cures();
    expect(found[0]).toMatch(/^restart no node yet. .* step 2 /);
    expect(found.filter((mend) => /^(?:restart (?!no )|mount |keep both)/.test(mend))).toEqual([]);
  };

  await shown(/host-a .*needs a restart for vault.*only at its step[^]*proxy-1 .*only at its step/);
  await asksForNoRestart();
  expect((await run("config", "diff")).err).toContain("only at its step");

  await restart("host-b");
  await shown(/^host-b .*HS_VAULT_BEHIND/m);
  await asksForNoRestart();

  await restart("host-a");
  await shown(/^host-a .*HS_VAULT_BEHIND/m);
  expect((await cures())[0]).toMatch(/before the copy: go on with step 3/);
  expect((await run("status")).out).not.toContain("restart proxy-1");
  for (const host of ["host-b", "host-a"]) await nodes.signal(host, "SIGTERM");
  await nodes.command("vault", "copy", "--from", old);
  for (const host of ["host-a", "host-b"]) nodes.start(host);
  await nodes.signal("proxy-1", "SIGTERM");
  nodes.start("proxy-1");
  await nodes.served();
});
