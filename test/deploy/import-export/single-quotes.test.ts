import { DatabaseSync } from "node:sqlite";
import { expect, onTestFinished, test } from "vitest";
import { withSingleQuotes } from "../../../deploy/cli/import-export/source/single-quotes.ts";

test("checks, views and triggers with strings in double quotes work in a pool, and names keep their quotes", () => {
  const database = new DatabaseSync(":memory:");
  onTestFinished(() => database.close());
  const definitions = withSingleQuotes([
    { type: "table", name: "u", sql: `create table u (s check ("s" in ("new", "seen")))` },
    { type: "view", name: "v", sql: `create view v as select "s" from u where s = "seen"` },
    { type: "trigger", name: "t", sql: `create trigger t after insert on u begin update u set s = "seen"; end` },
  ]);
  for (const { sql } of definitions) database.exec(sql);
  database.exec("insert into u values ('new')");
  expect(database.prepare("select * from v").all()).toEqual([{ s: "seen" }]);
});
