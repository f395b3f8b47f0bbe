/**
 * The application of `examples/counter` on PostgreSQL, with the same routes and answers: `node counter-main.ts <port>
 * <folder of the socket> <connections>`.
 */
import fastify from "fastify";
import pg from "pg";

type CounterRequest = { Params: { id: string } };

const [port, host = "", connections] = process.argv.slice(2);
const pool = new pg.Pool({ host, user: "postgres", database: "postgres", max: Number(connections) });
await pool.query("create table if not exists counter (id text primary key not null, n integer not null)");

const app = fastify();
app.post<CounterRequest>("/counter/:id", async (request) => {
  const { rows } = await pool.query({
    // The name makes it a prepared statement.
    name: "increment",
    text: `insert into counter (id, n) values ($1, 1) on conflict (id) do update set n = counter.n + 1
           returning id, n`,
    values: [request.params.id],
  });
  return rows[0] as unknown;
});
app.get<CounterRequest>("/counter/:id", async (request) => {
  const { id } = request.params;
  const { rows } = await pool.query({ name: "read", text: "select id, n from counter where id = $1", values: [id] });
  return (rows[0] as unknown) ?? { id, n: 0 };
});
await app.listen({ host: "127.0.0.1", port: Number(port) });
process.once("SIGTERM", () => void app.close().then(() => pool.end()));
