/** Finds a schema entry in the files of the application. An entry is a plain object, so no stack leads to it. */
import { HotspareError, isHotspareError } from "../../../shared/errors.ts";
import { applicationFiles, textOf } from "../../../shared/runtime/application-files.ts";
import type { SchemaEntry } from "./schema-entries.ts";

/** Returns the error, with file and line if it is that of an entry which can be found. */
export function withEntryPlace(error: unknown, schema: readonly SchemaEntry[]): unknown {
  if (!isHotspareError(error) || error.code !== "HS_SCHEMA_REFUSED") return error;
  const entry = schema.find(({ id }) => id === error.details["id"]);
  const place = entry === undefined ? null : placeOf(entry);
  const message = `${error.message}${rivalOf(error.message, entry, schema)}${place === null ? "" : ` (${place})`}`;
  return message === error.message
    ? error
    : new HotspareError(error.code, error.details, { cause: error.cause, message });
}

/** Users do not see which names the entries of Hotspare take, such as `jobTables`. */
function rivalOf(message: string, entry: SchemaEntry | undefined, schema: readonly SchemaEntry[]): string {
  const [, name] = /\b(\w+)"? already exists$/.exec(message) ?? [];
  const creates = new RegExp(String.raw`create (?:table|(?:unique )?index|trigger|view) ${name}\b`, "i");
  const rival = schema.find((one) => one !== entry && one.id.startsWith("hotspare-") && creates.test(one.sql));
  return name === undefined || rival === undefined ? "" : `. Hotspare's entry ${rival.id} has that name: rename yours`;
}

/** Of several objects with that id it takes the one with the SQL. It names no place rather than a doubtful one. */
function placeOf({ id, sql }: SchemaEntry): string | null {
  const [firstLine = ""] = sql.trim().split("\n");
  const found = objectsWithId(id);
  const entries = found.filter(({ following }) => /\bsql\b/.test(following));
  const exact = entries.filter(({ following }) => following.includes(firstLine));
  return [exact, entries, found].find((some) => some.length === 1)?.[0]?.place ?? null;
}

/** Returns file and line of each of the `count` entries with this id; nothing if the files have more or fewer. */
export function placesOfId(id: string, count: number): readonly string[] {
  const places = objectsWithId(id).map(({ place }) => place);
  return places.length === count ? places : [];
}

/** `following`: the source up to the next id. */
function objectsWithId(id: string): readonly { readonly place: string; readonly following: string }[] {
  const quoted = id.replaceAll(/[^\w\s]/g, String.raw`\$&`);
  const key = new RegExp(String.raw`\bid["']?\s*:\s*(["'\x60])${quoted}\1`, "g");
  return applicationFiles().flatMap((file) => {
    const text = textOf(file);
    return [...text.matchAll(key)].map(({ 0: match, index }) => ({
      place: `${file}:${text.slice(0, index).split("\n").length}`,
      following: text.slice(index + match.length).split(/\bid["']?\s*:/, 1)[0] ?? "",
    }));
  });
}
