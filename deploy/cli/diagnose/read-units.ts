/** Asks systemd about the units of Hotspare on this machine. */
import { execFile } from "node:child_process";
import { promisify } from "node:util";
import { DID_NOT_START } from "../../../shared/runtime/systemd-notify.ts";

export interface UnitFacts {
  /** Units that run, and that systemd would not start after a reboot. The names lack `.service`. */
  readonly disabledUnits: readonly string[];
  /** By the name of a unit: why its last start has failed, as its node has told systemd. */
  readonly startFailures: ReadonlyMap<string, string>;
}

const UNITS = ["host", "proxy", "member", "addresses"].map((kind) => `hotspare-${kind}@*.service`);
const PROPERTIES = "--property=Id,ActiveState,UnitFileState,WantedBy,RequiredBy,StatusText";
const TIMEOUT_MS = 2000;

/** Finds nothing if this machine has no systemd that answers. */
export async function readUnits(env: NodeJS.ProcessEnv): Promise<UnitFacts> {
  const shown = await promisify(execFile)("systemctl", ["show", PROPERTIES, ...UNITS], {
    env,
    timeout: TIMEOUT_MS,
  }).catch(() => null);
  const units = (shown?.stdout ?? "").split("\n\n").map(unitOf);
  const failed = units.filter(({ status }) => status.startsWith(DID_NOT_START));
  return {
    disabledUnits: units.filter(({ isDisabled }) => isDisabled).map(({ name }) => name),
    startFailures: new Map(failed.map(({ name, status }) => [name, status.slice(DID_NOT_START.length)])),
  };
}

function unitOf(block: string): { readonly name: string; readonly isDisabled: boolean; readonly status: string } {
  const valueOf = (name: string): string => new RegExp(`^${name}=(.*)$`, "m").exec(block)?.[1] ?? "";
  // A target of the operator may start a unit that is not enabled itself.
  const isWanted = valueOf("WantedBy") !== "" || valueOf("RequiredBy") !== "";
  const isDisabled = valueOf("ActiveState") === "active" && valueOf("UnitFileState") === "disabled" && !isWanted;
  return { name: valueOf("Id").replace(/\.service$/, ""), isDisabled, status: valueOf("StatusText") };
}
