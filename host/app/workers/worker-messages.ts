/** Messages between a host and an application's worker, over the IPC channel of Node.js. */
import type { PoolId } from "../../../shared/ids.ts";
import type { ThreadRequest, ThreadResponse } from "../../../shared/runtime/threads/thread-requests.ts";
import type { LastEnd, Query } from "../app-worker.ts";
import type { Change } from "../change.ts";

export type ToAppWorker =
  /** The first message; sent once. */
  | { readonly type: "start"; readonly plan: AppWorkerConfig }
  /** Sent once for each `next`. */
  | { readonly type: "changed"; readonly change: Change }
  | ThreadResponse
  | { readonly type: "stop" };

export type FromAppWorker =
  /** The worker has handled the last change and waits for the next one. */
  { readonly type: "next" } | ThreadRequest<WorkerRequest>;

export type WorkerRequest =
  | WorkerCall
  /** Waits until local reads see this commit. */
  | { readonly type: "reach"; readonly lsn: number };

export type WorkerCall =
  | ({ readonly type: "read"; readonly consistency: "linearizable" | "local" } & Queries)
  /** `isOfCommand`: the application did not make the statements, so no warning may blame it. Older hosts ignore it. */
  | ({ readonly type: "write"; readonly key: string | null; readonly isOfCommand?: true } & Queries);

interface Queries {
  readonly queries: readonly Query[];
}

export interface AppWorkerConfig {
  readonly pool: PoolId;
  /** Path of the application's module. */
  readonly module: string;
  /** Number of the worker, from 1. */
  readonly number: number;
  readonly count: number;
  /** Name of its host. */
  readonly host: string;
  readonly hostLife: string;
  /** Whether the pool's other hosts run workers, too. */
  readonly isShared: boolean;
  readonly lastEnd: LastEnd | null;
  /** The worker ends when the host has sent nothing for this long; `null`: only when the host has ended. */
  readonly silenceMs: number | null;
}

/** Maximum number of statements in one call. */
export const MAX_QUERIES = 1000;
