/** Database access inside a write or read. `db`, its statements and iterators throw after the function has returned. */
export interface Db {
  prepare(sql: string): Statement;
  /** Runs one or more statements without results. */
  exec(sql: string): void;
}

export interface Statement {
  get(...parameters: Values): Row | undefined;
  all(...parameters: Values): Row[];
  iterate(...parameters: Values): IterableIterator<Row>;
  run(...parameters: Values): Ran;
}

/** Values for places such as `:name` come first, in one object. */
export type Values = readonly Parameter[] | readonly [Readonly<Record<string, Parameter>>, ...Parameter[]];

export interface Ran {
  /** Number of rows that the statement itself changed. */
  readonly changes: number;
  /** The rowid of the last row that the write inserted; equals the value of an `integer primary key`. */
  readonly lastInsertRowid: number | bigint;
}

export type Parameter = null | number | bigint | string | Uint8Array;

export type Row = Record<string, null | number | bigint | string | Uint8Array>;
