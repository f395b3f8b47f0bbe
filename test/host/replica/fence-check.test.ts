import { beforeEach, describe, expect, test } from "vitest";
import { HotspareError } from "../../../shared/errors.ts";
import { encodeRecord } from "../../../shared/formats/journal/record-codec.ts";
import type { FenceRef, EncodedRecord } from "../../../shared/formats/journal/record.ts";
import { slot, type Slot } from "../../../shared/position.ts";
import { parsePoolId } from "../../../shared/ids.ts";
import type { RecordLookup } from "../../../host/core/replica/publish-record.ts";
import { LeadershipCheck, type PublishedPosition } from "../../../host/replica/fence-check.ts";
import { Chain } from "../../shared/formats/journal/records.ts";

const chain = new Chain();
chain.fence("host-a");
const own = [chain.batch(), chain.batch(), chain.batch()] as const;
const fence = chain.head?.fence as FenceRef;
const successor = new Chain(chain.origin);
for (let epoch = 0; epoch < 2; epoch += 1) successor.fence("host-b");
const ownFence = chain.records[0] as EncodedRecord;
const foreignFence = successor.records[1] as EncodedRecord;

const record = (sealed: EncodedRecord): RecordLookup => ({ type: "record", sealed });
const ABSENT: RecordLookup = { type: "absent" };

/** A primary whose last published slot is 2, and the contents of the vault. */
class Bench {
  position: PublishedPosition | null = { fence, head: slot(2), inFlight: null };
  readonly looked: Slot[] = [];
  barriers = 0;
  readonly slots = new Map<number, RecordLookup>([[1, { type: "record", sealed: ownFence }]]);
  /** Results of the next reads, regardless of the vault. */
  readonly next: RecordLookup[] = [];
  /** Reads of the vault wait for this promise. */
  gate: Promise<void> = Promise.resolve();
  barrier: () => Promise<void> = () => Promise.resolve();

  proof(mode: "check" | "barrier" = "check", inBucket = false): LeadershipCheck {
    return new LeadershipCheck(parsePoolId("main"), mode, {
      position: () => this.position,
      find: async (at) => {
        this.looked.push(at);
        await this.gate;
        return this.next.shift() ?? this.slots.get(at) ?? ABSENT;
      },
      barrier: () => {
        this.barriers += 1;
        return this.barrier();
      },
      inBucket,
    });
  }
}

let bench: Bench;
beforeEach(() => {
  bench = new Bench();
});
const notPrimary = { code: "HS_NOT_PRIMARY" };

describe("a primary that proves its leadership by a check", () => {
  test("succeeds when the slot after its head is empty and its own fence is still there", async () => {
    await bench.proof().confirm();
    expect(bench.looked).toEqual([3, 1]);
  });

  test("reads both at once in a bucket, which cannot be unmounted, and needs both to be right", async () => {
    const gate = Promise.withResolvers<void>();
    bench.gate = gate.promise;
    const proven = bench.proof("check", true).confirm();
    expect(bench.looked).toEqual([3, 1]);
    gate.resolve();
    await proven;
    bench.slots.set(1, ABSENT);
    await expect(bench.proof("check", true).confirm()).rejects.toMatchObject({ code: "HS_VAULT_IO" });
  });

  test("succeeds by its last record if the vault has lost its fence", async () => {
    bench.slots.set(1, ABSENT).set(2, record(own[0]));
    await expect(bench.proof().confirm()).resolves.toBeUndefined();
  });

  test("fails if the share was away for the first two looks, and hid the fence of another host", async () => {
    bench.slots.set(2, record(own[0])).set(3, record(foreignFence));
    bench.next.push(ABSENT, ABSENT);
    await expect(bench.proof().confirm()).rejects.toMatchObject({ code: "HS_VAULT_IO" });
  });

  test("fails when the next slot has the fence of another host", async () => {
    bench.slots.set(3, record(foreignFence));
    await expect(bench.proof().confirm()).rejects.toMatchObject(notPrimary);
  });

  test.each([
    ["is under way", { fence, head: slot(2), inFlight: own[1] }],
    ["is published", { fence, head: slot(3), inFlight: null }],
  ])("succeeds when the next slot has its own new record, which %s", async (_, position) => {
    bench.slots.set(3, record(own[1]));
    const proven = bench.proof().confirm();
    bench.position = position;
    await proven;
  });

  test("fails when the next slot has a record of its own term that it did not put, as from a copy of its machine", async () => {
    bench.slots.set(3, record(own[1]));
    await expect(bench.proof().confirm()).rejects.toMatchObject(notPrimary);
  });

  test.each([
    ["damaged", { type: "invalid", reason: "test" }],
    ["of a newer format", { type: "newer", version: 2 }],
  ] as const)("fails when the next slot has something %s", async (_, found) => {
    bench.slots.set(3, found);
    await expect(bench.proof().confirm()).rejects.toMatchObject(notPrimary);
  });

  test("proves nothing when the next slot cannot be read", async () => {
    bench.slots.set(3, { type: "unreadable", reason: "EIO" });
    await expect(bench.proof().confirm()).rejects.toMatchObject({ code: "HS_VAULT_IO" });
  });

  test.each([
    ["is absent, as in an empty folder", ABSENT, "HS_VAULT_IO"],
    ["cannot be read", { type: "unreadable", reason: "EIO" }, "HS_VAULT_IO"],
    ["is another one, as in another vault", record(foreignFence), "HS_NOT_PRIMARY"],
  ] as const)("fails when the next slot is empty but its own fence %s", async (_, found, code) => {
    bench.slots.set(1, found);
    await expect(bench.proof().confirm()).rejects.toMatchObject({ code });
  });

  test("fails without a read when it does not serve", async () => {
    bench.position = null;
    await expect(bench.proof().confirm()).rejects.toMatchObject(notPrimary);
    expect(bench.looked).toEqual([]);
  });

  test("fails when it is deposed between the read and the answer", async () => {
    const gate = Promise.withResolvers<void>();
    bench.gate = gate.promise;
    const read = bench.proof().confirm();
    bench.position = null;
    gate.resolve();
    await expect(read).rejects.toMatchObject(notPrimary);
  });

  test("fails when it is deposed and becomes primary again during the read", async () => {
    const gate = Promise.withResolvers<void>();
    bench.gate = gate.promise;
    const read = bench.proof().confirm();
    bench.position = { fence: { ...fence, id: "9".repeat(32) as FenceRef["id"] }, head: slot(9), inFlight: null };
    gate.resolve();
    await expect(read).rejects.toMatchObject(notPrimary);
  });
});

describe("a primary that proves its leadership while a put has no outcome yet", () => {
  beforeEach(() => {
    bench.position = { fence, head: slot(2), inFlight: own[1] };
  });

  test("succeeds when the slot of that put and the next one are empty", async () => {
    await bench.proof().confirm();
    expect(bench.looked).toEqual([3, 4, 1]);
  });

  test("succeeds when the slot has its own record", async () => {
    bench.slots.set(3, record(own[1]));
    await bench.proof().confirm();
  });

  test("fails when the slot has another record of its own term, as from a copy of its machine", async () => {
    const { header } = own[1].record;
    const twin = encodeRecord({ kind: "batch", header: { ...header, logTimeMs: 99 }, operations: [] });
    bench.slots.set(3, record(twin));
    await expect(bench.proof().confirm()).rejects.toMatchObject(notPrimary);
  });

  test("fails when the slot has the fence of another host", async () => {
    bench.slots.set(3, record(foreignFence));
    await expect(bench.proof().confirm()).rejects.toMatchObject(notPrimary);
  });

  test("fails when the slot has its own record and the next one the fence of another host", async () => {
    bench.slots.set(3, record(own[1]));
    bench.slots.set(4, record(foreignFence));
    await expect(bench.proof().confirm()).rejects.toMatchObject(notPrimary);
  });

  test.each([3, 4])("proves nothing when slot %i cannot be read", async (at) => {
    bench.slots.set(at, { type: "unreadable", reason: "EIO" });
    await expect(bench.proof().confirm()).rejects.toMatchObject({ code: "HS_VAULT_IO" });
  });
});

describe("a proof of leadership for several reads", () => {
  test("serves all that wait when it begins, and later reads get the next one", async () => {
    const gate = Promise.withResolvers<void>();
    bench.gate = gate.promise;
    const proof = bench.proof();
    const order: string[] = [];
    const reader = (name: string): Promise<void> => proof.confirm().then(() => void order.push(name));
    const first = reader("first");
    const later = [reader("second"), reader("third"), reader("fourth")];
    expect(bench.looked).toEqual([3]);
    // A change between the first check and the next one counts only for the later readers.
    gate.resolve();
    await first;
    expect(order).toEqual(["first"]);
    await Promise.all(later);
    expect(bench.looked).toEqual([3, 1, 3, 1]);
  });

  test("finds a fence that appeared during the previous proof", async () => {
    const gate = Promise.withResolvers<void>();
    bench.gate = gate.promise;
    bench.slots.set(3, ABSENT);
    const proof = bench.proof();
    const first = proof.confirm();
    const second = proof.confirm();
    second.catch(() => undefined);
    gate.resolve();
    await first;
    bench.slots.set(3, record(foreignFence));
    await expect(second).rejects.toMatchObject(notPrimary);
  });

  test("does not fail because the previous one failed", async () => {
    const proof = bench.proof();
    bench.next.push({ type: "unreadable", reason: "EIO" });
    const first = proof.confirm();
    const second = proof.confirm();
    await expect(first).rejects.toMatchObject({ code: "HS_VAULT_IO" });
    await second;
    await proof.confirm();
  });
});

describe("a proof of leadership by a barrier", () => {
  test("publishes one empty batch for all reads that wait", async () => {
    const published = Promise.withResolvers<void>();
    bench.barrier = () => published.promise;
    const proof = bench.proof("barrier");
    const readers = [proof.confirm(), proof.confirm(), proof.confirm()];
    expect(bench.barriers).toBe(1);
    published.resolve();
    await Promise.all(readers);
    expect(bench.barriers).toBe(2);
    expect(bench.looked).toEqual([]);
  });

  test("fails when that batch is void", async () => {
    bench.barrier = () => Promise.reject(new HotspareError("HS_NOT_APPLIED"));
    await expect(bench.proof("barrier").confirm()).rejects.toMatchObject({ code: "HS_NOT_APPLIED" });
  });
});
