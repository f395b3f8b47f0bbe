/**
 * Executor threads come and go as often as a pool that cannot open is tried again. Nothing of ended threads may remain.
 */
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, onTestFinished, test } from "vitest";
import { amongPoolsOf } from "../../../host/among-pools/among-pools.ts";
import { ThreadExecutors } from "../../../host/runtime/thread-executors.ts";
import type { ThreadExecutorOptions } from "../../../host/runtime/thread-executor.ts";
import { randomId, type BootId } from "../../../shared/ids.ts";
import { silentLog } from "../../../shared/log.ts";
import { systemRandom } from "../../../shared/random.ts";
import { configOf, EXAMPLE } from "../../shared/config/example-config.ts";
import { HandClock } from "../replica/hand-clock.ts";
import { TestExecutor } from "./test-executor.ts";
import type { MeteredExecutor } from "../../../host/runtime/pool-executor.ts";

interface Opened {
  readonly executors: ThreadExecutors;
  readonly opened: readonly ThreadExecutorOptions[];
  readonly data: string;
  readonly died: readonly unknown[];
  readonly open: () => void;
}

function threadExecutors(): Opened {
  const config = configOf(EXAMPLE);
  const [host] = config.hosts;
  if (host === undefined) throw new Error("the example has hosts");
  const own = { ...host, data: mkdtempSync(join(tmpdir(), "thread-executors-test-")) };
  onTestFinished(() => rmSync(own.data, { recursive: true, force: true }));
  const opened: ThreadExecutorOptions[] = [];
  const died: unknown[] = [];
  const executors = new ThreadExecutors({
    own,
    bootId: randomId<BootId>(systemRandom),
    vaultPlace: "/vault",
    capabilities: { autoReads: "check", needsNotifications: false, pollMs: 0 },
    router: { addRoute: () => undefined, removeRoute: () => undefined },
    client: { send: () => Promise.reject(new Error("nobody is asked")), close: () => undefined },
    readDecisions: () => Promise.resolve(null),
    readStatusFile: () => Promise.resolve(null),
    amongPools: amongPoolsOf(new HandClock()),
    clock: new HandClock(),
    log: silentLog,
    die: (error) => died.push(error),
    open: (options): MeteredExecutor => {
      opened.push(options);
      return Object.assign(new TestExecutor(), { measured: [{ name: `of executor ${opened.length}` }] });
    },
  });
  return { executors, opened, data: own.data, died, open: () => void executors.open(config, () => undefined) };
}

test("the metrics of an executor are shown until it ends, whether it was stopped or ended by itself", () => {
  const { executors, opened, open } = threadExecutors();
  for (let at = 0; at < 3; at += 1) open();
  expect(executors.measured()).toHaveLength(3);
  expect(new Set(opened.map(({ path }) => path)).size).toBe(3);
  opened[1]?.onOver();
  expect(executors.measured()).toEqual([[{ name: "of executor 1" }], [{ name: "of executor 3" }]]);
  executors.close();
});

test("a host whose data folder was deleted ends itself instead of opening threads that cannot listen", () => {
  const { data, died, open } = threadExecutors();
  open();
  open();
  expect(died).toEqual([]);
  rmSync(data, { recursive: true });
  open();
  expect(died).toMatchObject([{ code: "HS_DATA_UNSUITABLE", message: expect.stringContaining(data) }]);
});
