/** `hotspare undo`: puts back what was deleted from a pool since a time, while it serves. */
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import type { DatabaseSync } from "node:sqlite";
import { Option, type Command } from "commander";
import type { Config } from "../../../../shared/config/settings/config.ts";
import { HotspareError } from "../../../../shared/errors.ts";
import type { Lsn } from "../../../../shared/position.ts";
import { currentConfigIfKnown } from "../../cluster/current-config.ts";
import { choosePool } from "../../cluster/choose-pool.ts";
import { readNames } from "../../cluster/operation.ts";
import { safeText } from "../../terminal/safe-text.ts";
import {
  configuredCommand,
  more,
  withPool,
  type CommandContext,
  type CommandOptions,
  type JsonOption,
} from "../../terminal/command.ts";
import { confirm, type YesOption } from "../../terminal/confirm.ts";
import { formatTime } from "../../../../shared/runtime/output/time-text.ts";
import { plainTable } from "../../terminal/plain-table.ts";
import { keyOption } from "../../vault-reader/open-backup.ts";
import { vaultPlace } from "../../vault-reader/open-vault.ts";
import { databaseIn } from "../database-in.ts";
import { ALL_COLUMNS, columnQuestion, uncertainTexts, onlyColumns, tablesWith } from "./changed-columns.ts";
import { droppedColumnTexts, missingParentTexts, requireParents } from "./dropped-parts.ts";
import { findTriggerWrites } from "./insert-triggers.ts";
import {
  findLostRows,
  tablesOf,
  pastTable,
  referencesOf,
  type Look,
  type LostRows,
  type Present,
} from "./lost-rows.ts";
import type { PastCommit } from "../../vault-reader/find-past-commit.ts";
import { clockDoubts, lsnOption } from "../chosen-commit.ts";
import { printNearby } from "../restore.ts";
import { restoreState, type StateChoice } from "../restore-state.ts";
import { PastNumbers } from "./past-numbers.ts";
import { brokenRules } from "./put-rows-back.ts";
import { mergeQuestion, orphanQuestion, reuseQuestion, triggerQuestion } from "./questions.ts";
import { renameInPast, renameQuestion } from "./renamed-parts.ts";
import { findOrphans, findReusedKeys, type ReusedKeys } from "./reused-keys.ts";
import { openApplication } from "./undo-in-application.ts";
import { openServer, requirePrimaryHere } from "./undo-in-server.ts";

interface UndoOptions extends CommandOptions, StateChoice, UndoChoices {
  readonly database?: string;
}

export interface UndoChoices extends JsonOption, YesOption {
  readonly table?: string;
  /** Names of columns; `true`: the person has named none. */
  readonly changed?: true | string;
  readonly merge?: string;
  readonly renamed?: string;
  readonly renumber?: string;
  readonly sameRows?: string;
  readonly triggers?: "run" | "skip";
  readonly dryRun?: true;
  /** The commit that the person has named. */
  readonly lsn?: Lsn;
}

/** Both states, after rows have got the keys under which they are back already. */
interface Compared {
  readonly numbers: PastNumbers;
  readonly lost: readonly LostRows[];
  readonly reused: readonly ReusedKeys[];
  /** Tables whose rows seem to have outlived those to which they refer. */
  readonly orphans: readonly string[];
}

/** People repeat an option as often as they use a comma. */

export function undoCommand(command: Command, context: CommandContext): void {
  command
    .description(
      "Puts back what was deleted from a pool since a time, while it serves. Later rows stay. For an existing server, run it on the machine of the primary.",
    )
    .option("--at <time>", 'when it was right, such as "10:42", "yesterday 10:42" or "10 minutes ago"')
    .addOption(lsnOption())
    .option("--table <names>", "only these tables, separated by commas", more)
    .option("--changed [columns]", "also give changed rows their former values: in these columns, or in all")
    .option(
      "--renumber <names>",
      "in these tables newer rows have the numbers of deleted ones, which get new numbers",
      more,
    )
    .option("--same-rows <names>", "in these tables rows that look like newer ones were only changed", more)
    .option(
      "--merge <names>",
      "in these tables a newer row with the unique value of a deleted one takes its place",
      more,
    )
    .option("--renamed <names>", "what has another name by now: table.old=new, old=new for a table, or none", more)
    .addOption(
      new Option("--triggers <what>", "whether triggers for new rows run for those that come back").choices([
        "run",
        "skip",
      ]),
    )
    .option("--dry-run", "only show what was deleted or changed")
    .option("--yes", "do not ask")
    .option("--from <place>", "a backup in place of the vault: its folder, or s3://bucket/prefix")
    .addOption(keyOption())
    .option("--database <file>", "if the server has several databases: which one, below its data folder")
    .option("--host <host>", "use this host's mount point of the vault");
  configuredCommand(withPool(command), context, run, 'hotspare undo --at "10 minutes ago" --table orders --dry-run');
}

async function run(written: Config, options: UndoOptions, context: CommandContext): Promise<void> {
  if (options.at === undefined && options.lsn === undefined)
    throw new HotspareError("HS_USAGE", { reason: 'say when the data was right, such as --at "10 minutes ago"' });
  const config = await currentConfigIfKnown(written, context);
  const pool = choosePool(config, options.pool);
  const data = config.pools.find(({ id }) => id === pool)?.data ?? null;
  if (data !== null) await requirePrimaryHere(pool, config, context);
  const folder = mkdtempSync(join(tmpdir(), "hotspare-undo-"));
  try {
    const past = join(folder, "past");
    const target = { file: past, force: false, vaultPlace: vaultPlace(config, options.host) };
    const restored = await restoreState(config, { ...options, target }, context);
    requireSureTime(restored.chosen, options, context);
    if (!options.json) await printNearby(restored, config, options, context);
    const file = databaseIn(past, options.database, data);
    const present =
      data === null
        ? await openApplication(
            { pool, host: options.host, target: { ...target, file: join(folder, "now") } },
            config,
            context,
          )
        : openServer({ pool, data, past, file }, config, context);
    try {
      present.db.prepare("attach ? as past").run(file);
      // With a journal for both, SQLite would make another file among the server's data.
      present.db.exec("pragma past.journal_mode = memory");
      await undo(present, options, context);
    } catch (error) {
      // Such as a collation or a function that only the server has.
      if (!(error instanceof Error && "errcode" in error)) throw error;
      const reason = `nothing was put back: ${error.message}. Leave that table out with --table. hotspare restore --at writes the earlier state, from which your own program can copy its rows`;
      throw new HotspareError("HS_USAGE", { reason }, { cause: error });
    } finally {
      present.db.close();
    }
  } finally {
    rmSync(folder, { recursive: true, force: true });
  }
}

/** A state that is too old would overwrite later writes, and bring rows back that were rightly deleted. */
function requireSureTime(chosen: PastCommit | null, { dryRun }: UndoOptions, { warn }: CommandContext): void {
  const doubts = clockDoubts(chosen);
  for (const doubt of doubts) warn(doubt);
  if (chosen === null || doubts.length === 0 || dryRun === true) return;
  const reason = `nothing was put back, because a clock was wrong. Name the commit with --lsn in place of --at. That time leads to --lsn ${chosen.lsn}, of ${formatTime(chosen.wallMs)}. hotspare events shows the LSN of a large commit: take the one before it, and try it with --dry-run`;
  throw new HotspareError("HS_USAGE", { reason });
}

export async function undo(present: Present, options: UndoChoices, context: CommandContext): Promise<void> {
  const { db, leftAlone, canSkipTriggers, mayHaveOrphans, write } = present;
  const { changed, triggers, dryRun, yes, json } = options;
  if (triggers === "skip" && !canSkipTriggers)
    throw new HotspareError("HS_USAGE", {
      reason: "an application's pool always runs its triggers. Use --triggers run",
    });
  if (options.renamed !== undefined) renameInPast(db, options.renamed);
  const wanted = options.table === undefined ? null : readNames(options.table);
  const isLeftAlone = (name: string): boolean => leftAlone.includes(name.toLowerCase());
  const refused = wanted?.filter(isLeftAlone) ?? [];
  if (refused.length > 0)
    throw new HotspareError("HS_USAGE", {
      reason: `Hotspare or a trigger writes ${refused.join(", ")}, where old rows would do harm. hotspare sql --at shows them`,
    });
  const named = typeof changed === "string" && changed !== ALL_COLUMNS ? readNames(changed) : null;
  const [renumber, same] = [pastTables(db, options.renumber), pastTables(db, options.sameRows)];
  // After a wrong UPDATE the rows of its table look like newer ones. If the table has lost rows, too, they may really be.
  const updated = findLostRows(db, tablesWith(db, named ?? [])).filter(({ deleted }) => deleted === 0);
  const sameRows = [...same, ...updated.map(({ table }) => table).filter((table) => !renumber.includes(table))];
  const merge = pastTables(db, options.merge);
  const withChanges = changed !== undefined;
  const findLost = (tables = wanted && [...wanted, ...renumber, ...merge]): readonly LostRows[] =>
    findLostRows(db, tables).filter(
      (one) => !isLeftAlone(one.table) && (one.isDropped || one.deleted > 0 || one.changed > 0),
    );
  const chosen = (lost: readonly LostRows[]): readonly LostRows[] =>
    changed === undefined || changed === ALL_COLUMNS ? lost : onlyColumns(db, lost, named);
  const findReused = (lost: readonly LostRows[]): readonly ReusedKeys[] =>
    reusedIn(db, lost).filter(({ table }) => !sameRows.includes(table));
  const isOpen = (table: string): boolean => !renumber.includes(table) && !sameRows.includes(table);
  const questionsAbout = ({ lost, reused, orphans }: Compared): readonly string[] => {
    const returning = withReused(lost, reused);
    const replaced = reused.map(({ table }) => table);
    const children = returning.filter(({ deleted }) => deleted > 0).map(({ table }) => table);
    const refilled = returning.filter((one) => one.isDropped || one.deleted > 0).map(({ table }) => table);
    return [
      ...(options.renamed === undefined ? renameQuestion(db, refilled) : []),
      ...reuseQuestion(replaced.filter(isOpen)),
      ...orphanQuestion(orphans.filter((table) => isOpen(table) && !replaced.includes(table))),
      ...mergeQuestion(db, [...children, ...orphans], merge),
      ...triggerQuestion(triggers === undefined ? findTriggerWrites(db, returning) : [], canSkipTriggers),
      // Until replaced rows have other numbers, all their values look changed.
      ...(changed === true && reused.length === 0 ? columnQuestion(db, lost) : []),
    ];
  };
  const requireAnswers = (questions: readonly string[]): void => {
    if (questions.length === 0) return;
    if (dryRun !== true)
      throw new HotspareError("HS_USAGE", { reason: `nothing was put back, because ${questions.join(". Also, ")}` });
    if (!json) for (const question of questions) context.print(`Before rows can come back: ${question}`);
  };

  const compare = (): Compared => {
    const orphans = mayHaveOrphans ? findOrphans(db, (table) => !sameRows.includes(table)) : [];
    const numbers = new PastNumbers(db, { renumber, merge, orphans: mayHaveOrphans ? same : [] });
    numbers.followEarlier();
    const lost = findLost();
    return { numbers, orphans, lost, reused: findReused(lost) };
  };

  // The comparison changes the earlier state, and may move orphans in the present one. SQLite refuses a write at once if the
  // server has committed since the transaction began to read, so that case takes the lock first.
  const movesOrphans = mayHaveOrphans && same.length > 0;
  db.exec(`begin ${movesOrphans ? "immediate" : ""}; pragma defer_foreign_keys = on`);
  const first = compare();
  const { reused } = first;
  let [lost, { numbers }] = [chosen(first.lost), first];
  requireParents(db, lost);
  const questions = questionsAbout(first);
  db.exec("rollback");
  const remarks = [
    ...reused.map(reusedText),
    ...droppedColumnTexts(db, wanted),
    ...missingParentTexts(db, lost, wanted),
    ...uncertainTexts(lost),
    ...(lost.length === 0 ? earlierCommit(options.lsn) : []),
  ];
  if (!json) context.print([textOf(lost, leftAlone), ...remarks].join("\n"));
  requireAnswers(questions);
  const isWanted =
    reused.length > 0 ||
    first.orphans.length > 0 ||
    movesOrphans ||
    lost.some((one) => one.isDropped || one.deleted > 0 || withChanges);
  const isDone =
    dryRun !== true && isWanted && (await confirm("Put them back?", yes || json ? { yes: true } : {}, context));
  const look: Look = ({ isRacing }) => {
    const again = compare();
    requireAnswers(questionsAbout(again));
    ({ numbers } = again);
    numbers.renumber(isRacing);
    const found = findLost();
    if (changed === true) requireAnswers(columnQuestion(db, found));
    return (lost = chosen(found));
  };
  const back = isDone ? await write(look, { withChanges, skipsTriggers: triggers === "skip", movesOrphans }) : 0;
  const isChosen = (table: string): boolean => lost.some((one) => one.table === table);
  const renumbered = [...numbers.added]
    .filter(([table]) => isDone && isChosen(table))
    .map(([table, offset]) => ({ table, added: Number(offset) }));
  if (json)
    return context.print(
      JSON.stringify({ tables: lost.map((one) => ({ ...one, isWrong: undefined })), reused, renumbered, isDone, back }),
    );
  const notes = renumbered.map(
    ({ table, added }) => `In ${table}, rows that needed a new number have their old one plus ${added}.`,
  );
  const children = tablesOf(db, "past").filter(
    (table) => wanted !== null && !isChosen(table) && referencesOf(db, table).some(({ parent }) => isChosen(parent)),
  );
  const leftOut = findLost(children).filter(({ deleted }) => deleted > 0);
  if (isDone) context.print([...notes, resultText(db, lost, { back, withChanges })].join("\n"));
  else if (!isWanted && lost.length > 0)
    context.print("No row is missing. If the changes are a mistake, --changed gives the rows their former values.");
  for (const { table, deleted } of leftOut)
    context.print(
      safeText(`${table} refers to these rows, and lacks ${deleted} of its own. Add it to --table to get them back.`),
    );
}

/** Rows whose number a newer one has count as changed until they get another one. */
const withReused = (lost: readonly LostRows[], reused: readonly ReusedKeys[]): readonly LostRows[] =>
  lost.map((one) => ({ ...one, deleted: one.deleted + (reused.find(({ table }) => table === one.table)?.rows ?? 0) }));

const pastTables = (db: DatabaseSync, names = ""): readonly string[] =>
  readNames(names).map((name) => pastTable(db, name));

/** Also in the tables to which deleted rows refer. */
function reusedIn(db: DatabaseSync, lost: readonly LostRows[]): readonly ReusedKeys[] {
  const tables = lost.flatMap(({ table, deleted, changed }) => [
    ...(changed > 0 ? [table] : []),
    ...(deleted > 0 ? referencesOf(db, table).map(({ parent }) => parent) : []),
  ]);
  return [...new Set(tables)].flatMap((table) => findReusedKeys(db, table) ?? []);
}

const reusedText = ({ table, rows, example }: ReusedKeys): string =>
  safeText(
    `In ${table}, ${rows} of the changed rows look like newer rows with the number of a deleted one. ${example}`,
  );

const LATER = "If rows were added after that time and deleted, too, run the same command with a later time.";

/** `hotspare events` shows the LSN of the mistake itself. */
const earlierCommit = (named = 0): readonly string[] =>
  named > 1
    ? [`--lsn ${named} is the state after that commit. If that commit was the mistake, use --lsn ${named - 1}.`]
    : [];

const whyAway = (rules: readonly string[]): string =>
  rules.length === 0
    ? "newer rows have their unique values, or the keys to which they refer"
    : safeText(
        `the present schema refuses rows (${rules.join("; ")}). Give a new column a default and repeat this, or copy the rows from hotspare restore --at`,
      );

function resultText(
  db: DatabaseSync,
  lost: readonly LostRows[],
  { back, withChanges }: { readonly back: number; readonly withChanges: boolean },
): string {
  const sum = (of: "deleted" | "changed"): number => lost.reduce((total, one) => total + one[of], 0);
  const away = sum("deleted") + (withChanges ? sum("changed") : 0) - back;
  const later = lost.reduce((total, one) => total + (one.changedAgain ?? 0), 0);
  const changed = withChanges ? 0 : sum("changed");
  return [
    `${back} rows are back.`,
    ...(away > 0 ? [`${away} are not: ${whyAway(brokenRules(db, lost))}.`] : []),
    ...(later > 0
      ? [
          `${later} rows have another value than most, so the program may have changed them again. They stay; --changed all takes them back, too. A repeat of this command may take them back as well.`,
        ]
      : []),
    ...(changed > 0
      ? [
          `${changed} rows have other values now, or a newer row has their key. They were left as they are; hotspare restore --at has them.`,
        ]
      : []),
    LATER,
  ].join("\n");
}

function textOf(lost: readonly LostRows[], leftAlone: readonly string[]): string {
  if (lost.length === 0 && leftAlone.includes("documents"))
    return "undo neither compares nor brings back spaces and their documents: hotspare sql --at shows them, and hotspare restore --at has them. No other rows were deleted or changed";
  if (lost.length === 0)
    return `nothing was deleted or changed of what was there at that time\nOnly rows were compared. For missing files use hotspare restore --at.\n${LATER}`;
  const rows = lost.map(({ table, deleted, changed, isDropped }) => [
    table,
    deleted,
    changed,
    isDropped ? "the table is gone" : "",
  ]);
  return plainTable(["table", "rows deleted", "rows changed", ""], rows);
}
