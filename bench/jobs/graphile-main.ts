/** A worker of graphile-worker: `node graphile-main.ts <folder of the socket>`. */
import { run } from "graphile-worker";
import { AT_ONCE, noteStart } from "./note-start.ts";

const [folder = ""] = process.argv.slice(2);
const runner = await run({
  connectionString: `postgres://postgres@%2F${encodeURIComponent(folder.slice(1))}/postgres`,
  // The settings that its manual recommends for many short jobs.
  preset: {
    worker: {
      concurrentJobs: AT_ONCE,
      maxPoolSize: AT_ONCE + 2,
      localQueue: { size: 4 * AT_ONCE },
      completeJobBatchDelay: 0,
    },
  },
  noHandleSignals: true,
  taskList: {
    nothing: () => undefined,
    row: async (_payload, helpers) => {
      await helpers.query("insert into effect (job) values ($1)", [helpers.job.id]);
    },
    timed: noteStart,
  },
});
process.once("SIGTERM", () => void runner.stop());
await runner.promise;
