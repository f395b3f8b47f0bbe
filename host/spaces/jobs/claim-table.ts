/** Claims of jobs of spaces: their text, and the error for one that counts no more. */
import { HotspareError } from "../../../shared/errors.ts";
import { jobQueue, type Lease, type LeaseLoss } from "../../app/jobs/job-queue.ts";
import type { Db } from "../../store/sqlite/db.ts";
import { claimName } from "./claim-name.ts";
import { jobText, requireJobs } from "../tables/job-table.ts";

/** Returns the claimed jobs as JSON, without those that others have by now. */
export function claimedText(db: Db, space: string, leases: readonly Lease[]): string {
  const texts = leases.flatMap(({ id, token }) => {
    const job = jobQueue.find(db, id);
    if (job?.token !== token || job.state !== "running") return [];
    const claim = claimName(id.slice(space.length + 1), token);
    return [`{"claim":${JSON.stringify(claim)},"token":${token},${jobText(job, space).slice(1)}`];
  });
  return `{"jobs":[${texts.join(",")}]}`;
}

/** Returns the result of a call with a lease. @throws {HotspareError} HS_JOB_ABSENT, HS_JOB_LOST, HS_UPGRADE_NEEDED */
export function withLease<Result extends string>(db: Db, { id }: Lease, call: () => Result | LeaseLoss): Result {
  requireJobs(db);
  const result = call();
  if (result !== "absent" && result !== "lost") return result;
  const end = id.indexOf("/");
  const job = { space: id.slice(0, end), id: id.slice(end + 1) };
  throw new HotspareError(result === "absent" ? "HS_JOB_ABSENT" : "HS_JOB_LOST", job);
}
