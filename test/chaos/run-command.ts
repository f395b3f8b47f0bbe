/** Handles the command line of a chaos program: help, one-line errors, a run with its seed, a report and an exit code. */
import { numberOption } from "../number-option.ts";
import type { RunReport } from "./harness.ts";
import { withProgress, type Progress } from "./progress.ts";

export interface CommonOptions {
  readonly seed: number;
  readonly keep: boolean;
  readonly json: boolean;
  readonly help: boolean;
}

/** The options that every chaos program has, for `parseArgs`. */
export const commonOptions = (
  randomSeed: number,
): { seed: { type: "string"; default: string } } & Record<
  "keep" | "json" | "help",
  { type: "boolean"; default: boolean }
> => ({
  seed: { type: "string", default: String(randomSeed) },
  keep: { type: "boolean", default: false },
  json: { type: "boolean", default: false },
  help: { type: "boolean", default: false },
});

export const readCommon = ({
  seed,
  keep,
  json,
  help,
}: Omit<CommonOptions, "seed"> & { seed: string }): CommonOptions => ({
  seed: numberOption("--seed", seed, { least: 0, most: Number.MAX_SAFE_INTEGER }),
  keep,
  json,
  help,
});

export interface RunCommand<Command, Report> {
  readonly help: string;
  /** @throws with the reason if the options are invalid. */
  readonly read: (args: readonly string[], seed: number) => Command;
  readonly run: (command: Command, progress: Progress) => Promise<Report>;
  /** For people. */
  readonly text: (report: Report) => string;
}

/** Resolves to the exit code: 0, 1 if a promise was broken, 2 if the run was too short to judge, 64 for an invalid command line. */
export async function runCommand<Command extends CommonOptions, Report extends RunReport>({
  help,
  read,
  run,
  text,
}: RunCommand<Command, Report>): Promise<number> {
  let command: Command;
  try {
    command = read(process.argv.slice(2), Math.floor(Math.random() * 1_000_000));
  } catch (error) {
    process.stderr.write(`${(error as Error).message}\n${help}`);
    return 64;
  }
  if (command.help) {
    process.stdout.write(help);
    return 0;
  }
  process.stderr.write(`seed ${command.seed}\n`);
  const report = await withProgress(async (progress) => {
    try {
      return await run(command, progress);
    } catch (error) {
      // Ctrl-C also ends the commands that set up and inspect the cluster.
      if (!progress.stop.aborted) throw error;
      return (error as Error).message;
    }
  });
  if (typeof report === "string") {
    process.stdout.write(`too short to judge: ${report}\n`);
    return 2;
  }
  process.stdout.write(command.json ? `${JSON.stringify(report)}\n` : text(report));
  if (report.violations.length > 0) return 1;
  return report.tooShort === null ? 0 : 2;
}
