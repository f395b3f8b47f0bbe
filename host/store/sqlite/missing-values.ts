/**
 * Finds places of a statement for which an application passes no value. `node:sqlite` binds NULL there, and programs may
 * rely on it.
 */
import { placesIn, type Places } from "./sql-tokens.ts";

/** Texts whose places are remembered; others are usually generated for one use. */
const KEPT = 1000;
const KEPT_CHARACTERS = 8192;

export class MissingValues {
  readonly #places = new Map<string, Places>();

  /** Returns what is missing, for people; `null`: nothing. */
  find(sql: string, parameters: readonly unknown[]): string | null {
    const { values, names } = this.#placesOf(sql);
    const first: unknown = parameters[0];
    // What `Number` makes of a missing field. SQLite stores NULL for it, too.
    if (parameters.includes(Number.NaN) || (isNamedList(first) && Object.values(first).includes(Number.NaN)))
      return "a value is NaN";
    if (names.length === 0 && parameters.length >= values) return null;
    const list = isNamedList(first) ? first : {};
    const found = isNamedList(first) ? parameters.length - 1 : parameters.length;
    const missing = names.filter((name) => !(name in list) && !(name.slice(1) in list));
    if (missing.length > 0) return `no value for ${missing.join(", ")}`;
    return found < values ? `${found} of ${values} values` : null;
  }

  #placesOf(sql: string): Places {
    const known = this.#places.get(sql);
    if (known !== undefined) return known;
    const places = placesIn(sql);
    if (sql.length <= KEPT_CHARACTERS && this.#places.size < KEPT) this.#places.set(sql, places);
    return places;
  }
}

/** The statement has accepted the value, so an object that holds no bytes is a list of named ones. */
const isNamedList = (value: unknown): value is object =>
  typeof value === "object" && value !== null && !ArrayBuffer.isView(value) && !(value instanceof ArrayBuffer);
