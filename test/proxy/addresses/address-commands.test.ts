/** Commands that move addresses: what runs when, and what a failure says. The commands are real programs. */
import { existsSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterEach, beforeEach, expect, it } from "vitest";
import { AddressCommands } from "../../../proxy/addresses/address-commands.ts";
import type { AddressMode } from "../../../proxy/addresses/address-helper.ts";
import { parseNodeId } from "../../../shared/ids.ts";
import type { Clock } from "../../../shared/clock.ts";
import { systemClock } from "../../../shared/system-clock.ts";
import { until } from "../../until.ts";

const IP = "10.0.0.100";

let folder: string;
let aheadMs: number;
/** Number of commands that have ended. */
let ended: number;
let commands: AddressCommands;
const clock: Clock = { ...systemClock, monotonicMs: () => systemClock.monotonicMs() + aheadMs };

beforeEach(() => {
  folder = mkdtempSync(join(tmpdir(), "hotspare-move-"));
  [aheadMs, ended] = [0, 0];
  const file = join(folder, "hotspare.yaml");
  // A command of the last test may end during this one.
  const onAnswer = (): void => void (ended += Number(commands === own));
  const own = new AddressCommands({ self: parseNodeId("proxy-1"), clock, env: process.env, file, onAnswer });
  commands = own;
  writeFileSync(
    join(folder, "move.sh"),
    '#!/bin/sh\necho "$*" >> calls\n[ ! -e broken ] || { echo "no right"; exit 3; }\n[ "$2" = move ] || cat where 2>&-; exit 0\n',
    {
      mode: 0o755,
    },
  );
});
afterEach(() => {
  commands.close();
  rmSync(folder, { recursive: true, force: true });
});

const calls = (): readonly string[] => {
  const file = join(folder, "calls");
  return existsSync(file) ? readFileSync(file, "utf8").trim().split("\n") : [];
};
const tell = (mode: AddressMode): void =>
  commands.tell([{ ip: `${IP}/32`, on: null, move: ["./move.sh", "here"], mode, round: 0, machine: null }]);
const says = (mode: AddressMode, state: string): Promise<void> =>
  until(() => (tell(mode), commands.states().get(IP) === state));

/** Lets that time pass after the last command, and waits until the next one has ended. */
const nextAfter = async (ms: number, mode: AddressMode = "hold"): Promise<void> => {
  const before = ended;
  aheadMs += ms;
  await until(() => (tell(mode), ended > before));
};

it("the address commands of a proxy are tried in advance, and run when the proxy takes the address", async () => {
  await says("watch", "free");
  await says("hold", "held");
  await says("watch", "free");
  await says("hold", "held");
  const [tried, moved] = [`here try ${IP} proxy-1`, `here move ${IP} proxy-1`];
  expect(calls()).toEqual([tried, moved, tried, moved]);
});

it("the address commands of a proxy run once more later, in case another proxy ran its own at the same time", async () => {
  await says("hold", "held");
  aheadMs += 11_000;
  await until(() => (tell("hold"), calls().length === 2));
  expect(commands.states().get(IP)).toBe("held");
  await until(() => ended === 2);
  // A router may apply the move of the last holder even later, so the proxy soon asks where the address leads.
  await nextAfter(16_000);
  aheadMs += 60_000;
  await says("hold", "held");
  expect(calls().map((call) => call.split(" ")[1])).toEqual(["move", "move", "try"]);
});

it("the address commands of a proxy run again when the address leads to another proxy", async () => {
  await says("hold", "held");
  await nextAfter(11_000);
  // The command cannot always say it. The proxy keeps the address then.
  writeFileSync(join(folder, "broken"), "");
  await nextAfter(121_000);
  rmSync(join(folder, "broken"));
  await nextAfter(121_000);
  writeFileSync(join(folder, "where"), "elsewhere\n");
  await nextAfter(121_000);
  await nextAfter(0);
  const [tried, moved] = [`here try ${IP} proxy-1`, `here move ${IP} proxy-1`];
  expect(calls()).toEqual([moved, moved, tried, tried, tried, moved]);
  expect(commands.states().get(IP)).toBe("held");
});

it("the address commands of a proxy report why they fail, and run again after a while", async () => {
  writeFileSync(join(folder, "broken"), "");
  await says("watch", "failed:it ended with exit code 3: no right");
  rmSync(join(folder, "broken"));
  aheadMs += 11_000;
  await says("watch", "free");
});

it("a command that has failed does not seem repaired while it runs again", async () => {
  writeFileSync(join(folder, "broken"), "");
  const failed = "failed:it ended with exit code 3: no right";
  await says("hold", failed);
  aheadMs += 11_000;
  tell("hold");
  expect(commands.states().get(IP)).toBe(failed);
  await until(() => ended === 2);
});

it("the address commands of a proxy try a changed command at once", async () => {
  await says("watch", "free");
  commands.tell([{ ip: `${IP}/32`, on: null, move: ["./mvoe.sh"], mode: "watch", round: 0, machine: null }]);
  await until(() => ended === 2);
  expect(commands.states().get(IP)).toMatch(/^failed:/);
});

it.each([
  ["take the address", "watch", "free"],
  ["repeat its move", "hold", "held"],
] as const)("a proxy that may be cut off does not %s", async (_, mode, state) => {
  await says(mode, state);
  aheadMs += 11_000;
  commands.tell([
    { ip: `${IP}/32`, on: null, move: ["./move.sh", "astray"], mode: "hold", round: 0, machine: null, waits: true },
  ]);
  await nextAfter(0);
  expect(calls().slice(1)).toEqual([`here move ${IP} proxy-1`]);
});

it("a holder that hands over knows of its running move, and begins no further one", async () => {
  tell("hold");
  expect(commands.isMoving).toBe(true);
  await says("share", "held");
  aheadMs += 10_000;
  tell("share");
  expect(commands.isMoving).toBe(false);
});

it("a holder that has found no successor looks after its address again", async () => {
  tell("hold");
  await says("share", "held");
  aheadMs += 60_000;
  tell("share");
  expect(commands.isMoving).toBe(true);
});

it("a holder whose dry run fails three times in a row reports that, so that another proxy takes the address", async () => {
  await says("hold", "held");
  await nextAfter(11_000);
  writeFileSync(join(folder, "broken"), "");
  const states: unknown[] = [];
  for (const ms of [16_000, 11_000, 11_000]) {
    await nextAfter(ms);
    states.push(commands.states().get(IP));
  }
  expect(states).toEqual(["held", "held", "failed:it ended with exit code 3: no right"]);
  rmSync(join(folder, "broken"));
  await nextAfter(11_000);
  expect(commands.states().get(IP)).toBe("held");
});

it.each([
  ["lets a holder whose command has failed, too, try first", [IP], "failed:it ended with exit code 3: no right"],
  ["waits for nobody otherwise", [], "free"],
])("after an outage of the router a proxy %s", async (_, failing, first) => {
  commands.failingElsewhere = failing;
  writeFileSync(join(folder, "broken"), "");
  await nextAfter(0, "watch");
  rmSync(join(folder, "broken"));
  await nextAfter(11_000, "watch");
  expect(commands.states().get(IP)).toBe(first);
  aheadMs += 11_000;
  await says("watch", "free");
  expect(ended).toBe(2 + failing.length);
});
