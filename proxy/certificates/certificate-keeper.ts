/**
 * The shell around `proxy/core/certificates/`: has the certificates of one proxy, takes them from the others, orders them
 * from the authority when it is this one's turn, and keeps them on the disk.
 */
import { rest, type Clock } from "../../shared/clock.ts";
import type { PeerClocks } from "../../shared/clocks/peer-clocks.ts";
import { certificateNames, issuedIn } from "../../shared/config/acme-of.ts";
import type { AcmeConfig, Config } from "../../shared/config/settings/config.ts";
import { withTimeout } from "../../shared/deadline.ts";
import { assert, reasonOf } from "../../shared/errors.ts";
import { sha256 } from "../../shared/hash.ts";
import type { NodeId } from "../../shared/ids.ts";
import type { Log } from "../../shared/log.ts";
import type { KeyRing } from "../../shared/signature/key-ring.ts";
import type { IssuedIdentity, ShownCertificates } from "../../shared/tls/issued-identity.ts";
import type { CertificateReport } from "../../shared/wire/message-fields.ts";
import type { Answer, Request } from "../../shared/wire/messages.ts";
import { logCertificate, logNoCertificate, logNotTaken, logOrder } from "../admin/log-event.ts";
import {
  certificateReport,
  gaveUp,
  isBetter,
  isDue,
  lookAtCertificates,
  newCertificateBoard,
  ordered,
  refused,
  troubled,
  type CertificateBoard,
  type CertificateStep,
  type KnownCertificate,
} from "../core/certificates/certificate-board.ts";
import type { PeerProxy } from "../core/failover/peer-opinions.ts";
import { claimTimeMs } from "../core/gossip/claim.ts";
import type { Transport } from "../nodes/transport.ts";
import type { IssuedTraffic } from "../relay/client/plain-context.ts";
import { accountKey, type AccountKey } from "./account-key.ts";
import { Unreachable } from "./authority-calls.ts";
import { certificateConcerns } from "./certificate-concerns.ts";
import { CertificateSeal, storedCertificate, type StoredCertificate } from "./certificate-seal.ts";
import { CertificateStore } from "./certificate-store.ts";
import type { orderCertificate } from "./order-certificate.ts";
import { makePlaceholder } from "./placeholder.ts";
import { notedRefusals, rememberedRefusals } from "./remembered-refusals.ts";

/** What certificates from an authority need from outside. */
export interface CertificateParts {
  readonly secret: KeyRing;
  /** What clients are shown in this process. */
  readonly identity: IssuedIdentity;
  /** Reads the CA of the authority's own server. */
  readonly readCa: (file: string) => Promise<string>;
  readonly order: typeof orderCertificate;
}

export interface CertificateKeeperOptions extends CertificateParts {
  readonly self: NodeId;
  readonly clock: Clock;
  readonly clocks: Pick<PeerClocks, "deviationOf">;
  readonly log: Log;
  readonly config: () => Config;
  readonly peers: () => readonly PeerProxy[];
  readonly transport: Transport;
  /** Whether this process takes part in the cluster: another one may have taken its place. */
  readonly takesPart: () => boolean;
  /** Whether it is certain that the cluster is no copy of another one. */
  readonly isOriginal: () => boolean;
  /** Called when clients are to see something else. */
  readonly onShown: () => void;
  /** Called when `report` has changed. */
  readonly onReport: () => void;
  readonly signal: AbortSignal;
}

const LOOK_MS = 1000;
const TAKE_MS = 5000;
const DISK_MS = 10_000;
const HASH_DIGITS = 32;

export class CertificateKeeper {
  readonly #options: CertificateKeeperOptions;
  readonly #seal: CertificateSeal;
  readonly #store: CertificateStore;
  readonly #certificates = new Map<string, StoredCertificate>();
  readonly #taking = new Set<string>();
  #board: CertificateBoard;
  #secured: readonly string[] = [];
  #placeholder: ShownCertificates["placeholder"] = null;
  #making: Promise<void> | null = null;
  #shown = "";
  #keyId: string;
  #account: AccountKey;
  /** Why this proxy could not ask the authority; `null`: it could. */
  #silence: string | null = null;
  /** Why it cannot keep certificates; `null`: it can. */
  #diskProblem: string | null = null;
  /** What the authority said last of the time, and when. */
  #told: { readonly timeMs: number; readonly atMs: number } | null = null;
  #order = new AbortController();
  /** The refusals on the disk. */
  #noted: string;

  constructor(options: CertificateKeeperOptions) {
    const { self, secret, clock } = options;
    this.#options = options;
    this.#seal = new CertificateSeal(secret);
    this.#keyId = this.#seal.keyId;
    this.#account = this.#newAccount();
    this.#store = new CertificateStore(`${this.#acme.folder}/${self}`, this.#seal);
    this.#board = newCertificateBoard(self, clock.monotonicMs(), rememberedRefusals(this.#store.refusals(), clock));
    this.#noted = textOf(this.#board);
  }

  /** Reads what is on the disk. Call it before clients come. */
  async open(): Promise<void> {
    const { log } = this.#options;
    try {
      for (const certificate of this.#store.read()) this.#certificates.set(certificate.name, certificate);
    } catch (error) {
      logNoCertificate(log, { reason: `its folder cannot be read: ${reasonOf(error)}` });
    }
    if (this.traffic().missing.length > 0) await this.#standIn();
    // A proxy that has no others goes on as before its restart.
    this.#secured = this.#decide().secured;
    this.#show();
  }

  /** Ends with the signal. */
  async run(): Promise<void> {
    const { clock, signal } = this.#options;
    while (!signal.aborted) {
      this.#look();
      await rest(clock, LOOK_MS, signal).catch(() => undefined);
    }
    this.#order.abort(new Error("the proxy stops"));
  }

  report(): CertificateReport {
    return certificateReport(this.#board, this.#known, this.#account.thumbprint);
  }

  /** Another proxy lacks a certificate. */
  answer({ name, id }: Request<"certificate">): Answer<"certificate"> {
    const found = this.#certificates.get(name);
    return { sealed: found?.known.id === id ? this.#seal.seal(found) : null };
  }

  /** Returns what clients get. */
  traffic(): IssuedTraffic {
    const { config, self, peers } = this.#options;
    const names = certificateNames(config());
    const own = config().proxies.find(({ id }) => id === self);
    const orders = peers().find(({ isSilent, content }) => !isSilent && content?.issued?.claims === true);
    return {
      certificates: names.flatMap((name) => {
        const found = this.#certificates.get(name);
        return found === undefined ? [] : [{ name, cert: found.cert, key: found.key }];
      }),
      missing: names.filter((name) => !this.#certificates.has(name)),
      placeholder: this.#placeholder,
      secured: this.#secured,
      port: own?.advertise.port ?? 0,
      // While the secret is replaced, proxies may have different accounts.
      account: orders?.content?.issued?.account ?? this.#account.thumbprint,
    };
  }

  get #acme(): AcmeConfig {
    const issued = issuedIn(this.#options.config().tls);
    assert(issued !== null, "an authority is configured");
    return issued.acme;
  }

  get #authority(): string {
    return sha256(this.#acme.directory).slice(0, HASH_DIGITS);
  }

  get #known(): ReadonlyMap<string, KnownCertificate> {
    const names = certificateNames(this.#options.config());
    return new Map(
      [...this.#certificates].flatMap(([name, { known }]) => (names.includes(name) ? [[name, known]] : [])),
    );
  }

  /** The clock of this machine may be years off. The authority knows the time, and so do most of the nodes. */
  get #wallMs(): number {
    const { clock, clocks, self } = this.#options;
    if (this.#told !== null) return this.#told.timeMs + clock.monotonicMs() - this.#told.atMs;
    return clock.wallMs() - (clocks.deviationOf(self)?.offsetMs ?? 0);
  }

  #newAccount(): AccountKey {
    const [first] = this.#options.secret.secrets;
    assert(first !== undefined, "the secret has a key");
    return accountKey(first);
  }

  #look(): void {
    const { takesPart, onReport } = this.#options;
    if (!takesPart()) return this.#order.abort(new Error("another process has taken its place"));
    this.#followSecret();
    const step = this.#decide();
    this.#board = step.board;
    this.#secured = step.secured;
    // After a restart it must know what others were refused, as they do. An order of its own has noted more.
    if (this.#board.orders === null && this.#noted !== textOf(this.#board)) void this.#note(this.#board);
    for (const one of step.take) void this.#take(one);
    if (step.order !== null) void this.#get(step.order);
    this.#show();
    onReport();
  }

  #decide(): CertificateStep {
    const { clock, config, peers, isOriginal } = this.#options;
    const facts = {
      names: certificateNames(config()),
      authority: this.#authority,
      own: this.#known,
      peers: peers().map(({ proxy, isSilent, content }) => {
        return { proxy, isSilent, isKnown: content !== null, report: content?.issued ?? null };
      }),
      mayOrder: config().copyOf === null && isOriginal(),
      wallMs: this.#wallMs,
      claimMs: claimTimeMs(config().gossip.intervalMs),
    };
    return lookAtCertificates(this.#board, facts, clock.monotonicMs());
  }

  /** What is on the disk must be readable with the new secret alone. */
  #followSecret(): void {
    if (this.#keyId === this.#seal.keyId) return;
    this.#keyId = this.#seal.keyId;
    this.#account = this.#newAccount();
    for (const certificate of this.#certificates.values()) void this.#keep(certificate);
  }

  #show(): void {
    const { identity, onShown } = this.#options;
    const now = this.traffic();
    identity.concerns = certificateConcerns({
      names: [...now.certificates.map(({ name }) => name), ...now.missing],
      known: this.#known,
      refusals: this.#board.refusals,
      troubles: [this.#silence, this.#diskProblem].filter((trouble) => trouble !== null),
      nowMs: this.#wallMs,
    });
    // A name that was just added.
    if (now.missing.length > 0 && this.#making === null) void this.#standIn().then(() => this.#show());
    const ids = now.certificates.map(({ name }) => this.#certificates.get(name)?.known.id);
    const text = JSON.stringify([ids, now.missing, now.placeholder === null, now.secured, now.port, now.account]);
    if (text === this.#shown) return;
    this.#shown = text;
    identity.show(now);
    onShown();
  }

  #standIn(): Promise<void> {
    return (this.#making ??= makePlaceholder().then((made) => void (this.#placeholder = made)));
  }

  async #take({ proxy, certificate: { name, id } }: CertificateStep["take"][number]): Promise<void> {
    const { transport, config, signal, log } = this.#options;
    const to = config().proxies.find((one) => one.id === proxy);
    if (to === undefined || this.#taking.has(name)) return;
    this.#taking.add(name);
    const body = { name, id };
    const result = await transport.send("certificate", {
      to: to.id,
      address: to.gossip,
      body,
      timeoutMs: TAKE_MS,
      signal,
    });
    const sealed = result.type === "answer" ? result.answer.sealed : null;
    const found = sealed === null ? null : this.#seal.open(name, sealed);
    if (found !== null) await this.#adopt(found, proxy);
    this.#taking.delete(name);
    if (found !== null) return;
    const reason = result.type === "failed" ? result.reason : "its secret or its certificate is another one by now";
    logNotTaken(log, { name, from: proxy, reason });
  }

  /** @param from the proxy or the authority */
  async #adopt(found: StoredCertificate, from: string): Promise<void> {
    const { name, known } = found;
    if (!isBetter(known, this.#certificates.get(name)?.known, this.#authority)) return;
    // The disk comes first, so that a proxy that restarts has what its clients have seen.
    const { keyId } = this.#seal;
    await this.#keep(found);
    const present = this.#certificates.get(name);
    if (present !== undefined && !isBetter(known, present.known, this.#authority)) return await this.#keep(present);
    this.#certificates.set(name, found);
    // `#followSecret` has missed this certificate if the secret changed during the write.
    if (keyId !== this.#seal.keyId) void this.#keep(found);
    // Another proxy has reached the authority, and this one may not ask it again for months.
    this.#silence = null;
    logCertificate(this.#options.log, { name, from, until: new Date(known.endMs).toISOString() });
    this.#show();
    this.#options.onReport();
  }

  async #keep(certificate: StoredCertificate): Promise<void> {
    await this.#tryDisk(this.#store.write(certificate));
  }

  /** Returns whether the write succeeded in time. One that ends later still corrects what the proxy reports. */
  async #tryDisk(write: Promise<void>): Promise<boolean> {
    const cannot = `this proxy cannot keep certificates in ${this.#acme.folder}`;
    const ended = write.then(
      () => (this.#diskProblem = null),
      (error: unknown) => (this.#diskProblem = `${cannot}: ${reasonOf(error)}`),
    );
    const limit = { clock: this.#options.clock, timeoutMs: DISK_MS };
    this.#diskProblem = await withTimeout(ended, `${cannot}: the disk hangs`, limit);
    return this.#diskProblem === null;
  }

  /** Notes what the authority refused. @returns whether it succeeded */
  #note(board: CertificateBoard): Promise<boolean> {
    this.#noted = textOf(board);
    return this.#tryDisk(this.#store.noteRefusals(notedRefusals(board.refusals, this.#options.clock)));
  }

  async #get(name: string): Promise<void> {
    const { clock, log, order, readCa, signal } = this.#options;
    const { email, directory, ca } = this.#acme;
    const of = this.#certificates.get(name)?.known.id ?? null;
    // A proxy that ends meanwhile must not begin anew at once, again and again. And without its disk each start would
    // cost an order.
    const noted = refused(
      this.#board,
      name,
      { of, reason: "the proxy ended while it ordered it" },
      clock.monotonicMs(),
    );
    this.#order = new AbortController();
    if (!(await this.#note(noted))) return void (this.#board = troubled(this.#board, clock.monotonicMs()));
    logOrder(log, { name, authority: directory });
    try {
      const issued = await order({
        name,
        email,
        directory,
        account: this.#account,
        ca: ca === null ? null : await readCa(ca),
        clock,
        signal: AbortSignal.any([signal, this.#order.signal]),
        onTime: (timeMs) => (this.#told = { timeMs, atMs: clock.monotonicMs() }),
        isNeeded: () => isDue(this.#certificates.get(name)?.known, this.#authority, this.#wallMs),
      });
      // The order lasts until the proxy has the certificate, or it would order the next one.
      if (issued !== null) await this.#adopt(storedCertificate(issued, this.#authority), directory);
      this.#board = ordered(this.#board);
      this.#silence = null;
    } catch (error) {
      if (signal.aborted || this.#order.signal.aborted) return void (this.#board = gaveUp(this.#board));
      const reason = reasonOf(error);
      const isRefusal = !(error instanceof Unreachable);
      if (isRefusal) this.#board = refused(this.#board, name, { of, reason }, clock.monotonicMs());
      else this.#board = troubled(this.#board, clock.monotonicMs());
      this.#silence = isRefusal ? null : reason;
      logNoCertificate(log, { name, reason });
    }
    void this.#note(this.#board);
    this.#look();
  }
}

const textOf = ({ refusals }: CertificateBoard): string =>
  JSON.stringify([...refusals].map(([name, { of, count }]) => [name, of, count]));
