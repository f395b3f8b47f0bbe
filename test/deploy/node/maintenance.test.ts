/** `hotspare maintenance`: begin, end and output. The nodes are fakes; test/cluster checks that no host takes over. */
import { afterEach, beforeEach, expect, test } from "vitest";
import { systemClock } from "../../../shared/system-clock.ts";
import { until } from "../../until.ts";
import { temporaryFolder } from "../../shared/config/example-config.ts";
import { FakeNodes } from "../fake-nodes.ts";

const folder = temporaryFolder();
let nodes: FakeNodes;
beforeEach(async () => (nodes = await FakeNodes.start(folder)));
afterEach(() => nodes.stop());

const maintenance = (...args: string[]) => nodes.run(["maintenance", ...args]);
const untilMs = (): number => nodes.decisions.maintenance?.untilMs ?? 0;

test("maintenance on records the operator, the reason and the end", async () => {
  const beganMs = Date.now();
  const shown = await maintenance("on", "--reason", "new switches", "--for", "2h");
  expect(shown.code).toBe(0);
  expect(shown.out).toMatch(/^maintenance by anna since .*, until .*: new switches$/);
  expect(nodes.decisions.maintenance).toMatchObject({ by: "anna", reason: "new switches" });
  expect(untilMs() - beganMs).toBeGreaterThanOrEqual(2 * 3_600_000);
  expect((await maintenance()).out).toBe(shown.out);
});

test("maintenance on and off wait until the proxies know the decision, and name one that does not", async () => {
  nodes.behind.set("proxy-1", 1);
  setTimeout(() => nodes.behind.clear(), 200);
  const begun = await maintenance("on", "--reason", "new switches");
  expect(nodes.behind.size).toBe(0);
  expect(begun.err).toBe("");
  nodes.behind.set("proxy-1", 1);
  const ended = await maintenance("off");
  expect(ended).toMatchObject({ code: 0, out: "no maintenance" });
  expect(ended.err).toContain("proxy-1 does not know the decision yet");
});

test("maintenance on names a silent proxy, and does not wait for it", async () => {
  await nodes.kill("proxy-1");
  const { code, err } = await maintenance("on", "--reason", "new switches");
  expect([code, err]).toEqual([
    0,
    expect.stringContaining("proxy-1 does not answer, so it is unknown whether it knows the decision: "),
  ]);
});

test("a maintenance ends after an hour by default, and another one replaces it", async () => {
  const beganMs = Date.now();
  await maintenance("on", "--reason", "new switches");
  expect(untilMs() - beganMs).toBeLessThan(3_700_000);
  const { out } = await maintenance("on", "--reason", "it takes longer", "--for", "1d", "--json");
  expect(JSON.parse(out)).toMatchObject({
    revision: 2,
    maintenance: { reason: "it takes longer", untilMs: untilMs() },
  });
});

test("maintenance off succeeds when it is repeated, and without a maintenance", async () => {
  expect((await maintenance("off")).out).toBe("no maintenance");
  await maintenance("on", "--reason", "new switches");
  expect((await maintenance("off")).out).toBe("no maintenance");
  expect(JSON.parse((await maintenance("off", "--json")).out)).toEqual({ maintenance: null, revision: 2 });
});

test("maintenance shows none after its end", async () => {
  nodes.decisions = { ...nodes.decisions, maintenance: { by: "anna", atMs: 1, reason: "x", untilMs: 2 } };
  expect((await maintenance()).out).toBe("no maintenance");
});

test.each([
  ["no reason", ["on"]],
  ["an empty reason", ["on", "--reason", " "]],
  ["a span without a unit", ["on", "--reason", "x", "--for", "2"]],
  ["no span", ["on", "--reason", "x", "--for", "0"]],
  ["a word that is none of its own", ["begin"]],
])("maintenance rejects %s as misuse, and writes nothing", async (_, args) => {
  expect(await maintenance(...args)).toMatchObject({ code: 64 });
  expect(nodes.toldOf("decide")).toEqual([]);
});

test("maintenance fails if no host answers", async () => {
  for (const host of ["host-a", "host-b", "host-c"]) await nodes.kill(host);
  expect(await maintenance()).toMatchObject({ code: 69, err: expect.stringContaining("HS_UNREACHABLE") });
});

test("maintenance on blames the vault for which hosts wait, and says that it may still take effect", async () => {
  const vault = Promise.withResolvers<void>();
  nodes.vault = vault.promise;
  // Only the limit of a decision is that long.
  const after: typeof systemClock.after = (delayMs, run) => systemClock.after(delayMs > 14_000 ? 300 : delayMs, run);
  const { code, err } = await nodes.run(["maintenance", "on", "--reason", "x"], undefined, { ...systemClock, after });
  expect([code, err]).toEqual([
    69,
    expect.stringMatching(/answered at first, but .* waits for the vault.* may still take effect/),
  ]);
  vault.resolve();
  await until(() => nodes.decisions.maintenance !== null);
});

test("maintenance on says that it may have taken effect if the only host dies before its answer", async () => {
  await Promise.all([nodes.kill("host-b"), nodes.kill("host-c")]);
  nodes.decided = () => void nodes.kill("host-a");
  const { code, err } = await maintenance("on", "--reason", "x");
  expect([code, err]).toEqual([69, expect.stringContaining("host-a may have written the decision first")]);
  expect(nodes.decisions.maintenance).not.toBeNull();
});
