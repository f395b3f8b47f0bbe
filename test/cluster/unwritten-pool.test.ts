/** The shipped units give nodes no right to write to their configuration, so it lacks the pools that commands have added. */
import { copyFileSync, mkdirSync, readFileSync, renameSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { expect, onTestFinished, test } from "vitest";
import { readConfigCopy } from "../../host/backup/config-copy.ts";
import { systemRandom } from "../../shared/random.ts";
import { systemClock } from "../../shared/system-clock.ts";
import { openVault } from "../../shared/vault/open/open-vault.ts";
import { hotspare } from "../deploy/console.ts";
import { until } from "../until.ts";
import { freePorts } from "./free-ports.ts";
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
  const [, entry] = /add to pools in the file of each machine, .*?: (\{.*\})/.exec((await run("doctor")).out) ?? [];
  const mended = join(nodes.folder, "mended.yaml");
  writeFileSync(mended, `${readFileSync(unwritten, "utf8")}pools: [{ id: main }, ${entry}]\n`);
  const after = await hotspare(["doctor", "--config", mended], { clock: systemClock });
  expect(after.out).not.toMatch(/lacks pools|another configuration/);
  expect(after.out).toContain("mended.yaml is valid, and so is that of 3 nodes");
  // A machine with another secret learns no decisions, like one whose certificate has expired.
  const stranger = join(nodes.folder, "stranger.yaml");
  writeFileSync(join(nodes.folder, "other.key"), "ab".repeat(32), { mode: 0o600 });
  writeFileSync(stranger, readFileSync(unwritten, "utf8").replace("cluster.key", "other.key"));
  for (const command of ["status", "doctor"])
    expect((await hotspare([command, "--config", stranger], { clock: systemClock })).out).not.toContain(
      "another configuration",
    );
  for (const words of [["history"], ["sql", "select 1"]])
    expect((await run(...words)).err).toContain("this is pool main. --pool chooses another one: later");
  for (const words of [["jobs"], ["undo", "--at", "1 second ago", "--dry-run"]])
    expect((await run(...words)).err).toContain("name a pool with --pool; it has main, later");
});

test.each(["/", "/shop"])(
  "a proxy whose file lacks an added pool sends its waiting requests there, beside a pool at %s",
  async (path) => {
    const extra = `pools: [{ id: main, routes: [{ path: ${path} }] }]`;
    const nodes = await Nodes.make({ hosts: 1, proxies: 1, copies: true, extra });
    onTestFinished(() => nodes.end());
    nodes.startAll();
    await nodes.served();
    const unwritten = readFileSync(nodes.configOf("proxy-1"), "utf8");
    await nodes.command("pool", "add", "later", "--app", "spaces", "--route", "/spaces");
    const put = (name: string): Promise<Response> =>
      fetch(`${nodes.url()}${name}`, { method: "PUT", body: "{}", headers: { "content-type": "application/json" } });
    await until(async () => (await nodes.status()).pools.filter(({ state }) => state === "serving").length === 2);
    await nodes.signal("proxy-1", "SIGTERM");
    await nodes.signal("host-a", "SIGTERM");
    writeFileSync(nodes.configOf("proxy-1"), unwritten);
    nodes.start("proxy-1");
    const parked = async (): Promise<number | undefined> => (await nodes.status().catch(() => null))?.pools[0]?.parked;
    await until(async () => (await parked()) === 0);
    const [own, stray] = [put("/spaces/mine"), put("/nowhere")];
    await until(async () => (await parked()) === 2);
    nodes.start("host-a");
    expect([(await own).status, (await stray).status]).toEqual([201, 404]);
    expect((await fetch(`${nodes.url()}/spaces/mine`)).status).toBe(200);
  },
);

test("status does not blame the configuration of a proxy that knows an added pool, while the host waits for its vault", async () => {
  const nodes = await Nodes.make({ hosts: 1, proxies: 1 });
  onTestFinished(() => nodes.end());
  writeFileSync(`${nodes.config}.lock`, "");
  nodes.startAll();
  await nodes.served();
  await nodes.command("pool", "add", "later", "--app", "spaces", "--route", "/later");
  await until(async () => (await nodes.status()).pools.length === 2);
  await nodes.signal("host-a", "SIGKILL");
  renameSync(join(nodes.folder, "vault"), join(nodes.folder, "away"));
  mkdirSync(join(nodes.folder, "vault"));
  nodes.start("host-a");
  await until(async () => (await nodes.status()).pools[0]?.state === "vault-unavailable");
  expect(await nodes.output("status")).not.toContain("another configuration");
});

test("a backup has the pools that the file of its host lacks", async () => {
  const nodes = await Nodes.make({ hosts: 1, proxies: 1, extra: "backup: [{ to: ./copy }]" });
  onTestFinished(() => nodes.end());
  mkdirSync(join(nodes.folder, "copy"));
  // No node can take the lock for writing the file.
  writeFileSync(`${nodes.config}.lock`, "");
  nodes.startAll();
  await nodes.served();
  await nodes.command("pool", "add", "later", "--app", "spaces", "--route", "/later");
  const backup = await openVault(join(nodes.folder, "copy"), { clock: systemClock, random: systemRandom });
  await until(async () => (await readConfigCopy(backup))?.includes("/later") === true, { everyMs: 200 });
  expect(readFileSync(nodes.config, "utf8")).not.toContain("/later");
});

test("status and doctor report a dead proxy that has joined although the file lacks it, and doctor prints its entry", async () => {
  const nodes = await Nodes.make({ hosts: 1, proxies: 1 });
  onTestFinished(() => nodes.end());
  writeFileSync(`${nodes.config}.lock`, "");
  nodes.startAll();
  await nodes.served();
  const { token, address } = JSON.parse(await nodes.command("invite", "--json")) as { token: string; address: string };
  const [listen = "", admin = ""] = (await freePorts(2)).map((port) => `127.0.0.1:${port}`);
  mkdirSync(join(nodes.folder, "other"));
  const own = ["--proxy", "--id", "proxy-2", "--listen", listen, "--admin", admin];
  const run = (file: string, ...args: readonly string[]) =>
    hotspare([...args, "--config", file], { clock: systemClock });
  const joined = await run(join(nodes.folder, "other", "hotspare.yaml"), "join", address, "--token", token, ...own);
  expect(joined.code).toBe(0);
  await until(async () => /^proxy-2 +down/m.test((await run(nodes.config, "status")).out), { everyMs: 200 });
  const { code, out } = await run(nodes.config, "doctor");
  expect([code, out]).toEqual([
    69,
    expect.stringContaining(
      'add to proxies in the file of each machine, each entry on a line of its own after "- ": {"id":"proxy-2"',
    ),
  ]);
  expect(readFileSync(nodes.config, "utf8")).not.toContain("proxy-2");
});

test("a machine cannot join with the name of a removed host until the cure of doctor has taken that out of the file", async () => {
  const nodes = await Nodes.make({ hosts: 2, proxies: 1 });
  onTestFinished(() => nodes.end());
  writeFileSync(`${nodes.config}.lock`, "");
  nodes.startAll();
  await nodes.served();
  await nodes.command("node", "offline", "host-b");
  await nodes.signal("host-b", "SIGTERM");
  await nodes.command("node", "remove", "host-b", "--yes");
  expect(await nodes.output("doctor")).toContain("delete host-b from the file of each machine");
  const [listen = "", control = ""] = (await freePorts(2)).map((port) => `127.0.0.1:${port}`);
  mkdirSync(join(nodes.folder, "other"));
  const own = ["--id", "host-b", "--listen", listen, "--control", control, "--vault", join(nodes.folder, "vault")];
  const joins = async () => {
    const { token, address } = JSON.parse(await nodes.command("invite", "--json")) as {
      token: string;
      address: string;
    };
    const file = join(nodes.folder, "other", "hotspare.yaml");
    return await hotspare(["join", address, "--token", token, ...own, "--config", file], { clock: systemClock });
  };
  expect((await joins()).err).toContain("It was removed, but hotspare.yaml still has it");
  writeFileSync(nodes.config, readFileSync(nodes.config, "utf8").replace(/^.*id: host-b.*\n/m, ""));
  expect(await joins()).toMatchObject({ code: 0 });
});
