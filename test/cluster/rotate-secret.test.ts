/** Rotates the cluster's key in real processes that serve meanwhile: no node restarts, no message is rejected, nothing is lost. */
import { copyFileSync, readFileSync, renameSync, statSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { afterEach, expect, test } from "vitest";
import { until } from "../until.ts";
import { Nodes, ON_LOOPBACK } from "./nodes.ts";
import { documentIds, Writers } from "./writers.ts";

const VARIABLE = "HOTSPARE_TEST_KEY_FILE";

let nodes: Nodes;
afterEach(async ({ task }) => {
  delete process.env[VARIABLE];
  await nodes.end({ keep: task.result?.state === "fail" });
});

async function startLoad(): Promise<Writers> {
  nodes.startAll();
  await nodes.served();
  const headers = { "content-type": "application/json" };
  await fetch(`${nodes.url()}/spaces/load`, { method: "PUT", body: "{}", headers });
  const writers = new Writers({ url: () => nodes.url(), clients: 2, space: "load" });
  await until(() => writers.acknowledged.length > 20);
  await until(async () => (await nodes.status()).pools[0]?.standbys.length === nodes.hosts.size - 1);
  return writers;
}

/** Also checks that a takeover works with only the new key. */
async function checkUnharmed(writers: Writers): Promise<void> {
  const primary = await nodes.served();
  await nodes.signal(primary, "SIGKILL");
  await until(async () => ![null, primary].includes(await nodes.primary()));
  const before = writers.acknowledged.length;
  await until(() => writers.acknowledged.length > before + 20);
  await writers.stop();
  expect(writers.failures).toEqual([]);
  const ids = await documentIds(nodes.url(), "load");
  expect(ids.toSorted()).toEqual(writers.acknowledged.map(({ id }) => id).toSorted());
  for (const id of [...nodes.hosts.keys(), ...nodes.proxies.keys()]) {
    expect(nodes.log(id), id).not.toContain("a message was rejected");
    expect(nodes.log(id), id).not.toContain('"reason":"rejected"');
  }
  expect(nodes.unexpectedEnds).toEqual([]);
}

const shown = async (): Promise<{ readonly keys: readonly { readonly id: string; readonly use: string }[] }> =>
  JSON.parse(await nodes.command("secret", "show", "--json")) as Awaited<ReturnType<typeof shown>>;

test("on one machine one call does all, twice in a row", async () => {
  nodes = await Nodes.make({ hosts: 2, proxies: 2 });
  const file = join(nodes.folder, "cluster.key");
  const writers = await startLoad();
  const [old] = (await shown()).keys;
  expect(await nodes.command("secret", "rotate", "--dry-run")).toContain("append a new key");
  const first = JSON.parse(await nodes.command("secret", "rotate", "--json")) as { keys: string[]; steps: string[] };
  expect(first.steps).toEqual(["append", "promote", "remove"]);
  expect(first.keys).toHaveLength(1);
  expect(first.keys).not.toContain(old?.id);
  const second = await nodes.command("secret", "rotate");
  const now = await shown();
  expect(now.keys).toMatchObject([{ use: "signs", nodes: ["host-a", "host-b", "proxy-1", "proxy-2"] }]);
  expect(first.keys).not.toContain(now.keys[0]?.id);
  const secret = readFileSync(file, "utf8").trim();
  expect(second + JSON.stringify([first, now])).not.toContain(secret.slice(0, 20));
  expect(statSync(file).mode & 0o777).toBe(0o600);
  await checkUnharmed(writers);
});

test("with copies it says whose machine needs the file, and goes on when it has it", async () => {
  // Each node has its own file, as on separate machines.
  const fileOf = (id: string): string => join(nodes.folder, `${id}.key`);
  const placement = { ...ON_LOOPBACK, environment: (id: string) => ({ [VARIABLE]: fileOf(id) }) };
  nodes = await Nodes.make({ hosts: 2, proxies: 1, placement });
  for (const id of ["host-a", "host-b", "proxy-1"]) copyFileSync(join(nodes.folder, "cluster.key"), fileOf(id));
  writeFileSync(
    nodes.config,
    readFileSync(nodes.config, "utf8").replace(join(nodes.folder, "cluster.key"), `"\${${VARIABLE}}"`),
  );
  process.env[VARIABLE] = fileOf("host-a");
  const copyTo = (id: string): void => {
    copyFileSync(fileOf("host-a"), `${fileOf(id)}.tmp`);
    renameSync(`${fileOf(id)}.tmp`, fileOf(id));
  };
  const rotate = (wait: string): Promise<string> =>
    nodes.command("secret", "rotate", "--wait", wait).then(
      () => "done",
      (error: Error) => error.message,
    );
  const writers = await startLoad();
  copyTo("proxy-1");
  const said = await rotate("3s");
  expect(said).toContain("ended with 69");
  expect(said).toMatch(/host-b does not know key [0-9a-f]{16}: copy host-a.key to its machine; proxy-1 does not know/);
  copyTo("proxy-1");
  expect(await rotate("3s")).toMatch(
    /cannot continue yet: host-b does not know key [0-9a-f]{16}: copy host-a.key to its machine \(/,
  );
  // Root may read a file of any owner, so this copy is unusable in another way.
  for (const id of ["host-b", "proxy-1"]) writeFileSync(fileOf(id), "half a key");
  const UNUSED = "the changed file of its secret is not used: ";
  await until(async () => (await nodes.output("status")).split(UNUSED).length > 2, { everyMs: 200 });
  expect(await rotate("1s")).toMatch(new RegExp(`host-b does not know key [0-9a-f]{16}: ${UNUSED}`));
  expect(await nodes.output("doctor")).toContain("fix: correct that file, its owner or its mode");
  copyTo("proxy-1");
  copyTo("host-b");
  await until(async () => !(await nodes.output("status")).includes(UNUSED), { everyMs: 200 });
  expect(await nodes.output("doctor")).toMatch(/a rotation is not finished\s+fix: hotspare secret rotate\n/);
  expect(await rotate("5s")).toMatch(/host-b still signs with key [0-9a-f]{16}.*; proxy-1 still signs/);
  // The command also works from another machine with the newest file.
  copyTo("host-b");
  process.env[VARIABLE] = fileOf("host-b");
  expect(await rotate("3s")).toMatch(/cannot continue yet: proxy-1 still signs with key/);
  process.env[VARIABLE] = fileOf("host-a");
  copyTo("proxy-1");
  expect(await rotate("5s")).toMatch(/host-b still accepts key [0-9a-f]{16}: copy host-a.key to its machine; proxy-1/);
  // Another rotation cannot begin before this one is done, nor with the run that follows the last copy.
  expect(await rotate("1s")).toMatch(/host-b still accepts key/);
  const rotated = (await shown()).keys.map(({ id }) => id);
  expect(await nodes.output("doctor")).toContain(`copy ${fileOf("host-a")} to the machine of host-b`);
  copyTo("host-b");
  copyTo("proxy-1");
  await until(async () => !(await nodes.output("doctor")).includes("a rotation is not finished"));
  expect(await rotate("10s")).toBe("done");
  expect((await shown()).keys.map(({ id }) => id)).toEqual(rotated);
  await until(async () => {
    const { hosts, proxies } = JSON.parse(await nodes.command("status", "--json")) as {
      readonly hosts: readonly { readonly keys: readonly string[] }[];
      readonly proxies: readonly { readonly keys: readonly string[] }[];
    };
    return [...hosts, ...proxies].every(({ keys }) => keys.length === 1);
  });
  await checkUnharmed(writers);
});
