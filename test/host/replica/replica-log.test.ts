/** What the log says of a host's fitness. */
import { expect, test } from "vitest";
import { ReplicaLog } from "../../../host/replica/replica-log.ts";
import { silentLog } from "../../../shared/log.ts";
import { PoolScript } from "../core/replica/pool-script.ts";

test("the log calls a host fit again only when its schema entries were tried", () => {
  const lines: string[] = [];
  const log = new ReplicaLog({ ...silentLog, info: (_, text) => void lines.push(text) });
  const fit = new PoolScript().state;
  const unfit = { ...fit, unfit: "table jobs already exists" };
  log.logChange(fit, unfit, false);
  log.logChange(unfit, fit, true);
  expect(lines).toEqual([]);
  log.logChange(fit, fit, false);
  log.logChange(fit, fit, false);
  expect(lines).toEqual(["fit to take over again"]);
});
