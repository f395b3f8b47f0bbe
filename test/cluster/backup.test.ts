/** Backups of a cluster that serves: copied by a standby, complete at every moment, and enough to begin again. */
import { execFileSync, spawnSync } from "node:child_process";
import {
  existsSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  renameSync,
  rmSync,
  statSync,
  symlinkSync,
  writeFileSync,
} from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { DatabaseSync } from "node:sqlite";
import { expect, onTestFinished, test } from "vitest";
import { proveBackup, type ProofOptions } from "../../host/backup/prove-backup.ts";
import { lateBackupCure } from "../../proxy/status/backup-status.ts";
import { sha256 } from "../../shared/hash.ts";
import { parsePoolId, type Sha256 } from "../../shared/ids.ts";
import { slot } from "../../shared/position.ts";
import type { HostStatusFile } from "../../shared/wire/host-status.ts";
import { MAIN } from "../program.ts";
import { temporaryFolder } from "../shared/config/example-config.ts";
import { until } from "../until.ts";
import { Nodes } from "./nodes.ts";
import { Writers } from "./writers.ts";

async function backedUpCluster(): Promise<{ readonly nodes: Nodes; readonly copy: string }> {
  const nodes = await Nodes.make({
    hosts: 3,
    proxies: 1,
    extra: "backup: [{ to: ./copy, every: 1s, key: ./backup.key }]",
  });
  onTestFinished(() => nodes.end());
  const copy = join(nodes.folder, "copy");
  mkdirSync(copy);
  const key = join(nodes.folder, "backup.key");
  execFileSync(process.execPath, [MAIN, "backup", "key", key]);
  nodes.startAll();
  await nodes.served();
  const headers = { "content-type": "application/json" };
  await fetch(`${nodes.url()}/spaces/load`, { method: "PUT", body: "{}", headers });
  return { nodes, copy };
}

/** Returns the ids of all documents in a restored file. */
async function restored(nodes: Nodes, copy: string, ...more: readonly string[]): Promise<ReadonlySet<string>> {
  const file = join(nodes.folder, "restored.db");
  rmSync(file, { force: true });
  await nodes.command("restore", "--from", copy, "--to", file, ...more);
  return idsIn(file);
}

function idsIn(file: string): ReadonlySet<string> {
  const db = new DatabaseSync(file, { readOnly: true });
  const rows = db.prepare("select id from documents").all();
  db.close();
  return new Set(rows.map(({ id }) => String(id)));
}

test("hosts are killed while backups are made: each acknowledged write is in them soon, and every copy can be restored", async () => {
  const { nodes, copy } = await backedUpCluster();
  const writers = new Writers({ url: () => nodes.url(), clients: 4, space: "load", restMs: 5 });
  for (let round = 0; round < 3; round += 1) {
    const before = writers.acknowledged.length;
    await until(() => writers.acknowledged.length > before + 100);
    const primary = await nodes.served();
    await nodes.signal(primary, "SIGKILL");
    await until(async () => ![null, primary].includes(await nodes.primary()));
    nodes.start(primary);
    // Whatever is there can be restored.
    const found = await restored(nodes, copy).catch((error: unknown) => String(error));
    if (typeof found === "string") expect([round, found]).toEqual([0, expect.stringContaining("HS_BACKUP_UNUSABLE")]);
  }
  await writers.stop();
  const ids = writers.acknowledged.map(({ id }) => id);
  await until(async () => {
    const found = await restored(nodes, copy).catch(() => new Set());
    return ids.every((id) => found.has(id));
  });
  expect(await nodes.command("vault", "verify", "--from", copy)).toMatch(/^pool main: no problems/);
  expect(await nodes.command("backup", "list")).toMatch(/main +20\d\d-/);
  expect(await nodes.command("status")).toMatch(/backup of pool main in .*copy: complete until \d+ m?s ago/);
  const counted = await nodes.command("sql", "--json", "--from", copy, "select count(*) as documents from documents");
  expect(JSON.parse(counted)).toEqual({ rows: [{ documents: ids.length }] });
  const late = ["sql", "--from", copy, "--at", "now", "select 1", "--config", nodes.config];
  expect(spawnSync(process.execPath, [MAIN, ...late], { encoding: "utf8" }).stderr).toMatch(
    /the backup ends with this commit, of 20/,
  );
  expect(isInClear(copy, "/spaces/") || isInClear(copy, "127.0.0.1")).toBe(false);
  const carried = join(nodes.folder, "carried");
  symlinkSync(copy, carried);
  const key = ["--from", carried, "--key", join(nodes.folder, "backup.key")];
  expect(await nodes.output("backup", "list", "--from", carried)).toContain("--key");
  for (const words of [
    ["backup", "list"],
    ["vault", "verify"],
    ["sql", "select 'main' as pool"],
  ])
    expect(await nodes.command(...words, ...key)).toContain("main");
  const wrong = join(nodes.folder, "wrong.key");
  execFileSync(process.execPath, [MAIN, "backup", "key", wrong]);
  await expect(nodes.command("sql", "select 1", "--from", carried, "--key", wrong)).rejects.toThrow(
    "not the key of that backup",
  );
  readWithoutConfiguration(join(nodes.folder, "laptop"), key, ids);
  await prove(nodes, copy);
  await adopt(nodes, copy, ids);
});

function readWithoutConfiguration(cwd: string, from: readonly string[], ids: readonly string[]): void {
  mkdirSync(cwd);
  const hotspare = (...words: readonly string[]) =>
    spawnSync(process.execPath, [MAIN, ...words, ...from], { cwd, encoding: "utf8" });
  expect(hotspare("backup", "list").stdout).toContain("main");
  expect(hotspare("vault", "verify").stdout).toContain("no problems");
  expect(hotspare("sql", "select 'read' as what").stdout).toContain("read");
  expect(hotspare("restore", "--to", "a.db").status).toBe(0);
  const restored = idsIn(join(cwd, "a.db"));
  expect(ids.filter((id) => !restored.has(id))).toEqual([]);
  expect(hotspare("restore", "--to", "b.db", "--config", "mistyped.yaml").stderr).toContain("mistyped.yaml");
}

test("a restore on trial finds a file that the backup has lost, and a backup in a new place has it again", async () => {
  const { nodes, copy } = await backedUpCluster();
  expect((await fetch(`${nodes.url()}/spaces/load/files/cat.txt`, { method: "PUT", body: "miaow" })).ok).toBe(true);
  const proof = await prove(nodes, copy);
  const names = readdirSync(copy, { recursive: true, encoding: "utf8" });
  for (const name of names.filter((one) => one.includes(sha256("miaow")))) rmSync(join(copy, name));
  const problem = await proveBackup(proof);
  expect(problem).toMatch(/^it lacks contents of files.*belongs to the file "cat.txt"/);

  const status = {
    pool: "main",
    to: copy,
    ageMs: 0,
    isLate: true,
    problem: null,
    proof: { ageMs: 0, tookMs: 0, problem },
  };
  expect(lateBackupCure(status)).toMatch(/vault verify.*another empty folder.*restart the hosts/);
  await nodes.command("vault", "verify");
  mkdirSync(join(nodes.folder, "second"));
  writeFileSync(nodes.config, readFileSync(nodes.config, "utf8").replace("./copy", "./second"));
  for (const host of nodes.hosts.keys()) {
    await nodes.signal(host, "SIGTERM");
    nodes.start(host);
    await nodes.served();
  }
  await prove(nodes, join(nodes.folder, "second"));
});

/** Restores the backup up to a record at which the hosts have computed the hash of their state. */
async function prove(nodes: Nodes, copy: string): Promise<ProofOptions> {
  const pool = parsePoolId("main");
  await nodes.command("checkpoint");
  const newestClaim = async () => {
    const files = await Promise.all([...nodes.hosts.keys()].map((host) => nodes.vault.read(`hosts/${host}.json`)));
    const claims = files.flatMap(
      (file) => (JSON.parse(file ?? "null") as HostStatusFile | null)?.pools[0]?.stateHashes ?? [],
    );
    return claims.toSorted((one, other) => other.slot - one.slot)[0];
  };
  await until(async () => (await newestClaim()) !== undefined);
  const claim = (await newestClaim()) ?? { slot: 0, hash: "" };
  const { signal } = new AbortController();
  const proof = {
    to: copy,
    key: join(nodes.folder, "backup.key"),
    pool,
    upTo: slot(claim.slot),
    folder: join(nodes.folder, "proof"),
    signal,
  };
  await until(async () => (await proveBackup({ ...proof, stateHash: claim.hash as Sha256 })) === null, {
    everyMs: 1000,
  });
  expect(await proveBackup({ ...proof, stateHash: "0".repeat(64) as Sha256 })).toMatch(/^the restored state differs/);
  return { ...proof, stateHash: claim.hash as Sha256 };
}

/** Searches all files of the backup. */
function isInClear(copy: string, text: string): boolean {
  const files = readdirSync(copy, { recursive: true, encoding: "utf8" }).map((name) => join(copy, name));
  return files.some((file) => statSync(file).isFile() && readFileSync(file).includes(text));
}

/** The whole site burns down, and a new machine has only the backup. */
async function adopt(nodes: Nodes, copy: string, ids: readonly string[]): Promise<void> {
  for (const id of [...nodes.hosts.keys(), ...nodes.proxies.keys()]) await nodes.signal(id, "SIGKILL");
  const config = join(nodes.folder, "elsewhere", "hotspare.yaml");
  const hotspare = (...args: readonly string[]): string =>
    execFileSync(process.execPath, [MAIN, ...args, "--config", config], { encoding: "utf8" });
  expect(hotspare("backup", "adopt", copy, "--key", join(nodes.folder, "backup.key"), "--yes", "--no-start")).toContain(
    "Later writes are lost, if there were any.",
  );
  expect(readFileSync(config, "utf8")).toContain("copyOf: test");
  const file = join(nodes.folder, "adopted.db");
  hotspare("restore", "--to", file);
  expect(ids.filter((id) => !idsIn(file).has(id))).toEqual([]);
}

const [served, backups] = [temporaryFolder(), temporaryFolder()];

test("hosts that cannot read their configuration any more go on copying the data", async () => {
  const { nodes, copy } = await backedUpCluster();
  await until(() => restored(nodes, copy).then(Boolean, () => false), { everyMs: 500 });
  const [moved, file] = [join(nodes.folder, "moved.yaml"), join(nodes.folder, "later.db")];
  renameSync(nodes.config, moved);
  const writers = new Writers({ url: () => nodes.url(), clients: 1, space: "load", restMs: 5 });
  await until(() => writers.acknowledged.length > 0);
  await writers.stop();
  const isCopied = (): boolean => {
    rmSync(file, { force: true });
    execFileSync(process.execPath, [MAIN, "restore", "--from", copy, "--to", file, "--config", moved]);
    return idsIn(file).size >= writers.acknowledged.length;
  };
  await until(isCopied, { everyMs: 500 });
  expect(idsIn(file).size).toBeGreaterThan(0);
});

test("the doctor's advice for a backup that somebody has emptied leads to a new one", async () => {
  const { nodes, copy } = await backedUpCluster();
  const writers = new Writers({ url: () => nodes.url(), clients: 1, space: "load", restMs: 100 });
  const PATIENTLY = { everyMs: 500 };
  const isComplete = (name: string) => async () =>
    (await nodes.output("status")).match(new RegExp(`${name}: complete until \\d+ m?s ago`)) !== null;
  await until(isComplete("copy"), PATIENTLY);
  for (const name of readdirSync(copy)) rmSync(join(copy, name), { recursive: true, maxRetries: 10 });
  const advice = "write another empty folder or prefix into backup[].to, and restart the hosts one after the other";
  await until(async () => (await nodes.output("doctor", "--json")).includes(advice), PATIENTLY);

  mkdirSync(join(nodes.folder, "second"));
  writeFileSync(nodes.config, readFileSync(nodes.config, "utf8").replace("./copy", "./second"));
  for (const host of nodes.hosts.keys()) {
    await nodes.signal(host, "SIGTERM");
    nodes.start(host);
    await until(async () => ["standby", "primary"].includes((await nodes.report(host))?.role ?? ""));
  }
  await writers.stop();
  await until(async () => {
    const found = await restored(nodes, join(nodes.folder, "second")).catch(() => new Set());
    return writers.acknowledged.every(({ id }) => found.has(id));
  }, PATIENTLY);
  expect(await nodes.output("doctor", "--json")).not.toContain(advice);
});

test("the doctor warns while only a host without the entry runs, and its advice leads to a backup", async () => {
  const { nodes } = await backedUpCluster();
  const PATIENTLY = { everyMs: 500 };
  const right = readFileSync(nodes.config, "utf8");
  for (const host of nodes.hosts.keys()) await nodes.signal(host, "SIGTERM");
  writeFileSync(nodes.config, right.replace(/^backup:.*$/m, ""));
  nodes.start("host-a");
  await until(async () => (await nodes.report("host-a"))?.role !== undefined);
  writeFileSync(nodes.config, right);
  const advice = "write the entry into hotspare.yaml on all machines, and restart the hosts";
  await until(async () => (await nodes.output("doctor", "--json")).includes(advice), PATIENTLY);

  await nodes.signal("host-a", "SIGTERM");
  nodes.start("host-a");
  await until(async () => (await nodes.output("status")).includes("copy: complete until"), PATIENTLY);
  expect(await nodes.output("doctor", "--json")).not.toContain(advice);
});

test("backup adopt refuses the folder in which the original runs its server, and creates nothing", async () => {
  const server = join(import.meta.dirname, "../../examples/notes/server.js");
  const extra = `pools: [{ id: main, run: "exec node ${server}", data: "${served}" }]\nbackup: [{ to: "${backups}", every: 1s }]`;
  const nodes = await Nodes.make({ hosts: 1, extra });
  onTestFinished(() => nodes.end());
  nodes.startAll();
  await nodes.served();
  expect((await fetch(`${nodes.url()}/notes`, { method: "POST", body: "live" })).ok).toBe(true);
  await until(async () => (await nodes.output("status")).includes("complete until"));
  const config = join(nodes.folder, "trial", "hotspare.yaml");
  const args = [MAIN, "backup", "adopt", backups, "--yes", "--no-start", "--config", config];
  expect(() => execFileSync(process.execPath, args, { stdio: "pipe" })).toThrow(/in use by a host of another cluster/);
  expect(existsSync(config)).toBe(false);
  const made = ["--yes", "--config", join(nodes.folder, "made", "hotspare.yaml")];
  execFileSync(process.execPath, [MAIN, "init", ...made]);
  expect(String(execFileSync(process.execPath, [MAIN, "backup", "adopt", backups, "--no-start", ...made]))).toContain(
    "lets pool main run spaces, but its data is of exec node",
  );
  expect(await nodes.command("invite")).toContain("No other machine reaches 127.0.0.1:");
  const inPlace = [...args.slice(0, -1), nodes.config];
  expect(() => execFileSync(process.execPath, inPlace, { stdio: "pipe" })).toThrow(
    /has served pool main, .* empty folder/,
  );
  await nodes.signal("host-a", "SIGTERM");
  expect(() => execFileSync(process.execPath, args, { stdio: "pipe" })).toThrow(/may be the data of the original/);
  expect(existsSync(config)).toBe(false);
});

test("restore writes no copy into the folder of a server", async () => {
  const data = mkdtempSync(join(tmpdir(), "hotspare-shop-"));
  onTestFinished(() => rmSync(data, { recursive: true }));
  const nodes = await Nodes.make({ hosts: 1, extra: `pools: [{ id: main, run: "true", data: "${data}" }]` });
  onTestFinished(() => nodes.end());
  await expect(nodes.command("restore", "--to", join(data, "before"))).rejects.toThrow(
    "inside the folder of the server",
  );
  expect(readdirSync(data)).toEqual([]);
});
