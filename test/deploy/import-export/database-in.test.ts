/** Which database of a server a command is about. */
import { mkdirSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { expect, test } from "vitest";
import { databaseIn } from "../../../deploy/cli/import-export/database-in.ts";
import { temporaryFolder } from "../../shared/config/example-config.ts";

const root = temporaryFolder();
const [past, present] = [join(root, "past"), join(root, "present")];
for (const folder of [past, present]) mkdirSync(folder, { recursive: true });
for (const file of [join(past, "shop.db"), join(past, "backup.db"), join(present, "shop.db")]) writeFileSync(file, "");

test("a database that the server has deleted since is no choice for undo, which would make an empty one", () => {
  expect(databaseIn(past, undefined, present)).toBe(join(past, "shop.db"));
  expect(() => databaseIn(past, "backup.db", present)).toThrow(/no longer has backup\.db.*`hotspare restore`/);
  expect(() => databaseIn(past, undefined)).toThrow("there are");
  expect(databaseIn(past, "backup.db")).toBe(join(past, "backup.db"));
});

test("a state without a database does not ask for the name of one, and one with other files lists them", () => {
  const early = join(root, "early");
  mkdirSync(early);
  for (const wanted of [undefined, "shop.db"]) expect(() => databaseIn(early, wanted)).toThrow("no files at that time");
  writeFileSync(join(early, "store"), "");
  expect(() => databaseIn(early, "shop.db")).toThrow("there are store");
});
