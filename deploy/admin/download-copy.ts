/**
 * *Download a copy* of a pool: `hotspare restore` writes its state to a file on the proxy's machine, from which the
 * browser gets it. The command runs as a process of its own, because it may take minutes, and requests pass this one.
 */
import { mkdtempSync, readdirSync, rmSync, statSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import type { CommandLine } from "../../shared/config/settings/checks.ts";
import { timeZone } from "../../shared/config/settings/schedule-checks.ts";
import { HotspareError, misused } from "../../shared/errors.ts";
import { runCommand } from "../../shared/runtime/commands/run-command.ts";
import { POOL, poolOf, type Field, type Order } from "../cli/cluster/operation.ts";
import type { CommandContext, PoolOption } from "../cli/terminal/command.ts";
import { commandLine } from "../cli/terminal/command-line.ts";
import { formatBytes } from "../cli/terminal/format-bytes.ts";
import { readPastTime } from "../cli/terminal/past-time.ts";
import type { PageOperation } from "./operation.ts";

interface CopyOptions extends PoolOption {
  readonly at?: string;
  readonly zone?: string;
}

const AT: Field = {
  name: "at",
  value: "time",
  label: "The state at this time; default: now",
  example: "yesterday 10:42",
};
/** The script of the page enters that of the viewer, because all times that it shows are in that zone. */
const ZONE: Field = { name: "zone", label: "Its time zone; default: that of this proxy", example: "Europe/Berlin" };
/** Lines of the command that say which commit it chose, and why that may be the wrong one. */
const CHOICE = /the last commit until then|a clock was wrong/;
const HOUR_MS = 3_600_000;
const PREFIX = "hotspare-copy-";
/** Folders with copies, which contain everything. They end with this process. */
const kept = new Set<string>();
process.on("exit", () => kept.forEach(remove));

export const downloadCopy: PageOperation<CopyOptions> = {
  title: "Download a copy",
  fields: [POOL, AT, ZONE],
  asksFirst: true,
  plan: async (order) => {
    const pool = poolOf(order);
    const moment = momentOf(order);
    return {
      question: `Make a copy of ${pool}?`,
      effects: [
        ...(moment === null ? [] : [`The copy has the state of ${moment.text}.`]),
        `This proxy reads the state of ${pool} from the vault, and writes it to its own disk. Nothing else changes.`,
        "It deletes the file after an hour.",
      ],
      button: "Make the copy",
      command: commandLine("hotspare", ...wordsOf(pool, moment), "--to", `${pool}.db`),
      // "10 minutes ago" must not move while the person reads.
      ...(moment !== null && { agreed: { at: moment.iso } }),
    };
  },
  run: async (order) => {
    const { client, context } = order;
    const pool = poolOf(order);
    const moment = momentOf(order);
    dropOldCopies();
    const folder = mkdtempSync(join(tmpdir(), `${PREFIX}${process.pid}-`));
    kept.add(folder);
    const drop = (): void => {
      kept.delete(folder);
      remove(folder);
    };
    try {
      const { file: config } = client.config;
      const [state, archive] = [join(folder, `${pool}.db`), join(folder, `${pool}.tar.gz`)];
      const words = [...wordsOf(pool, moment), "--to", state, "--config", config];
      context.onStep?.(`reading the state of ${pool} from the vault`);
      const output = await perform(
        [process.execPath, ...process.execArgv, process.argv[1] ?? "", ...words],
        { pool, folder },
        // The command names the chosen commit in its own zone.
        moment === null ? context : { ...context, env: { ...context.env, TZ: moment.zone } },
      );
      for (const line of output.split("\n")) if (CHOICE.test(line)) context.onStep?.(line);
      // An existing server has a folder.
      const isFolder = statSync(state).isDirectory();
      if (isFolder) await perform(["tar", "-czf", archive, "-C", state, "."], { pool, folder }, context);
      const file = isFolder ? archive : state;
      context.clock.after(HOUR_MS, drop);
      const what = moment === null ? pool : `${pool} as it was at ${moment.text}`;
      return { text: `The copy of ${what} is ready, with ${formatBytes(statSync(file).size)}`, result: { pool }, file };
    } catch (error) {
      drop();
      throw error;
    }
  },
};

const remove = (folder: string): void => rmSync(folder, { recursive: true, force: true });

interface Moment {
  readonly iso: string;
  readonly zone: string;
  /** For people, with its zone. */
  readonly text: string;
}

/** Returns the time that the person means; `null`: the present. @throws {HotspareError} HS_USAGE */
function momentOf({ options: { at, zone: given }, context }: Order<CopyOptions>): Moment | null {
  if (at === undefined) return null;
  const zone = given ?? new Intl.DateTimeFormat().resolvedOptions().timeZone;
  if (timeZone.parse(zone) === undefined) throw misused(`zone: found ${zone}, expected ${timeZone.accepted}`);
  const found = readPastTime(at, { nowMs: context.clock.wallMs(), zone });
  if ("problem" in found) throw misused(`at: found ${at}. ${found.problem}`);
  const date = new Date(found.atMs);
  // In Swedish the date is written as in ISO 8601.
  return { iso: date.toISOString(), zone, text: `${date.toLocaleString("sv-SE", { timeZone: zone })} (${zone})` };
}

const wordsOf = (pool: string, moment: Moment | null): readonly string[] => [
  "restore",
  "--pool",
  pool,
  ...(moment === null ? [] : ["--at", moment.iso]),
];

/** Returns the end of its output. @throws {HotspareError} HS_RESTORE_FAILED with the last line of the command. */
async function perform(
  command: CommandLine,
  { pool, folder }: { readonly pool: string; readonly folder: string },
  { clock, env }: CommandContext,
): Promise<string> {
  const limit = new AbortController();
  const cancel = clock.after(HOUR_MS, () => limit.abort(new Error("it has taken an hour")));
  const run = { command, folder, env, input: "", clock, limitMs: HOUR_MS, signal: limit.signal };
  const ended = await runCommand(run).finally(cancel);
  if (ended.type === "done") return ended.output;
  const last = ended.output
    .trimEnd()
    .split("\n")
    .at(-1)
    ?.trim()
    .replace(/^hotspare: /, "");
  throw new HotspareError("HS_RESTORE_FAILED", { pool, reason: last || ended.reason });
}

/** Processes that were killed have left their copies. */
function dropOldCopies(): void {
  for (const name of readdirSync(tmpdir())) {
    const pid = name.startsWith(PREFIX) ? Number.parseInt(name.slice(PREFIX.length), 10) : Number.NaN;
    if (!Number.isNaN(pid) && !isAlive(pid)) remove(join(tmpdir(), name));
  }
}

function isAlive(pid: number): boolean {
  try {
    return process.kill(pid, 0);
  } catch (error) {
    // It belongs to somebody else.
    return (error as NodeJS.ErrnoException).code === "EPERM";
  }
}
