/** The node of an operation: reads its state, checks for other operations on it, and waits for it. */
import { sleep } from "../../../shared/clock.ts";
import { HotspareError } from "../../../shared/errors.ts";
import type { Config } from "../../../shared/config/settings/config.ts";
import type { ClusterClient, ClusterSnapshot } from "../cluster/cluster-client.ts";
import type { CommandContext } from "../terminal/command.ts";
import { Spinner } from "../terminal/spinner.ts";
import { formatTime } from "../../../shared/runtime/output/time-text.ts";
import { nodeStates, type NodeState } from "./node-state.ts";

/** Time between two checks of a node. */
const POLL_MS = 200;
/** After this time the node counts as busy; the decision stays in force. */
const WAIT_MS = 10 * 60_000;

export interface NodeSnapshot {
  readonly snapshot: ClusterSnapshot;
  readonly state: NodeState;
  /** Of each proxy: `null` if it answers, else why not. */
  readonly reached: ReadonlyMap<string, string | null>;
}

export class TargetNode {
  readonly id: string;
  readonly #client: ClusterClient;

  constructor(client: ClusterClient, name: string) {
    this.id = name;
    this.#client = client;
  }

  /**
   * Returns its present state. Also knows removed nodes, which are no longer in the file.
   * @throws {HotspareError} HS_USAGE if the node does not exist.
   */
  async snapshot(): Promise<NodeSnapshot> {
    const snapshot = await this.#client.snapshot();
    const reached = await this.#client.reachableProxies();
    const state = nodeStates(this.#client.config, snapshot, reached).find(({ node }) => node === this.id);
    if (state) return { snapshot, state, reached };
    if (snapshot.decisions.removed.includes(this.id)) return { snapshot, state: removedNode(this.id), reached };
    return refuseUnknown(this.#client.config, this.id);
  }

  /** @throws {HotspareError} HS_OPERATION_BUSY, with the other operation, its author and its start. */
  async refuseBusy({ snapshot }: NodeSnapshot): Promise<never> {
    const revisions = await this.#client.revisions(snapshot);
    const last = revisions.findLast(({ change }) => "node" in change && change.node === this.id);
    const does = last && { offline: "takes it offline", online: "brings it online" }[last.change.type as string];
    const why = last && last.reason !== "" ? ` (${last.reason})` : "";
    const first = does ? `${last.by} ${does} since ${formatTime(last.atMs)}${why}` : "it is starting";
    throw new HotspareError("HS_OPERATION_BUSY", { what: this.id, first });
  }

  /** Checks until `isThere` returns true. @throws {HotspareError} HS_OPERATION_BUSY if that takes too long. */
  async waitUntil(
    isThere: (look: NodeSnapshot) => boolean,
    what: string,
    context: CommandContext,
  ): Promise<NodeSnapshot> {
    const { clock } = context;
    const spinner = new Spinner(context, what);
    const untilMs = clock.monotonicMs() + WAIT_MS;
    try {
      for (;;) {
        const look = await this.snapshot();
        if (isThere(look)) return look;
        if (clock.monotonicMs() >= untilMs) throw stillWaiting(this.id, what);
        await sleep(clock, POLL_MS);
      }
    } finally {
      spinner.end();
    }
  }
}

export function servedPools({ snapshot, state }: NodeSnapshot): readonly string[] {
  const pools = snapshot.hosts.find(({ host }) => host.id === state.node)?.report?.pools ?? [];
  return pools.filter(({ serving }) => serving).map(({ pool }) => pool);
}

const stillWaiting = (id: string, what: string): HotspareError =>
  new HotspareError(
    "HS_OPERATION_BUSY",
    { what: id, first: what },
    {
      message: `${what}, but that has not ended within ten minutes. The decision stays in force; hotspare status shows what the node does`,
    },
  );

const removedNode = (node: string): NodeState => ({
  node,
  kind: "host",
  state: "removed",
  role: null,
  by: null,
  sinceMs: null,
  reason: null,
});

function refuseUnknown({ hosts, proxies, cluster, file }: Config, name: string): never {
  const known = [...hosts, ...proxies].map(({ id }): string => id);
  throw new HotspareError("HS_USAGE", {
    reason: `cluster ${cluster} of ${file} has no node ${name}; it has ${known.join(", ")}`,
  });
}
