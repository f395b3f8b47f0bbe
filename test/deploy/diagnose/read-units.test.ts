/** What the doctor says of units that did not start, or that somebody has not enabled. */
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { expect, test } from "vitest";
import { diagnose } from "../../../deploy/cli/diagnose/findings/diagnose.ts";
import { readUnits } from "../../../deploy/cli/diagnose/read-units.ts";
import { INSTALLED } from "../../../deploy/cli/terminal/command.ts";
import { applyDecision, NO_DECISIONS } from "../../../shared/formats/revisions/decisions.ts";
import { quickClock } from "../../quick-clock.ts";
import { temporaryFolder } from "../../shared/config/example-config.ts";
import { facts, withStandby } from "./example-facts.ts";

/** In the order in which systemd 252 prints them. */
const shown = (unit: string, active: string, file: string, wantedBy = ""): string =>
  `Id=${unit}.service\nRequiredBy=\nWantedBy=${wantedBy}\nActiveState=${active}\nUnitFileState=${file}\n`;

/** Returns an environment in which this script is `systemctl`. */
function withSystemctl(script: string): NodeJS.ProcessEnv {
  const folder = temporaryFolder();
  writeFileSync(join(folder, "systemctl"), `#!/bin/sh\n${script}\n`, { mode: 0o755 });
  return { PATH: folder };
}

test("the doctor names the units that run and that nothing starts after a reboot, with one command for all", async () => {
  const units = [
    shown("hotspare-host@host-a", "active", "enabled", "multi-user.target"),
    shown("hotspare-addresses@proxy-1", "active", "disabled"),
    shown("hotspare-member@host-a", "active", "disabled", "shop.target"),
    shown("hotspare-host@former", "failed", "disabled"),
    shown("hotspare-proxy@proxy-1", "active", "disabled"),
  ];
  const found = await readUnits(withSystemctl(`printf '${units.join("\n")}'`), quickClock);
  expect(diagnose(facts(found)).filter(({ level }) => level !== "ok")).toMatchObject([
    { level: "warning", mend: "run as root: systemctl enable hotspare-addresses@proxy-1 hotspare-proxy@proxy-1" },
  ]);
});

test("the doctor names no unit where systemctl is missing or fails", async () => {
  const nothing = { disabledUnits: [], loopingUnits: [], startFailures: new Map() };
  expect(await readUnits({ PATH: temporaryFolder() }, quickClock)).toEqual(nothing);
  expect(await readUnits(withSystemctl("echo 'Failed to connect to bus' >&2; exit 1"), quickClock)).toEqual(nothing);
});

test("the doctor says first why a host of this machine did not start, unless that host answers or is offline", async () => {
  const unit = `${shown("hotspare-host@host-b", "failed", "enabled")}StatusText=did not start: Sett is not defined\n`;
  const units = await readUnits(withSystemctl(`printf '${unit}'`), quickClock);
  const found = { ...units, config: { ...facts().config, file: INSTALLED } };
  const silent = withStandby({ report: null, clock: null, refusal: { cause: "silent", reason: "refused" } });
  const [first, ...others] = diagnose({ ...silent, ...found });
  expect(first).toMatchObject({
    level: "error",
    text: "the last start of host-b failed: Sett is not defined",
    mend: "correct that, then run as root: systemctl restart hotspare-host@host-b",
  });
  expect(others.find(({ text }) => text.startsWith("host-b does not answer"))?.cause).toBe(first?.text);
  expect(diagnose(facts(found)).filter(({ level }) => level !== "ok")).toEqual([]);
  expect(diagnose({ ...silent, ...units }).filter(({ subject }) => subject === "units")).toEqual([]);
  const change = { type: "offline", node: "host-b", last: false } as const;
  const decisions = applyDecision(NO_DECISIONS, change, { by: "kim", atMs: 0, reason: "repair" })!;
  expect(diagnose({ ...silent, ...found, decisions }).filter(({ subject }) => subject === "units")).toEqual([]);
});

test("the doctor waits for the reason of a host that systemd is starting again, and not for ever", async () => {
  const unit = `${shown("hotspare-host@host-b", "activating", "enabled")}NRestarts=3\nStatusText=`;
  const mark = join(temporaryFolder(), "asked");
  const script = `printf '${unit}'; if [ -e ${mark} ]; then echo 'did not start: no package'; fi; : > ${mark}`;
  const { startFailures } = await readUnits(withSystemctl(script), quickClock);
  expect([...startFailures]).toEqual([["hotspare-host@host-b", "no package"]]);
  expect((await readUnits(withSystemctl(`printf '${unit}'`), quickClock)).startFailures.size).toBe(0);
});

test("the doctor names the units of another machine that this one starts again and again", async () => {
  const names = ["hotspare-member@host-b", "hotspare-member@host-a"];
  const blocks = names.map((name) => `${shown(name, "activating", "enabled")}NRestarts=49\n`);
  const units = await readUnits(withSystemctl(`printf '${blocks.join("\n")}'`), quickClock);
  const found = diagnose(facts({ ...units, own: new Set(["host-a"]), config: { ...facts().config, file: INSTALLED } }));
  expect(found.filter(({ subject }) => subject === "units")).toMatchObject([
    { mend: "run as root: systemctl disable --now hotspare-member@host-b. The nodes of this machine are host-a" },
  ]);
});
