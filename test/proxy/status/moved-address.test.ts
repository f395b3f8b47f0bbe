import { expect, test } from "vitest";
import { addressFindings } from "../../../proxy/status/findings/address-findings.ts";
import type { JudgedView } from "../../../proxy/status/findings/judged-view.ts";

test("an address whose command fails everywhere is not called unreachable, because its route stays", () => {
  const problems = [{ proxy: "proxy-1", reason: "its command failed: it ended with exit code 2" }];
  const nothing = { pool: null, holder: null, claimants: [], doubted: [], able: [], rivals: [] };
  const addresses = [{ ip: "10.0.0.100/32", on: null, problems, ...nothing }];
  const [finding] = addressFindings({ addresses, proxies: [{ id: "proxy-1" }] } as unknown as JudgedView);
  expect(finding).toMatchObject({ tone: "bad", headline: "No proxy can move the address 10.0.0.100/32." });
  for (const text of [finding?.detail, finding?.lines?.[0]?.text])
    expect(text).toContain("still leads to the proxy that had it last");
  expect(JSON.stringify(finding)).not.toContain("do not reach");
});
