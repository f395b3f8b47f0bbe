/**
 * A host that is told to stop decides by the current decisions whether to hand its pools over, not by those that it
 * read last.
 */
import { afterEach, beforeEach, expect, test } from "vitest";
import { HANDOVERS } from "../../../host/among-pools/turns.ts";
import { PoolTurns } from "../../../shared/runtime/queues/pool-turns.ts";
import { DecisionLog } from "../../../host/node/decision-log.ts";
import { PoolScheduler } from "../../../host/runtime/pool-scheduler.ts";
import { Operations } from "../../../host/node/host-operations.ts";
import { parseNodeId } from "../../../shared/ids.ts";
import { silentLog } from "../../../shared/log.ts";
import { systemRandom } from "../../../shared/random.ts";
import { RevisionLog } from "../../../shared/formats/revisions/revision-log.ts";
import type { Vault } from "../../../shared/vault/vault.ts";
import { configOf, EXAMPLE } from "../../shared/config/example-config.ts";
import { TestDirectory } from "../../shared/vault/test-vaults.ts";
import { HandClock } from "../replica/hand-clock.ts";
import { TestExecutor } from "../runtime/test-executor.ts";

const clock = new HandClock();
const parts = { clock, random: systemRandom, log: silentLog, self: parseNodeId("host-a") };
let directory: TestDirectory;
let vault: Vault;
let executor: TestExecutor;
let scheduler: PoolScheduler;
let operations: Operations;

beforeEach(() => {
  directory = new TestDirectory();
  vault = directory.open();
});
afterEach(() => {
  operations.stop();
  directory.remove();
});

async function startOn(seen: Vault): Promise<void> {
  executor = new TestExecutor();
  scheduler = new PoolScheduler({
    ...parts,
    turns: new PoolTurns(HANDOVERS, clock),
    config: configOf(EXAMPLE),
    main: executor,
    threadsFor: () => 0,
    openThread: null,
  });
  operations = new Operations({
    ...parts,
    scheduler,
    vault: seen,
    control: { decisions: () => undefined },
    onDecided: () => undefined,
    onSyncFailure: () => expect.unreachable("nothing is wrong"),
    onRemoved: () => undefined,
  });
  await scheduler.open();
}

const leave = (): Promise<void> => scheduler.leave("the host stops", () => operations.refreshInTime());

async function beginMaintenance(): Promise<void> {
  const other = new DecisionLog({
    ...parts,
    self: parseNodeId("host-b"),
    revisions: new RevisionLog(vault),
    vault,
    onSyncFailure: () => undefined,
    onChange: () => undefined,
  });
  const change = { type: "maintenance-on", untilMs: null } as const;
  await other.decide({ base: 0, change, by: "anna", reason: "new switches" });
  other.stop();
}

test("a host that leaves first reads the newest decisions, so that it knows a maintenance that has just begun", async () => {
  await startOn(vault);
  await operations.start();
  await beginMaintenance();
  await leave();
  const calls = executor.calls.filter(({ name }) => ["retire", "decided", "leave"].includes(name));
  expect(calls.map(({ name }) => name)).toEqual(["retire", "decided", "leave"]);
  expect(executor.decisions?.maintenance?.by).toBe("anna");
});

test("a host leaves after a second even if the vault hangs", async () => {
  await startOn(Object.assign(Object.create(vault) as Vault, { list: () => new Promise(() => undefined) }));
  const left = leave();
  await clock.pass(999);
  expect(executor.calls.some(({ name }) => name === "leave")).toBe(false);
  await clock.pass(1);
  await left;
  expect(executor.calls.some(({ name }) => name === "leave")).toBe(true);
});
