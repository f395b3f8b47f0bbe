/**
 * Changes keys in the earlier state, which is a copy that is attached as `past`. A row whose number a newer one has gets another,
 * and is then missing like any other deleted row. A row that the program has made again gets the key that it has now.
 */
import type { DatabaseSync } from "node:sqlite";
import { quoteName } from "../../../../host/store/sqlite/sql-tokens.ts";
import { mergedTable, parentsFirst, referencesOf, reusableKey, sameKey, shapeOf, tablesOf } from "./lost-rows.ts";
import { hasSameUnique, returnedKeys } from "./returned-rows.ts";
import { firstReused, hasTwin, identical, same, textOf } from "./reused-keys.ts";

/** What a person has said about tables. */
export interface Answers {
  /** Their rows seem to be replaced, and are. */
  readonly renumber: readonly string[];
  /** Their rows may have outlived those to which they refer, and then follow them to their new keys in the present state. */
  readonly orphans: readonly string[];
  /** A newer row with the unique value of a deleted one takes its place. */
  readonly merge: readonly string[];
}

interface Numbered {
  readonly table: string;
  readonly key: string;
  /** The highest number of the earlier state, before any was changed. */
  readonly last: bigint;
}

/** A row gets its old number plus a power of ten, so that people still know it. */
const FIRST_OFFSET = 10_000n;
const MAX_KEY = 2n ** 62n;

/** Changes each key once. Its methods run in a transaction of the caller that defers foreign keys. */
export class PastNumbers {
  /** What was added to the numbers of rows that come back, by table. */
  readonly added = new Map<string, bigint>();
  readonly #db: DatabaseSync;
  readonly #answers: Answers;
  /** Parents first. `null`: SQLite uses none of its numbers again. */
  readonly #tables: ReadonlyMap<string, Numbered | null>;
  /** By table: conditions for the rows whose parent has another number now. */
  readonly #adopted = new Map<string, string[]>();

  constructor(db: DatabaseSync, answers: Answers) {
    this.#db = db;
    this.#answers = answers;
    this.#tables = new Map(
      parentsFirst(db, tablesOf(db, "past")).map((table) => {
        const key = reusableKey(db, table);
        return [table, key === null ? null : { table, key, last: highestIn(db, `past.${quoteName(table)}`, key) }];
      }),
    );
  }

  /** Gives rows the keys under which an earlier `undo` has put them back, so that none comes back twice. */
  followEarlier(): void {
    for (const [table, one] of this.#tables) {
      if (one !== null) {
        for (const offset of usedOffsets(this.#db, one))
          this.#move(one, [hasTwin(this.#db, table, one.key, offset)], offset);
        this.#makeRoom(one, this.#displaced(one, "false"));
      }
      this.#merge(table, one);
    }
  }

  /** @param isRacing the program goes on before the rows are written, so numbers above its highest one are not free either. */
  renumber(isRacing: boolean): void {
    const db = this.#db;
    const { renumber } = this.#answers;
    // Before any number changes, because a changed reference makes a row look new.
    const firsts = new Map(renumber.map((table) => [table, firstReused(db, table, reusableKey(db, table))]));
    for (const [table, one] of this.#tables) {
      if (one !== null) {
        const [column, first] = [`p.${quoteName(one.key)}`, firsts.get(table)];
        const isNext = isRacing ? `${column} > ${highestIn(db, `main.${quoteName(table)}`, one.key)}` : "false";
        const isReused = `${column} >= ${first} and exists (select 1 from main.${quoteName(table)} m where ${same(one.key)} and not ${hasSameUnique(db, table)})`;
        const rows = first === undefined ? [] : [isNext, isReused];
        this.#makeRoom(one, [...rows, ...this.#displaced(one, isNext)]);
      }
      this.#merge(table, one);
    }
  }

  #merge(table: string, one: Numbered | null): void {
    const db = this.#db;
    if (!this.#answers.merge.includes(table)) return;
    const keys = returnedKeys(db, table, firstReused(db, table, one?.key ?? null));
    if (keys === null) return;
    const key = shapeOf(db, table).key.join("");
    // A deleted row whose number such a newer row has is certainly another one.
    if (one !== null) this.#makeRoom(one, [`p.${quoteName(key)} in (select new from (${keys}))`]);
    const free = `select old, new from (${keys}) where new not in (select ${quoteName(key)} from past.${quoteName(table)}) group by new`;
    db.exec(`create temp table returned (old primary key, new); insert into temp.returned ${free}`);
    shift(db, [[table, key]], {
      isOld: (name) => `${name} in (select old from temp.returned)`,
      newOf: (name) => `(select new from temp.returned r where r.old = ${name})`,
      orphans: this.#answers.orphans,
    });
    db.exec(`insert or ignore into ${mergedTable(db, table)} select new from temp.returned; drop table temp.returned`);
  }

  /** Returns conditions for rows that follow their parent, and whose own number another row has. */
  #displaced({ table, key }: Numbered, isNext: string): readonly string[] {
    const other = `select 1 from main.${quoteName(table)} m where ${same(key)} and not (${identical(this.#db, table, key)})`;
    return (this.#adopted.get(table) ?? []).map((child) => `${child} and (exists (${other}) or ${isNext})`);
  }

  /** Gives rows numbers that no row has. */
  #makeRoom(one: Numbered, conditions: readonly string[]): void {
    const offset = freeOffset(this.#db, one);
    if (this.#move(one, conditions, offset)) this.added.set(one.table, offset);
  }

  /** Returns whether any row meets one of the conditions. */
  #move({ table, key, last }: Numbered, conditions: readonly string[], offset: bigint): boolean {
    if (conditions.length === 0) return false;
    const column = `p.${quoteName(key)}`;
    const rows = `${column} <= ${last} and (${conditions.map((one) => `(${one})`).join(" or ")})`;
    const keys = textOf(this.#db, `select json_group_array(${column}) from past.${quoteName(table)} p where ${rows}`);
    if (keys === null || keys === "[]") return false;
    const isOld = (name: string): string => `${name} in (select value from json_each('${keys}'))`;
    const onChild = (child: string, from: string): void => {
      if (!tablesOf(this.#db, "main").includes(child)) return;
      // A row that has the new number as well was put back before, or has followed. It is the same one, whatever has changed since.
      const isBack = `select 1 from main.${quoteName(child)} m where ${sameKey(shapeOf(this.#db, child))} and ${same(from)}`;
      const follows = `${isOld(`p.${quoteName(from)} - ${offset}`)} and not exists (${isBack})`;
      this.#adopted.set(child, [...(this.#adopted.get(child) ?? []), follows]);
    };
    shift(this.#db, [[table, key]], {
      isOld,
      newOf: (name) => `${name} + ${offset}`,
      onChild,
      orphans: this.#answers.orphans,
    });
    return true;
  }
}

/** Returns the powers of ten that are too close to the numbers in use. */
function takenPowers(db: DatabaseSync, { table, key, last }: Numbered): readonly bigint[] {
  const highest = highestIn(db, `main.${quoteName(table)}`, key);
  const powers: bigint[] = [];
  for (let power = FIRST_OFFSET; power < 10n * (highest > last ? highest : last) && power < MAX_KEY / 10n; power *= 10n)
    powers.push(power);
  return powers;
}

const freeOffset = (db: DatabaseSync, one: Numbered): bigint =>
  FIRST_OFFSET * 10n ** BigInt(takenPowers(db, one).length);

/**
 * Returns what earlier runs of `undo` may have added, also one after the other. Each leaves a gap below its rows, which a program
 * does not.
 */
function usedOffsets(db: DatabaseSync, one: Numbered): readonly bigint[] {
  const { table, key, last } = one;
  const lowest = db.prepare(`select min(${quoteName(key)}) from main.${quoteName(table)} where ${quoteName(key)} >= ?`);
  lowest.setReadBigInts(true);
  let sums = [0n];
  for (const power of takenPowers(db, one)) if (power > last) sums = [...sums, ...sums.map((sum) => sum + power)];
  return sums.slice(1).filter((sum) => {
    const [next] = Object.values(lowest.get(sum) ?? {});
    return typeof next === "bigint" && next > sum && next <= sum + last;
  });
}

const highestIn = (db: DatabaseSync, table: string, key: string): bigint =>
  BigInt(textOf(db, `select max(${quoteName(key)}) from ${table}`) ?? 0);

/** As expressions in SQL, for a column. */
interface Shift {
  readonly isOld: (name: string) => string;
  readonly newOf: (name: string) => string;
  /** Tables in which the present rows change, too. */
  readonly orphans: readonly string[];
  /** Is called before the references of a table change. */
  readonly onChild?: (table: string, column: string) => void;
}

/** Changes the last column of `path`, and first all that refer to it, so that no `on update` finds anything to do. */
function shift(db: DatabaseSync, path: readonly (readonly [table: string, column: string])[], by: Shift): void {
  const [table = "", column = ""] = path.at(-1) ?? [];
  for (const child of tablesOf(db, "past")) {
    for (const { parent, from, to } of referencesOf(db, child)) {
      const refers = parent === table && to === column;
      if (!refers || path.some(([name, own]) => name === child && own === from)) continue;
      by.onChild?.(child, from);
      if (by.orphans.includes(child)) {
        const [rows, reference] = [quoteName(child), quoteName(from)];
        const was = `select 1 from past.${rows} p where ${sameKey(shapeOf(db, child))} and ${same(from)}`;
        const outlived = `${by.isOld(`m.${reference}`)} and exists (${was})`;
        db.exec(`update main.${rows} as m set ${reference} = ${by.newOf(`m.${reference}`)} where ${outlived}`);
      }
      shift(db, [...path, [child, from]], by);
    }
  }
  // A trigger would change other values. A table that is gone keeps them, because it comes back with them.
  const triggers = db.prepare("select name from past.sqlite_schema where type = 'trigger' and tbl_name = ?").all(table);
  if (tablesOf(db, "main").includes(table))
    for (const { name } of triggers) db.exec(`drop trigger past.${quoteName(String(name))}`);
  const name = quoteName(column);
  db.exec(`update past.${quoteName(table)} as p set ${name} = ${by.newOf(`p.${name}`)} where ${by.isOld(`p.${name}`)}`);
}
