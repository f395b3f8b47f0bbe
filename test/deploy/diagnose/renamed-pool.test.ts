/** What the doctor says of a pool whose id was changed, or whose line was deleted. */
import { expect, test } from "vitest";
import { diagnose } from "../../../deploy/cli/diagnose/findings/diagnose.ts";
import type { DoctorFacts } from "../../../deploy/cli/diagnose/findings/evidence/facts.ts";
import { unconfiguredAdvice } from "../../../deploy/cli/vault-reader/unconfigured-text.ts";
import type { UnconfiguredPool } from "../../../host/vault/unconfigured-pools.ts";
import { parsePoolId } from "../../../shared/ids.ts";
import { configOf } from "../../shared/config/example-config.ts";
import { facts, seen } from "./example-facts.ts";

const MEMBERS = "members:host-a=127.0.0.1:7300?cluster=demo";
const ORDERS: UnconfiguredPool = {
  pool: parsePoolId("orders"),
  records: 7,
  stateBytes: 2048,
  beganMs: seen.pools[0]!.beganMs! - 60_000,
  writtenMs: seen.pools[0]!.beganMs! - 30_000,
  hasData: true,
  writes: 5,
};

/** Pool `main` is new, and no host serves it yet. */
function renamed(more: Partial<(typeof seen.pools)[number]>, lost = ORDERS): DoctorFacts {
  const { status, config } = facts();
  const pools = [{ ...status.pools[0]!, state: "taking-over", primary: null }];
  return facts({
    config: { ...config, vault: { ...config.vault, directory: MEMBERS } },
    status: { ...status, pools },
    vault: { ...seen, pools: [{ ...seen.pools[0]!, ...more }], unconfigured: [lost] },
  });
}

test.each([
  ["has begun", {}],
  ["has nothing yet", { beganMs: null, checkpointMs: null, recordsSince: 0 }],
])("the doctor names a renamed pool first while the empty pool that %s is being taken over", (_, more) => {
  const [first, second] = diagnose(renamed(more));
  expect(first).toMatchObject({
    level: "error",
    stays: true,
    text: expect.stringMatching(/^the vault has pool orders, .*; pool main, which takes its place, is newer$/),
    mend: expect.stringMatching(/^if main is only a new id for it, write id: orders into every copy/),
  });
  expect(second?.text).toMatch(/^pool main is being taken over/);
});

test.each([
  ["minutes, as while an operator edits one copy after the other", 300_000, "error"],
  ["a day, so that both were served on purpose", 86_400_000, "warning"],
])("the doctor judges a pool that was written beside the newer one for %s", (_, overlapMs, level) => {
  const findings = diagnose(renamed({}, { ...ORDERS, writtenMs: seen.pools[0]!.beganMs! + overlapMs }));
  expect(findings.find(({ text }) => text.includes("pool orders"))).toMatchObject({ level });
});

test("the doctor does not call the commits of an import writes of clients", () => {
  const advice = unconfiguredAdvice({ ...ORDERS, isImported: true }, null, "/vault");
  expect(advice).toMatch(/^it has the rows of an import, and any later writes: get the data with hotspare restore/);
});

test("the doctor advises to repeat an interrupted copy, which nobody can restore", () => {
  const findings = diagnose(renamed({}, { ...ORDERS, isPartial: true }));
  const { mend } = findings.find(({ text }) => text.includes("pool orders")) ?? {};
  expect(mend).toContain("If that command was interrupted, run it again");
  expect(mend).not.toContain("hotspare restore");
});

test("the doctor says that an import may lack what the old pool got afterwards", () => {
  const findings = diagnose(renamed({ isImported: true }, { ...ORDERS, writtenMs: seen.pools[0]!.beganMs! + 17_000 }));
  expect(findings.find(({ text }) => text.includes("pool orders"))).toMatchObject({
    text: expect.stringContaining("pool main was imported before that, and may lack the last writes"),
    mend: expect.stringContaining("hotspare restore --pool orders"),
  });
});

test("the doctor gives no advice to move a folder out of a vault that has no folders", () => {
  for (const [lost, newer] of [
    [ORDERS, "main"],
    [ORDERS, null],
    [{ ...ORDERS, hasData: false }, null],
  ] as const) {
    expect(unconfiguredAdvice(lost, newer, "/vault")).toContain("move the folder pools/orders out of the vault");
    for (const place of [MEMBERS, "s3://bucket/prefix"])
      expect(unconfiguredAdvice(lost, newer, place)).not.toContain("folder");
  }
  const left = diagnose(renamed({}, { ...ORDERS, hasData: false, writes: 0 })).find(({ text }) =>
    text.includes("pool orders"),
  );
  expect(left).toMatchObject({ level: "ok", mend: null });
});

test("the doctor proposes a valid line that serves the old pool beside the new one", () => {
  const advice = unconfiguredAdvice(ORDERS, null, "/vault", "/srv/my shop/app.ts");
  const [, line = ""] = /add the line `(.*)` to every copy/.exec(advice) ?? [];
  const text = `cluster: demo
secret: { file: cluster.key }
vault: { directory: ./vault }
proxies: []
hosts: [{ id: host-a, listen: "127.0.0.1:7100", control: "127.0.0.1:7101", data: ./data }]
pools:
  - { id: main }
  ${line}
`;
  expect(configOf(text).pools.map(({ id }) => id)).toEqual(["main", "orders"]);
  expect(configOf(text).pools[1]?.app).toBe("/srv/my shop/app.ts");
});

test("the doctor does not guess which of two new pools has taken the place of an old one", () => {
  const pools = [seen.pools[0]!, { ...seen.pools[0]!, pool: parsePoolId("shop") }];
  const findings = diagnose(facts({ vault: { ...seen, pools, unconfigured: [ORDERS] } }));
  expect(findings.find(({ text }) => text.includes("pool orders"))).toMatchObject({
    level: "error",
    text: expect.stringMatching(/; the pools main, shop are newer$/),
    mend: expect.stringMatching(
      /^if one of them is only .* hotspare restore --pool <new id> --to new\.db; if they are/,
    ),
  });
});

test("the doctor does not call a pool newer that began with the old one, half an hour before its last write", () => {
  const main = seen.pools[0]!;
  const beganMs = main.beganMs! - 1_800_000;
  const pools = [main, { ...main, pool: parsePoolId("shop"), beganMs: beganMs + 200 }];
  const lost = { ...ORDERS, beganMs, writtenMs: main.beganMs! - 5000 };
  const findings = diagnose(facts({ vault: { ...seen, pools, unconfigured: [lost] } }));
  expect(findings.find(({ text }) => text.includes("pool orders"))?.text).toMatch(/; pool main, .*, is newer$/);
});

test("the doctor proposes a folder for the files of a server, and no entry of an application", () => {
  const advice = unconfiguredAdvice({ ...ORDERS, isServer: true }, null, "/vault");
  expect(advice).toMatch(/--to orders-files, .* with a route that is free$/);
});

test.each([
  [["main"], /--to main\.db.*--to orders-files/],
  [["main", "shop"], /--to new\.db.*--to orders-files/],
])("the doctor proposes a file for the applications %j that have taken the place of a server", (ids, mend) => {
  const pools = ids.map((id) => ({ ...seen.pools[0]!, pool: parsePoolId(id) }));
  const lost = { ...ORDERS, isServer: true as const, beganMs: 0, writtenMs: seen.pools[0]!.beganMs! - 5000 };
  const findings = diagnose(facts({ vault: { ...seen, pools, unconfigured: [lost] } }));
  expect(findings.find(({ text }) => text.includes("pool orders"))?.mend).toMatch(mend);
});

test("pool list tells nobody to forget a pool without data, which the command would refuse", () => {
  expect(unconfiguredAdvice({ ...ORDERS, hasData: false, writes: 0 }, null, MEMBERS)).toMatch(/^nothing, /);
});

test("the doctor does not guess that a newer pool stands for one whose line was deleted", () => {
  const unconfigured = [ORDERS, { ...ORDERS, pool: parsePoolId("blog") }];
  const findings = diagnose(facts({ vault: { ...seen, unconfigured } }));
  const { text: said, mend } = findings.find(({ text }) => text.includes("pool blog"))!;
  expect(said).toMatch(/; pool main is newer, but may stand for another old pool$/);
  expect(mend).toMatch(/; if main is another pool, leave it as it is, and add the former entry of blog /);
  expect(mend).toContain("hotspare restore --pool blog");
});

test.each([
  ["a folder", "/vault", "warning"],
  ["members", MEMBERS, "ok"],
])("the doctor has one line for many removed pools without data in a vault on %s", (_, directory, level) => {
  const { config } = facts();
  const unconfigured = ["one", "two", "three"].map((id) => ({ ...ORDERS, pool: parsePoolId(id), hasData: false }));
  const findings = diagnose(
    facts({ config: { ...config, vault: { ...config.vault, directory } }, vault: { ...seen, unconfigured } }),
  );
  expect(findings.filter(({ text }) => text.includes("no configuration has"))).toMatchObject([
    { level, text: expect.stringMatching(/no client has written: one, two, three$/) },
  ]);
});
