/** The state of a node's configuration: what it runs with, and what it could not apply from the file. */
import type { Config } from "../config/settings/config.ts";

export interface ConfigStatus {
  readonly config: Config;
  /** Why the node could not start with the present file; it continues with `config`. `null`: the file is valid. */
  readonly problem: string | null;
  /** Changes that need a restart of this node: paths, such as `hosts[host-a].listen`. */
  readonly pendingRestart: readonly string[];
}

/** The warnings that the node reports to others, with a limited length. */
export interface ConfigWarnings {
  readonly configProblem: string | null;
  readonly pendingRestart: string[];
}

/** Begins a `problem` of the file with the secret. The node could not restart with that either. */
export const OF_SECRET = "the changed file of its secret is not used: ";

export const isOfSecret = (problem: string | null | undefined): problem is `${typeof OF_SECRET}${string}` =>
  problem?.startsWith(OF_SECRET) === true;

const MAX_PATHS = 16;
const MAX_LENGTH = 500;

export const initialStatus = (config: Config): ConfigStatus => ({ config, problem: null, pendingRestart: [] });

export function warningsOf({ problem, pendingRestart }: Omit<ConfigStatus, "config">): ConfigWarnings {
  const shown = pendingRestart.slice(0, MAX_PATHS);
  const more = pendingRestart.length - shown.length;
  return {
    configProblem: problem === null ? null : problem.slice(0, MAX_LENGTH),
    pendingRestart: more === 0 ? shown : [...shown, `${more} more`],
  };
}
