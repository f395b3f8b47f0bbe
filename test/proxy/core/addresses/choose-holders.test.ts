/** Which addresses a proxy may have that hears no other one. */
import { expect, it } from "vitest";
import { allowedAlone, type Solitude } from "../../../../proxy/core/addresses/choose-holders.ts";

const WRITES = { idleMs: 0, isProven: true };
const SEEMS_TO_WRITE = { idleMs: 0, isProven: false };
const LOST_ITS_HOST = { idleMs: 500, isProven: false };
const NO_HOST = { idleMs: 60_000, isProven: false };

it.each<[string, Omit<Solitude, "prospect">, ReturnType<typeof allowedAlone>]>([
  ["a single proxy may have all addresses", { proxies: 1, forMs: 60_000, ...NO_HOST }, "all"],
  [
    "the survivor of two proxies may have all addresses while its host writes",
    { proxies: 2, forMs: 0, ...WRITES },
    "all",
  ],
  [
    "the survivor of two proxies may have all addresses while its host is about to take over",
    { proxies: 2, forMs: 5000, idleMs: 5000, isProven: false },
    "all",
  ],
  [
    "the survivor of two proxies may have no address when no host has taken over, or none can write",
    { proxies: 2, forMs: 11_000, idleMs: 11_000, isProven: false },
    "none",
  ],
  [
    "one proxy of three keeps its own addresses until it knows whether it reaches a host",
    { proxies: 3, forMs: 500, ...WRITES },
    "its own",
  ],
  [
    "one proxy of three keeps its own addresses just after it has lost its host",
    { proxies: 3, forMs: 60_000, ...LOST_ITS_HOST },
    "its own",
  ],
  [
    "one proxy of three takes no address while its host may not have noticed yet that it cannot write",
    { proxies: 3, forMs: 2000, ...SEEMS_TO_WRITE },
    "its own",
  ],
  [
    "one proxy of three may have no address when its host could not write for two seconds",
    { proxies: 3, forMs: 2000, idleMs: 2000, isProven: false },
    "none",
  ],
  [
    "one proxy of three that has just started without a host keeps what it has for a moment",
    { proxies: 3, forMs: 500, ...NO_HOST },
    "its own",
  ],
  [
    "the last proxy of three may have all addresses while its host writes",
    { proxies: 3, forMs: 2000, ...WRITES },
    "all",
  ],
])("%s", (_, solitude, allowed) => {
  expect(allowedAlone({ ...solitude, prospect: "none" })).toBe(allowed);
});
