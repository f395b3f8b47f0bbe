/**
 * Sends the orders to take over. After the loss of a host with many pools it sends them a few at a time, and first for pools that
 * clients use. All takeovers share the processors of the other hosts, so without turns each would take as long as all together.
 */
import type { PoolId } from "../../shared/ids.ts";
import { PoolTurns, type TurnLimits } from "../../shared/runtime/queues/pool-turns.ts";
import type { PoolReport } from "../../shared/wire/reports.ts";
import type { PendingOrder } from "../core/failover/pool-view.ts";
import type { HostAddresses } from "./host-addresses.ts";
import { sendPromote, type TakeoverOrderOptions } from "./takeover-orders.ts";

export interface OrderSenderOptions extends TakeoverOrderOptions {
  readonly addresses: Pick<HostAddresses, "of">;
  readonly pools: () => ReadonlyMap<PoolId, { readonly order: PendingOrder | null }>;
  /** Returns how many requests for the pool wait at this proxy. */
  readonly parked: (pool: PoolId) => number;
}

/** In a bucket a takeover mostly waits, and requests may come for any pool. So the turns only give some pools a head start. */
const ORDERS: TurnLimits = { atOnce: 4, gapMs: 250, maxWaitMs: 3000 };
/** The wait for a turn takes at most this part of the time after which another host gets the order. */
const SHARE_OF_TIMEOUT = 1 / 3;
const FEW_POOLS = 16;

export class OrderSender {
  readonly #options: OrderSenderOptions;
  readonly #turns: PoolTurns;
  /** The newest commit of each pool, and when this proxy heard of it. Clients may use another proxy. */
  readonly #commits = new Map<string, { readonly lsn: number; readonly atMs: number }>();

  constructor(options: OrderSenderOptions) {
    this.#options = options;
    this.#turns = new PoolTurns(ORDERS, options.clock);
  }

  /** Call it with each report of a host. */
  hear(reports: readonly Pick<PoolReport, "pool" | "lsn">[]): void {
    const { clock, pools } = this.#options;
    const known = pools();
    if (this.#commits.size > known.size) this.#commits.clear();
    for (const { pool, lsn } of reports) {
      const last = this.#commits.get(pool);
      if (last === undefined ? known.has(pool as PoolId) : lsn > last.lsn)
        this.#commits.set(pool, { lsn, atMs: last === undefined ? 0 : clock.monotonicMs() });
    }
  }

  /** A turn ends when the host serves, or answers that it needs longer. */
  send(pool: PoolId, order: PendingOrder): Promise<void> {
    const { pools, parked, addresses, signal } = this.#options;
    const send = (): Promise<void> => sendPromote(pool, order, addresses.of(order.host), this.#options);
    const hasTime = ORDERS.maxWaitMs <= (order.deadlineMs - order.sentMs) * SHARE_OF_TIMEOUT;
    if (pools().size <= FEW_POOLS || !hasTime || parked(pool) > 0) return send();
    const sendIfDue = async (): Promise<void> => {
      // The primary may have come back meanwhile.
      if (pools().get(pool)?.order === order && !signal.aborted) await send();
    };
    return this.#turns.run(-(this.#commits.get(pool)?.atMs ?? 0), sendIfDue);
  }
}
