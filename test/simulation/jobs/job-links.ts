/**
 * The connections between hosts, and those of operators. A message may be refused, break before or after its work, or
 * arrive long after its sender has given up.
 */
import type { ClusterClient } from "../../../deploy/cli/cluster/cluster-client.ts";
import { HotspareError, isHotspareError, reasonOf } from "../../../shared/errors.ts";
import type { NodeId } from "../../../shared/ids.ts";
import type { PeerClient, PeerResult } from "../../../shared/wire/transport/peer-client.ts";
import type { Sending } from "../../../shared/wire/transport/message-client.ts";
import type { JobHost } from "./job-host.ts";
import type { JobWorld } from "./job-world.ts";
import { POOL } from "./pool-copy.ts";

type Work = Pick<Sending<"work">, "to" | "body" | "timeoutMs">;
type Worked = PeerResult<"work">;

export class JobLinks {
  readonly #world: JobWorld;
  readonly #hosts: readonly JobHost[];
  readonly #onCall: (from: JobHost) => void;

  /** @param onCall told when a worker has sent its statements to another host. */
  constructor(world: JobWorld, hosts: readonly JobHost[], onCall: (from: JobHost) => void) {
    this.#world = world;
    this.#hosts = hosts;
    this.#onCall = onCall;
  }

  /** The client of a host. Its answers arrive while it lives. */
  client(from: JobHost): PeerClient {
    const { later } = from.process.lifeline();
    const send = (_: "work", sending: Work): Promise<Worked> => {
      this.#onCall(from);
      return this.#send(sending, later);
    };
    return { send, close: () => undefined } as unknown as PeerClient;
  }

  /** The client of a command. */
  operator(): ClusterClient {
    const { scheduler } = this.#world;
    const hosts = this.#hosts;
    const client = {
      // The simulated operator repeats a command by itself, so the command neither waits nor finds another primary.
      config: { pools: [], takeover: { timeoutMs: 0 } },
      clock: { monotonicMs: () => 0, after: (_: number, run: () => void) => (queueMicrotask(run), () => undefined) },
      snapshot: () => Promise.reject(new HotspareError("HS_NOT_PRIMARY", { pool: "main" })),
      requireSnapshot: async () => ({ hosts: hosts.map(replyOf) }),
      send: async (_: "work", { id: to }: { readonly id: NodeId }, body: Work["body"], timeoutMs: number) => {
        const result = await this.#send({ to, body, timeoutMs }, (ms, run) => scheduler.after(ms, run));
        if (result.type === "answer") return result.answer;
        if (result.code !== undefined) throw new HotspareError(result.code, result.details);
        throw new HotspareError("HS_UNREACHABLE", { what: to, address: to, reason: result.reason });
      },
    };
    return client as unknown as ClusterClient;
  }

  #send({ to, body, timeoutMs }: Work, later: (ms: number, run: () => void) => void): Promise<Worked> {
    const { dice, swarm, healed, scheduler } = this.#world;
    const fate = !healed() && dice.chance(swarm.breaks) ? dice.pick(FATES) : "arrives";
    if (fate !== "arrives") this.#world.log.note(`a message ${fate}`);
    const host = this.#hosts.find(({ id }) => id === to)!;
    return new Promise((resolve) => {
      const fail = (kind: "refused" | "reset" | "timeout", ms: number): void =>
        later(ms, () => resolve({ type: "failed", kind, reason: kind }));
      fail("timeout", timeoutMs);
      if (fate === "is refused" || !host.alive) return fail("refused", dice.spread(0.1, 5));
      if (fate === "breaks before its work") return fail("reset", dice.spread(0.1, 5));
      const arriveMs = fate === "hangs" ? dice.spread(1_000, 30_000) : dice.spread(0.1, 5);
      const { ended } = host.process.lifeline();
      const arrived = host.process.lifeline().later;
      scheduler.after(arriveMs, () => ended() && fail("reset", 1));
      arrived(arriveMs, () => {
        const answer = (result: Worked): void => {
          if (fate === "breaks after its work") fail("reset", dice.spread(0.1, 5));
          else later(dice.spread(0.1, 5), () => resolve(result));
        };
        host.work(body.call).then(
          (result) => answer({ type: "answer", answer: { result } }),
          (error: unknown) => answer(rejected(error)),
        );
      });
    });
  }
}

const FATES = ["is refused", "breaks before its work", "breaks after its work", "hangs"] as const;

const rejected = (error: unknown): Worked => ({
  type: "failed",
  kind: "rejected",
  reason: reasonOf(error),
  ...(isHotspareError(error) && { code: error.code, details: error.details }),
});

const replyOf = ({ id, control, answers, serving, copy }: JobHost) => ({
  host: { id, control },
  report: answers ? { probe: { ok: true }, pools: [{ pool: POOL, serving, fence: copy?.fence ?? null }] } : null,
  reason: answers ? null : "no answer",
});
