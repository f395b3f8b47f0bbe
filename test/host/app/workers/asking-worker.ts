/** Sends valid and invalid calls to the pool, and stores the answers. */
import { isHotspareError } from "../../../../shared/errors.ts";
import type { AppWorker } from "../../../../host/api/public.ts";

const codeOf = (error: unknown): string => (isHotspareError(error) ? `${error.code}: ${error.message}` : String(error));

// oxlint-disable-next-line import/no-default-export -- a worker is the default export of its module
export default (async ({ pool, changes, number, count }) => {
  const answers: unknown[] = [number, count];
  const ask = async (asked: Promise<unknown>): Promise<void> => void answers.push(await asked.catch(codeOf));
  await ask(pool.write("once", ["insert into item values (?, ?) returning id", 1, 10]).then(({ value }) => value));
  await ask(pool.write("once", ["insert into item values (?, ?)", 2, 20]).then(({ replayed }) => replayed));
  await ask(pool.write("half", ["insert into item values (3, 30)"], ["insert into item values (1, 1)"]));
  await ask(pool.write("schema", "drop table item"));
  await ask(pool.read("linearizable", "select * from item", ["select ? as big, x'00ff' as bytes", 2n ** 60n]));
  await ask(pool.read("local", "select zeroblob(5000000) from (values (1), (2))"));
  await ask(pool.read("local"));
  await ask(Promise.all(Array.from({ length: 200 }, () => pool.read("local", "select 1"))).then((all) => all.length));
  await pool.write(null, ["update item set price = ? where id = 9"]);
  await pool.read("local", ["select ?", "Dear [object Promise]"]);
  const loop = changes[Symbol.asyncIterator]();
  await loop.next();
  const waiting = loop.next();
  await ask(loop.next());
  console.log(JSON.stringify(answers, (_, value: unknown) => (typeof value === "bigint" ? `${value}n` : value)));
  await waiting;
}) satisfies AppWorker;
