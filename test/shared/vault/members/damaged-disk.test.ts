import { expect, test, vi } from "vitest";
import type { NodeId } from "../../../../shared/ids.ts";
import { systemRandom } from "../../../../shared/random.ts";
import { systemClock } from "../../../../shared/system-clock.ts";
import type { MemberRequest } from "../../../../shared/vault/members/member-calls.ts";
import { Member, type Reply } from "../../../../shared/vault/members/member.ts";
import { FAST } from "../../../../shared/vault/members/register.ts";
import { DamagedLog } from "../../../../shared/vault/members/segment-log.ts";
import { VoteStore } from "../../../../shared/vault/members/vote-store.ts";
import { MemoryDisk, type DiskFile, type DiskNode } from "../memory/memory-disk.ts";
import { MemoryIo } from "../memory/memory-io.ts";

const NAMES = Array.from({ length: 30 }, (_, at) => `pools/main/${at}`);
const WIDTH = 64;
const valueOf = (at: number): string => String(at).padStart(16, "0");
const bodyOf = (at: number): Buffer => Buffer.alloc(300, `the record ${at} `);

const NO_BYTES: Buffer = Buffer.alloc(0);

const open = (disk: MemoryDisk): Member => {
  const io = new MemoryIo(disk, () => undefined);
  return new Member({ folder: "", io, random: systemRandom, clock: systemClock, reserveBytes: 1024 });
};

const ask = (member: Member, request: Pick<MemberRequest, "call" | "asked">, body = NO_BYTES): Reply =>
  member.perform([{ request: { ...request, configuration: 1 } as MemberRequest, body }])[0]!;

/** Each value is accepted and synced; every second one is also decided. */
function filledDisk(): MemoryDisk {
  const disk = new MemoryDisk();
  const member = open(disk);
  const configuration = { number: 1, disks: [{ member: "m-1" as NodeId, disk: member.disk }] };
  ask(member, { call: "form", asked: { configuration } });
  for (const [at, name] of NAMES.entries()) {
    const body = bodyOf(at);
    ask(member, { call: "accept", asked: { name, ballot: FAST, value: valueOf(at), size: body.length } }, body);
    if (at % 2 === 0) ask(member, { call: "decide", asked: { name, value: valueOf(at) } });
  }
  return disk;
}

function logOf({ root }: MemoryDisk): DiskFile {
  const votes = root.names.get("votes") as DiskNode & { kind: "folder" };
  return [...votes.names.values()][0] as DiskFile;
}

/** What a member that starts with this disk does with one of the names. */
function outcomeAt(member: Member, at: number): "intact" | "refused" | "wrong" {
  const { answer, body } = ask(member, { call: "read", asked: { name: NAMES[at]! } });
  if ("refused" in answer) return answer.refused === "damaged" ? "refused" : "wrong";
  const isWhole = "accepted" in answer && answer.accepted?.value === valueOf(at) && bodyOf(at).equals(body ?? NO_BYTES);
  return isWhole ? "intact" : "wrong";
}

test("a member with 64 overwritten bytes anywhere gives its disk up, or refuses what it cannot read", () => {
  const disk = filledDisk();
  const log = logOf(disk);
  const whole = Buffer.from(log.bytes);
  const found = { "given up": 0, refused: 0 };
  // A power cut may tear the last entries, which nothing after them calls durable.
  const end = whole.lastIndexOf(NAMES.at(-2)!) - WIDTH;
  for (let from = 0; from + WIDTH <= end; from += WIDTH / 4) {
    disk.setBytes(
      log,
      Buffer.concat([whole.subarray(0, from), Buffer.alloc(WIDTH, 0xa5), whole.subarray(from + WIDTH)]),
    );
    try {
      const member = open(disk);
      member.inspect();
      const { damaged } = member;
      const outcomes = NAMES.map((_, at) => outcomeAt(member, at));
      expect(outcomes, `damage at byte ${from}`).not.toContain("wrong");
      expect(outcomes, `damage at byte ${from}`).toContain("refused");
      expect(damaged).toEqual(NAMES.filter((_, at) => outcomes[at] === "refused"));
      found.refused += 1;
    } catch (error) {
      if (!(error instanceof DamagedLog)) throw error;
      found["given up"] += 1;
    }
  }
  expect(Math.min(...Object.values(found))).toBeGreaterThan(100);
});

test("a damaged status file of a host is forgotten with the segment that it lay in", () => {
  const disk = new MemoryDisk();
  const store = new VoteStore({ folder: "votes", io: new MemoryIo(disk, () => undefined), segmentBytes: 1000 });
  store.keep("hosts/host-a", 1, Buffer.from("the status"));
  const log = logOf(disk);
  disk.setBytes(log, Buffer.from(log.bytes.toString("latin1").replace("the status", "_".repeat(10)), "latin1"));
  for (let version = 1; version < 50; version += 1) store.keep("hosts/host-b", version, Buffer.alloc(500));
  while (store.tidy());
  expect(store.kept("hosts/host-a")).toBeNull();
  expect(store.kept("hosts/host-b")?.version).toBe(49);
});

test("a member that cannot read the sector of a value goes on, and asks the others for that value", () => {
  const io = new MemoryIo(filledDisk(), () => undefined);
  const member = new Member({ folder: "", io, random: systemRandom, clock: systemClock, reserveBytes: 1024 });
  vi.spyOn(io, "readSync").mockImplementationOnce(() => {
    throw Object.assign(new Error("EIO: i/o error, read"), { code: "EIO", errno: -5, syscall: "read" });
  });
  expect([outcomeAt(member, 0), outcomeAt(member, 2)]).toEqual(["refused", "intact"]);
  expect([...member.damaged]).toEqual([NAMES[0]]);
});
