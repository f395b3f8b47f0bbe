/** What the doctor says of the Node.js of each host during an upgrade. */
import { expect, test } from "vitest";
import { diagnose } from "../../../deploy/cli/diagnose/findings/diagnose.ts";
import { report, withStandby } from "./example-facts.ts";

const curesFor = (version: string, node: string): string =>
  diagnose(withStandby({ report: report({ version, node }) }))
    .map(({ mend }) => mend)
    .join("\n");

test("the doctor names a host of 0.1.0 on Node.js 26", () => {
  expect(curesFor("0.1.0", "26.15.1")).toContain("put Node.js 24 back");
  expect(curesFor("0.1.0", "24.21.0")).not.toContain("put Node.js 24 back");
});

test("the doctor asks for the same Node.js only if the programs are the same", () => {
  expect(curesFor("0.1.0", "24.20.0")).toContain("together with the program");
  expect(curesFor("0.3.0", "26.16.0")).toContain("use the same one on all hosts");
});
