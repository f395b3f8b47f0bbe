/** The application on Hotspare whose jobs `../jobs.ts` and `../waiting-jobs.ts` measure. */
import { addJob, jobTables, type App, type SchemaEntry } from "../../host/api/public.ts";

export const worker = new URL("./hotspare-worker.ts", import.meta.url);

export const schema: readonly SchemaEntry[] = [
  jobTables,
  { id: "effect", sql: "create table effect (id integer primary key, job text not null) strict" },
  {
    // With the data of `/rows` its rows are as large as jobs: 120 bytes with their index.
    id: "ordinary",
    sql: `create table ordinary (id text primary key not null, name text not null, data text not null, at integer not null)
            strict, without rowid;
          create index ordinary_by_name on ordinary (name, at, id)`,
  },
];

/** Reads no row of the million jobs that wait for nobody. */
const LEFT = `select (select count(*) from jobs where state = 'waiting' and name in ('nothing', 'row', 'timed'))
  + (select count(*) from jobs where state = 'running') as count`;

interface Added {
  readonly name: string;
  readonly count: number;
}

// oxlint-disable-next-line import/no-default-export -- an application is the default export of its module
export default (async (app, { pool }) => {
  app.post<{ Body: Added }>("/jobs", async (request) => {
    const { name, count } = request.body;
    await pool.write(request, (db, commit) => {
      for (let at = 0; at < count; at += 1) addJob(db, commit, name, at);
    });
    return { addedMs: performance.timeOrigin + performance.now() };
  });
  app.post<{ Body: Pick<Added, "count"> }>("/rows", async (request) => {
    const { count } = request.body;
    await pool.write(request, (db, { lsn, logTimeMs }) => {
      const insert = db.prepare("insert into ordinary values (?, 'unknown', ?, ?)");
      for (let at = 0; at < count; at += 1)
        insert.run(`${String(lsn).padStart(16, "0")}-${at}`, String(at).padStart(27, "0"), logTimeMs);
    });
    return {};
  });
  app.get("/left", (request) => pool.read(request, (db) => db.prepare(LEFT).get()));
}) satisfies App;
