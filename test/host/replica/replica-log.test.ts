/** What the log says of a host's fitness, and of a takeover that it gives up. */
import { expect, test } from "vitest";
import { ReplicaLog } from "../../../host/replica/replica-log.ts";
import { refuse } from "../../../host/core/replica/takeover-result.ts";
import type { ReplicaState, TakeoverAttempt } from "../../../host/core/replica/state.ts";
import { silentLog } from "../../../shared/log.ts";
import { PoolScript } from "../core/replica/pool-script.ts";

test("the log calls a host fit again only when its schema entries were tried", () => {
  const lines: string[] = [];
  const log = new ReplicaLog({ ...silentLog, info: (_, text) => void lines.push(text) });
  const fit = new PoolScript().state;
  const unfit = { ...fit, unfit: "table jobs already exists" };
  log.logChange(fit, { state: unfit, effects: [] }, false);
  log.logChange(unfit, { state: fit, effects: [] }, true);
  expect(lines).toEqual([]);
  log.logChange(fit, { state: fit, effects: [] }, false);
  log.logChange(fit, { state: fit, effects: [] }, false);
  expect(lines).toEqual(["fit to take over again"]);
});

test("the log says why a host gives a takeover up", () => {
  const lines: object[] = [];
  const log = new ReplicaLog({ ...silentLog, info: (fields) => void lines.push(fields) });
  const takeover = { tickets: [1] } as unknown as TakeoverAttempt;
  const stage = { type: "listing", call: 1 } as const;
  const before: ReplicaState = { ...new PoolScript().state, phase: { type: "taking-over", takeover, stage } };
  log.logChange(before, refuse(before, takeover, "a listed record has disappeared", 0), false);
  expect(lines).toMatchObject([{ from: "taking-over", to: "standby", reason: "a listed record has disappeared" }]);
});
