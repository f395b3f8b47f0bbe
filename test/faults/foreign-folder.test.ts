/** A folder belongs to another user, as after `sudo cp -r`: in the data of an ordinary server, or in the vault. */
import { chownSync, mkdirSync, readdirSync, readFileSync, renameSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { expect, test } from "vitest";
import { ON_LOOPBACK, type Nodes } from "../cluster/nodes.ts";
import { until } from "../until.ts";
import { FaultedCluster } from "./faulted-cluster.ts";
import { AS_ANY_USER, describeWith } from "./requirement.ts";

const STRANGER = 12_345;
const POOLS = `pools: [{ id: main, run: "exec node ${join(import.meta.dirname, "growing-server.js")}", data: ./kept }]`;

const post = async (nodes: Nodes): Promise<string> =>
  await (await fetch(nodes.url(), { method: "POST", body: "x" })).text();

async function startWithCopied(path: string): Promise<{ nodes: Nodes; first: string; other: string; copied: string }> {
  const placement = { ...ON_LOOPBACK, launcher: () => AS_ANY_USER };
  const { nodes } = await FaultedCluster.make({ hosts: 2, copies: true, extra: POOLS, placement });
  for (const host of nodes.hosts.keys()) mkdirSync(join(nodes.folder, host, "kept"), { recursive: true });
  nodes.startAll();
  const first = await nodes.served();
  expect(await post(nodes)).toBe("1");
  const [made, copied] = [join(nodes.folder, "made"), join(nodes.folder, first, "kept", path)];
  mkdirSync(made, { mode: 0o755 });
  writeFileSync(join(made, "a.txt"), "hi");
  chownSync(made, STRANGER, STRANGER);
  mkdirSync(join(copied, ".."), { recursive: true });
  renameSync(made, copied);
  expect(await post(nodes)).toBe("2");
  await until(async () => (await nodes.status()).pools[0]?.standbys.length === 1);
  return { nodes, first, other: first === "host-a" ? "host-b" : "host-a", copied };
}

describeWith(["owners"], "a folder of another user in the data of a server", () => {
  test("the host warns while it serves, and is no candidate until the folder is its own", async () => {
    const { nodes, first, other, copied } = await startWithCopied("uploads");
    const isSaid = async (text: string): Promise<boolean> => (await nodes.output("status")).includes(text);
    await until(() => isSaid("this host could not start the program again: it cannot write to"));
    await nodes.command("switchover", "--to", other);
    await until(() => isSaid(`no failover is possible now (${first}: it cannot take over: it cannot write to`));
    await expect(nodes.command("switchover", "--to", first)).rejects.toThrow(/kept \(EACCES\)/);
    expect(await nodes.primary()).toBe(other);

    chownSync(copied, 0, 0);
    await until(async () => !(await isSaid("EACCES")));
    await nodes.command("switchover", "--to", first);
    expect(await post(nodes)).toBe("3");
  });

  test("one that lies deeper stops no takeover, although the host cannot delete it", async () => {
    const { nodes, first, other, copied } = await startWithCopied("uploads/2026");
    for (const to of [other, first, other, first]) await nodes.command("switchover", "--to", to);
    expect(await post(nodes)).toBe("3");
    expect(await nodes.primary()).toBe(first);
    expect(readFileSync(join(copied, "a.txt"), "utf8")).toBe("hi");
    expect(nodes.log(first)).not.toContain("the program does not run");
  });
});

describeWith(["owners"], "a journal of another user", () => {
  test("a pool to which no client writes is shown as read-only until the journal is the host's again", async () => {
    const placement = { ...ON_LOOPBACK, launcher: () => AS_ANY_USER };
    const { nodes, vault } = await FaultedCluster.make({ hosts: 2, placement });
    nodes.startAll();
    const primary = await nodes.served();
    const journal = join(vault, "pools/main/journal");
    const giveTo = (user: number): void => {
      for (const shard of readdirSync(journal)) chownSync(join(journal, shard), user, user);
    };
    const becomes = (state: string): Promise<void> =>
      until(async () => (await nodes.status()).pools[0]?.state === state, { everyMs: 500 });
    await becomes("serving");
    giveTo(STRANGER);
    await becomes("read-only");
    await expect(nodes.command("status")).rejects.toThrow(/ended with 69: .*HS_VAULT_UNWRITABLE/s);
    giveTo(0);
    await becomes("serving");
    expect(await nodes.primary()).toBe(primary);
  });
});
