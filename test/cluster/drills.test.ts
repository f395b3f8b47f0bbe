/** Drills in real clusters, while clients that never retry write: by command and by schedule, with faults in their way. */
import { appendFileSync } from "node:fs";
import { expect, onTestFinished, test } from "vitest";
import { makeSpaceToken, operatorEntryText } from "../../deploy/cli/init/make-token.ts";
import type { Drill } from "../../shared/formats/drills/drill.ts";
import { WallClocks, whyNoWallClocks } from "../chaos/wall-clocks.ts";
import { chance } from "../deploy/console.ts";
import { WebHook } from "../proxy/notify/web-hook.ts";
import { until } from "../until.ts";
import { startChromium, whyNoBrowser } from "./chromium.ts";
import { askByName } from "./named-request.ts";
import { Nodes, ON_LOOPBACK, type ClusterShape } from "./nodes.ts";
import { documentIds, Writers } from "./writers.ts";

const SPACE = "load";
const SLOWLY = { everyMs: 1000 };
const EVERY_MINUTE = 'drills: { every: "* * * * *" }\n';
/** A busy machine makes no takeover of its own. */
const PATIENT = "health: { interval: 250ms, timeout: 1s, failures: 6, stable: 0 }\n";

async function start(shape: ClusterShape): Promise<Nodes> {
  const nodes = await Nodes.make({ hosts: 3, proxies: 2, ...shape, extra: `${PATIENT}${shape.extra ?? ""}` });
  onTestFinished(({ task }) => nodes.end({ keep: task.result?.state === "fail" }));
  nodes.startAll();
  await safe(nodes);
  return nodes;
}

const safe = (nodes: Nodes): Promise<void> =>
  until(async () => (await nodes.output("drill", "--dry-run", "--json")).includes('"effects"'), SLOWLY);

const drillsOf = async (nodes: Nodes): Promise<readonly Drill[]> =>
  (JSON.parse(await nodes.command("drills", "--json")) as { drills: Drill[] }).drills;

/** Returns what stops the clients, and checks that each write was acknowledged and is there. */
async function write(nodes: Nodes, host = "127.0.0.1"): Promise<() => Promise<void>> {
  expect((await askByName(`${nodes.url()}/spaces/${SPACE}`, { method: "PUT", body: "{}", host }))[0]).toBe(201);
  const writers = new Writers({ url: () => nodes.url(), clients: 2, space: SPACE, host, restMs: 40 });
  onTestFinished(() => writers.stop());
  return async () => {
    await writers.stop();
    expect(writers.failures).toEqual([]);
    const there = await documentIds(nodes.url(), SPACE, host);
    expect(there.toSorted()).toEqual(writers.acknowledged.map(({ id }) => id).toSorted());
  };
}

test("a planned and an unplanned drill move all pools of a host, fail no request, and leave it a standby", async () => {
  const pools = "pools: [{ id: one, routes: [{ host: one.test }] }, { id: two, routes: [{ host: two.test }] }]";
  const nodes = await start({ hosts: 2, extra: `rejoin: manual\n${pools}` });
  const checks = [await write(nodes, "one.test"), await write(nodes, "two.test")];
  const primaries = async (): Promise<unknown> => (await nodes.status()).pools.map(({ primary }) => primary);
  expect(await primaries()).toEqual(["host-a", "host-a"]);

  expect(await nodes.command("drill", "--yes")).toMatch(
    /^Drill 1 \(planned\) passed, with a pause of .* host-a handed 2 of its 2 pools over to host-b\. .* 0 failed\.$/m,
  );
  await safe(nodes);
  const made = JSON.parse(await nodes.command("drill", "--unplanned", "--yes", "--json")) as Drill;
  expect(made.end).toMatchObject({
    outcome: "passed",
    text: "host-b stood still, and host-a took 2 of its 2 pools over",
    pauseMs: expect.any(Number),
    requests: { failed: 0 },
  });
  expect(made.end?.requests?.answered).toBeGreaterThan(0);
  expect(await primaries()).toEqual(["host-a", "host-a"]);
  expect((await nodes.report("host-b"))?.role).toBe("standby");
  // The proxies have found it out by themselves.
  const { fences } = JSON.parse(await nodes.command("history", "--pool", "one", "--json")) as {
    fences: { cause: string }[];
  };
  expect(fences.map(({ cause }) => cause).slice(0, 2)).toEqual([
    expect.stringMatching(/missed|unreachable/),
    expect.stringContaining("drill by"),
  ]);
  expect((await drillsOf(nodes))[0]).toEqual(made);
  for (const check of checks) await check();
  expect(nodes.unexpectedEnds).toEqual([]);
});

test("a host that the proxies do not replace goes on by itself, and the drill has failed", async () => {
  const nodes = await start({ hosts: 2, proxies: 1 });
  const check = await write(nodes);
  const command = nodes.output("drill", "--unplanned", "--yes");
  await until(() => nodes.log("host-a").includes("stands still for a drill"));
  await nodes.signal("host-b", "SIGKILL");
  expect(await command).toContain("Drill 1 (unplanned) failed. no host took pool main over while host-a stood still");
  expect(await nodes.primary()).toBe("host-a");
  await check();
  await expect(nodes.command("drill", "--yes")).rejects.toThrow(
    /69: .*A drill is not safe now: host-b does not answer/,
  );
  expect(await drillsOf(nodes)).toHaveLength(1);
});

test("three proxies make one drill for each time of the schedule, leave one out beside a dead host, and tell people", async () => {
  const hook = await WebHook.open();
  onTestFinished(() => hook.close());
  const nodes = await start({ proxies: 3, extra: `notify: [{ webhook: "http://127.0.0.1:${hook.port}/" }]` });
  const check = await write(nodes);
  appendFileSync(nodes.config, EVERY_MINUTE);
  const told = (): string[] => hook.arrived.map(({ body }) => (JSON.parse(body) as { text: string }).text);
  await until(() => told().length === 1);
  expect(told()[0]).toMatch(/Drill 1 \(planned\) passed, with a pause of \d/);
  const [standby = ""] = /host-.(?= handed)/.exec(told()[0] ?? "") ?? [];
  await nodes.signal(standby, "SIGKILL");
  await until(() => told().length === 2);
  expect(told()[1]).toContain(`Drill 2 (planned) was left out.\nThe reason: ${standby} does not answer`);
  const [second, first, ...others] = await drillsOf(nodes);
  expect([(second?.due?.atMs ?? 0) - (first?.due?.atMs ?? 0), others]).toEqual([60_000, []]);
  expect((await nodes.status()).pools[0]?.epoch).toBe(2);
  expect(await nodes.command("events")).toContain("Drill 1 (planned) passed");
  await check();
});

test.skipIf(whyNoWallClocks() !== null)(
  "a proxy whose clock is years ahead makes no drill, and the other one says why it makes none",
  async () => {
    const clocks = new WallClocks();
    onTestFinished(() => clocks.remove());
    const placement = { ...ON_LOOPBACK, environment: (id: string) => (id === "proxy-1" ? clocks.environment(id) : {}) };
    const nodes = await start({ hosts: 2, placement });
    clocks.move("proxy-1", 3 * 365 * 86_400);
    await until(
      async () => (await nodes.command("drill", "--dry-run").catch(String)).includes("HS_DRILL_UNSAFE"),
      SLOWLY,
    );
    appendFileSync(nodes.config, EVERY_MINUTE);
    await until(() => nodes.log("proxy-1").includes("the drill that is due cannot begin"));
    await until(async () => (await drillsOf(nodes))[0]?.end?.outcome === "left-out", SLOWLY);
    const drills = await drillsOf(nodes);
    expect(new Set(drills.map(({ by }) => by))).toEqual(new Set(["proxy-2"]));
    expect(drills.at(-1)?.end?.text).toContain("the clock of proxy-1 is");
    expect(await nodes.primary("proxy-2")).toBe("host-a");
  },
);

test.skipIf(whyNoBrowser() !== null)("the page makes a drill, and prints the last twelve on one sheet", async () => {
  const kim = makeSpaceToken(chance);
  const nodes = await start({
    hosts: 2,
    proxies: 1,
    extra: `operators:\n  ${operatorEntryText("kim", kim.sha256, "operate")}`,
  });
  for (let count = 0; count < 12; count += 1) {
    await until(
      async () => (await nodes.output("drill", "--yes", "--reason", "<b>audit</b>")).includes("Drill"),
      SLOWLY,
    );
  }
  await safe(nodes);
  const browser = await startChromium();
  onTestFinished(() => browser.close());
  const page = await browser.newPage();
  const site = `http://127.0.0.1:${nodes.proxies.get("proxy-1")?.control}`;
  await page.goto(`${site}/hotspare/operate/drills`);
  await page.fill("input[name=token]", kim.text);
  await page.keyboard.press("Enter");
  await page.getByRole("link", { name: "Drills" }).click();
  await page.getByRole("link", { name: "Make a drill…" }).click();
  await page.getByRole("button", { name: "Continue" }).click();
  await page.getByRole("button", { name: "Make the drill" }).click();
  await page.getByText("Drill 13 (planned) passed").waitFor();
  await page.getByRole("link", { name: "Back" }).click();
  const rows = await page.locator("tbody tr").allInnerTexts();
  expect(rows).toHaveLength(12);
  expect(rows[0]).toContain("kim");
  expect(rows[1]).toContain("<b>audit</b>");
  const printed = await page.pdf({ format: "A4" });
  expect(printed.toString("latin1").match(/\/Type \/Page\b/g)).toHaveLength(1);
});
