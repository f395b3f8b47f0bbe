/** Clusters whose vault lies on the disks of three machines. `test/cluster/chaos.test.ts` causes more faults there. */
import { copyFileSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { afterEach, expect, it } from "vitest";
import { until } from "../until.ts";
import { Nodes } from "./nodes.ts";
import { documentIds, Writers } from "./writers.ts";

const PATIENCE = { everyMs: 50 };

let nodes: Nodes;
afterEach(async ({ task }) => nodes.end({ keep: task.result?.state === "fail" }));

it("each machine dies in turn with its disk and is replaced, and nothing is lost or doubled", async () => {
  nodes = await Nodes.make({ hosts: 3, proxies: 1, onMembers: true });
  nodes.startAll();
  await nodes.served();
  const url = nodes.url();
  expect((await fetch(`${url}/spaces/load`, { method: "PUT" })).status).toBe(201);
  const writers = new Writers({ url: () => url, clients: 4, space: "load" });
  const more = async (): Promise<void> => {
    const wanted = writers.acknowledged.length + 30;
    await until(() => writers.acknowledged.length >= wanted, PATIENCE);
  };
  for (const host of nodes.hosts.keys()) {
    await more();
    const member = `${host}-member`;
    await Promise.all([nodes.signal(host, "SIGKILL"), nodes.signal(member, "SIGKILL")]);
    for (const folder of [join("data", host), join("vault", host)])
      rmSync(join(nodes.folder, folder), { recursive: true });
    await more();
    nodes.start(member);
    nodes.start(host);
    await until(async () => (await nodes.output("vault", "replace", host)).includes("votes"), PATIENCE);
    await until(async () => (await nodes.status()).members.every(({ state }) => state === "votes"), PATIENCE);
  }
  await more();
  await writers.stop();
  expect(writers.failures).toEqual([]);
  const ids = await documentIds(url, "load");
  expect(ids.toSorted()).toEqual(writers.acknowledged.map(({ id }) => id).toSorted());
  expect(await nodes.output("status")).toContain("3 of 3 members of the vault vote");
  const primary = await nodes.served();
  const [away, next] = [...nodes.hosts.keys()].filter((host) => host !== primary);
  await nodes.signal(`${away}-member`, "SIGKILL");
  await expect(nodes.command("simulate", "--kill", `${next}`)).rejects.toThrow(/ended with 69: .*writes stop/s);
  await expect(nodes.command("upgrade", "check")).rejects.toThrow(/ended with 69: .*2 of 3 members of the vault vote/s);
});

it("a cluster that was stopped moves from a folder to the disks of members, and back", async () => {
  nodes = await Nodes.make({ hosts: 3, proxies: 1, onMembers: true });
  const [onMembers, inFolder] = [join(nodes.folder, "members.yaml"), join(nodes.folder, "folder.yaml")];
  copyFileSync(nodes.config, onMembers);
  const folder = `vault: { directory: ${join(nodes.folder, "shared")} }`;
  writeFileSync(inFolder, readFileSync(onMembers, "utf8").replace(/^vault:.*$/m, folder));
  copyFileSync(inFolder, nodes.config);
  await nodes.command("init", "--yes");
  copyFileSync(nodes.config, inFolder);
  const put = (path: string): Promise<number> =>
    fetch(`${nodes.url()}${path}`, { method: "PUT" }).then(
      ({ status }) => status,
      () => 0,
    );
  const serve = async (space: string): Promise<void> => {
    for (const host of nodes.hosts.keys()) nodes.start(host);
    await until(async () => (await put(`/spaces/${space}`)) === 201, PATIENCE);
    await Promise.all([...nodes.hosts.keys()].map((host) => nodes.signal(host, "SIGTERM")));
  };
  nodes.start("proxy-1");
  await serve("first");
  copyFileSync(onMembers, nodes.config);
  await nodes.command("vault", "copy", "--from", inFolder);
  await serve("second");
  const back = join(nodes.folder, "back.yaml");
  writeFileSync(back, readFileSync(onMembers, "utf8").replace(/^vault:.*$/m, folder.replace("shared", "other")));
  copyFileSync(back, nodes.config);
  await nodes.command("init", "--yes");
  await nodes.command("vault", "copy", "--from", onMembers);
  await serve("third");
  for (const host of nodes.hosts.keys()) nodes.start(host);
  await nodes.served();
  const { spaces } = (await (await fetch(`${nodes.url()}/spaces`)).json()) as { spaces: { space: string }[] };
  expect(spaces.map(({ space }) => space)).toEqual(["first", "second", "third"]);
});

it("init waits for members that are still starting, as when a script runs the steps of the installation", async () => {
  nodes = await Nodes.make({ hosts: 3, onMembers: true });
  for (const member of nodes.members) await nodes.signal(member, "SIGTERM");
  const said = nodes.command("init", "--yes");
  // Long enough for init to find nobody.
  await sleep(2000);
  for (const member of nodes.members) nodes.start(member);
  expect(await said).toContain("Nothing is missing");
});

it("a command that reads the vault says that members must run, after somebody has stopped all processes", async () => {
  nodes = await Nodes.make({ hosts: 3, onMembers: true });
  for (const member of nodes.members) await nodes.signal(member, "SIGTERM");
  await expect(nodes.command("history")).rejects.toThrow("Two members of the vault must run");
});
