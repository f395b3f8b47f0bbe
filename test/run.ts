/**
 * The program of `npm test`: runs all tests, or the named files, and ends with one line for programs: `N passed, N
 * failed`. A file that cannot be loaded and an error outside a test count as failures.
 */
import { readFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { delimiter, join, resolve } from "node:path";
import { COUNT_VARIABLE, type Count } from "./count-reporter.ts";
import { KEPT_VARIABLE } from "./kept-folder.ts";
import { runChild, type ChildEnd } from "./run-child.ts";
import { makeTemporaryRoot, removeTemporaryRoot } from "./temporary-root.ts";

const NEEDED_NODE = 26;
/** Options that vitest answers without running tests. */
const QUESTIONS: ReadonlySet<string> = new Set(["--help", "-h", "--version", "-v"]);
const WRONG_USAGE = 64;
const root = resolve(import.meta.dirname, "..");
const args = process.argv.slice(2);
const isOld = Number(process.versions.node.split(".")[0]) < NEEDED_NODE;

process.exitCode = await (isOld ? runWithOwnNode() : runTests());

/** `npm test` finds the right Node by itself; this is for `node test/run.ts` with an older one. */
async function runWithOwnNode(): Promise<number> {
  const node = join(root, "node_modules", ".bin", "node");
  return (await runChild([import.meta.filename, ...args], process.cwd(), process.env, node)).code;
}

async function runTests(): Promise<number> {
  if (args.some((arg) => QUESTIONS.has(arg))) return (await runVitest({})).code;
  const folder = makeTemporaryRoot();
  try {
    const file = join(folder, "count.json");
    const { code } = await runVitest({ TMPDIR: folder, [KEPT_VARIABLE]: tmpdir(), [COUNT_VARIABLE]: file });
    if (code === WRONG_USAGE) return code;
    const found = readCount(file);
    if (found?.files === 0 && !args.includes("--config"))
      process.stdout.write(`Is it a long test? Then: npm run test:file -- ${args.join(" ")}\n`);
    const { passed, failed } = judge(found, code === 0);
    process.stdout.write(`${passed} passed, ${failed} failed\n`);
    return failed === 0 ? 0 : 1;
  } finally {
    if (!removeTemporaryRoot(folder)) process.stderr.write(`${folder} is left: something in it is still in use\n`);
  }
}

function runVitest(more: NodeJS.ProcessEnv): Promise<ChildEnd> {
  const reporters = ["--reporter=default", `--reporter=${join(root, "test", "count-reporter.ts")}`];
  const path = `${join(root, "node_modules", ".bin")}${delimiter}${process.env["PATH"]}`;
  const program = join(root, "test", "vitest-main.ts");
  return runChild([program, "run", ...reporters, ...args], root, { ...process.env, ...more, PATH: path });
}

function readCount(file: string): Count | null {
  try {
    return JSON.parse(readFileSync(file, "utf8")) as Count;
  } catch {
    return null;
  }
}

/** Counts an error outside all tests as one failure. */
function judge(count: Count | null, clean: boolean): Pick<Count, "passed" | "failed"> {
  if (count === null) return { passed: 0, failed: 1 };
  return { passed: count.passed, failed: count.failed === 0 && !clean ? 1 : count.failed };
}
