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
