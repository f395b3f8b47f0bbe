/**
 * Finds deleted rows whose numbers SQLite has given to newer ones, and renumbers them in the earlier state, which is a copy
 * that is attached as `past`. After that they are missing like any other deleted row.
 *
 * With `integer primary key` and no `autoincrement`, a new row gets the highest number plus one. So the reused numbers are the
 * highest ones that both states have. Nothing tells for certain whether a row was replaced or changed, so a person decides.
 */
import type { DatabaseSync } from "node:sqlite";
import { quoteName } from "../../../../host/store/sqlite/sql-tokens.ts";
import { parentsFirst, referencesOf, reusableKey, shapeOf, tablesOf } from "./lost-rows.ts";

export interface ReusedKeys {
  readonly table: string;
  readonly rows: number;
  /** One of them then and now, for the person who decides. */
  readonly example: string;
}

export interface Renumbering {
  /** Tables whose rows seem to be replaced, and are. */
  readonly tables: readonly string[];
  /** The program goes on before the rows are written, so numbers above its highest one are not free either. */
  readonly isRacing: boolean;
}

interface Numbered {
  readonly table: string;
  readonly key: string;
  /** The highest number of the earlier state, before any was changed. */
  readonly last: bigint;
}

/** A value that no neighbour within this distance has tells a row from others. */
const NEIGHBOURS = 8;
/** A row gets its old number plus a power of ten, so that people still know it. */
const FIRST_OFFSET = 10_000n;
const MAX_KEY = 2n ** 62n;
const EXAMPLE_COLUMNS = 3;
const EXAMPLE_LETTERS = 40;

/** Returns `null` if the newest rows of the table are those of the earlier state. */
export function findReusedKeys(db: DatabaseSync, table: string): ReusedKeys | null {
  const key = reusableKey(db, table);
  const from = key === null ? null : firstReused(db, table, key);
  if (key === null || from === null) return null;
  const pairs = `from ${joined(table, key)} where p.${quoteName(key)} >= ${from}`;
  const columns = valueColumns(db, table, key).map((column) => {
    const [then, now] = ["p", "m"].map(
      (state) => `substr(quote(${state}.${quoteName(column)}), 1, ${EXAMPLE_LETTERS})`,
    );
    const sql = `select iif(${same(column)}, null, ${then} || ', now ' || ${now}) ${pairs} order by p.${quoteName(key)} limit 1`;
    return { column, change: textOf(db, sql) };
  });
  const changes = columns.flatMap(({ column, change }) => (change === null ? [] : [`${column} was ${change}`]));
  const example = `${key} ${from}: ${changes.slice(0, EXAMPLE_COLUMNS).join("; ")}`;
  return { table, rows: Number(textOf(db, `select count(*) ${pairs}`)), example };
}

/** Changes numbers in the earlier state, each once. Its methods run in a transaction of the caller that defers foreign keys. */
export class PastNumbers {
  readonly #db: DatabaseSync;
  /** Parents first. */
  readonly #tables: readonly Numbered[];
  /** By table: conditions for the rows whose parent has another number now. */
  readonly #adopted = new Map<string, string[]>();

  constructor(db: DatabaseSync) {
    this.#db = db;
    this.#tables = parentsFirst(db, tablesOf(db, "past")).flatMap((table) => {
      const key = reusableKey(db, table);
      return key === null ? [] : [{ table, key, last: highestIn(db, `past.${quoteName(table)}`, key) }];
    });
  }

  /** Gives rows the numbers under which an earlier `undo` has put them back, so that none comes back twice. */
  followEarlier(): void {
    for (const one of this.#tables) {
      const { table, key } = one;
      for (const offset of offsetsOf(this.#db, one).used)
        this.#move(one, [hasTwin(this.#db, table, key, offset)], offset);
      this.#move(one, this.#displaced(one, "false"), offsetsOf(this.#db, one).free);
    }
  }

  /** Returns what it has added to numbers, by table. */
  renumber({ tables, isRacing }: Renumbering): ReadonlyMap<string, bigint> {
    const db = this.#db;
    // Before any number changes, because a changed reference makes a row look new.
    const firsts = new Map(tables.map((table) => [table, firstReused(db, table, reusableKey(db, table))]));
    const moved = this.#tables.flatMap((one) => {
      const { table, key } = one;
      const [column, first] = [`p.${quoteName(key)}`, firsts.get(table)];
      const { free, highest } = offsetsOf(db, one);
      const isNext = isRacing ? `${column} > ${highest}` : "false";
      const isReused = `${column} >= ${first} and exists (select 1 from main.${quoteName(table)} m where ${same(key)})`;
      const rows = first === undefined ? [] : [isNext, isReused];
      return this.#move(one, [...rows, ...this.#displaced(one, isNext)], free) ? [[table, free] as const] : [];
    });
    return new Map(moved);
  }

  /** Returns conditions for rows that follow their parent, and whose own number another row has. */
  #displaced({ table, key }: Numbered, isNext: string): readonly string[] {
    const other = `select 1 from main.${quoteName(table)} m where ${same(key)} and not (${identical(this.#db, table, key)})`;
    return (this.#adopted.get(table) ?? []).map((child) => `${child} and (exists (${other}) or ${isNext})`);
  }

  /** Returns whether any row meets one of the conditions. */
  #move({ table, key, last }: Numbered, conditions: readonly string[], offset: bigint): boolean {
    if (conditions.length === 0) return false;
    const column = `p.${quoteName(key)}`;
    const rows = `${column} <= ${last} and (${conditions.map((one) => `(${one})`).join(" or ")})`;
    const keys = textOf(this.#db, `select json_group_array(${column}) from past.${quoteName(table)} p where ${rows}`);
    if (keys === null || keys === "[]") return false;
    shift(this.#db, [[table, key]], { keys, offset, adopted: this.#adopted });
    return true;
  }
}

/** Returns the lowest reused number: from the newest row down to it, unlike rows outnumber the others most. */
function firstReused(db: DatabaseSync, table: string, key: string | null): string | null {
  if (key === null) return null;
  const column = `p.${quoteName(key)}`;
  const balance = `sum(iif(${alike(db, table, key)}, 1, -1)) over (order by ${column} desc)`;
  const all = `select ${column} as number, ${balance} as balance from ${joined(table, key)}`;
  return textOf(db, `select number from (${all}) where balance < 0 order by balance, number desc limit 1`);
}

/**
 * Whether `m` is the row `p`: nothing has changed, or at most half, and more of the values that told it from its neighbours
 * are left than have changed.
 */
function alike(db: DatabaseSync, table: string, key: string): string {
  const columns = valueColumns(db, table, key);
  const kept = ["0", ...columns.map((column) => `(${same(column)})`)].join(" + ");
  const own = ["0", ...marks(db, table, key)].join(" + ");
  const isChanged = `2 * (${kept}) >= ${columns.length} and exists (${neighbours(table, key)}) and ${own} > 0`;
  return `((${identical(db, table, key)}) or (${isChanged}))`;
}

/** For each value of `p`: 0 if a neighbour has it too, and otherwise 1 if `m` has it and -1 if not. */
function marks(db: DatabaseSync, table: string, key: string): readonly string[] {
  const references = referencesOf(db, table).map(({ from }) => from);
  return valueColumns(db, table, key)
    .filter((column) => !references.includes(column))
    .map(quoteName)
    .map(
      (name) =>
        `iif(p.${name} is null or exists (${neighbours(table, key)} and o.${name} is p.${name}), 0, iif(m.${name} is p.${name}, 1, -1))`,
    );
}

function neighbours(table: string, key: string): string {
  const number = quoteName(key);
  return `select 1 from past.${quoteName(table)} o where o.${number} between p.${number} - ${NEIGHBOURS} and p.${number} + ${NEIGHBOURS} and o.${number} <> p.${number}`;
}

/**
 * Whether an earlier `undo` has put the row back with this offset. The program may have worked on it since then, so one value
 * that tells it from its neighbours is enough. The program counts on from the highest twin, so all numbers below are twins.
 */
function hasTwin(db: DatabaseSync, table: string, key: string, offset: bigint): string {
  const number = quoteName(key);
  const present = `select 1 from main.${quoteName(table)} m where m.${number} = p.${number}`;
  const isMoved = `exists (${present} + ${offset}) and not exists (${present} and ${identical(db, table, key)})`;
  const isKnown = [alike(db, table, key), ...marks(db, table, key).map((mark) => `${mark} > 0`)].join(" or ");
  const known = `from past.${quoteName(table)} p where ${isMoved} and exists (${present} + ${offset} and (${isKnown}))`;
  return `${isMoved} and p.${number} <= ${textOf(db, `select max(p.${number}) ${known}`)}`;
}

/** `used`: offsets that an earlier `undo` may have used. It leaves a gap below them, which a program does not. */
function offsetsOf(
  db: DatabaseSync,
  { table, key, last }: Numbered,
): { used: bigint[]; free: bigint; highest: bigint } {
  const present = `main.${quoteName(table)}`;
  const highest = highestIn(db, present, key);
  const used: bigint[] = [];
  let free = FIRST_OFFSET;
  for (; free < 10n * (highest > last ? highest : last) && free < MAX_KEY / 10n; free *= 10n) {
    const isGap = textOf(db, `select 1 from ${present} where ${quoteName(key)} = ${free}`) === null;
    if (free > last && free < highest && isGap) used.push(free);
  }
  return { used, free, highest };
}

const highestIn = (db: DatabaseSync, table: string, key: string): bigint =>
  BigInt(textOf(db, `select max(${quoteName(key)}) from ${table}`) ?? 0);

interface Shift {
  /** As a list in JSON. */
  readonly keys: string;
  readonly offset: bigint;
  readonly adopted: Map<string, string[]>;
}

/** Changes the last column of `path`, and first all that refer to it, so that no `on update` finds anything to do. */
function shift(db: DatabaseSync, path: readonly (readonly [table: string, column: string])[], by: Shift): void {
  const [table = "", column = ""] = path.at(-1) ?? [];
  const isKey = (name: string): string => `${name} in (select value from json_each('${by.keys}'))`;
  for (const child of tablesOf(db, "past")) {
    for (const { parent, from, to } of referencesOf(db, child)) {
      const refers = parent === table && to === column;
      if (!refers || path.some(([name, own]) => name === child && own === from)) continue;
      shift(db, [...path, [child, from]], by);
      by.adopted.set(child, [...(by.adopted.get(child) ?? []), isKey(`p.${quoteName(from)} - ${by.offset}`)]);
    }
  }
  // A trigger would change other values. A table that is gone keeps them, because it comes back with them.
  const triggers = db.prepare("select name from past.sqlite_schema where type = 'trigger' and tbl_name = ?").all(table);
  if (tablesOf(db, "main").includes(table))
    for (const { name } of triggers) db.exec(`drop trigger past.${quoteName(String(name))}`);
  const name = quoteName(column);
  db.exec(`update past.${quoteName(table)} set ${name} = ${name} + ${by.offset} where ${isKey(name)}`);
}

const valueColumns = (db: DatabaseSync, table: string, key: string): readonly string[] =>
  shapeOf(db, table).columns.filter((column) => column !== key);

const identical = (db: DatabaseSync, table: string, key: string): string =>
  valueColumns(db, table, key).map(same).join(" and ") || "true";

const same = (column: string): string => `m.${quoteName(column)} is p.${quoteName(column)}`;
const joined = (table: string, key: string): string =>
  `past.${quoteName(table)} p join main.${quoteName(table)} m on m.${quoteName(key)} = p.${quoteName(key)}`;

/** Numbers may exceed those of JavaScript. */
function textOf(db: DatabaseSync, sql: string): string | null {
  const statement = db.prepare(sql);
  statement.setReadBigInts(true);
  const [value = null] = Object.values(statement.get() ?? {});
  return value === null ? null : String(value);
}
