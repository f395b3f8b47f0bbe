import { pino } from "pino";
import { expect, test } from "vitest";
import { logEvent } from "../../../proxy/admin/log-event.ts";
import { parseNodeId } from "../../../shared/ids.ts";

test("the log of a proxy has a verdict as a word with its reason, and no reading of the monotonic clock", () => {
  const lines: unknown[] = [];
  const log = pino({ base: null, timestamp: false }, { write: (line: string) => void lines.push(JSON.parse(line)) });
  const verdict = { type: "down", reason: "refused", sinceMs: 73_412 } as const;
  logEvent(log, { type: "verdict", host: parseNodeId("host-a"), from: "up", verdict });
  const fields = { event: "verdict", host: "host-a", from: "up", verdict: "down", reason: "refused" };
  expect(lines).toEqual([{ level: 40, ...fields, msg: expect.stringContaining("host-a") }]);
});
