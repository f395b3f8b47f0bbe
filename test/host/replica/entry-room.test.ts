/** The schema entries of several pools share the room of one vault. */
import { expect, onTestFinished, test } from "vitest";
import { EntryRoom } from "../../../host/replica/schema/entry-room.ts";
import { roomClaims } from "../../../host/among-pools/room-claims.ts";
import { parsePoolId } from "../../../shared/ids.ts";
import { HandClock } from "./hand-clock.ts";

const MIB = 1024 * 1024;

/** Each pool has tried entries of that many MiB. */
async function tried(freeMiB: number, sizes: readonly number[]) {
  const [clock, disk] = [new HandClock(), { freeMiB }];
  const vault = { space: async () => ({ freeBytes: disk.freeMiB * MIB, freeInodes: 1e6 }) };
  const shared = { vault, onMembers: true, claimRoom: roomClaims(clock), clock, onChange: () => undefined };
  const rooms = sizes.map((_, at) => new EntryRoom({ ...shared, id: parsePoolId(`p${at}`) }));
  onTestFinished(() => rooms.forEach((room) => room.stop()));
  await Promise.all(rooms.map((room, at) => room.watch("big", (sizes[at] ?? 0) * MIB)));
  /** What each pool asks for after the next looks; 0: its entries fit. */
  const needs = async (): Promise<readonly number[]> => {
    await clock.pass(4000);
    return rooms.map(({ lack }) => Number(/needs (\d+) MiB/.exec(lack?.message ?? "")?.[1] ?? 0));
  };
  return { rooms, disk, needs };
}

test.each([
  { entries: "fit one by one", free: 420, sizes: [58, 58, 58], expected: [586, 586, 586] },
  { entries: "fit together", free: 586, sizes: [58, 58, 58], expected: [0, 0, 0] },
  { entries: "are small, but not together", free: 80, sizes: [5, 5], expected: [94, 94] },
  { entries: "are small also together", free: 70, sizes: [2, 2], expected: [0, 0] },
  { entries: "have one that never fits", free: 420, sizes: [1000, 58], expected: [7238, 0] },
  { entries: "take several records", free: 345, sizes: [86], expected: [666] },
  { entries: "have one without rows", free: 300, sizes: [58, 58, 0], expected: [412, 412, 0] },
])("pools ask for the room of all entries if these $entries", async ({ free, sizes, expected }) => {
  const { needs } = await tried(free, sizes);
  expect(await needs()).toEqual(expected);
});

test("room for one of two waiting entries lets neither begin", async () => {
  const { disk, needs, rooms } = await tried(100, [58, 58]);
  disk.freeMiB = 250;
  await expect(rooms[0]?.require("big", 58 * MIB)).rejects.toThrow("needs 412 MiB");
  expect(await needs()).toEqual([412, 412]);
});

test("an entry that runs keeps its claim while it uses the room up, and gives it back at its end", async () => {
  const { disk, needs, rooms } = await tried(420, [60, 30]);
  rooms[0]?.hold();
  await rooms[0]?.require("big", 60 * MIB);
  disk.freeMiB = 200;
  for (let look = 0; look < 20; look += 1) expect(await needs()).toEqual([0, 334]);
  rooms[0]?.stop();
  expect(await needs()).toEqual([0, 0]);
});

test("entries that began together do not give up because of the room that they have used", async () => {
  const { disk, needs, rooms } = await tried(586, [58, 58, 58]);
  await needs();
  for (const room of rooms) room.hold();
  disk.freeMiB -= 58;
  await Promise.all(rooms.map((room) => room.require("big", 58 * MIB)));
  expect(await needs()).toEqual([0, 0, 0]);
});

test("an entry that got exactly its room goes on after it has used a part, unless it has grown or somebody took the rest", async () => {
  const outcome = async (leftMiB: number, ranMiB: number): Promise<string> => {
    const { disk, rooms } = await tried(238, [58]);
    rooms[0]?.hold();
    disk.freeMiB = leftMiB;
    return await Promise.resolve(rooms[0]?.require("big", ranMiB * MIB)).then(() => "goes on", String);
  };
  expect(await outcome(180, 58)).toBe("goes on");
  expect(await outcome(100, 58)).toContain("needs 238 MiB");
  expect(await outcome(180, 80)).toContain("needs 624 MiB");
});

test("the claim of a pool whose thread has crashed ends", async () => {
  const clock = new HandClock();
  const claim = roomClaims(clock);
  const ask = (pool: string): Promise<number> => claim({ pool: parsePoolId(pool), bytes: 7, roomBytes: 10 });
  expect([await ask("crashed"), await ask("other")]).toEqual([0, 7]);
  await clock.pass(60_000);
  expect(await ask("other")).toBe(0);
});
