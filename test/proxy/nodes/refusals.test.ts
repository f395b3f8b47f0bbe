import { expect, it } from "vitest";
import { tlsRefusals } from "../../../proxy/nodes/refusals.ts";
import { parseNodeId } from "../../../shared/ids.ts";
import { HandClock } from "../../host/replica/hand-clock.ts";

const NODE = parseNodeId("host-a");
const EXPIRED = { type: "failed", kind: "rejected", reason: "expired", code: "HS_TLS_REFUSED", details: {} } as const;
const LATE = { type: "failed", kind: "timeout", reason: "late" } as const;

it("a proxy remembers a rejected certificate through handshakes that end too late, but not for ever", async () => {
  const clock = new HandClock();
  const refusals = tlsRefusals(clock);
  refusals.record(NODE, EXPIRED);
  await clock.pass(29_000);
  refusals.record(NODE, LATE);
  expect(refusals.of(NODE)).toBe("expired");
  await clock.pass(1000);
  refusals.record(NODE, LATE);
  expect(refusals.of(NODE)).toBeNull();
});

it("a proxy forgets a rejected certificate when the process of that node has ended", () => {
  const refusals = tlsRefusals(new HandClock());
  refusals.record(NODE, EXPIRED);
  refusals.record(NODE, { type: "failed", kind: "refused", reason: "nobody listens" });
  expect(refusals.of(NODE)).toBeNull();
});
