/** A floating address on an interface of another network is found by the doctor. */
import { expect, it } from "vitest";
import { addressFindings } from "../../../deploy/cli/diagnose/findings/address-findings.ts";
import { betterInterfaces, ownAddresses } from "../../../deploy/cli/diagnose/findings/evidence/address-network.ts";
import { facts } from "./example-facts.ts";

const OWN = [
  { on: "lo", cidr: "127.0.0.1/8" },
  { on: "eth0", cidr: "10.0.0.1/24" },
  { on: "eth0", cidr: "fd00:77::1/64" },
  { on: "eth1", cidr: "192.168.7.1/24" },
  { on: "eth1", cidr: "10.0.0.100/32" },
];

it.each([
  ["10.0.0.100/24", "eth0", []],
  ["10.0.0.100/24", "eth1", ["eth0"]],
  ["10.0.0.100/24", "eth7", ["eth0"]],
  ["fd00:77::100/64", "eth1", ["eth0"]],
  ["203.0.113.5/24", "eth1", []],
] as const)("the doctor finds for %s on %s these better interfaces: %j", (ip, on, better) =>
  expect(betterInterfaces(ip, on, OWN)).toEqual(better),
);

it("the doctor names the interface, on a machine with a proxy", () => {
  const found = (own: readonly string[]) =>
    addressFindings(
      facts({
        config: { ...facts().config, addresses: [{ ip: "10.0.0.100/24", on: "eth1", move: null }] },
        own: new Set(own),
      }),
      { hasProgram: () => true, addresses: () => OWN },
    );
  expect(found(["proxy-1"])).toMatchObject([{ level: "warning", mend: expect.stringContaining("on: eth0") }]);
  expect(found(["host-a"])).toEqual([]);
});

it("the addresses of this machine include that of loopback", () =>
  expect(ownAddresses().map(({ on }) => on)).toContain("lo"));
