import { appendFileSync } from "node:fs";
import { join } from "node:path";
import { expect, onTestFinished, test } from "vitest";
import { LocalNodes, type LocalNodesOptions } from "../../../deploy/cli/run/local-nodes.ts";
import type { Config } from "../../../shared/config/settings/config.ts";
import { HandClock } from "../../host/replica/hand-clock.ts";
import { temporaryFolder } from "../../shared/config/example-config.ts";
import { until } from "../../until.ts";

const logs = temporaryFolder();

test("up does not show the error of the former code after it has announced a change", async () => {
  const [clock, shown] = [new HandClock(), [] as string[]];
  const config = { file: "hotspare.yaml", hosts: [{ id: "host-a" }], proxies: [] } as unknown as Config;
  const nodes = new LocalNodes({
    config,
    chosen: config,
    logs,
    program: ["sh", "-c", "exec cat"],
    env: process.env,
    clock,
    // The clock ends before the first look of the watchdog.
    sockets: {} as LocalNodesOptions["sockets"],
    unanswered: () => Promise.resolve([]),
    successors: () => Promise.resolve("ready"),
    haveStandbysNoCode: () => Promise.resolve(false),
    note: (text) => void shown.push(text),
    onSummary: ({ text }) => void shown.push(text),
    isWatched: true,
    failed: () => undefined,
  });
  onTestFinished(() => nodes.stop());
  const fail = (why: string): void => {
    const reason = `Cannot load the application app.ts: ${why}`;
    const line = { level: 50, node: "host-a", pool: "main", reason, msg: "the pool cannot be served here" };
    appendFileSync(join(logs, "host-a.log"), `${JSON.stringify(line)}\n`);
  };
  nodes.start();
  const first = nodes.find("host-a")?.pid;
  nodes.changed("app.ts");
  fail("the former mistake");
  await clock.pass(60);
  await until(() => nodes.find("host-a")?.pid !== first);
  fail("the present mistake");
  await clock.pass(200);
  expect(shown).toEqual([expect.stringContaining("has changed"), expect.stringContaining("the present mistake")]);
});
