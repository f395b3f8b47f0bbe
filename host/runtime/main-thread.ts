/**
 * What the thread of an executor leaves to the main thread: reading what operators decided and what other hosts say of themselves in the
 * vault, sharing turns and room among pools, and sending messages to other nodes, for which the main thread has the keys and the connections.
 */
import { HotspareError } from "../../shared/errors.ts";
import type { NodeId, PoolId } from "../../shared/ids.ts";
import {
  ThreadRequests,
  type ThreadCancel,
  type ThreadRequest,
  type ThreadResponse,
} from "../../shared/runtime/threads/thread-requests.ts";
import type { Sending } from "../../shared/wire/transport/message-client.ts";
import type { PeerClient, PeerMessage, PeerResult } from "../../shared/wire/transport/peer-client.ts";
import type { HostStatusReading, StatusFileReader } from "../vault/host-status-files.ts";
import type { MainThreadRequest } from "./executor-messages.ts";
import type { AmongPools, TurnKind } from "../among-pools/among-pools.ts";

interface StatusReading {
  readonly pools: Set<PoolId>;
  readonly result: Promise<HostStatusReading | null>;
}

export class MainThread implements PeerClient {
  readonly #requests: ThreadRequests<MainThreadRequest>;
  /** Status files that are about to be read. */
  readonly #readings = new Map<NodeId, StatusReading>();

  constructor(post: (message: ThreadRequest<MainThreadRequest> | ThreadCancel) => void) {
    this.#requests = new ThreadRequests(post);
  }

  /** Returns why not everything that operators decided before could be read, or `null`. */
  readonly readDecisions = (): Promise<string | null> => this.#requests.send({ call: "read-decisions" });

  /** Sends one request for all pools that ask in the same turn of the event loop, as those of a thread do. */
  readonly readStatusFile: StatusFileReader = async (host, pools) => {
    const reading = this.#readings.get(host) ?? this.#beginReading(host);
    for (const pool of pools) reading.pools.add(pool);
    const read = await reading.result;
    if (read === null) return null;
    const { status } = read;
    return { ...read, status: { ...status, pools: status.pools.filter(({ pool }) => pools.includes(pool as PoolId)) } };
  };

  readonly amongPools: AmongPools = {
    handovers: { run: (rank, work) => this.#inTurn("handovers", rank, work) },
    trials: { run: (rank, work) => this.#inTurn("trials", rank, work) },
    entries: { run: (rank, work) => this.#inTurn("entries", rank, work) },
    claimRoom: (claim) => this.#requests.send({ call: "claim-room", claim }),
  };

  async #inTurn<T>(kind: TurnKind, rank: number, work: () => Promise<T>): Promise<T> {
    const over = new AbortController();
    await new Promise<void>((onBegun, reject) => {
      this.#requests.send({ call: "turn", kind, rank }, { signal: over.signal, onBegun }).catch(reject);
    });
    try {
      return await work();
    } finally {
      over.abort();
    }
  }

  #beginReading(host: NodeId): StatusReading {
    const pools = new Set<PoolId>();
    const result = new Promise<void>((resolve) => setImmediate(resolve)).then(() => {
      this.#readings.delete(host);
      return this.#requests.send<HostStatusReading | null>({ call: "read-status-file", host, pools: [...pools] });
    });
    const reading = { pools, result };
    this.#readings.set(host, reading);
    return reading;
  }

  async send<Name extends PeerMessage>(name: Name, { signal, ...sending }: Sending<Name>): Promise<PeerResult<Name>> {
    const { to, address, body, timeoutMs } = sending;
    try {
      return await this.#requests.send({ call: "send", name, sending: { to, address, body, timeoutMs } }, { signal });
    } catch {
      return CANCELLED;
    }
  }

  onResponse(response: ThreadResponse): void {
    this.#requests.onResponse(response);
  }

  close(): void {
    this.#requests.rejectAll(() => new HotspareError("HS_INTERNAL", { what: "the thread of a pool ends" }));
  }
}

const CANCELLED = { type: "failed", kind: "aborted", reason: "the caller gave up" } as const;
