/** `hotspare pool attach --address`: an exported pool comes back with other floating addresses, in every copy of the file. */
import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { expect, test } from "vitest";
import { attachWith } from "../../../deploy/cli/pool/new-addresses.ts";
import { loadConfig } from "../../../shared/config/load-config.ts";
import {
  applyDecision,
  NO_DECISIONS,
  type DecisionChange,
  type Decisions,
} from "../../../shared/formats/revisions/decisions.ts";
import { parsePoolId } from "../../../shared/ids.ts";
import { effectiveConfig } from "../../../shared/live-config/effective-config.ts";
import { writeMembership } from "../../../shared/live-config/write-membership.ts";
import { EXAMPLE, OPEN_SPACES, temporaryFolder } from "../../shared/config/example-config.ts";

const folder = temporaryFolder();
const ORDERS = parsePoolId("orders");
const MAIN = parsePoolId("main");
const BY = { by: "anna@ops", atMs: 1000, reason: "" };
/** Its proxy listens on all addresses. */
const OPEN = `${EXAMPLE.replace('listen: "127.0.0.1:8080"', 'listen: "0.0.0.0:8080", advertise: "127.0.0.1:8080"')}${OPEN_SPACES}`;
const POOLS = `${OPEN}
pools:
  - { id: main } # the shop
  - id: orders
    routes: [{ path: /orders }]
    addresses: [{ ip: 10.0.0.101/24, on: eth0 }] # the old network
`;

const at = (ip: string): { ip: string; on: string } => ({ ip, on: "eth1" });
const after = (before: Decisions, change: DecisionChange): Decisions => applyDecision(before, change, BY) ?? before;
const exported = (pool = ORDERS, before = NO_DECISIONS): Decisions => after(before, { type: "pool-export", pool });

function written(name: string, text: string): string {
  const file = join(folder, name);
  writeFileSync(file, text);
  return file;
}

function attached(file: string, before: Decisions, ip: string, pool = ORDERS): Decisions {
  const config = effectiveConfig(loadConfig(file, {}), before);
  return after(before, attachWith(config, before, pool, { address: [at(ip)] }));
}

test("pool attach --address replaces the addresses in a copy of the file, also in one that missed the last change", async () => {
  const [file, late] = [written("a.yaml", POOLS), written("late.yaml", POOLS)];
  const once = attached(file, exported(), "10.0.1.7/24");
  expect(await writeMembership(file, {}, once)).toBe(true);
  expect(readFileSync(file, "utf8")).toContain("addresses: [ { ip: 10.0.1.7/24, on: eth1 } ]");
  expect(readFileSync(file, "utf8")).toContain("# the shop");
  expect(await writeMembership(file, {}, once)).toBe(false);
  const twice = attached(file, exported(ORDERS, once), "10.0.1.8/24");
  for (const copy of [file, late]) {
    await writeMembership(copy, {}, twice);
    expect(loadConfig(copy, {}).pools[1]?.addresses).toEqual([{ ...at("10.0.1.8/24"), move: null }]);
  }
  expect(loadConfig(late, {}).hash).toBe(loadConfig(file, {}).hash);
});

test("pool attach --address keeps what an operator writes into the file later", async () => {
  const file = written("b.yaml", POOLS);
  const decisions = attached(file, exported(), "10.0.1.7/24");
  writeFileSync(file, POOLS.replace("10.0.0.101", "10.0.2.9"));
  expect(await writeMembership(file, {}, decisions)).toBe(false);
});

test("pool attach --address also gives an address to the only pool of a file that names none", async () => {
  const file = written("c.yaml", OPEN);
  await writeMembership(file, {}, attached(file, exported(MAIN), "10.0.1.7/24", MAIN));
  expect(loadConfig(file, {}).pools.map(({ id, addresses }) => [id, addresses[0]?.ip])).toEqual([
    ["main", "10.0.1.7/24"],
  ]);
});

test("pool attach --address refuses a pool that is in service, and an address that a machine has", () => {
  const config = loadConfig(written("d.yaml", POOLS), {});
  const attach = (decisions: Decisions, ip: string) => () =>
    attachWith(config, decisions, ORDERS, { address: [at(ip)] });
  expect(attach(NO_DECISIONS, "10.0.1.7/24")).toThrow(/needs an exported pool/);
  expect(attach(exported(), "127.0.0.1/8")).toThrow(/cannot have this address: .*which a node has/);
});
