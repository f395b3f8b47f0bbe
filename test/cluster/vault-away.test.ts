/** The share is unmounted under a running cluster: its place is an empty folder then. */
import { mkdirSync, renameSync, rmdirSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { afterAll, beforeAll, expect, test } from "vitest";
import { until } from "../until.ts";
import { Nodes } from "./nodes.ts";

let nodes: Nodes;
beforeAll(async () => {
  nodes = await Nodes.make({ hosts: 2 });
  nodes.startAll();
  await nodes.served();
});
afterAll(() => nodes.end());

const pool = async () => (await nodes.status()).pools[0];

test("the cluster says that the vault is away, reads on, blames nobody, and writes again when it is back", async () => {
  const space = `${nodes.url()}/spaces/x`;
  const write = (): Promise<Response> =>
    fetch(space, { method: "PUT", body: "{}", headers: { "content-type": "application/json" } });
  expect((await write()).status).toBe(201);
  await until(async () => (await pool())?.standbys[0]?.slot === (await pool())?.slot);
  const before = await pool();
  const [vault, away] = [join(nodes.folder, "vault"), join(nodes.folder, "away")];
  renameSync(vault, away);
  mkdirSync(vault);

  await until(async () => (await pool())?.state === "vault-unavailable");
  const standby = before?.standbys[0]?.host ?? "";
  await until(() => nodes.log(standby).includes("the vault cannot be listed"));
  expect((await fetch(space, { headers: { "hotspare-consistency": "local" } })).status).toBe(200);
  const refused = await Promise.all([write(), fetch(space)]);
  expect(refused.map(({ status }) => status)).toEqual([503, 503]);
  for (const answer of refused) expect(await answer.text()).not.toContain(nodes.folder);
  await expect(nodes.command("status")).rejects.toThrow(/ended with 69: .*vault-unavailable/);
  const shown = await nodes.output("status");
  expect(shown).toMatch(/has not written to the vault since 20\S+Z: /);
  expect(shown).not.toContain("HS_VAULT_BEHIND");
  await nodes.signal("proxy-1", "SIGTERM");
  await expect(nodes.command("status")).rejects.toThrow(/ended with 69: .*vault-unavailable/);
  expect(await nodes.output("status")).toMatch(/reported by the hosts[^]* has not written to the vault since 20\S+Z: /);
  nodes.start("proxy-1");

  rmdirSync(vault);
  renameSync(away, vault);
  await until(async () => (await write().catch(() => null))?.ok === true);
  await until(async () => (await pool())?.state === "serving");
  expect(await pool()).toMatchObject({ primary: before?.primary, epoch: before?.epoch });
  expect(nodes.unexpectedEnds).toEqual([]);
});

test("hosts that start before their share is mounted wait for it, say so, and serve when it is there", async () => {
  const hosts = [...nodes.hosts.keys()];
  for (const host of hosts) await nodes.signal(host, "SIGKILL");
  const [vault, away] = [join(nodes.folder, "vault"), join(nodes.folder, "away")];
  renameSync(vault, away);
  mkdirSync(vault);
  for (const host of hosts) nodes.start(host);
  const ready = async (host: string): Promise<string> => {
    const answer = await fetch(`http://127.0.0.1:${nodes.hosts.get(host)?.control}/ready`).catch(() => null);
    return answer?.status === 503 ? await answer.text() : "";
  };
  for (const host of hosts) await until(async () => (await ready(host)).includes("it waits for its vault: "));
  await until(async () => (await pool())?.state === "vault-unavailable");
  expect(await nodes.output("status")).toMatch(/ has not written to the vault since 20\S+Z: /);
  rmdirSync(vault);
  renameSync(away, vault);
  await until(async () => (await fetch(`${nodes.url()}/spaces/x`)).status === 200);
  for (const host of hosts) expect(nodes.log(host).match(/the host waits for its vault/g)).toHaveLength(1);
  expect(nodes.unexpectedEnds).toEqual([]);
});

test("status says that a pool refuses files if only their folder is unusable", async () => {
  const folder = join(nodes.folder, "vault/pools/main/files");
  const upload = async (body: string): Promise<number> =>
    (await fetch(`${nodes.url()}/spaces/x/files/${body}`, { method: "PUT", body })).status;
  writeFileSync(folder, "");
  expect(await Promise.all(["a", "b", "c"].map(upload))).toEqual([503, 503, 503]);
  await until(async () => (await pool())?.state === "read-only");
  await expect(nodes.command("status")).rejects.toThrow(/ended with 69: .*files could not be stored/);
  rmSync(folder);
  expect(await upload("a")).toBe(201);
  await until(async () => (await pool())?.state === "serving");
});
