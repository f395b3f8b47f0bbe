/**
 * The application's schema in the state, `hs_schema`: the entries that have run, in order, with the hash of each text.
 * The application's schema must begin with exactly these.
 */
import { isImportMark, isOfServer, RECORD_ENTRY, type Operation } from "../../../shared/formats/journal/record.ts";
import { sha256 } from "../../../shared/hash.ts";
import { HotspareError } from "../../../shared/errors.ts";
import { FIRST_WRITE_VERSION } from "../../../shared/formats/journal/record-versions.ts";
import type { SqliteConnection } from "../sqlite/connection.ts";

/** An assignment to `module.exports` drops what was exported above it. */
export const NO_SCHEMA =
  "exports no schema. Write `export const schema` (in CommonJS `module.exports.schema` below `module.exports = app`)";

/** So much of the hash of a former text can stand for it in `replaces`. */
const NAME_LETTERS = 12;

export const readSchemaIds = (connection: SqliteConnection): readonly string[] =>
  readKnown(connection).map(({ id }) => id);

/**
 * Returns the entries that a pool written in `writeVersion` may have. An entry that waits for a newer version holds back
 * those after it, because entries keep their order.
 */
export function entriesFor(entries: readonly SchemaEntry[], writeVersion: number): readonly SchemaEntry[] {
  const first = entries.findIndex(({ records = FIRST_WRITE_VERSION }) => records > writeVersion);
  return first === -1 ? entries : entries.slice(0, first);
}

/**
 * Returns two operations for each entry that the state lacks and may have: its text, and its record in `hs_schema`.
 * @throws {HotspareError} HS_SCHEMA_UNKNOWN if the state has an entry that `entries` lacks, so the application is older
 * than the state; HS_SCHEMA_REFUSED if an entry was changed, moved or exists twice
 */
export function missingEntries(
  connection: SqliteConnection,
  entries: readonly SchemaEntry[],
  writeVersion: number,
): readonly Operation[] {
  refuseTwice(entries);
  const known = readKnown(connection);
  refuseOlder(known, entries);
  for (const [position, { id, hash }] of known.entries()) refuseChange(id, hash, position, entries);
  const missing = entriesFor(entries.slice(known.length), writeVersion);
  return missing.flatMap(({ id, sql }, index): Operation[] => [
    { type: "sql", sql, parameters: [] },
    { type: "sql", sql: RECORD_ENTRY, parameters: [BigInt(known.length + index + 1), id, sha256(sql)] },
  ]);
}

/** Returns the ids of the entries among operations that `missingEntries` has returned. */
export const idsIn = (operations: readonly Operation[]): readonly string[] =>
  operations.flatMap((operation) =>
    operation.type === "sql" && operation.sql === RECORD_ENTRY ? [String(operation.parameters[1])] : [],
  );

interface KnownEntry {
  readonly id: string;
  readonly hash: string;
}

const readKnown = (connection: SqliteConnection): readonly KnownEntry[] =>
  connection
    .prepareInternal("select id, sql_hash from hs_schema order by position")
    .all()
    .map((row) => ({ id: String(row["id"]), hash: String(row["sql_hash"]) }));

function refuseTwice(entries: readonly SchemaEntry[]): void {
  const ids = new Set<string>();
  for (const { id } of entries) {
    if (id === "") throw refused("(empty)", "an entry needs an id");
    if (ids.has(id)) throw refused(id, "two entries have this id");
    ids.add(id);
  }
}

/** An older application may also have the former text of an entry that was corrected since. Only an update helps it. */
function refuseOlder(known: readonly KnownEntry[], entries: readonly SchemaEntry[]): void {
  const id = known[entries.length]?.id;
  if (id !== undefined && entries.every((entry, position) => entry.id === known[position]?.id))
    throw new HotspareError("HS_SCHEMA_UNKNOWN", { id, solution: solutionOf(id, entries.length, entries) });
}

function refuseChange(id: string, hash: string, position: number, entries: readonly SchemaEntry[]): void {
  const found = entries.find((entry) => entry.id === id);
  if (!found) {
    const solution = renaming(id, hash, entries[position]) ?? solutionOf(id, position, entries);
    throw new HotspareError("HS_SCHEMA_UNKNOWN", { id, solution });
  }
  if (entries[position] !== found) {
    const other = entries[position];
    const there = other === undefined ? "" : `, and now the entry ${other.id} stands there`;
    throw refused(id, `it ran as number ${position + 1}${there}; new entries go to the end, old ones keep their order`);
  }
  const name = `sha256:${hash.slice(0, NAME_LETTERS)}`;
  if (![found.sql, ...(found.replaces ?? [])].some((sql) => sql === name || sha256(sql) === hash)) {
    const lost = `If the former text is lost, give the entry replaces: ["${name}"]; this pool then keeps what that text did, and does not run the new one`;
    throw refused(id, `its text was changed after it ran; restore it and put the change into a new entry. ${lost}`);
  }
}

/** The same text at the same position means that somebody has changed only the id. */
const renaming = (id: string, hash: string, entry: SchemaEntry | undefined): string | null =>
  entry !== undefined && sha256(entry.sql) === hash && !id.startsWith("spaces-")
    ? `the entry ${entry.id} has the same text. An entry that has run keeps its id, so call it ${id} again`
    : null;

/** An application that does not know even the first entry is no older one. */
function solutionOf(id: string, position: number, entries: readonly SchemaEntry[]): string {
  if (isImportMark(id)) return "run the same import again. If you have, wait until this host has applied it";
  if (isOfServer(id))
    return "the pool belongs to a server: give the application a pool with another id. To keep the server, give this pool `run` and `data` again, or start `hotspare up` with --run and --data";
  if (position > 0)
    return "run the application's newest version on this host. If the entry was removed, put it back, and undo its work in a new entry";
  const own =
    "give this one a pool of its own, such as pools: [{ id: mine, app: ./app.ts }], or a standalone host another --data folder";
  if (id.startsWith("spaces-")) return `the pool belongs to spaces, the default application; ${own}`;
  if (entries[0]?.id.startsWith("spaces-"))
    return "this host runs spaces, the default application. Name the application that has made this pool as its `app` in the configuration, and keep the pool's id";
  const likely = entries.length === 0 ? `it ${NO_SCHEMA}` : "restore the entry if it was removed or renamed";
  return `${likely}, or, if the pool belongs to another application, ${own}`;
}

const refused = (id: string, reason: string): HotspareError => new HotspareError("HS_SCHEMA_REFUSED", { id, reason });

/** One entry of an application's schema. The primary runs each once, in order. */
export interface SchemaEntry {
  /** Unique; must never change. */
  readonly id: string;
  /** One or more statements that create or change tables and indexes. */
  readonly sql: string;
  /**
   * The entry waits until the pool is written in this version of records, which `hotspare upgrade finish` raises. So a
   * host with an older program, which lacks the entry, can still take over until then. Default: it does not wait.
   */
  readonly records?: number;
  /**
   * Former texts of this entry. A pool in which one of them has run keeps its result, and does not run `sql`. For an entry
   * that must be corrected for some pools after it has run in others. If a text is lost, the error gives a name for it.
   */
  readonly replaces?: readonly string[];
}
