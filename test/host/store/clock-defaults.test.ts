/** From version 3.54 on SQLite asks the authorizer about the default of each column that a statement only reads. */
import { expect, it } from "vitest";
import { hashOf, Replicas, thrownBy } from "./replicas.ts";

const NOTES = `create table notes (id integer primary key, title text, at text default current_timestamp, r default (random()));
  insert into notes (title) values ('one');
  create view all_notes as select id, title, at from notes;
  create virtual table search using fts5(title, at)`;

function migrate(replicas: Replicas, ...entries: readonly string[]): void {
  replicas.publish({ kind: "format", header: replicas.header(0), format: { writeVersion: 2 } });
  replicas.migrate([NOTES, ...entries].map((sql, at) => ({ id: `e${at}`, sql })));
}

it.each([
  "create index by_time on notes (at)",
  "alter table notes add column rank integer not null default 7",
  "alter table notes drop column r",
  "insert into search select title, at from notes",
  "insert into search select title, at from all_notes",
  "create view chances as select random() as r; create index by_chance on notes (r)",
  `create trigger i after insert on notes begin insert into search (rowid, title, at) values (new.id, new.title, new.at); end;
   create trigger u after update on notes begin update search set title = new.title, at = new.at where rowid = old.id; end;
   create trigger d after delete on notes begin delete from search where rowid = old.id; end`,
])("a table with the time as a default allows: %s", (sql) => {
  using replicas = new Replicas();
  migrate(replicas, sql);
  expect(replicas.standby.schema).toEqual(["e0", "e1"]);
  expect(hashOf(replicas.standby.file)).toBe(hashOf(replicas.primary.file));
});

it.each([
  "insert into search select title, current_timestamp from notes",
  'insert into search select title, "random" /* quoted */ () from notes',
  "insert into search select title, [random]() from notes",
  "create view chances as select (select random()) as r; insert into search select 'a', r from chances",
  "with chances as (select random() as r) insert into search select 'a', r from chances",
])("a real call beside such a default is refused: %s", (sql) => {
  using replicas = new Replicas();
  expect(thrownBy(() => migrate(replicas, sql)).message).toContain("returns a different value on every host");
});
