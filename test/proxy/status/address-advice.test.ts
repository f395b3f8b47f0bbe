/** Each reason for which a machine cannot have a floating address has its own remedy. */
import { expect, it } from "vitest";
import { addressAdvice } from "../../../proxy/status/address-advice.ts";
import { problemOf } from "../../../proxy/status/address-status.ts";

const IP = "10.0.0.100";

/** Returns the advice for a state in the words of the helper. */
function adviceOn(state: string | undefined, on: string | null = "eth0"): string {
  const reason = problemOf(new Map(state === undefined ? [] : [[IP, state]]), IP, on);
  if (reason === null) throw new Error(`${state} is no problem`);
  return addressAdvice({ ip: `${IP}/24`, on, proxy: "proxy-2", reason });
}

it.each([
  ["a silent helper", "silent", "systemctl restart hotspare-addresses@proxy-2"],
  ["a missing interface", "absent", "name an interface for 10.0.0.100/24 that each proxy's machine has"],
  ["an interface without a connection", "down", "ip link set eth0 up"],
  ["an address of the machine itself", "owned", "remove 10.0.0.100 from the network configuration of that machine"],
  ["a duplicate", "taken:02-00-00-00-00-01", "remove 10.0.0.100 from the machine with that hardware address"],
  ["a system that refuses", "failed:Operation not permitted", "CAP_NET_ADMIN"],
  ["a proxy that is cut off", "alone", "the network between that machine and the other nodes"],
  ["a link that leads nowhere", "isolated", "the VLAN"],
  ["a lease that has ended", "failed:eth0 has lost its own address in this network", "DHCP"],
  ["a proxy that has just started", undefined, "again in a few seconds"],
])("the status has advice on a floating address for %s", (_, state, advice) =>
  expect(adviceOn(state)).toContain(advice),
);

it("the status has advice on a floating address for a command that fails", () =>
  expect(adviceOn("failed:exit code 1\nno such route", null)).toMatch(
    /with the arguments try 10\.0\.0\.100 proxy-2.*under the unit of the proxy/,
  ));

it("the status refers to the other machine for a problem that only a newer version knows", () => {
  const problem = { ip: `${IP}/24`, on: "eth0", proxy: "proxy-2", reason: "something new" };
  expect(addressAdvice(problem)).toBe("run hotspare doctor on the machine of proxy-2, which knows more");
});
