/** The commands that messages name work as they are printed. */
import { execFileSync } from "node:child_process";
import { cpSync, mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { backup, DatabaseSync } from "node:sqlite";
import { expect, onTestFinished, test } from "vitest";
import { asideData } from "../../../host/program/data-news.ts";

test.each([
  ["a log of a database", ["shop.db-wal"], [1, 2], "old"],
  ["a database and another file", ["shop.db", "shop.db-wal", "uploads/prices.txt"], [1, 2], "new"],
  ["another file", ["uploads/prices.txt"], [1], "new"],
])("a host that has kept %s names commands that bring it back", async (_, changed, rows, prices) => {
  const root = mkdtempSync(join(tmpdir(), "hs-news-"));
  onTestFinished(() => rmSync(root, { recursive: true }));
  const [data, aside, used] = ["data", "before", "used"].map((name) => join(root, name)) as [string, string, string];
  for (const folder of [data, used]) mkdirSync(join(folder, "uploads"), { recursive: true });
  const present = new DatabaseSync(join(data, "shop.db"));
  present.exec("pragma journal_mode = wal; create table t (a); insert into t values (1)");
  const byHand = new DatabaseSync(join(used, "shop.db"));
  byHand.exec("pragma journal_mode = wal; create table t (a); pragma wal_checkpoint(truncate)");
  byHand.exec("insert into t values (1), (2)");
  writeFileSync(join(data, "uploads", "prices.txt"), "old");
  writeFileSync(join(used, "uploads", "prices.txt"), "new");
  // As it is after a kill, with rows in the log alone.
  cpSync(used, aside, { recursive: true });
  byHand.close();
  if (!changed.some((name) => name.startsWith("shop")))
    for (const end of ["", "-wal", "-shm"]) rmSync(join(aside, `shop.db${end}`));
  if (changed.length === 1 && rows.length === 2) rmSync(join(aside, "uploads"), { recursive: true });
  const commands = [...asideData({ data, aside, changed }, "host-a").matchAll(/`([^`]+)`/g)].map(
    ([, command = ""]) => command,
  );
  for (const command of commands) {
    const [, file, from] = /^sqlite3 (\S+) "\.restore (\S+)"$/.exec(command) ?? [];
    if (file === undefined || from === undefined) {
      execFileSync("sh", ["-c", command]);
      continue;
    }
    // What the program sqlite3 does.
    const source = new DatabaseSync(from);
    await backup(source, file);
    source.close();
  }
  expect(
    present
      .prepare("select a from t")
      .all()
      .map(({ a }) => a),
  ).toEqual(rows);
  expect(readFileSync(join(data, "uploads", "prices.txt"), "utf8")).toBe(prices);
  present.close();
});
