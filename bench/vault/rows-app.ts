/** A pool of rows of about 1 KiB, for `backup-transfer.ts`. */
import type { App, SchemaEntry } from "hotspare";
import { FILLINGS } from "./fillings.ts";

export const schema: readonly SchemaEntry[] = [
  { id: "rows", sql: "create table filling (id integer primary key, content text not null) strict" },
];

// oxlint-disable-next-line import/no-default-export -- an application is the default export of its module
export default (async (app, { pool }) => {
  /** Adds so many rows. */
  app.post<{ Params: { count: string } }>("/rows/:count", async (request) => {
    const { value } = await pool.write(request, (db) => {
      const insert = db.prepare("insert into filling (content) values (?)");
      for (let row = 0; row < Number(request.params.count); row += 1) insert.run(FILLINGS.documents(row));
      return null;
    });
    return { value };
  });
  app.put<{ Params: { id: string } }>("/rows/:id", async (request) => {
    const id = Number(request.params.id);
    const { value } = await pool.write(request, (db) => {
      db.prepare("update filling set content = ? where id = ?").run(FILLINGS.documents(id), id);
      return null;
    });
    return { value };
  });
}) satisfies App;
