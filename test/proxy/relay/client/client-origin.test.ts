import * as fc from "fast-check";
import { describe, expect, it } from "vitest";
import { NO_CLAIMS, type ForwardingClaims } from "../../../../proxy/http1/forwarding-claims.ts";
import { findOrigin, plainAddress } from "../../../../proxy/relay/client/client-origin.ts";

const BALANCER = "10.0.0.9";
const LAST = { address: BALANCER, proto: "http", host: "inner" } as const;
const originOf = (claims: Partial<ForwardingClaims>): ReturnType<typeof findOrigin> =>
  findOrigin({ ...NO_CLAIMS, ...claims }, LAST, (address) => address.startsWith("10."));

describe("the origin of a request behind trusted proxies", () => {
  it.each<[string, Partial<ForwardingClaims>, readonly string[], string, string]>([
    ["is the nearest proxy when they name nothing", {}, [BALANCER], "http", "inner"],
    [
      "has the address, protocol and host that they name",
      { addresses: "1.2.3.4", protocols: "https", hosts: "shop.example" },
      ["1.2.3.4", BALANCER],
      "https",
      "shop.example",
    ],
    [
      "has the protocol and host that they name without an address",
      { protocols: "https", hosts: "a:8443" },
      [BALANCER],
      "https",
      "a:8443",
    ],
    [
      "has the addresses of all when one is behind the other",
      { addresses: "1.2.3.4, 10.0.0.1", protocols: "https, http" },
      ["1.2.3.4", "10.0.0.1", BALANCER],
      "https",
      "inner",
    ],
    [
      "ignores an address that the client has invented",
      { addresses: "6.6.6.6, 1.2.3.4" },
      ["1.2.3.4", BALANCER],
      "http",
      "inner",
    ],
    [
      "ignores an address that the client has invented, together with its protocol",
      { addresses: "10.6.6.6, 1.2.3.4", protocols: "https, http" },
      ["1.2.3.4", BALANCER],
      "http",
      "inner",
    ],
    [
      "is the nearest proxy when they hide the client",
      { addresses: "1.2.3.4, unknown", protocols: "https" },
      [BALANCER],
      "https",
      "inner",
    ],
    [
      "is read from the standard header",
      { forwarded: 'For="[2001:DB8::1]:4711";proto=https;host="shop.example:443", for=10.0.0.1;by=10.0.0.2' },
      ["2001:db8::1", "10.0.0.1", BALANCER],
      "https",
      "shop.example:443",
    ],
    [
      "is read from the older headers first, because the standard one may be the client's",
      { addresses: "1.2.3.4", forwarded: "for=6.6.6.6;proto=https" },
      ["1.2.3.4", BALANCER],
      "http",
      "inner",
    ],
    ["ignores an invalid header", { forwarded: "for=1.2.3.4 and more" }, [BALANCER], "http", "inner"],
    ["ignores an invalid protocol and host", { protocols: "ftp", hosts: 'a"b' }, [BALANCER], "http", "inner"],
  ])("%s", (_, claims, addresses, proto, host) => {
    expect(originOf(claims)).toEqual({ addresses, proto, host });
  });

  it("always has an address that a trusted proxy has seen, whatever the client invents", async () => {
    const text = fc.oneof(fc.string({ maxLength: 60 }), fc.constantFrom("for=", "10.0.0.1", '"', ",", ";", "unknown"));
    const invented = fc.array(text, { maxLength: 8 }).map((parts) => parts.join(""));
    await fc.assert(
      fc.property(invented, (before) => {
        expect(originOf({ addresses: `${before}, 1.2.3.4` }).addresses).toEqual(["1.2.3.4", BALANCER]);
        expect(originOf({ forwarded: before }).addresses.at(-1)).toBe(BALANCER);
      }),
    );
  });
});

it.each([
  ["1.2.3.4", "1.2.3.4"],
  ["1.2.3.4:50123", "1.2.3.4"],
  ["::ffff:1.2.3.4", "1.2.3.4"],
  ["2001:DB8::1", "2001:db8::1"],
  ["[2001:db8::1]", "2001:db8::1"],
  ["[2001:db8::1]:443", "2001:db8::1"],
  ["fe80::1%eth0", "fe80::1"],
  ["unknown", null],
  ["_hidden", null],
  ["1.2.3", null],
  ["", null],
])('the client address in the header value "%s" is %s', (text, address) => {
  expect(plainAddress(text)).toBe(address);
});
