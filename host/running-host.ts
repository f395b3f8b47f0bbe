/** What the process of a host can do with it after its start. */
import type { NodeId } from "../shared/ids.ts";
import type { ConfigStatus } from "../shared/live-config/config-status.ts";
import type { Address } from "../shared/net/address.ts";
import type { PoolReport } from "../shared/wire/reports.ts";
import type { Replica } from "./replica/replica.ts";

export interface RunningHost {
  readonly id: NodeId;
  /** Addresses on which it listens, with the actual ports where the configuration says 0. */
  readonly addresses: { readonly listen: Address; readonly control: Address };
  /** Logs that it listens. A script may answer that line with a signal, so the process must handle signals by then. */
  announce(): void;
  /** Pools that run on the main thread now. */
  readonly pools: readonly Replica[];
  /** Returns the reports of all pools, also of those in other threads. */
  reports(): readonly PoolReport[];
  /** Uses another configuration from now on. Settings that need a restart must be unchanged. */
  configure(status: ConfigStatus): void;
  /** Hands over the pools that it serves, lets requests finish for a bounded time, and closes everything. Idempotent. */
  stop(): Promise<void>;
}
