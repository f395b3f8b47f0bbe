/** Observations of proxies for tests: an origin creates each of its versions once. */
import * as fc from "fast-check";
import { parseNodeId, type NodeId } from "../../../shared/ids.ts";
import type { Observation } from "../../../shared/wire/messages.ts";
import type { ObservationContent } from "../../../proxy/core/gossip/observation.ts";
import { hex } from "../fake-host.ts";

export const ORIGINS: readonly NodeId[] = ["proxy-1", "proxy-2", "proxy-3"].map(parseNodeId);

export const content = (more: Partial<ObservationContent> = {}): ObservationContent => ({
  hosts: [],
  pools: [],
  clocks: [],
  quarantined: null,
  program: "1",
  configHash: "c",
  keys: [],
  ...more,
});

/** Derives the contents from the version, because only the origin creates it, and only once. */
export function account(origin: NodeId, life: number, version: number, more: Partial<Observation> = {}): Observation {
  const told = content({ program: `${origin} ${life} ${version}` });
  return { origin, incarnation: Math.ceil(life / 2), bootId: hex(life), version, beat: 0, content: told, ...more };
}

/** Returns random observations of `origin`; some are forgotten. */
export const accounts = (origin: NodeId): fc.Arbitrary<Observation> =>
  fc
    .record({
      life: fc.integer({ min: 1, max: 4 }),
      version: fc.integer({ min: 0, max: 4 }),
      beat: fc.integer({ min: 0, max: 4 }),
      forgotten: fc.boolean(),
    })
    .map(({ life, version, beat, forgotten }) =>
      account(origin, life, version, { beat, ...(forgotten ? { content: null } : {}) }),
    );
