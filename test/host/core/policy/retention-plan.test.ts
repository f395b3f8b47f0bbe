import * as fc from "fast-check";
import { describe, expect, test } from "vitest";
import { attest, findDivergentSlot, type StateHashClaim } from "../../../../host/core/policy/attestation.ts";
import {
  mayDelete,
  planRetention,
  type CheckpointFact,
  type RetentionFacts,
} from "../../../../host/core/policy/retention-plan.ts";
import type { NodeId, Sha256 } from "../../../../shared/ids.ts";
import type { JournalRecord } from "../../../../shared/formats/journal/record.ts";
import { slot, type Slot } from "../../../../shared/position.ts";

const hash = (value: number): Sha256 => value.toString(16).padStart(64, "0") as Sha256;

const checkpoint = (at: number, changes: Partial<CheckpointFact> = {}): CheckpointFact => ({
  slot: slot(at),
  stateHash: hash(at),
  firstSeenMs: 0,
  verified: true,
  attested: true,
  ...changes,
});

const plan = (checkpoints: readonly CheckpointFact[], changes: Partial<RetentionFacts> = {}) =>
  planRetention({
    nowMs: 1000,
    cleanDelayMs: 600,
    keep: 2,
    headSlot: slot(100),
    checkpoints,
    divergentSlot: null,
    ...changes,
  });

describe("the retention plan", () => {
  test.each<[string, CheckpointFact[], Partial<RetentionFacts>, number | null]>([
    ["deletes nothing without checkpoints", [], {}, null],
    ["deletes nothing when there is one checkpoint", [checkpoint(50)], {}, null],
    ["deletes everything below the older of two checkpoints", [checkpoint(50), checkpoint(40)], {}, 40],
    [
      "deletes everything below the second of three checkpoints",
      [checkpoint(60), checkpoint(50), checkpoint(40)],
      {},
      50,
    ],
    [
      "deletes everything below the third checkpoint when three are to be kept",
      [checkpoint(60), checkpoint(50), checkpoint(40)],
      { keep: 3 },
      40,
    ],
    ["keeps two checkpoints even if only one is to be kept", [checkpoint(60), checkpoint(50)], { keep: 1 }, 50],
    [
      "deletes nothing when the newer checkpoint is not attested",
      [checkpoint(50, { attested: false }), checkpoint(40)],
      {},
      null,
    ],
    [
      "deletes nothing when the older checkpoint is not verified",
      [checkpoint(50), checkpoint(40, { verified: false })],
      {},
      null,
    ],
    [
      "deletes nothing when the newer checkpoint was first seen too recently",
      [checkpoint(50, { firstSeenMs: 401 }), checkpoint(40)],
      {},
      null,
    ],
    [
      "keeps the two checkpoints before the newest one while that is too recent",
      [checkpoint(60, { firstSeenMs: 900 }), checkpoint(50), checkpoint(40)],
      {},
      40,
    ],
    [
      "does not count an unattested checkpoint between two good ones",
      [checkpoint(60), checkpoint(50, { attested: false }), checkpoint(40)],
      {},
      40,
    ],
    ["counts two checkpoints of one slot as one", [checkpoint(50), checkpoint(50, { stateHash: hash(7) })], {}, null],
    [
      "deletes nothing while the states of hosts differ",
      [checkpoint(50), checkpoint(40)],
      { divergentSlot: slot(45) },
      null,
    ],
    [
      "deletes nothing when a checkpoint lies beyond the own head",
      [checkpoint(50), checkpoint(40)],
      { headSlot: slot(45) },
      null,
    ],
  ])("%s", (_, checkpoints, changes, horizon) => {
    const result = plan(checkpoints, changes);
    expect(result.type === "clean" ? result.horizon : null).toBe(horizon);
  });

  test("lists every checkpoint below the horizon as obsolete, verified or not", () => {
    const result = plan([checkpoint(60), checkpoint(50), checkpoint(40, { verified: false }), checkpoint(30)]);
    expect(result).toMatchObject({
      type: "clean",
      obsolete: [{ slot: 40 }, { slot: 30 }],
      retained: [{ slot: 60 }, { slot: 50 }],
    });
  });
});

const anyCheckpoint = fc.record({
  slot: fc.integer({ min: 1, max: 40 }).map(slot),
  stateHash: fc.integer({ min: 0, max: 3 }).map(hash),
  firstSeenMs: fc.integer({ min: 0, max: 1000 }),
  verified: fc.boolean(),
  attested: fc.boolean(),
});

const anyFacts: fc.Arbitrary<RetentionFacts> = fc.record({
  nowMs: fc.constant(1000),
  cleanDelayMs: fc.integer({ min: 0, max: 1200 }),
  keep: fc.integer({ min: 0, max: 4 }),
  headSlot: fc.integer({ min: 20, max: 40 }).map(slot),
  checkpoints: fc.array(anyCheckpoint, { maxLength: 8 }),
  divergentSlot: fc.option(fc.integer({ min: 1, max: 40 }).map(slot), { freq: 5 }),
});

test("the retention plan always keeps two good checkpoints and all that follows them, one of them old enough", async () => {
  await fc.assert(
    fc.property(anyFacts, (facts) => {
      const result = planRetention(facts);
      if (result.type === "keep") return;
      const { horizon, retained, obsolete } = result;
      expect(facts.divergentSlot).toBeNull();
      expect(new Set(retained.map(({ slot }) => slot)).size).toBeGreaterThanOrEqual(
        Math.max(2, Math.min(2, facts.keep)),
      );
      for (const { slot: at, stateHash } of retained) {
        expect(at).toBeGreaterThanOrEqual(horizon);
        const fact = facts.checkpoints.find(
          (known) => known.slot === at && known.stateHash === stateHash && known.verified && known.attested,
        );
        expect(fact).toBeDefined();
      }
      const newest = facts.checkpoints.filter(
        (known) => known.slot === retained[0]!.slot && known.verified && known.attested,
      );
      expect(newest.some(({ firstSeenMs }) => facts.nowMs - firstSeenMs >= facts.cleanDelayMs)).toBe(true);
      for (const { slot: at } of obsolete) expect(at).toBeLessThan(horizon);
    }),
    { numRuns: 2000 },
  );
});

describe("the deletion of a journal record", () => {
  const record = (kind: string, at: number): JournalRecord => ({ kind, header: { slot: slot(at) } }) as JournalRecord;

  test("never concerns a fence, a format, a record from the horizon on, or a record of the chain", async () => {
    const kinds = fc.constantFrom("batch", "fence", "release", "format");
    const slots = fc.integer({ min: 1, max: 30 });
    await fc.assert(
      fc.property(kinds, slots, slots, fc.array(slots), (kind, at, horizon, chain) => {
        const onChain = new Set<Slot>(chain.map(slot));
        if (!mayDelete(record(kind, at), slot(horizon), onChain)) return;
        expect(["batch", "release"]).toContain(kind);
        expect(at).toBeLessThan(horizon);
        expect(onChain.has(slot(at))).toBe(false);
      }),
    );
  });

  test("is allowed for a batch and a release below the horizon", () => {
    expect(mayDelete(record("batch", 4), slot(5), new Set())).toBe(true);
    expect(mayDelete(record("release", 4), slot(5), new Set())).toBe(true);
  });
});

describe("the attestation of a checkpoint", () => {
  const [a, b, c] = ["host-a", "host-b", "host-c"] as NodeId[];
  const claim = (host: NodeId | undefined, value: number, how: StateHashClaim["how"] = "hashed"): StateHashClaim => ({
    host: host!,
    slot: slot(5),
    hash: hash(value),
    how,
  });
  const id = { slot: slot(5), stateHash: hash(5) };

  test.each<[string, StateHashClaim[], string]>([
    ["is missing without any claim", [], "unattested"],
    ["is missing when only its maker claims its state", [claim(a, 5)], "unattested"],
    ["is missing when only its maker restored it", [claim(a, 5, "restored")], "unattested"],
    ["is given when another host has the same state there", [claim(a, 5), claim(b, 5)], "attested"],
    ["is given when another host restored it", [claim(b, 5, "restored")], "attested"],
    [
      "is missing when another host restored a different checkpoint of that slot",
      [claim(b, 6, "restored")],
      "unattested",
    ],
    ["is contradicted when one host agrees and another does not", [claim(b, 5), claim(c, 6)], "contradicted"],
    ["is contradicted when its own maker found another state there", [claim(b, 5), claim(a, 6)], "contradicted"],
  ])("%s", (_, claims, expected) => {
    expect(attest(id, a!, claims).type).toBe(expected);
  });

  test("finds a divergent slot only where two hosts have different states at the same slot", () => {
    expect(findDivergentSlot([claim(a, 5), claim(b, 5), claim(c, 6)])).toBe(5);
    expect(findDivergentSlot([claim(a, 5), { ...claim(b, 6), slot: slot(7) }])).toBeNull();
  });
});
