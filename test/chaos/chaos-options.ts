/** Parses the options of a chaos run. @throws with a line for people if they are invalid. */
import { parseArgs } from "node:util";
import { numberOption } from "../number-option.ts";
import { FAULT_KINDS, type FaultKind } from "./fault.ts";
import type { HarnessOptions } from "./harness.ts";
import { commonOptions, readCommon, type CommonOptions } from "./run-command.ts";

export interface ChaosOptions extends Omit<HarnessOptions, "app" | "extra"> {
  readonly minutes: number;
}

export const HELP = `node test/chaos/main.ts: a real cluster, clients that remember every answer, and one fault after the other

  --minutes N    how long faults go on; default 1
  --seed S       which faults, in which order; default: at random, and printed
  --hosts N      2 to 6; default 3
  --proxies N    1 to 6; default 2
  --faults LIST  of ${FAULT_KINDS.join(",")}; default: all that the machine allows
  --members      keep the vault on the disks of three machines, whose members have faults and lose their disks, too
  --keep         keep the cluster's folder: logs, vault, history.jsonl. It is kept anyway when a promise is broken
  --json         print the report as JSON

network needs root, ip and nft (namespaces are made, and removed again); clock needs the Debian package faketime.
Ctrl-C ends the faults, and what happened so far is checked. Exit code 0: nothing lost, nothing doubled; 1: a promise is broken;
2: it was ended before there was anything to judge.

  node test/chaos/main.ts --minutes 10
  node test/chaos/main.ts --seed 571 --faults kill,pause
`;

export function readCommand(args: readonly string[], randomSeed: number): ChaosOptions & CommonOptions {
  const { values } = parseArgs({
    args: [...args],
    options: {
      minutes: { type: "string", default: "1" },
      ...commonOptions(randomSeed),
      hosts: { type: "string", default: "3" },
      proxies: { type: "string", default: "2" },
      faults: { type: "string", default: FAULT_KINDS.join(",") },
      members: { type: "boolean", default: false },
    },
  });
  return {
    minutes: numberOption("--minutes", values.minutes, { least: 0.01, most: 24 * 60 }),
    ...readCommon(values),
    hosts: numberOption("--hosts", values.hosts, { least: 2, most: 6 }),
    proxies: numberOption("--proxies", values.proxies, { least: 1, most: 6 }),
    kinds: values.faults.split(",").map(faultKind),
    onMembers: values.members,
  };
}

function faultKind(text: string): FaultKind {
  const found = FAULT_KINDS.find((kind) => kind === text.trim());
  if (found) return found;
  throw new Error(`--faults: found ${text}, accepted are ${FAULT_KINDS.join(", ")}`);
}
