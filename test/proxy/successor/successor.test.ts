/** New processes that fail at each step of taking a proxy's place: the old one always goes on. */
import { spawn } from "node:child_process";
import { describe, expect, it } from "vitest";
import { silentLog } from "../../../shared/log.ts";
import { systemClock } from "../../../shared/system-clock.ts";
import { Successor } from "../../../proxy/successor/successor.ts";
import { until } from "../../until.ts";

/** Starts a process that runs `script`, and returns what happens to the old one. */
function replaceBy(script: string, program = process.execPath) {
  const happened: string[] = [];
  const reloading: boolean[] = [];
  const note = (what: string) => () => {
    happened.push(what);
    return Promise.resolve();
  };
  const successor = new Successor({
    clock: systemClock,
    log: { ...silentLog, error: (fields) => void happened.push((fields as { readonly reason: string }).reason) },
    obstacle: () => null,
    listeners: () => Promise.resolve({ handles: new Map(), copies: [] }),
    setReloading: (isReloading) => void reloading.push(isReloading),
    withdraw: note("withdraws"),
    resume: note("resumes"),
    onStay: () => undefined,
    onEnd: () => void happened.push("hears of its end"),
    start: (_, env) => spawn(program, ["-e", script], { stdio: ["ignore", "ignore", "ignore", "ipc"], env }),
  });
  void successor.serving.then(note("is replaced"));
  void successor.start();
  return { successor, happened, reloading };
}

const PREPARED = 'process.send({ type: "prepared" });';

describe("a proxy continues as before if its replacement process", () => {
  it.each([
    ["cannot be started", "", "/no/such/program", ["spawn /no/such/program ENOENT"]],
    ["ends at once", "process.exit(3)", process.execPath, ["it ended with exit code 3"]],
    [
      "reports why it fails",
      'process.send({ type: "failed", reason: "no key" }, () => process.exit(1))',
      process.execPath,
      ["no key"],
    ],
    [
      "ends after the old one has left the cluster",
      `${PREPARED} process.on("message", () => process.exit(4))`,
      process.execPath,
      ["withdraws", "it ended with exit code 4", "resumes"],
    ],
  ])("%s", async (_, script, program, expected) => {
    const { happened, reloading } = replaceBy(script, program);
    await until(() => happened.length === expected.length);
    expect(happened).toEqual(expected);
    expect(reloading).toEqual([true, false]);
  });
});

it("a proxy can be replaced after a failed attempt", async () => {
  const { successor, happened } = replaceBy("process.exit(3)");
  await until(() => happened.length === 1);
  void successor.start();
  await until(() => happened.length === 2);
});

it("a proxy stops only when its replacement serves, and understands one that sends further messages", async () => {
  const { happened } = replaceBy(
    `process.send({ type: "new word" }); ${PREPARED}
    process.on("message", () => process.send({ type: "serving" }, () => process.exit()))`,
  );
  await until(() => happened.includes("hears of its end"));
  expect(happened).toEqual(["withdraws", "is replaced", "hears of its end"]);
});
