/** Asks systemd which units of Hotspare run on this machine, and would not start after a reboot. */
import { execFile } from "node:child_process";
import { promisify } from "node:util";

const UNITS = ["host", "proxy", "member", "addresses"].map((kind) => `hotspare-${kind}@*.service`);
const PROPERTIES = "--property=Id,ActiveState,UnitFileState,WantedBy,RequiredBy";
const TIMEOUT_MS = 2000;

/** Returns the names without `.service`, and none if this machine has no systemd that answers. */
export async function disabledUnits(env: NodeJS.ProcessEnv): Promise<readonly string[]> {
  const shown = await promisify(execFile)("systemctl", ["show", PROPERTIES, ...UNITS], {
    env,
    timeout: TIMEOUT_MS,
  }).catch(() => null);
  return (shown?.stdout ?? "").split("\n\n").flatMap((block) => {
    const valueOf = (name: string): string => new RegExp(`^${name}=(.*)$`, "m").exec(block)?.[1] ?? "";
    // A target of the operator may start a unit that is not enabled itself.
    const isWanted = valueOf("WantedBy") !== "" || valueOf("RequiredBy") !== "";
    const isDisabled = valueOf("ActiveState") === "active" && valueOf("UnitFileState") === "disabled" && !isWanted;
    return isDisabled ? [valueOf("Id").replace(/\.service$/, "")] : [];
  });
}
