/** The jobs of `hotspare-jobs.ts`. */
import { runJobs, type RunningJob } from "../../host/api/public.ts";
import { AT_ONCE, noteHost, noteStart } from "./note-start.ts";

// oxlint-disable-next-line import/no-default-export -- a worker is the default export of its module
export default runJobs({
  nothing: { run: () => undefined, concurrency: AT_ONCE },
  row: {
    run: ({ id, complete }: RunningJob) => complete(["insert into effect (job) values (?)", id]),
    concurrency: AT_ONCE,
  },
  /** Outlives its host. */
  long: { run: ({ id, signal }) => noteHost(id, signal), concurrency: AT_ONCE },
  timed: { run: noteStart, concurrency: AT_ONCE },
});
