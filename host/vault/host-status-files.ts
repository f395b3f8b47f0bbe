/**
 * Reads what the other hosts say of themselves, once for all pools of this host. Each status file contains every pool of
 * its host, so reading it for each pool would cost the square of their number.
 *
 * In a bucket each read costs money. There the other host itself is asked first, and its file is read only if it does not
 * answer.
 */
import { readHostStatusFile } from "../../shared/formats/host-status-file.ts";
import type { HostStatusFile } from "../../shared/wire/host-status.ts";
import type { Clock } from "../../shared/clock.ts";
import type { NodeId, PoolId } from "../../shared/ids.ts";
import type { HostConfig } from "../../shared/config/settings/config.ts";
import type { PeerClient } from "../../shared/wire/transport/peer-client.ts";
import type { Vault } from "../../shared/vault/vault.ts";

export interface HostStatusReading {
  /** The status file, with only the requested pools. */
  readonly status: HostStatusFile;
  /** Time of the request. The status is from then, or a little later. */
  readonly askedMs: number;
  /** Whether the host itself has answered. Otherwise its file may be older than its state. */
  readonly isHeard: boolean;
}

/**
 * Returns the last status of those pools on that host; `null` if its file is missing or invalid. @throws
 * {HotspareError} HS_VAULT_IO
 */
export type StatusFileReader = (host: NodeId, pools: readonly PoolId[]) => Promise<HostStatusReading | null>;

/**
 * Asks a host what its status file would say now; `null`: no answer. Never throws. `bootId`: that of its last answer, or
 * `null` if it did not answer the last question.
 */
export type AskStatus = (host: NodeId, bootId: string | null) => Promise<HostStatusFile | null>;

/** Time limit for an answer; then the host's file is read. */
export const ASK_TIMEOUT_MS = 500;

export const askOver =
  (client: Pick<PeerClient, "send">, hosts: () => readonly Pick<HostConfig, "id" | "control">[]): AskStatus =>
  async (to, bootId) => {
    const address = hosts().find(({ id }) => id === to)?.control;
    if (address === undefined) return null;
    const sent = await client.send("status-file", { to, address, body: { bootId }, timeoutMs: ASK_TIMEOUT_MS });
    return sent.type === "answer" && sent.answer.host === to ? sent.answer : null;
  };

/** Returns what the hosts themselves say now; `null`: not all of them answer. */
export async function hearAll(
  read: StatusFileReader,
  hosts: readonly NodeId[],
  pools: readonly PoolId[],
): Promise<readonly HostStatusFile[] | null> {
  const answers = await Promise.all(hosts.map((host) => read(host, pools).catch(() => null)));
  const heard = answers.flatMap((answer) => (answer?.isHeard === true ? [answer.status] : []));
  return heard.length === hosts.length ? heard : null;
}

/** Returns whether all hosts answer, and none has read a newer revision than this. */
export async function isNewestRevision(
  revision: number,
  read: StatusFileReader,
  hosts: readonly NodeId[],
): Promise<boolean> {
  const heard = await hearAll(read, hosts, []);
  return heard?.every((host) => (host.revision ?? Number.POSITIVE_INFINITY) <= revision) ?? false;
}

/** Time between two questions to a host that does not answer. */
const ASK_AGAIN_MS = 5000;
/** Maximum age of a cached file. Shorter than the interval of every reader and of the writes. */
const MAX_AGE_MS = 250;

type Found = Pick<HostStatusReading, "status" | "isHeard">;

interface PendingReading {
  readonly askedMs: number;
  readonly found: Promise<Found | null>;
  isOver: boolean;
}

export class HostStatusFiles {
  readonly #vault: Pick<Vault, "get">;
  readonly #clock: Clock;
  readonly #ask: AskStatus | null;
  readonly #newest = new Map<NodeId, PendingReading>();
  /** The last answer of each host. */
  readonly #heard = new Map<NodeId, HostStatusFile>();
  /**
   * Hosts that did not answer the last question, with its time. Their files are read without waiting for the next answer. An
   * older host never answers, and logs each question.
   */
  readonly #silent = new Map<NodeId, number>();

  /** @param ask `null`: reading a file costs nothing, so nobody is asked */
  constructor(vault: Pick<Vault, "get">, clock: Clock, ask: AskStatus | null = null) {
    this.#vault = vault;
    this.#clock = clock;
    this.#ask = ask;
  }

  readonly read: StatusFileReader = async (host, pools) => {
    const { askedMs, found } = this.#read(host);
    const whole = await found;
    if (whole === null) return null;
    const { status, isHeard } = whole;
    const wanted = status.pools.filter(({ pool }) => pools.includes(pool as PoolId));
    return { askedMs, isHeard, status: { ...status, pools: wanted } };
  };

  /** Returns the current read, or begins a new one. While a share hangs, no second read of the same file begins. */
  #read(host: NodeId): PendingReading {
    const askedMs = this.#clock.monotonicMs();
    const newest = this.#newest.get(host);
    if (newest !== undefined && (!newest.isOver || askedMs - newest.askedMs < MAX_AGE_MS)) return newest;
    const reading: PendingReading = {
      askedMs,
      found: this.#find(host).finally(() => (reading.isOver = true)),
      isOver: false,
    };
    this.#newest.set(host, reading);
    return reading;
  }

  async #find(host: NodeId): Promise<Found | null> {
    const askedMs = this.#silent.get(host);
    if (askedMs !== undefined && this.#clock.monotonicMs() - askedMs >= ASK_AGAIN_MS) void this.#hear(host);
    const heard = askedMs === undefined ? await this.#hear(host) : null;
    if (heard !== null) return { status: heard, isHeard: true };
    const status = await readHostStatusFile(this.#vault, host);
    return status && { status: newerOf(status, this.#heard.get(host)), isHeard: false };
  }

  async #hear(host: NodeId): Promise<HostStatusFile | null> {
    if (this.#ask === null) return null;
    const isSilent = this.#silent.has(host);
    const askedMs = this.#clock.monotonicMs();
    if (isSilent) this.#silent.set(host, askedMs);
    const heard = await this.#ask(host, isSilent ? null : (this.#heard.get(host)?.bootId ?? null));
    if (heard === null) {
      this.#silent.set(host, askedMs);
      return null;
    }
    this.#silent.delete(host);
    this.#heard.set(host, heard);
    return heard;
  }
}

/**
 * A host that answers rests its file, so the file may be older than the last answer. It must not look like a change: a
 * voter takes each change for a sign of life.
 */
const newerOf = (written: HostStatusFile, heard: HostStatusFile | undefined): HostStatusFile =>
  heard?.bootId === written.bootId && heard.tick >= written.tick ? heard : written;
