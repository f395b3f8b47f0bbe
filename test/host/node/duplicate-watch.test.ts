import { expect, it } from "vitest";
import { DuplicateWatch } from "../../../host/node/duplicate-watch.ts";
import { writeRefusedHost } from "../../../shared/formats/refused-host-file.ts";
import { parseBootId, parseNodeId } from "../../../shared/ids.ts";
import { silentLog } from "../../../shared/log.ts";
import { HandClock } from "../replica/hand-clock.ts";

const host = parseNodeId("host-a");

it("a host ignores an earlier refused start of itself, and reports a later start of another process until that has ended for good", async () => {
  const files = new Map<string, Buffer>();
  const vault = {
    get: async (name: string): Promise<Buffer | null> => files.get(name) ?? null,
    hint: async (name: string, bytes: Buffer): Promise<void> => void files.set(name, bytes),
    remove: async (name: string): Promise<boolean> => files.delete(name),
  };
  const clock = new HandClock();
  const told: (string | null)[] = [];
  const refused = (place: string): Promise<void> =>
    writeRefusedHost(vault, host, { bootId: parseBootId("1".repeat(32)), place });
  await refused("here, some minutes ago");
  const named = { host, bootId: parseBootId("2".repeat(32)), place: "here", begun: Promise.resolve() };
  const onChange = (duplicate: string | null): void => void told.push(duplicate);
  const watch = new DuplicateWatch({ ...named, vault, clock, log: silentLog, onChange });
  // A copy may start before the first pause between two looks is over.
  await clock.pass(100);
  expect([told, files.size]).toEqual([[], 0]);
  await refused("there");
  await clock.pass(10_000);
  const report = "host-a runs at here, and was started a second time at there";
  expect(told).toEqual([report]);
  // A supervisor that pauses.
  await clock.pass(30_000);
  await refused("there");
  await clock.pass(50_000);
  expect(told).toEqual([report, report]);
  await clock.pass(20_000);
  expect(told).toEqual([report, report, null]);
  watch.stop();
});
