/**
 * Notices when a bucket has lost its vault: its store has started without its disk, or somebody has emptied it. A put would
 * succeed there, and nothing that is absent there proves anything.
 *
 * Each look costs money. So it looks after a new connection or a failure of the store, and otherwise once a minute of use.
 */
import type { Clock } from "../../clock.ts";
import { HotspareError } from "../../errors.ts";

export interface PresenceOptions {
  /** For the message. */
  readonly directory: string;
  readonly clock: Clock;
  /** Returns whether the bucket has `cluster.json`. @throws {HotspareError} */
  readonly look: () => Promise<boolean>;
}

const TRUSTED_MS = 60_000;

export class BucketPresence {
  readonly #options: PresenceOptions;
  /** `none`: the place was no vault at the first look, as that of a backup. */
  #state: "unknown" | "none" | "there" | "gone" = "unknown";
  /** The last look, if nothing has happened since it began. */
  #last: { readonly atMs: number; readonly ended: Promise<void> } | null = null;

  constructor(options: PresenceOptions) {
    this.#options = options;
  }

  /** Another store may answer from now on. */
  doubt(): void {
    this.#last = null;
  }

  /** For the one who removes `cluster.json`. */
  release(): void {
    this.#state = "none";
  }

  /** Call it before a request. @throws {HotspareError} HS_VAULT_MISSING, errors of the look */
  async refuseGone(): Promise<void> {
    if (this.#state === "gone") await this.confirm();
  }

  /** Call it after an answer, which counts only if this returns. @throws {HotspareError} HS_VAULT_MISSING, errors of the look */
  async confirm(): Promise<void> {
    if (this.#state === "none") return;
    const atMs = this.#options.clock.monotonicMs();
    if (this.#last === null || atMs - this.#last.atMs > TRUSTED_MS) this.#last = { atMs, ended: this.#look() };
    await this.#last.ended;
  }

  async #look(): Promise<void> {
    const { directory, look } = this.#options;
    try {
      const isThere = await look();
      if (this.#state === "unknown") this.#state = isThere ? "there" : "none";
      else if (this.#state !== "none") this.#state = isThere ? "there" : "gone";
    } catch (error) {
      if (this.#state === "unknown") return;
      this.doubt();
      throw error;
    }
    if (this.#state !== "gone") return;
    this.doubt();
    const message = `${directory} has lost its vault: it has no cluster.json any more. Check that the store has its disk, and that its address leads to the right one`;
    throw new HotspareError("HS_VAULT_MISSING", { directory }, { message });
  }
}
