/** Asks systemd about the units of Hotspare on this machine. */
import { execFile } from "node:child_process";
import { promisify } from "node:util";
import { sleep, type Clock } from "../../../shared/clock.ts";
import { DID_NOT_START } from "../../../shared/runtime/systemd-notify.ts";

export interface UnitFacts {
  /** Units that run, and that systemd would not start after a reboot. The names lack `.service`. */
  readonly disabledUnits: readonly string[];
  /** Units that systemd starts again and again. */
  readonly loopingUnits: readonly string[];
  /** By the name of a unit: why its last start has failed, as its node has told systemd. */
  readonly startFailures: ReadonlyMap<string, string>;
}

const UNITS = ["host", "proxy", "member", "addresses"].map((kind) => `hotspare-${kind}@*.service`);
const PROPERTIES = "--property=Id,ActiveState,UnitFileState,WantedBy,RequiredBy,StatusText,NRestarts";
const TIMEOUT_MS = 2000;
/** The shipped units pause for a second between two starts. */
const LOOK_MS = 250;
const MAX_LOOKS = 32;

interface Unit {
  readonly name: string;
  readonly isDisabled: boolean;
  readonly isLooping: boolean;
  readonly status: string;
  /** It is a host that systemd has started again, and that has said nothing since. */
  readonly isRetried: boolean;
}

/**
 * Finds nothing if this machine has no systemd that answers. systemd forgets the status of a unit at each start, so this
 * waits some seconds for the end of a repeated one.
 */
export async function readUnits(env: NodeJS.ProcessEnv, clock: Clock): Promise<UnitFacts> {
  let units = await showUnits(env);
  for (let looks = 1; looks < MAX_LOOKS && units.some(({ isRetried }) => isRetried); looks += 1) {
    await sleep(clock, LOOK_MS);
    units = await showUnits(env);
  }
  const failed = units.filter(({ status }) => status.startsWith(DID_NOT_START));
  return {
    disabledUnits: units.filter(({ isDisabled }) => isDisabled).map(({ name }) => name),
    loopingUnits: units.filter(({ isLooping }) => isLooping).map(({ name }) => name),
    startFailures: new Map(failed.map(({ name, status }) => [name, status.slice(DID_NOT_START.length)])),
  };
}

async function showUnits(env: NodeJS.ProcessEnv): Promise<readonly Unit[]> {
  const shown = await promisify(execFile)("systemctl", ["show", PROPERTIES, ...UNITS], {
    env,
    timeout: TIMEOUT_MS,
  }).catch(() => null);
  return (shown?.stdout ?? "").split("\n\n").map(unitOf);
}

function unitOf(block: string): Unit {
  const valueOf = (name: string): string => new RegExp(`^${name}=(.*)$`, "m").exec(block)?.[1] ?? "";
  const [name, state, status] = [
    valueOf("Id").replace(/\.service$/, ""),
    valueOf("ActiveState"),
    valueOf("StatusText"),
  ];
  // A target of the operator may start a unit that is not enabled itself.
  const isWanted = valueOf("WantedBy") !== "" || valueOf("RequiredBy") !== "";
  const isDisabled = state === "active" && valueOf("UnitFileState") === "disabled" && !isWanted;
  const isLooping = state === "activating" && Number(valueOf("NRestarts")) > 0;
  return {
    name,
    isDisabled,
    isLooping,
    status,
    isRetried: isLooping && name.startsWith("hotspare-host@") && status === "",
  };
}
