/** A helper must not keep an address for longer than the other proxies leave it to its silent proxy. */
import { expect, it } from "vitest";
import {
  grantedSilenceMs,
  silentLimitMs,
  slackMsOf,
  type HolderPeer,
  type HolderRules,
} from "../../../../proxy/core/addresses/holder-state.ts";

it.each([
  { pools: 1, reloads: false, overloaded: false },
  { pools: 1, reloads: true, overloaded: false },
  { pools: 1, reloads: false, overloaded: true },
  { pools: 40, reloads: false, overloaded: false },
  { pools: 300, reloads: true, overloaded: false },
  { pools: 300, reloads: true, overloaded: true },
])("a proxy tells its helper the time for which the others wait for it: %j", ({ pools, ...strain }) => {
  const rules = { pools } as HolderRules;
  const times = { gapMs: 50, slackMs: slackMsOf(rules), heardMs: 60_000, routedMs: 0 };
  const peer = { ...times, isRefused: false, report: { routed: true, ...strain } } as HolderPeer;
  expect(grantedSilenceMs(strain, rules)).toBe(silentLimitMs(peer));
});
