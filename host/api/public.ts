/**
 * The package's public API: the types of an application, `serve`, and the errors. Everything else is internal.
 * `docs/applications.md` explains it.
 */
export type { App, AppModule, AppOptions } from "../app/app.ts";
export type { AppWorker, AppWorkerOptions, Query, WorkerPool, WorkerWritten } from "../app/app-worker.ts";
export type { Change, ChangedTable } from "../app/change.ts";
export type { AppSettings } from "../app/app-settings.ts";
export type { Cancel, Clock } from "../../shared/clock.ts";
export type { Pool, ReadRun, WriteResult, WriteRun } from "../app/pool.ts";
export type { RouteRules } from "../app/route-rules.ts";
export { announceWait, wasSentBefore } from "../app/proxied-request.ts";
export { checkedJsonText } from "../app/body/checked-json-text.ts";
export { parseDuration } from "../../shared/config/settings/duration.ts";
export type { PoolEvent } from "../commit/pool-access.ts";
export { addJob, newJob, type JobOptions } from "../app/jobs/add-job.ts";
export type { Job, JobRate, Jobs, RunningJob } from "../app/jobs/job.ts";
export { jobTables } from "../app/jobs/tables/job-tables.ts";
export { runJobs } from "../app/jobs/run-jobs.ts";
export {
  jobQueue,
  type ClaimOptions,
  type JobQueue,
  type Lease,
  type LeaseLoss,
  type QueuedJob,
} from "../app/jobs/job-queue.ts";
export { fileTables } from "../app/files/file-tables.ts";
export type { ByteRange, FileEntry, FilePlace, Files, StoredContent, StoreOptions } from "../app/files.ts";
export { MAX_FILE_BYTES } from "../app/files.ts";
export type { Appending, Upload, UploadPlan, Uploads } from "../app/uploads.ts";
export type { Commit } from "../store/store.ts";
export { HotspareError, type ErrorCode, type ErrorDetails } from "../../shared/errors.ts";
export { serve, type ServeOptions } from "./serve.ts";
export type { HostServeOptions } from "./serve-host.ts";
export type { StandaloneOptions } from "./serve-standalone.ts";
export type { Service } from "./service.ts";
export type { Db } from "../store/sqlite/db.ts";
export type { Statement } from "../store/sqlite/db.ts";
export type { Parameter } from "../store/sqlite/db.ts";
export type { Row } from "../store/sqlite/db.ts";
export type { SchemaEntry } from "../store/schema/schema-entries.ts";
