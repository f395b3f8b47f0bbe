/**
 * Upgrades a cluster to a program that reads a newer record version, with the commands that `hotspare upgrade check`
 * prints, while clients write. No node writes the newer version before all hosts can read it, and from then on an older
 * host cannot come back. No request fails.
 */
import { rmSync } from "node:fs";
import { join } from "node:path";
import { afterEach, beforeEach, expect, test } from "vitest";
import { isKnownLag } from "../../proxy/status/day-history.ts";
import { RECORD_FORMATS } from "../../shared/formats/journal/record-versions.ts";
import { programVersion } from "../../shared/runtime/program-version.ts";
import { SOURCE_MAIN } from "../program.ts";
import { until } from "../until.ts";
import { Nodes, ON_LOOPBACK } from "./nodes.ts";
import { documentIds, Writers } from "./writers.ts";

const HOOK = new URL("./format-hook.ts", import.meta.url).href;
const HOSTS = ["host-a", "host-b"];
const OLD = RECORD_FORMATS.max;
const NEW = OLD + 1;
const PATIENCE = { everyMs: 50 };

let nodes: Nodes;
/** The newest record version of each node's program from its next start on. */
const knows = new Map<string, number>();
const programOf = (known: number) => ({
  NODE_OPTIONS: `--import ${HOOK}`,
  HOTSPARE_TEST_RECORDS: String(known),
});

beforeEach(async () => {
  for (const id of HOSTS) knows.set(id, OLD);
  const environment = (id: string) => programOf(knows.get(id) ?? OLD);
  nodes = await Nodes.make({ hosts: 2, proxies: 1, program: SOURCE_MAIN, placement: { ...ON_LOOPBACK, environment } });
});
afterEach(({ task }) => nodes.end({ keep: task.result?.state === "fail" }));

interface Plan {
  readonly pools: readonly { readonly pool: string; readonly primary: string | null; readonly format: number | null }[];
  readonly steps: readonly { readonly type: string; readonly node?: string; readonly pool?: string }[];
  readonly nodes: readonly { readonly id: string; readonly records: { readonly max: number } | null }[];
}

/** Runs a command of the new program. */
const command = (...args: string[]): Promise<string> => nodes.commandIn(programOf(NEW), ...args);
const check = async (): Promise<Plan> => JSON.parse(await command("upgrade", "check", "--json")) as Plan;
const stepsOf = ({ steps }: Plan): readonly string[] => steps.map(({ type, node, pool }) => `${type} ${node ?? pool}`);
const otherThan = (id: string): string => HOSTS.find((host) => host !== id) ?? "";

const settled = (): Promise<void> =>
  until(async () => {
    const status = await nodes.status().catch(() => null);
    const pool = status?.pools[0];
    return (
      pool?.state === "serving" &&
      // A host is a standby before it has caught up, and `upgrade check` rightly names that as an obstacle.
      pool.standbys.some(({ lagMs }) => isKnownLag(lagMs)) &&
      status?.hosts.every(({ health }) => health === "up") === true
    );
  }, PATIENCE);

async function startLoad(): Promise<Writers> {
  nodes.startAll();
  await settled();
  await fetch(`${nodes.url()}/spaces/load`, {
    method: "PUT",
    body: "{}",
    headers: { "content-type": "application/json" },
  });
  const writers = new Writers({ url: () => nodes.url(), clients: 2, space: "load" });
  await written(writers);
  return writers;
}

async function written(writers: Writers): Promise<void> {
  const before = writers.acknowledged.length;
  await until(() => writers.acknowledged.length >= before + 10, PATIENCE);
}

async function update(id: string, writers: Writers): Promise<void> {
  await nodes.signal(id, "SIGTERM");
  await written(writers);
  knows.set(id, NEW);
  nodes.start(id);
  await settled();
  await written(writers);
}

/** The node ends by itself, because its program is too old. */
async function refusesToStart(id: string): Promise<void> {
  const before = nodes.unexpectedEnds.length;
  const from = nodes.log(id).length;
  nodes.start(id);
  await until(() => nodes.unexpectedEnds.length > before, PATIENCE);
  expect(nodes.unexpectedEnds.at(-1)).toMatchObject({ id, code: 78 });
  expect(nodes.log(id).slice(from)).toMatch(/has format version 3, but this program reads 1 to 2 .*HS_VAULT_FORMAT/);
}

test("records are raised last, and not before all hosts read them", async () => {
  const writers = await startLoad();
  const first = await nodes.served();
  const second = otherThan(first);
  expect(stepsOf(await check())).toEqual([`update ${second}`, `update ${first}`, "finish main"]);
  await update(second, writers);
  expect(stepsOf(await check())).toEqual([`update ${first}`, "finish main"]);
  const forgotten = `${first} (Hotspare ${programVersion()}) reads records of version 1 to 2, not 3`;
  await expect(command("upgrade", "finish")).rejects.toThrow(forgotten);

  await nodes.signal(first, "SIGTERM");
  await written(writers);
  await expect(command("upgrade", "finish")).rejects.toThrow(new RegExp(`${first} cannot be asked.*HS_UPGRADE_WAITS`));
  nodes.start(first);
  await settled();
  await expect(command("upgrade", "finish")).rejects.toThrow(forgotten);
  expect(await check()).toMatchObject({ pools: [{ pool: "main", primary: second, format: OLD }] });

  await update(first, writers);
  expect(stepsOf(await check())).toEqual(["finish main"]);
  expect(await command("upgrade", "finish", "--dry-run")).toContain("would be written in version 3 instead of 2");
  expect(await command("upgrade", "finish")).toContain("is written in version 3 from slot");
  await written(writers);
  expect(await command("upgrade", "finish")).toContain("is already written in version 3");
  expect(await check()).toMatchObject({ pools: [{ format: NEW }], steps: [] });

  await command("checkpoint");
  await nodes.signal(second, "SIGKILL");
  await until(async () => (await nodes.primary()) === first, PATIENCE);
  await written(writers);
  knows.set(second, OLD);
  await refusesToStart(second);
  rmSync(join(nodes.folder, "data", second), { recursive: true });
  await refusesToStart(second);
  knows.set(second, NEW);
  nodes.start(second);
  await settled();
  await nodes.signal(first, "SIGTERM");
  await until(async () => (await nodes.primary()) === second, PATIENCE);
  await written(writers);
  nodes.start(first);
  await settled();

  await writers.stop();
  expect(writers.failures).toEqual([]);
  const ids = await documentIds(nodes.url(), "load");
  expect(ids.toSorted()).toEqual(writers.acknowledged.map(({ id }) => id).toSorted());
  expect(new Set(await nodes.freshHashes()).size).toBe(1);
  expect(await command("vault", "verify")).not.toContain("HS_");
  expect(nodes.unexpectedEnds).toHaveLength(2);
});
