/** Operators' decisions reach the running configuration and its file; a read-only file delays nothing. */
import { chmodSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterEach, beforeEach, expect, it, onTestFinished } from "vitest";
import { DecisionApplier } from "../../../shared/live-config/decision-applier.ts";
import { loadConfig } from "../../../shared/config/load-config.ts";
import { lockConfig } from "../../../shared/live-config/lock-config.ts";
import { silentLog, type Log } from "../../../shared/log.ts";
import { NO_DECISIONS, type Decisions } from "../../../shared/formats/revisions/decisions.ts";
import { HandClock } from "../../host/replica/hand-clock.ts";
import { until } from "../../until.ts";
import { EXAMPLE } from "../config/example-config.ts";

let folder: string;
let file: string;
let said: string[];
beforeEach(() => {
  folder = mkdtempSync(join(tmpdir(), "hotspare-decided-"));
  file = join(folder, "hotspare.yaml");
  writeFileSync(file, EXAMPLE);
  said = [];
});
afterEach(() => {
  chmodSync(folder, 0o755);
  rmSync(folder, { recursive: true, force: true });
});

const note = (_: object, text: string): void => void said.push(text);
const log: Log = { ...silentLog, info: note, warn: note };
const WRITTEN = "the configuration file contains the operators' decisions now";
const NOT_WRITTEN =
  "cannot write the operators' decisions to the configuration file. They are in force, and the node will try again";
const hostsOf = (text: string): readonly string[] => [...text.matchAll(/id: (host-\w+)/g)].map(([, id = ""]) => id);
const inFile = (): readonly string[] => hostsOf(readFileSync(file, "utf8"));
const without = (node: string, revision = 1): Decisions => ({ ...NO_DECISIONS, revision, removed: [node] });
const [FIRST = "", SECOND = ""] = hostsOf(EXAMPLE);

function node() {
  const clock = new HandClock();
  const decided = new DecisionApplier({ file, env: {}, clock, log });
  onTestFinished(() => decided.stop());
  const config = loadConfig(file, {});
  const runs: string[][] = [];
  const refresh = (): void => void runs.push(decided.effective(config).hosts.map(({ id }) => id));
  /** Lets time pass in steps until the condition holds, because files take real time. */
  const passUntil = (condition: () => boolean, stepMs = 100): Promise<void> =>
    until(async () => {
      await clock.pass(stepMs);
      return condition();
    });
  return { clock, decided, refresh, runs, passUntil };
}

it("a removed node disappears at once from the running configuration, and then from the file", async () => {
  const { clock, decided, refresh, runs, passUntil } = node();
  decided.attach({ refresh });
  decided.onDecisions(without(FIRST));
  await clock.pass(0);
  expect(runs.at(-1)).not.toContain(FIRST);
  await passUntil(() => said.length > 0);
  expect([inFile(), said]).toEqual([hostsOf(EXAMPLE).filter((id) => id !== FIRST), [WRITTEN]]);
});

it("a decision from before the node follows is applied then, and an older one changes nothing", async () => {
  const { decided, refresh, runs, passUntil } = node();
  decided.onDecisions(without(FIRST, 2));
  decided.onDecisions(without(SECOND, 1));
  decided.attach({ refresh });
  await passUntil(() => said.length > 0);
  expect([runs.at(-1)?.includes(FIRST), runs.at(-1)?.includes(SECOND)]).toEqual([false, true]);
  expect([inFile().includes(FIRST), inFile().includes(SECOND)]).toEqual([false, true]);
});

it("a decision that arrives while the file is written is written, too", async () => {
  const { decided, refresh, passUntil } = node();
  decided.attach({ refresh });
  decided.onDecisions(without(FIRST));
  await passUntil(() => said.length > 0);
  decided.onDecisions({ ...NO_DECISIONS, revision: 2, removed: [FIRST, "proxy-1"] });
  await passUntil(() => said.length > 1);
  expect([inFile().includes(FIRST), readFileSync(file, "utf8").includes("proxy-1")]).toEqual([false, false]);
});

it.skipIf(process.getuid?.() === 0)("a decision holds, with a log line, when the file cannot be written", async () => {
  const { decided, refresh, runs, passUntil } = node();
  decided.attach({ refresh });
  chmodSync(folder, 0o555);
  decided.onDecisions(without(FIRST));
  await passUntil(() => said.length > 0);
  expect(runs.at(-1)).not.toContain(FIRST);
  expect(said).toEqual([NOT_WRITTEN.replace("the node will try again", "hotspare doctor says what to write there")]);
});

it("a decision holds, with one log line, while the file is invalid, and is written when it is valid again", async () => {
  const { clock, decided, refresh, runs, passUntil } = node();
  decided.attach({ refresh });
  writeFileSync(file, "hosts: [");
  decided.onDecisions(without(FIRST));
  await passUntil(() => said.length > 0);
  expect(runs.at(-1)).not.toContain(FIRST);
  for (let revision = 2; revision < 5; revision += 1) {
    decided.onDecisions(without(FIRST, revision));
    for (let step = 0; step < 100; step += 1) await clock.pass(1000);
  }
  expect(said).toEqual([NOT_WRITTEN]);
  writeFileSync(file, EXAMPLE);
  await passUntil(() => said.length > 1, 1000);
  expect([inFile().includes(FIRST), said]).toEqual([false, [NOT_WRITTEN, WRITTEN]]);
});

it("a decision is not written while another program is still writing the file", async () => {
  const { decided, refresh, passUntil } = node();
  const begun = `${EXAMPLE}rejoin: manual\n`;
  writeFileSync(file, begun);
  let reads = 0;
  decided.attach({ refresh });
  decided.onDecisions(without(FIRST));
  // The value grows with every check.
  await passUntil(() => {
    if (inFile().includes(FIRST)) writeFileSync(file, `${begun}# ${"x".repeat((reads += 1))}\n`);
    return reads > 100;
  });
  expect([readFileSync(file, "utf8").startsWith(begun), said]).toEqual([true, []]);
  await passUntil(() => said.length > 0, 1000);
  expect([inFile().includes(FIRST), said]).toEqual([false, [WRITTEN]]);
});

it("a stop does not wait for the lock of the file, and no later decision reaches the running configuration", async () => {
  const { clock, decided, refresh, runs, passUntil } = node();
  const lock = await lockConfig(file);
  decided.attach({ refresh });
  decided.onDecisions(without(FIRST));
  let steps = 0;
  await passUntil(() => (steps += 1) > 40);
  const before = runs.length;
  const stopped = decided.stop();
  decided.onDecisions(without(FIRST, 2));
  await clock.pass(1000);
  await stopped;
  expect([runs.length, inFile()]).toEqual([before, hostsOf(EXAMPLE)]);
  await lock.release();
  await until(() => !inFile().includes(FIRST));
});
