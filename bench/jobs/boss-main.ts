/** A worker of pg-boss: `node boss-main.ts <folder of the socket>`. */
import { PgBoss } from "pg-boss";
import { AT_ONCE, KINDS, noteStart } from "./note-start.ts";

const [host = ""] = process.argv.slice(2);
const boss = new PgBoss({ host, user: "postgres", database: "postgres", max: AT_ONCE + 2, useListenNotify: true });
boss.on("error", (error) => process.stderr.write(`${String(error)}\n`));
await boss.start();
// One worker that fetches, runs and completes them together is its fastest way.
const options = { batchSize: AT_ONCE, burstWhenBatchFull: true } as const;
for (const name of KINDS) await boss.createQueue(name, { notify: true });
const database = boss.getDb();
await boss.work("nothing", options, async () => undefined);
await boss.work("row", options, async (jobs) => {
  await Promise.all(jobs.map(({ id }) => database.executeSql("insert into effect (job) values ($1)", [id])));
});
await boss.work("timed", options, async (jobs) => jobs.forEach(noteStart));
process.once("SIGTERM", () => void boss.stop({ graceful: false }).then(() => process.exit()));
