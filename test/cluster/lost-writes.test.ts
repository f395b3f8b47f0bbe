/** A share loses its last records while the primary serves. The test does what the doctor says. */
import { appendFileSync, copyFileSync, existsSync, globSync, rmSync } from "node:fs";
import { basename, join } from "node:path";
import { afterEach, expect, test } from "vitest";
import { parsePoolId } from "../../shared/ids.ts";
import { slot } from "../../shared/position.ts";
import { recordName } from "../../shared/vault/layout.ts";
import { temporaryFolder } from "../shared/config/example-config.ts";
import { until } from "../until.ts";
import { Nodes } from "./nodes.ts";
import { documentIds, Writers } from "./writers.ts";

const HOSTS = ["host-a", "host-b", "host-c"];
const PATIENCE = { everyMs: 200 };
const backups = temporaryFolder();
let nodes: Nodes;
let writers: Writers;
afterEach(async ({ task }) => {
  await writers.stop();
  await nodes.end({ keep: task.result?.state === "fail" });
});

const says = (command: string, words: string): Promise<void> =>
  until(async () => (await nodes.output(...command.split(" "))).includes(words), PATIENCE);

async function written(): Promise<void> {
  const before = writers.acknowledged.length;
  await until(() => writers.acknowledged.length >= before + 20);
}

async function begin(extra = ""): Promise<void> {
  nodes = await Nodes.make({ extra });
  nodes.startAll();
  await nodes.served();
  await until(async () => (await nodes.status()).pools[0]?.standbys.length === 2, PATIENCE);
  const headers = { "content-type": "application/json" };
  await fetch(`${nodes.url()}/spaces/load`, { method: "PUT", body: "{}", headers });
  writers = new Writers({ url: () => nodes.url(), clients: 1, space: "load" });
  await written();
}

/** From the vault, because the report of a host may be older than some writes. */
const head = (): number =>
  Math.max(...globSync(join(nodes.folder, "vault/pools/main/journal/*/*")).map((file) => Number(basename(file)) || 0));

/** Deletes the records between `after` and the last ones, as if the primary had gone on in an older copy of the vault. */
async function lose(after: number): Promise<void> {
  const last = head();
  expect(last).toBeGreaterThan(after);
  await written();
  for (let at = after + 1; at <= last; at += 1) {
    const file = join(nodes.folder, "vault", recordName(parsePoolId("main"), slot(at)));
    expect(existsSync(file)).toBe(true);
    rmSync(file);
  }
}

test("a primary whose fence was lost still answers reads, and the doctor's way out keeps all writes", async () => {
  await begin();
  const before = head();
  await nodes.command("switchover");
  await written();
  await lose(before);
  await nodes.command("checkpoint");
  await says("doctor", "the fence of a takeover");
  await writers.stop();
  const ids = await documentIds(nodes.url(), "load");
  expect(ids.toSorted()).toEqual(writers.acknowledged.map(({ id }) => id).toSorted());
  const first = await nodes.served();
  await nodes.signal(first, "SIGKILL");
  await until(async () => ![null, first].includes(await nodes.primary()), PATIENCE);
  expect(await documentIds(nodes.url(), "load")).toHaveLength(ids.length);

  // The way out, as in docs/troubleshooting.md.
  const last = await nodes.served();
  for (const id of [...HOSTS.filter((one) => one !== first && one !== last), last]) await nodes.signal(id, "SIGTERM");
  appendFileSync(nodes.config, "\npools: [{ id: second, app: spaces }]\n");
  const [state = ""] = globSync(join(nodes.folder, "**", last, "pools/main/*/state.db"));
  copyFileSync(state, join(nodes.folder, "state.db"));
  await nodes.command("import", "--pool", "second", "--host", last, join(nodes.folder, "state.db"));
  for (const id of HOSTS) nodes.start(id);
  await says("doctor", "pool second: another host can take it over");
  expect((await documentIds(nodes.url(), "load")).toSorted()).toEqual(ids.toSorted());
  expect(await nodes.output("vault", "verify", "--pool", "second")).toContain("pool second: no problems");
});

test("a backup goes on after the checkpoint that the doctor names, and its list shows the gap", async () => {
  await begin(`backup: [{ to: "${backups}", every: 1s }]`);
  await says("status", "complete until");
  const primary = await nodes.served();
  const standbys = HOSTS.filter((id) => id !== primary);
  for (const id of standbys) await nodes.signal(id, "SIGSTOP");
  await written();
  const before = head();
  await written();
  await lose(before);
  for (const id of standbys) await nodes.signal(id, "SIGCONT");
  await says("doctor", "hotspare checkpoint --pool main");
  await nodes.command("checkpoint", "--pool", "main");
  await until(async () => (await nodes.output("backup", "list")).match(/^main /gm)?.length === 2, PATIENCE);
  const { places } = JSON.parse(await nodes.command("backup", "list", "--json")) as {
    readonly places: readonly { readonly pools: readonly { readonly gaps: readonly object[] }[] }[];
  };
  expect(places[0]?.pools[0]?.gaps).toHaveLength(1);
});
