import { expect, test } from "vitest";
import { noSuccessorText } from "../../../deploy/cli/cluster/no-successor.ts";
import { facts } from "../diagnose/example-facts.ts";

test("a rejected certificate does not hide that a standby has an old application", () => {
  const { config, status } = facts();
  const pool = { ...status.pools[0]!, id: "main", primary: "host-a", able: [] };
  const host = { ...status.hosts[0]!, id: "host-b", alarms: ["main: its schema is older"] };
  const certificates = [
    { reason: "tls.data.ca: requests get no new connection to host-b, because it has expired", isRejected: true },
  ];
  expect(noSuccessorText(pool, [host], config, [{ id: "proxy-1", certificates }])).toContain(
    "host-b: its schema is older; a certificate is rejected between it and proxy-1",
  );
});

test("one proxy with an expired certificate does not speak for the others", () => {
  const { config, status } = facts();
  const pool = { ...status.pools[0]!, id: "main", primary: "host-a", able: [] };
  const host = { ...status.hosts[0]!, id: "host-b", alarms: [] };
  const certificates = [
    { reason: "tls.data.ca: requests get no new connection to host-b, because it has expired", isRejected: true },
  ];
  const blind = { id: "proxy-1", certificates };
  expect(noSuccessorText(pool, [host], config, [blind, { id: "proxy-2" }])).toMatch(/^proxy-1 cannot order a failover/);
  expect(noSuccessorText(pool, [host], config, [blind, { ...blind, id: "proxy-2" }])).toMatch(/^no failover is/);
});

test.each([
  ["another", "host-b: it has another configuration than the primary, and has not opened this pool"],
  ["same", "host-b: it is not ready yet"],
])("a standby without the pool and with %s configuration is told as: %s", (configHash, text) => {
  const { config, status } = facts();
  const pool = { ...status.pools[0]!, id: "main", primary: "host-a", able: [] };
  const primary = { ...status.hosts[0]!, id: "host-a", health: "up" as const, alarms: [], configHash: "same" };
  const standby = { ...primary, id: "host-b", roles: { shop: "standby" }, configHash };
  expect(noSuccessorText(pool, [primary, standby], config, [])).toContain(text);
});
