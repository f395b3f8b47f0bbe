/** The interface of a running proxy. */
import type { ConfigStatus } from "../shared/live-config/config-status.ts";
import type { SendSnapshot } from "./addresses/keeper-snapshot.ts";
import type { ChangeEvent } from "./core/change-events.ts";
import type { ProxyStatus } from "./status/proxy-status.ts";
import type { LentListener } from "./relay/traffic.ts";
import type { Address } from "../shared/net/address.ts";

export interface RunningProxy {
  /** Its addresses with the actual ports, even if the configuration says 0. */
  readonly addresses: { readonly listen: Address; readonly admin: Address; readonly gossip: Address };
  readonly status: () => ProxyStatus;
  /** Applies another configuration without interrupting requests. Keys that need a restart must be unchanged. */
  readonly configure: (status: ConfigStatus) => void;
  /** Logs and shows an event of another part of this process, and tells people of it. */
  readonly publish: (event: ChangeEvent) => void;
  /** Returns copies of the listeners of its workers, for the process that replaces this one. The caller closes them. */
  readonly lend: () => Promise<readonly LentListener[]>;
  /** Leaves votes, orders, gossip and the admin listener to another process with the same id. Clients notice nothing. */
  readonly withdraw: () => Promise<void>;
  /** Tells the other proxies that it is about to apply a new configuration or certificate, so that they leave it its addresses. */
  readonly expectPause: () => void;
  /** Tells the other proxies whether a new process starts. */
  readonly setReloading: (isReloading: boolean) => void;
  /** Takes its place again after `withdraw`. */
  readonly resume: () => Promise<void>;
  /**
   * Stops accepting, waits for a limited time for requests in progress, and closes everything. Idempotent.
   * @param toSuccessor reaches the process that has replaced this one. Absent: floating addresses go to other proxies.
   */
  readonly stop: (toSuccessor?: SendSnapshot) => Promise<void>;
}
