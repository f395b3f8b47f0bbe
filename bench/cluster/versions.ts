/**
 * The programs that a benchmark compares within one run: the released one and today's, bundled in the same way. Their
 * nodes start with `Nodes.make({ program })`.
 */
import { isAbsolute, join } from "node:path";
import { setup } from "../../test/build-program.ts";
import { BUNDLE_VARIABLE } from "../../test/program.ts";
import { releasedMain } from "../../test/released/released-program.ts";

export const RELEASE = "f5de56e";
const TODAY = "today";
/** The default of `--versions`. */
export const BOTH = `${RELEASE},${TODAY}`;

export interface Version {
  readonly name: string;
  /** The entry of its command line. */
  readonly program: string;
}

/** Parses `--versions`. @throws with a line for people. */
export async function versionsOption(text: string): Promise<readonly Version[]> {
  await setup();
  const programs: Readonly<Record<string, string>> = {
    [RELEASE]: releasedMain(),
    [TODAY]: join(process.env[BUNDLE_VARIABLE] ?? "", "deploy", "cli", "main.js"),
  };
  return text.split(",").map((name) => {
    const program = isAbsolute(name) ? name : programs[name];
    if (program === undefined)
      throw new Error(`--versions: found ${name}, expected ${BOTH}, one of them, or the path of a main.js`);
    return { name, program };
  });
}
