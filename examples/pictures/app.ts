/** Pictures with a title: the bytes lie in the vault, and change in one commit with the row that describes them. */
import { fileTables, type App, type SchemaEntry } from "hotspare";

export const schema: SchemaEntry[] = [
  fileTables,
  { id: "picture", sql: "create table picture (id text primary key not null, title text not null) strict" },
];

interface Picture {
  Params: { id: string };
  Querystring: { title?: string };
}
const folder = "pictures";

export default (async (app, { pool }) => {
  // The body stays a stream, however large it is.
  app.addContentTypeParser(/^image\//, (_request, _body, done) => done(null));

  app.put<Picture>("/pictures/:id", async (request) => {
    const { id } = request.params;
    const type = request.headers["content-type"] ?? "application/octet-stream";
    const content = await pool.files.store(request.raw);
    const { value } = await pool.write(request, (db, commit) => {
      db.prepare("insert or replace into picture (id, title) values (?, ?)").run(id, request.query.title ?? id);
      return pool.files.put(db, commit, { folder, path: id, type }, content);
    });
    return { id, bytes: value.bytes, sha256: value.sha256 };
  });

  app.get<Picture>("/pictures/:id", async (request, reply) => {
    const file = await pool.read(request, (db) => pool.files.find(db, { folder, path: request.params.id }));
    if (file === null) return reply.callNotFound();
    reply.headers({ "content-type": file.type, "content-length": file.bytes });
    return reply.send(pool.files.read(file));
  });
}) satisfies App;
