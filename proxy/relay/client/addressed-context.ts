/** What connections to a pool's own address need of the data plane: all their requests are for that pool. */
import type { Socket } from "node:net";
import type { RequestHead } from "../../http1/request-head.ts";
import type { Addressed } from "../request/pool-relay.ts";
import type { Asker } from "../request/access-entry.ts";
import type { Client } from "../request/client.ts";
import type { Exchange } from "../request/exchange.ts";
import type { ClientContext, UpgradingClient } from "./client-context.ts";

/** A data plane that can be told the pool of a request. */
export interface Plane extends ClientContext {
  exchange(client: Client, addressed?: Addressed): Exchange | null;
  upgrade(client: UpgradingClient, addressed?: Addressed): void;
  accessLines(head: RequestHead, addressed?: Addressed): string | null;
}

export class AddressedContext implements ClientContext {
  readonly #plane: Plane;
  readonly #pool: Addressed;

  constructor(plane: Plane, pool: Addressed) {
    this.#plane = plane;
    this.#pool = pool;
  }

  isLast(socket: Socket): boolean {
    return this.#plane.isLast(socket);
  }

  exchange(client: Client): Exchange | null {
    return this.#plane.exchange(client, this.#pool);
  }

  upgrade(client: UpgradingClient): void {
    this.#plane.upgrade(client, this.#pool);
  }

  accessLines(head: RequestHead): string | null {
    return this.#plane.accessLines(head, this.#pool);
  }

  nextId(): string {
    return this.#plane.nextId();
  }

  onRejected(status: number, asker: Asker | null, requestId: string): void {
    this.#plane.onRejected(status, asker, requestId);
  }
}
