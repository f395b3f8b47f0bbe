/** A proxy begins a drill in its minute or not at all, whatever its wall clock does. */
import { pino } from "pino";
import { beforeEach, describe, expect, it } from "vitest";
import { DrillTimer, type DueDrill } from "../../../proxy/drills/drill-timer.ts";
import { HandClock } from "../../host/replica/hand-clock.ts";

const MINUTE_MS = 60_000;
const DUE_MS = Date.parse("2027-04-06T10:00Z");
const SETTINGS = { every: "0 10 * * 2#1", zone: "UTC", kind: "unplanned" } as const;

class SetClock extends HandClock {
  aheadMs = DUE_MS - 10 * MINUTE_MS;

  override wallMs(): number {
    return this.monotonicMs() + this.aheadMs;
  }
}

let clock: SetClock;
let asked: DueDrill[];
let failure: Error | null;
let timer: DrillTimer;
beforeEach(() => {
  [clock, asked, failure] = [new SetClock(), [], null];
  const make = async (drill: DueDrill): Promise<null> => {
    if (drill.due.atMs === DUE_MS) asked.push(drill);
    if (failure !== null) throw failure;
    return null;
  };
  timer = new DrillTimer({ clock, log: pino({ level: "silent" }), make, onEnd: () => undefined });
});

const misses = (): readonly DueDrill["missed"][] => asked.map(({ missed }) => missed);
const NOBODY = { reason: "no proxy ran at that time", isCertain: false };

describe("the timer of drills", () => {
  it("begins a drill once, when it is due", async () => {
    timer.configure(SETTINGS);
    await clock.pass(10 * MINUTE_MS - 1);
    expect(asked).toEqual([]);
    await clock.pass(1);
    expect(asked).toEqual([{ kind: "unplanned", due: { every: SETTINGS.every, atMs: DUE_MS }, missed: null }]);
    timer.configure({ ...SETTINGS });
    await clock.pass(60 * MINUTE_MS);
    expect(asked).toHaveLength(1);
  });

  it("begins none if the proxy starts just after the time, and leaves others two minutes to note theirs", async () => {
    clock.aheadMs = DUE_MS + 1000;
    timer.configure(SETTINGS);
    await clock.pass(MINUTE_MS);
    expect(asked).toEqual([]);
    await clock.pass(60 * MINUTE_MS);
    expect(misses()).toEqual([NOBODY]);
  });

  it("begins none if the clock jumps over the time", async () => {
    timer.configure(SETTINGS);
    clock.aheadMs += 5 * 60 * MINUTE_MS;
    await clock.pass(60 * MINUTE_MS);
    expect(misses()).toEqual([NOBODY]);
  });

  it("notes later, and once, why a drill could not begin while the vault was away", async () => {
    timer.configure(SETTINGS);
    await clock.pass(9 * MINUTE_MS);
    failure = new Error("no vault");
    await clock.pass(2 * MINUTE_MS);
    failure = null;
    await clock.pass(60 * MINUTE_MS);
    expect(misses()).toEqual([null, { reason: "it could not be noted in the vault: no vault", isCertain: true }]);
  });

  it.each([
    ["the schedule is removed", () => timer.configure({ ...SETTINGS, every: null })],
    ["the proxy stops", () => timer.stop()],
  ])("begins none after %s", async (_, end) => {
    timer.configure(SETTINGS);
    end();
    await clock.pass(60 * MINUTE_MS);
    expect(asked).toEqual([]);
  });
});
