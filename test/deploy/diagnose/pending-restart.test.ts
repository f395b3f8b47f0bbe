/** What the doctor says of a node whose `listen` was changed in the file, before its restart. */
import { expect, test } from "vitest";
import { diagnose } from "../../../deploy/cli/diagnose/findings/diagnose.ts";
import type { DoctorFacts } from "../../../deploy/cli/diagnose/findings/facts.ts";
import { facts, report, withStandby } from "./example-facts.ts";

const { status, proxies } = facts();

const host = (key: string): DoctorFacts =>
  withStandby({ unreached: "refused", report: report({ pendingRestart: [`hosts[host-b].${key}`] }) });

const proxy = (key: string): DoctorFacts =>
  facts({
    proxies: [proxies[0]!, { ...proxies[1]!, unreached: "refused" }],
    status: {
      ...status,
      proxies: [status.proxies[0]!, { ...status.proxies[1]!, pendingRestart: [`proxies[proxy-2].${key}`] }],
    },
  });

const cures = (of: DoctorFacts): string =>
  diagnose(of)
    .map(({ mend }) => mend)
    .join("\n");

test.each([
  ["host-b", host],
  ["proxy-2", proxy],
])("the doctor asks for a restart of %s, and suspects a firewall only if another key has changed", (id, changed) => {
  expect(cures(changed("listen"))).toContain(`restart ${id}`);
  expect(cures(changed("listen"))).not.toContain("blocks the port");
  expect(cures(changed("data"))).toContain("blocks the port");
});
