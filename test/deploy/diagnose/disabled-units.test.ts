/** What the doctor says of units that somebody has started by hand, and has not enabled. */
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { expect, test } from "vitest";
import { disabledUnits } from "../../../deploy/cli/diagnose/disabled-units.ts";
import { diagnose } from "../../../deploy/cli/diagnose/findings/diagnose.ts";
import { temporaryFolder } from "../../shared/config/example-config.ts";
import { facts } from "./example-facts.ts";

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
  const found = await disabledUnits(withSystemctl(`printf '${units.join("\n")}'`));
  expect(diagnose(facts({ disabledUnits: found })).filter(({ level }) => level !== "ok")).toMatchObject([
    { level: "warning", mend: "run as root: systemctl enable hotspare-addresses@proxy-1 hotspare-proxy@proxy-1" },
  ]);
});

test("the doctor names no unit where systemctl is missing or fails", async () => {
  expect(await disabledUnits({ PATH: temporaryFolder() })).toEqual([]);
  expect(await disabledUnits(withSystemctl("echo 'Failed to connect to bus' >&2; exit 1"))).toEqual([]);
});
