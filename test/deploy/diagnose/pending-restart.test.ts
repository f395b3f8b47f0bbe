/** What the doctor says of a node that needs a restart for a change of the file. */
import { expect, test } from "vitest";
import { diagnose } from "../../../deploy/cli/diagnose/findings/diagnose.ts";
import type { DoctorFacts } from "../../../deploy/cli/diagnose/findings/evidence/facts.ts";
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

test.each([
  [true, /^first find out why host-a does not answer, .* Only then: restart host-b/],
  [false, /^restart host-b/],
])("the doctor lets no further host restart for a change while one has not come back (%s)", (isGone, cure) => {
  const changed = host("listen");
  const [first, second] = changed.hosts;
  const gone = { ...first!, report: null, refusal: { cause: "silent", reason: "refused" } } as const;
  const found = diagnose({ ...changed, hosts: [isGone ? gone : first!, second!] });
  expect(found.find(({ text }) => text.startsWith("host-b needs a restart"))?.mend).toMatch(cure);
});
