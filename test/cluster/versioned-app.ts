/**
 * `spaces`; the second version, which HOTSPARE_TEST_APP selects, has an additional table and route. Others only have an
 * entry that takes long, that writes much, or that does not suit the rows. One has a typo in a route.
 */
import type { App, SchemaEntry } from "hotspare";
import * as spaces from "../../host/spaces/plugin.ts";

const NEWER = process.env["HOTSPARE_TEST_APP"]?.split(" ")[0] === "2";
const SEEN = { id: "seen", sql: "create table seen (id text primary key not null) strict" };

const large = (mebibytes: number): SchemaEntry => ({
  id: "large",
  sql: `create table large (n integer primary key, bytes blob);
    with recursive count (i) as (select 1 union all select i + 1 from count where i < ${mebibytes})
    insert into large select i, zeroblob(1048576) from count`,
});

const SLOW = {
  id: "slow",
  sql: `create table slow (n integer primary key);
      with recursive count (i) as (select 1 union all select i + 1 from count where i < 25000000)
      insert into slow select max(i) from count`,
};
const WRONG = { id: "wrong", sql: "create unique index one_for_each_space on documents (space)" };

const ENTRIES: Readonly<Record<string, SchemaEntry>> = {
  "2": SEEN,
  "2 with rows": { id: "seen", sql: `${SEEN.sql}; ${large(1).sql}` },
  slow: SLOW,
  "slow and wrong": { id: "slow", sql: `${SLOW.sql}; ${WRONG.sql}` },
  "20 MiB": large(20),
  "40 MiB": large(40),
  "70 MiB": large(70),
  "one space": { id: "one-space", sql: "create unique index one_space on spaces (length(space))" },
  wrong: WRONG,
};
const added = ENTRIES[process.env["HOTSPARE_TEST_APP"] ?? ""];

export const schema: readonly SchemaEntry[] = added === undefined ? spaces.schema : [...spaces.schema, added];

// oxlint-disable-next-line import/no-default-export -- an application is the default export of its module
export default (async (app, context) => {
  const { pool } = context;
  spaces.default(app, context);
  app.post("/tidy", async (request) => {
    const column = process.env["HOTSPARE_TEST_APP"] === "typo" ? "spcae" : "space";
    return await pool.write(request, (db) => db.prepare(`delete from documents where ${column} = ''`).run().changes);
  });
  if (!NEWER) return;
  app.put<{ Params: { id: string } }>("/seen/:id", async (request) => {
    const insert = "insert into seen (id) values (?) on conflict do nothing";
    await pool.write(request, (db) => db.prepare(insert).run(request.params.id).changes);
    return {};
  });
  app.get(
    "/seen",
    async (request) => await pool.read(request, (db) => db.prepare("select count(*) as count from seen").get()),
  );
}) satisfies App;
