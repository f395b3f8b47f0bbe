import * as fc from "fast-check";
import { expect, it } from "vitest";
import { readProxyHeader } from "../../../../proxy/relay/client/proxy-header.ts";
import { version2 } from "./proxy-headers.ts";

const V4 = Buffer.from([1, 2, 3, 4, 10, 0, 0, 1, 0xc3, 0x50, 1, 187]);
const V6 = Buffer.concat([Buffer.from("20010db8000000000000000000000001", "hex"), Buffer.alloc(16), Buffer.alloc(4)]);
const TLS = Buffer.from([0x04, 0, 1, 9, 0x20, 0, 5, 1, 0, 0, 0, 0]);
const NO_TLS = Buffer.from([0x20, 0, 5, 0, 0, 0, 0, 0]);
const client = (address: string, encrypted = false): unknown => ({ type: "read", client: { address, encrypted } });

const HEADERS: readonly (readonly [string, string | Buffer, unknown])[] = [
  ["IPv4", "PROXY TCP4 1.2.3.4 10.0.0.1 50000 443\r\n", client("1.2.3.4")],
  ["IPv6", "PROXY TCP6 2001:DB8::1 ::1 50000 443\r\n", client("2001:db8::1")],
  ["a test of the balancer", "PROXY UNKNOWN\r\n", { type: "read", client: null }],
  ["an unknown client with addresses", "PROXY UNKNOWN ffff::1 ffff::2 1 2\r\n", { type: "read", client: null }],
  ["no address", "PROXY TCP4 me you 1 2\r\n", { type: "invalid" }],
  ["an endless line", `PROXY TCP4 ${"1".repeat(200)}`, { type: "invalid" }],
  ["version 2 with IPv4", version2(0x21, 0x11, V4), client("1.2.3.4")],
  ["version 2 with IPv6", version2(0x21, 0x21, V6), client("2001:db8:0:0:0:0:0:1")],
  ["version 2 of a client with TLS", version2(0x21, 0x11, Buffer.concat([V4, TLS])), client("1.2.3.4", true)],
  ["version 2 of a client without TLS", version2(0x21, 0x11, Buffer.concat([V4, NO_TLS])), client("1.2.3.4")],
  ["version 2 as a test", version2(0x20, 0, Buffer.alloc(0)), { type: "read", client: null }],
  ["version 2 over a Unix socket", version2(0x21, 0x31, Buffer.alloc(216)), { type: "read", client: null }],
  ["version 2 without room for its addresses", version2(0x21, 0x11, Buffer.alloc(4)), { type: "invalid" }],
  ["version 3", version2(0x31, 0x11, V4), { type: "invalid" }],
];

it.each(HEADERS)(
  "the reader of PROXY headers reads %s, wherever it is cut, and nothing after it",
  (_, header, expected) => {
    const bytes = Buffer.from(header);
    const whole = readProxyHeader(Buffer.concat([bytes, Buffer.from("GET / HTTP/1.1\r\n")]));
    expect(whole).toMatchObject(expected as object);
    if (whole.type !== "read") return;
    expect(whole.bytes).toBe(bytes.length);
    for (let length = 0; length < bytes.length; length += 1)
      expect(readProxyHeader(bytes.subarray(0, length))).toEqual({ type: "partial" });
  },
);

it.each([
  "GET / HTTP/1.1\r\n",
  "PROPFIND / HTTP/1.1\r\n",
  "\x16\x03\x01",
  "\r\nGET / HTTP/1.1\r\n",
  "PRI * HTTP/2.0\r\n\r\n",
])("the reader of PROXY headers leaves a connection that begins with %j as it is", (text) => {
  expect(readProxyHeader(Buffer.from(text, "latin1"))).toEqual({ type: "none" });
});

it("the reader of PROXY headers throws no exception for any bytes", async () => {
  const prefix = fc.constantFrom("", "PROXY ", "PROXY TCP4 ", version2(0x21, 0x11, V4).toString("latin1").slice(0, 14));
  await fc.assert(
    fc.property(prefix, fc.uint8Array({ maxLength: 300 }), (start, rest) => {
      expect(readProxyHeader(Buffer.concat([Buffer.from(start, "latin1"), rest])).type).toMatch(/./);
    }),
  );
});
