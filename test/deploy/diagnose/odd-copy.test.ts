import { expect, test } from "vitest";
import type { Difference } from "../../../deploy/cli/cluster/copies/config-differences.ts";
import { oddCopy, type RunningCopy } from "../../../deploy/cli/diagnose/findings/evidence/odd-copy.ts";

const HERE = { file: "hotspare.yaml", hash: "here" };
const lacks = (pool: string): Difference => ({ key: `pools[${pool}]`, runs: "there", file: "not there" });
const begins = (pool: string): Difference => ({ key: `pools[${pool}]`, runs: "not there", file: "there" });
const FASTER: Difference = { key: "health.interval", runs: "300ms", file: "200ms" };

const same = (...nodes: string[]): RunningCopy[] =>
  nodes.map((node) => ({ node, hash: "here", differences: [], pendingRestart: [] }));
const other = (differences: readonly Difference[], ...nodes: string[]): RunningCopy[] =>
  nodes.map((node) => ({ node, hash: "there", differences, pendingRestart: [] }));

type Row = readonly [what: string, copies: readonly RunningCopy[], writes: object, reason: string, mend: string];

const rows: readonly Row[] = [
  [
    "a typing error here",
    [...same("b", "c", "d"), ...other([lacks("shop"), begins("shopp")], "a")],
    { shop: 900, shopp: 0 },
    "hotspare.yaml is the odd copy: it lacks pool shop, which has 900 writes",
    "write id: shop in place of id: shopp in hotspare.yaml, and make the rest of that entry as it is at a",
  ],
  [
    "a typing error in most other copies",
    [...same("b"), ...other([lacks("shopp"), begins("shop")], "a", "c")],
    { shop: 900, shopp: 0 },
    "the copies of a, c are the odd ones: they lack pool shop, which has 900 writes",
    "copy hotspare.yaml to the machines of a, c",
  ],
  [
    "an imported pool in the place of one with more writes, on all machines but one",
    [...same("a", "b"), ...other([lacks("main"), begins("shop")], "c")],
    { main: 8, shop: 2 },
    "both copies lack data: hotspare.yaml lacks pool main, which has 8 writes, and that of c lacks pool shop, which has 2 writes",
    "decide which pool is to be served, and not by these numbers: a whole import counts as a few writes. For main, write id: main in place of id: shop in hotspare.yaml, and make the rest of that entry as it is at c. For shop, copy hotspare.yaml to the machines of c",
  ],
  [
    "a line that was deleted here",
    [...same("b"), ...other([lacks("shop")], "a", "c")],
    { shop: 900 },
    "hotspare.yaml is the odd copy: it lacks pool shop, which has 900 writes",
    "replace hotspare.yaml by the copy from the machine of a; if you removed shop on purpose, copy hotspare.yaml to the machines of a, c instead",
  ],
  [
    "a change that only this machine has",
    [...same("b"), ...other([FASTER], "a", "c")],
    {},
    "hotspare.yaml is the odd copy: 2 of 3 nodes agree on another one",
    "replace hotspare.yaml by the copy from the machine of a; if you have just changed it on purpose, copy hotspare.yaml to the machines of a, c instead",
  ],
  [
    "another id here, while nobody knows whether the pool has data",
    [...same("b"), ...other([lacks("shop"), begins("shopp")], "a", "c")],
    {},
    "hotspare.yaml is the odd copy: 2 of 3 nodes agree on another one",
    "replace hotspare.yaml by the copy from the machine of a",
  ],
  [
    "a change that one other machine lacks",
    [...same("a", "b"), ...other([FASTER], "c")],
    {},
    "the copy of c is the odd one: 2 of 3 nodes run with hotspare.yaml",
    "copy hotspare.yaml to the machines of c; if you have just changed theirs on purpose, replace hotspare.yaml by the copy from the machine of c instead",
  ],
  [
    "as many nodes on both sides",
    [...same("a"), ...other([FASTER], "b")],
    {},
    "as many nodes run with hotspare.yaml as with the copy of b",
    "decide which one is right by the differences that hotspare config diff shows. Then copy hotspare.yaml to the machines of b, or replace hotspare.yaml by the copy from the machine of b",
  ],
];

test.each(rows)("%s", (_, copies, writes, reason, mend) => {
  expect(oddCopy(HERE, copies, new Map(Object.entries(writes)))).toEqual({ reason, mend });
});

test.each([
  ["health.interval", "health.interval", false],
  ["backup[0].to", "backup", false],
  ["routes[0]", "routes", false],
  ["health.intervalOfAnother", "health.interval", true],
])("a node differs in %s, and waits for its restart because of %s. Its copy is odd: %s", (key, path, isOdd) => {
  const waiting = other([{ ...FASTER, key }], "a").map((copy) => ({ ...copy, pendingRestart: [path] }));
  expect(oddCopy(HERE, [...same("b"), ...waiting], new Map()) !== null).toBe(isOdd);
});

test("the advice asks for the entry of a node that has joined before the file is copied to it", () => {
  const here = { ...HERE, unwritten: { hosts: [{ id: "d" }], proxies: [], pools: [] } };
  const mendFor = (node: string) => oddCopy(here, [...same("b", "c"), ...other([FASTER], node)], new Map())?.mend;
  expect(mendFor("d")).toMatch(/^add d to hotspare.yaml .* and then copy the file to the machines of d;/);
  expect(mendFor("a")).toMatch(/^copy hotspare.yaml to the machines of a;/);
});
