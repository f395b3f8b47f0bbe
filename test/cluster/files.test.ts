/** Files while primaries die: acknowledged ones are complete, interrupted transfers continue, and readers of changes receive each once. */
import { expect, onTestFinished, test } from "vitest";
import { FeedClient } from "../feed-client.ts";
import { until } from "../until.ts";
import { FileClients } from "./file-clients.ts";
import { Scenario } from "./scenario.ts";

const KILLS = 5;
const PATIENCE = { everyMs: 20 };

test("uploads, downloads and feeds through two proxies, while the primary is killed every few seconds: every acknowledged file is whole, interrupted uploads go on at the next primary, and every feed is complete and in order", async () => {
  const scenario = await Scenario.start({ proxies: 2 });
  const { nodes, proxies } = scenario;
  const spaces = proxies.map((proxy) => `${nodes.url(proxy)}/spaces/files`);
  expect((await fetch(spaces[0] ?? "", { method: "PUT" })).status).toBe(201);
  const feeds = proxies.map((proxy) => new FeedClient({ url: () => nodes.url(proxy), space: "files" }));
  onTestFinished(() => feeds.forEach((feed) => feed.stop()));
  const clients = new FileClients(spaces);
  for (let kill = 1; kill <= KILLS; kill++) {
    const before = clients.known.length;
    await until(() => clients.known.length >= before + 10, PATIENCE);
    // A request that two kills in a row hit counts as their cause, and rightly fails.
    await until(() => clients.known.slice(before).some(({ path }) => path.startsWith("large/")), PATIENCE);
    const primary = await scenario.settled({ epoch: kill });
    await nodes.signal(primary, "SIGKILL");
    await scenario.settled({ epoch: kill + 1, standbys: 1 });
    nodes.start(primary);
  }
  await clients.stop();
  const { known, failures, resumed, repeated } = clients;
  expect(failures).toEqual([]);
  expect(resumed.uploads).toBeGreaterThan(0);
  for (const { path, sha256 } of known) expect(await clients.read(path), path).toBe(sha256);
  for (const feed of feeds) {
    await until(() => known.every(({ path }) => feed.copy.has(path)), PATIENCE);
    const told = known.map(({ path }) => (JSON.parse(feed.copy.get(path) ?? "{}") as { sha256?: string }).sha256);
    expect(told).toEqual(known.map(({ sha256 }) => sha256));
    // In order, without duplicates.
    expect(feed.lsns).toEqual([...new Set(feed.lsns)].toSorted((one, other) => one - other));
  }
  process.stderr.write(
    `files: ${known.length} acknowledged through ${KILLS} kills, all whole; ${resumed.uploads} uploads and ` +
      `${resumed.downloads} downloads went on in the middle, ${repeated} puts were repeated\n`,
  );
});
