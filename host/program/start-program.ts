/** Starts the program on the host that serves, in the folder of the configuration and with the data of the pool. */
import { Neighbours } from "./data/neighbours.ts";
import type { StartedProgram } from "./early-program.ts";
import { openFolder, type OpenFolderOptions } from "./open-folder.ts";
import type { ProgramHealth } from "./process/program-health.ts";
import { ProgramProcess } from "./process/program-process.ts";
import type { ProgramRunnerOptions } from "./program-runner.ts";

interface StartOptions extends ProgramRunnerOptions, Pick<OpenFolderOptions, "published" | "left"> {
  readonly health: ProgramHealth;
}

/** @param takeLoaded lets a program go on that was loaded in advance; `null`: there is none. */
export async function startProgram(
  options: StartOptions,
  takeLoaded: () => Promise<ProgramProcess | null>,
): Promise<StartedProgram> {
  const { access, name, health, left, clock } = options;
  health.started();
  const neighbours = new Neighbours(options);
  const isTaken = neighbours.enter(access.fence?.epoch ?? 0);
  const folder = await openFolder({ ...options, neighbours, isTaken });
  const { mark } = folder;
  const own = { run: `${name}-${clock.monotonicMs()}`, endNote: left.endNote, onLine: health.onLine };
  const process = (await takeLoaded()) ?? (await ProgramProcess.start({ ...options, ...own }));
  return { process, folder, health, startMs: null, mark, isTaken };
}
