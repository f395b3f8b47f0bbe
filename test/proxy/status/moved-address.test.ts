import { expect, test } from "vitest";
import { addressFindings } from "../../../proxy/status/findings/address-findings.ts";
import { UNDER_SYSTEMD, type JudgedView } from "../../../proxy/status/findings/judged-view.ts";

const problems = [{ proxy: "proxy-1", reason: "its command failed: it ended with exit code 2" }];
const ADDRESS = {
  ip: "10.0.0.100/32",
  on: null,
  problems,
  pool: null,
  claimants: [],
  doubted: [],
  able: [],
  rivals: [],
};

const findings = (holder: string | null, ...others: readonly object[]) => {
  const view = { addresses: [{ ...ADDRESS, holder }], proxies: [{ id: "proxy-1", health: "up" }, ...others] };
  return addressFindings(view as unknown as JudgedView, UNDER_SYSTEMD);
};

test("an address whose command fails everywhere is not called unreachable, because its route stays", () => {
  const [finding] = findings(null);
  expect(finding).toMatchObject({ tone: "bad", headline: "No proxy can move the address 10.0.0.100/32." });
  for (const text of [finding?.detail, finding?.lines?.[0]?.text])
    expect(text).toContain("still leads to the proxy that had it last");
  expect(JSON.stringify(finding)).not.toContain("do not reach");
});

test("a proxy that dies meanwhile is news, because the route may lead to it", () => {
  expect(findings(null, { id: "proxy-2", health: "down" })).toMatchObject([
    {
      tone: "bad",
      headline: "Clients reach nothing at 10.0.0.100/32 if it still leads to proxy-2, which is down.",
      steps: [{ command: "systemctl restart hotspare-proxy@proxy-2" }],
    },
    { headline: "No proxy can move the address 10.0.0.100/32." },
  ]);
});

test("an offline proxy that nobody could relieve of an address must not be stopped", () => {
  const [finding] = findings("proxy-2", { id: "proxy-2", health: "up", offline: "taken offline by ann" });
  expect(finding).toMatchObject({ tone: "warn", headline: "proxy-2 is offline, and still has 10.0.0.100/32." });
});

test("a proxy that gets gossip from another one, but no beats, says that UDP is blocked, unless their keys differ", () => {
  const found = (second: object) => {
    const proxies = [
      { id: "proxy-1", health: "up", configHash: "x", keys: ["old", "new"] },
      { id: "proxy-2", configHash: "x", ...second },
    ];
    const addresses = [{ ...ADDRESS, problems: [], holder: "proxy-1", unheard: [{ by: "proxy-1", of: ["proxy-2"] }] }];
    return addressFindings({ addresses, proxies } as unknown as JudgedView, UNDER_SYSTEMD);
  };
  expect(found({ health: "up" })).toMatchObject([
    { headline: "proxy-1 gets no beats from proxy-2.", steps: [{ order: expect.stringContaining("Allow UDP") }] },
  ]);
  const advice = (...keys: string[]) => found({ health: "up", keys })[0]?.lines?.[0]?.mend;
  expect(advice("new", "old")).toMatch(/^allow UDP/);
  expect(advice("wrong")).toMatch(/^give their machines the same secret/);
  expect(found({ health: "down" })).toEqual([]);
  expect(found({ health: "up", configHash: "without addresses" })).toEqual([]);
});
