/** Finds schema entries whose rows an import replaces: the file counts as the state after all entries. Pure. */
import type { SchemaEntry } from "../../../host/store/schema/schema-entries.ts";
import { foldName, withoutComments } from "../../../host/store/sqlite/sql-tokens.ts";

const TRIGGER = /\bcreate\s+trigger\b[\s\S]*?;\s*end\b/gi;
const CHANGE =
  /(?:^|;)\s*(?:(?:insert(?:\s+or\s+\w+)?|replace)\s+into|update(?:\s+or\s+\w+)?|delete\s+from)\s+["`[]?([^\s"`\](;]+)/gi;

/** Returns a warning for each such entry of the application. @param tables those that get the rows of the file. */
export function voidEntries(schema: readonly SchemaEntry[], tables: readonly string[]): readonly string[] {
  return schema.flatMap(({ id, sql }) => {
    if (id.startsWith("hotspare-")) return [];
    const statements = withoutComments(sql).replaceAll(TRIGGER, "");
    const changed = new Set([...statements.matchAll(CHANGE)].map(([, name = ""]) => foldName(name)));
    const names = tables.filter((name) => changed.has(foldName(name))).join(", ");
    if (names === "") return [];
    return [
      `Schema entry ${id} changes rows of ${names}, but it does not run on those of the file. If the file lacks that change, add it as a new entry after the import`,
    ];
  });
}
