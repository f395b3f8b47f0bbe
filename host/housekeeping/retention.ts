/**
 * Deletes old data of a pool from the vault, only on the primary. The pure `core/policy/retention-plan.ts` decides what
 * may be deleted. The execution is idempotent, works in small portions with pauses, and checks before each deletion
 * that this host is still primary under the same fence. Doubtful data stays.
 *
 * A record is deleted only after it was read, is intact, and is a batch or release, not a fence of the chain.
 */
import { listCheckpoints } from "../../shared/formats/checkpoint/list-checkpoints.ts";
import type { CheckpointId } from "../../shared/formats/checkpoint/manifest-codec.ts";
import { readManifest } from "../../shared/formats/checkpoint/read-manifest.ts";
import type { Clock } from "../../shared/clock.ts";
import { HotspareError } from "../../shared/errors.ts";
import type { NodeId, PoolId, RecordId } from "../../shared/ids.ts";
import type { Head } from "../../shared/formats/journal/head.ts";
import { checkpointsFolder } from "../../shared/vault/layout.ts";
import type { Vault } from "../../shared/vault/vault.ts";
import type { AttestResult } from "../checkpoint/attest-process.ts";
import { attest, claimsIn, findDivergentSlot, type StateHashClaim } from "../core/policy/attestation.ts";
import { planRetention, type CheckpointFact, type RetentionPlan } from "../core/policy/retention-plan.ts";
import { FenceChain } from "../vault/fence-chain.ts";
import type { StatusFileReader } from "../vault/host-status-files.ts";
import { verifyCheckpoint } from "../checkpoint/verify-checkpoint.ts";
import { RetentionExecutor } from "./retention-executor.ts";

export interface RetentionOptions {
  readonly vault: Vault;
  readonly readStatusFile: StatusFileReader;
  readonly clock: Clock;
  readonly pool: PoolId;
  /** Returns all configured hosts; only their state hashes count. */
  readonly hosts: () => readonly NodeId[];
  /** Returns the number of checkpoints to keep. */
  readonly keep: () => number;
  readonly cleanDelayMs: () => number;
  /** Returns the head of the term if this host serves the pool; otherwise `null`. */
  readonly servedHead: () => Head | null;
  /** Restores a checkpoint in a separate process and compares its hash, if no other host attests it. */
  readonly attest: (id: CheckpointId, signal: AbortSignal) => Promise<AttestResult>;
}

/** `unsafe`: the vault has an error, so nothing was deleted. Raises an alarm. */
export type RetentionOutcome =
  | { readonly type: "not-primary" }
  | { readonly type: "kept"; readonly reason: string }
  | { readonly type: "unsafe"; readonly error: HotspareError }
  | {
      readonly type: "cleaned";
      readonly horizon: number;
      readonly records: number;
      readonly checkpoints: number;
      /** Slots of damaged records below the horizon; they stay. */
      readonly damaged: readonly number[];
    };

/** Time that a checkpoint waits for another host's attestation before a separate process restores it. */
const ATTEST_AFTER_MS = 60 * 60_000;
const ATTEST_RETRY_MS = 60 * 60_000;

/** Facts about one checkpoint that this process has found out. A published checkpoint never changes. */
interface Knowledge {
  readonly firstSeenMs: number;
  maker: NodeId | null;
  /** Fence of the term in which this host read the whole checkpoint and found it intact and on the chain. */
  verifiedUnder: RecordId | null;
  attestedByProcess: boolean;
  attestTriedMs: number | null;
}

export class Retention {
  readonly #options: RetentionOptions;
  readonly #chain: FenceChain;
  readonly #executor: RetentionExecutor;
  #known = new Map<string, Knowledge>();
  #passing = false;
  /** A checkpoint whose content differs from its name. It is reported once, and nothing is deleted in that pass. */
  #invalidCheckpoint: HotspareError | null = null;

  constructor(options: RetentionOptions) {
    this.#options = options;
    this.#chain = new FenceChain(options.vault, options.pool);
    this.#executor = new RetentionExecutor(options);
  }

  /**
   * Runs one pass. Call it periodically on the primary; it does nothing on other hosts, or while another pass runs.
   * @throws {HotspareError} HS_VAULT_IO; the signal's reason
   */
  async pass(signal: AbortSignal): Promise<RetentionOutcome> {
    if (this.#passing) return { type: "kept", reason: "a pass is under way" };
    this.#passing = true;
    try {
      return await this.#pass(signal);
    } finally {
      this.#passing = false;
    }
  }

  async #pass(signal: AbortSignal): Promise<RetentionOutcome> {
    const ids = await this.#list();
    const head = this.#options.servedHead();
    if (!head) return { type: "not-primary" };
    const walk = await this.#chain.walk(head.fence, signal);
    if (walk.type === "broken") return { type: "unsafe", error: walk.error };
    const claims = await this.#claims();
    const facts = await this.#facts(ids, head, claims, signal);
    const invalidCheckpoint = this.#invalidCheckpoint;
    this.#invalidCheckpoint = null;
    if (invalidCheckpoint) return { type: "unsafe", error: invalidCheckpoint };
    const { cleanDelayMs, keep, clock } = this.#options;
    const plan = planRetention({
      nowMs: clock.monotonicMs(),
      cleanDelayMs: cleanDelayMs(),
      keep: keep(),
      headSlot: head.slot,
      checkpoints: facts,
      divergentSlot: findDivergentSlot(claims),
    });
    if (plan.type === "keep") return { type: "kept", reason: plan.reason };
    return this.#execute(plan, head, signal);
  }

  /** Lists the checkpoints and syncs their folder before anything is deleted because of them. */
  async #list(): Promise<readonly CheckpointId[]> {
    const { vault, pool, clock } = this.#options;
    const ids = await listCheckpoints(vault, pool);
    await vault.sync(checkpointsFolder(pool));
    const firstSeenMs = clock.monotonicMs();
    this.#known = new Map(ids.map((id) => [keyOf(id), this.#known.get(keyOf(id)) ?? unknown(firstSeenMs)]));
    return ids;
  }

  async #claims(): Promise<readonly StateHashClaim[]> {
    const { readStatusFile, pool, hosts } = this.#options;
    const claims: StateHashClaim[] = [];
    for (const host of hosts()) {
      const own = (await readStatusFile(host, [pool]))?.status.pools[0];
      claims.push(...claimsIn(host, own));
    }
    return claims;
  }

  /** Checks the newest checkpoints, only as many as can be retained. Each is read completely, once per term. */
  async #facts(
    ids: readonly CheckpointId[],
    head: Head,
    claims: readonly StateHashClaim[],
    signal: AbortSignal,
  ): Promise<readonly CheckpointFact[]> {
    const { clock, cleanDelayMs, keep } = this.#options;
    const facts: CheckpointFact[] = [];
    const wanted = Math.max(2, keep());
    let retained = 0;
    for (const id of ids) {
      const known = this.#knowledge(id);
      const attested = retained < wanted && (await this.#attest(id, known, claims, signal));
      const verified = attested && (await this.#verify(id, known, head, signal));
      facts.push({ ...id, firstSeenMs: known.firstSeenMs, verified, attested });
      const aged = clock.monotonicMs() - known.firstSeenMs >= cleanDelayMs();
      if (verified && (aged || retained > 0)) retained += 1;
    }
    return facts;
  }

  async #attest(
    id: CheckpointId,
    known: Knowledge,
    claims: readonly StateHashClaim[],
    signal: AbortSignal,
  ): Promise<boolean> {
    const { vault, pool, clock } = this.#options;
    if (known.maker === null) {
      const read = await readManifest(vault, pool, id);
      if (read.type !== "manifest") return false;
      known.maker = read.manifest.by as NodeId;
    }
    const word = attest(id, known.maker, claims);
    if (word.type !== "unattested") return word.type === "attested";
    const nowMs = clock.monotonicMs();
    if (known.attestedByProcess || nowMs - known.firstSeenMs < ATTEST_AFTER_MS) return known.attestedByProcess;
    if (known.attestTriedMs !== null && nowMs - known.attestTriedMs < ATTEST_RETRY_MS) return false;
    known.attestTriedMs = nowMs;
    const attested = await this.#options.attest(id, signal);
    known.attestedByProcess = attested.type === "same";
    if (attested.type === "different") {
      const reason = `its restored state has the hash ${attested.stateHash}`;
      this.#invalidCheckpoint = new HotspareError("HS_CHECKPOINT_INVALID", { name: keyOf(id), reason });
    }
    return known.attestedByProcess;
  }

  async #verify(id: CheckpointId, known: Knowledge, head: Head, signal: AbortSignal): Promise<boolean> {
    if (known.verifiedUnder === head.fence.id) return true;
    const { vault, pool } = this.#options;
    const verified = await verifyCheckpoint({ vault, pool, id, head, chain: this.#chain, signal });
    if (verified.type === "verified") known.verifiedUnder = head.fence.id;
    return verified.type === "verified";
  }

  async #execute(plan: RetentionPlan & { type: "clean" }, head: Head, signal: AbortSignal): Promise<RetentionOutcome> {
    const mayGoOn = (): boolean => this.#options.servedHead()?.fence.id === head.fence.id;
    const chain = this.#chain.slots;
    const { records, damaged } = await this.#executor.removeRecords(plan.horizon, { chain, mayGoOn, signal });
    const checkpoints = await this.#executor.removeCheckpoints(plan.horizon, plan.obsolete, { mayGoOn, signal });
    const missing = await this.#missing(plan.retained);
    if (missing) return { type: "unsafe", error: missing };
    return { type: "cleaned", horizon: plan.horizon, records, checkpoints, damaged };
  }

  /** Returns an error if a checkpoint on which the plan relied has disappeared. */
  async #missing(retained: readonly CheckpointId[]): Promise<HotspareError | null> {
    const { vault, pool } = this.#options;
    const listed = new Set((await listCheckpoints(vault, pool)).map(keyOf));
    const gone = retained.find((id) => !listed.has(keyOf(id)));
    if (!gone || !this.#options.servedHead()) return null;
    return new HotspareError("HS_CHECKPOINT_INVALID", {
      name: keyOf(gone),
      reason: "it disappeared although it must be kept",
    });
  }

  #knowledge(id: CheckpointId): Knowledge {
    const known = this.#known.get(keyOf(id));
    if (!known) throw new HotspareError("HS_INTERNAL", { what: `checkpoint ${keyOf(id)} was not listed` });
    return known;
  }
}

const unknown = (firstSeenMs: number): Knowledge => ({
  firstSeenMs,
  maker: null,
  verifiedUnder: null,
  attestedByProcess: false,
  attestTriedMs: null,
});

const keyOf = ({ slot, stateHash }: CheckpointId): string => `${slot}-${stateHash}`;
