/** Defines its jobs, and never starts them. */
import { runJobs } from "../../../../host/api/public.ts";

// oxlint-disable-next-line import/no-default-export -- a worker is the default export of its module
export default (): unknown => runJobs({ mail: { run: () => undefined } });
