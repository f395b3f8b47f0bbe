/**
 * Applies new certificate files to a running node. Files that others would reject keep the old certificate in use and are
 * logged once. It also logs that a certificate is about to expire.
 */
import type { Cancel, Clock } from "../clock.ts";
import { filesIn } from "../config/acme-of.ts";
import type { TlsFiles } from "../config/settings/config.ts";
import { TextInUse } from "./text-in-use.ts";
import type { Log } from "../log.ts";
import { isWildcard, type Address } from "../net/address.ts";
import { SettledFile, type Reading } from "../runtime/settled-file.ts";
import type { Networks } from "./networks.ts";
import { droppedNames, reasonToKeep } from "./reason-to-keep.ts";
import { FEWER_NAMES, signerConcerns, tlsConcerns, type TlsConcern } from "./tls-concerns.ts";
import type { TlsIdentity } from "./tls-identity.ts";
import { certificatesIn, readTlsMaterial, type TlsMaterial } from "./tls-material.ts";

export interface TlsWatchOptions {
  readonly identity: TlsIdentity;
  readonly files: TlsFiles;
  /** Names and IP addresses at which others connect to this node. */
  readonly addresses?: readonly string[];
  /** Called once for each new content of the files, some time before the node applies it, which keeps its thread busy. */
  readonly onChangeSeen?: (() => void) | undefined;
  readonly clock: Clock;
  readonly log: Log;
}

const POLL_MS = 3000;
/** So long the status warns of a change that may be meant: another CA, or fewer names. */
const CHANGE_MS = 3_600_000;
/** Programs that renew certificates write several files, one after the other. */
const SETTLED_MS = 300;

/** Addresses at which others connect to a node, by the section of the certificate that they see. */
type Reached = Partial<Readonly<Record<TlsMaterial["section"], Address>>>;

/** Applies changed files of a node's certificates from now on. Returns a function that stops it. */
export function watchNetworks(
  { identities, options }: Pick<Networks<never>, "identities" | "options">,
  reached: Reached = {},
  onChangeSeen?: () => void,
): () => Promise<void> {
  const { tls, clock, log } = options;
  const stops = [...identities].flatMap(([section, identity]) => {
    const files = filesIn(tls[section]);
    const addresses = namesOf(reached[section]);
    return files === null ? [] : [watchTls({ identity, files, addresses, onChangeSeen, clock, log })];
  });
  return async () => {
    await Promise.all(stops.map((stop) => stop()));
  };
}

const namesOf = (address: Address | undefined): readonly string[] =>
  address === undefined || isWildcard(address) ? [] : [address.host];

const textOf = ({ cert, key, ca }: TlsMaterial): string => [cert, key, ca].join("\n");

/** Returns a function that stops watching. */
export function watchTls(options: TlsWatchOptions): () => Promise<void> {
  const { identity, files, onChangeSeen, clock, log } = options;
  const tlsWatch = new TlsWatch(options);
  let seen = textOf(identity.material);
  const read = new SettledFile({
    paths: [files.cert, files.key, ...(files.ca === null ? [] : [files.ca])],
    unwatched: "cannot watch the certificate files for changes: this node reads them at intervals instead",
    read: async () => {
      const found = await readTlsMaterial(identity.material.section, files, identity.material);
      if (textOf(found) !== seen) onChangeSeen?.();
      seen = textOf(found);
      return found;
    },
    textOf,
    use: (found) => tlsWatch.use(found),
    pollMs: POLL_MS,
    settledMs: SETTLED_MS,
    clock,
    log,
  });
  // Threads connect to the members of a vault by themselves.
  const inUse = identity.material.section === "control" ? new TextInUse(files.cert) : null;
  const share = (): void => inUse?.set(JSON.stringify(identity.material));
  const unfollow = identity.follow(share);
  share();
  return async () => {
    unfollow();
    inUse?.close();
    await read.stop();
    tlsWatch.stop();
  };
}

class TlsWatch {
  readonly #options: TlsWatchOptions;
  /** Why the node keeps its certificate although the files have another one; `null`: it does not. */
  #problem: string | null = null;
  #concerns: readonly string[] = [];
  /** Until when the status says that another CA has signed the certificate, by the monotonic clock. */
  #otherCaUntilMs = 0;
  /** The files for clients as they were before the last changes that dropped names. So a mistake that is undone leaves no warning. */
  #former: { readonly material: TlsMaterial; readonly sinceMs: number } | null = null;
  #expiry: Cancel | null = null;

  constructor(options: TlsWatchOptions) {
    this.#options = options;
    this.#tellConcerns();
  }

  /** The same files may become usable, or outdated, as time passes. */
  use({ content, text }: Reading<TlsMaterial>): void {
    const { identity, log } = this.#options;
    const { section } = identity.material;
    const reason = content === null ? text : this.#apply(content);
    if (reason !== null && reason !== this.#problem)
      log.warn(
        { event: "tls-kept", section, reason },
        "cannot use the new certificate files: the node keeps the old ones",
      );
    this.#problem = reason;
    identity.refusal = content === null ? null : reason;
    this.#tellConcerns();
  }

  stop(): void {
    this.#expiry?.();
  }

  /** Returns why the node keeps its certificate; `null`: it has that of the files. */
  #apply(found: TlsMaterial): string | null {
    const { identity, addresses, clock, log } = this.#options;
    if (found === identity.material) return null;
    const reason = reasonToKeep(identity.material, found, clock.wallMs(), addresses);
    if (reason !== null) return reason;
    // The other nodes probably have the same `ca` as this one until now.
    const isOtherCa = signerConcerns({ ...found, ca: identity.material.ca }).length > 0;
    this.#otherCaUntilMs = isOtherCa ? clock.monotonicMs() + CHANGE_MS : 0;
    // A renewal that drops no further name must not prolong the warning.
    if (found.section === "public" && droppedNames(identity.material, found).length > 0)
      this.#former = { material: this.#recent ?? identity.material, sinceMs: clock.monotonicMs() };
    identity.replace(found);
    log.info({ event: "tls-reloaded", section: found.section }, "the node applied new certificate files");
    return null;
  }

  /** Says in the status, too, why new files are not in use. The log has it already. */
  #kept(): readonly TlsConcern[] {
    if (this.#problem === null) return [];
    const { section } = this.#options.identity.material;
    const reason = `tls.${section}.cert: the node keeps its certificate, because it cannot use the new files: ${this.#problem}`;
    return [{ reason, isRejected: false }];
  }

  /** Present connections stay open, so that otherwise nobody would notice a mistake before the next restart. */
  #otherCa(): readonly TlsConcern[] {
    const { identity, clock } = this.#options;
    if (clock.monotonicMs() >= this.#otherCaUntilMs) return [];
    const { section } = identity.material;
    const reason = `tls.${section}.cert: another CA has signed the new certificate. Nodes that do not have it in tls.${section}.ca, too, reject this one from their next connection on`;
    return [{ reason, isRejected: false }];
  }

  get #recent(): TlsMaterial | null {
    const former = this.#former;
    return former !== null && this.#options.clock.monotonicMs() - former.sinceMs < CHANGE_MS ? former.material : null;
  }

  /** No configuration says which names clients use, so the node cannot refuse such a certificate. */
  #fewerNames(): readonly TlsConcern[] {
    const former = this.#recent;
    const names = former === null ? [] : droppedNames(former, this.#options.identity.material);
    if (names.length === 0) return [];
    const reason = `tls.public.cert: ${FEWER_NAMES} ${names.join(", ")}. Clients that use such a name reject it`;
    return [{ reason, isRejected: false }];
  }

  /** The certificates of a cluster often expire together. A node that noticed it last would attract addresses and pools. */
  #lookAtExpiry(nowMs: number): void {
    const { identity, clock } = this.#options;
    const { cert, ca } = identity.material;
    const times = certificatesIn(`${cert}\n${ca ?? ""}`).map(({ validToDate }) => validToDate.getTime() - nowMs);
    const leftMs = Math.min(...times.filter((ms) => ms >= 0));
    this.#expiry?.();
    this.#expiry = leftMs < 2 * POLL_MS ? clock.after(leftMs + 1, () => this.#tellConcerns()) : null;
  }

  #tellConcerns(): void {
    const { identity, clock, log } = this.#options;
    const nowMs = clock.wallMs();
    this.#lookAtExpiry(nowMs);
    const found = [...tlsConcerns(identity.material, nowMs), ...this.#otherCa(), ...this.#fewerNames()];
    identity.concerns = [...found, ...this.#kept()];
    const concerns = found.map(({ reason }) => reason);
    for (const reason of concerns) {
      if (!this.#concerns.includes(reason)) log.warn({ event: "tls-concern", reason }, "a certificate needs attention");
    }
    this.#concerns = concerns;
  }
}
