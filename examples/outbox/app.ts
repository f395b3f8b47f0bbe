/** An outbox: what is to be sent is written down in one commit with whatever it is about. A worker sends it. */
import type { App, SchemaEntry } from "hotspare";

export const worker = new URL("./worker.ts", import.meta.url);

export const schema: SchemaEntry[] = [
  { id: "letter", sql: "create table letter (id integer primary key, text text not null) strict" },
];

/** After an import, new letters get higher ids than those that wait. */
export const newestLsn = "select max(id) from letter";

export default (async (app, { pool }) => {
  app.post<{ Body: { text: string } }>("/letters", async (request) => {
    const { value } = await pool.write(request, (db, { lsn }) =>
      db.prepare("insert into letter (id, text) values (?, ?) returning id").get(lsn, request.body.text),
    );
    return value;
  });
}) satisfies App;
