/**
 * A node's certificate and CA for one section. Both can be replaced while the node runs: existing connections keep the
 * old ones, new connections use the new ones.
 */
import { constants } from "node:crypto";
import { createSecureContext, getCACertificates, type SecureContext, type SecureContextOptions } from "node:tls";
import type { TlsConcern } from "./tls-concerns.ts";
import { MIN_TLS_VERSION, type TlsMaterial } from "./tls-material.ts";

export class TlsIdentity {
  /** What is wrong with the certificate, or will be soon, as of the last look of `tls-watch.ts`. */
  concerns: readonly TlsConcern[] = [];
  /** Why the node refuses the certificate in its files and keeps the old one; `null`: it does not, or cannot read them. */
  refusal: string | null = null;
  #material: TlsMaterial;
  /** Made for the first connection: the listener of a proxy may never need it. */
  #client: SecureContext | null = null;
  readonly #nodesCa: string | null;
  readonly #followers = new Set<() => void>();

  /** @param nodesCa the CA of the nodes, which also vouches for admin listeners that ask for no certificate. */
  constructor(material: TlsMaterial, nodesCa: string | null = null) {
    this.#material = material;
    this.#nodesCa = nodesCa;
  }

  get material(): TlsMaterial {
    return this.#material;
  }

  /** The certificates that it shows, each with those between it and its CA. */
  get certificates(): readonly string[] {
    return this.#material.cert === "" ? [] : [this.#material.cert];
  }

  /** Whether it has several certificates, and clients see that of the name that they ask for. */
  get isByName(): boolean {
    return false;
  }

  /** Returns the certificate for clients that ask for this name; `undefined`: that of `server`. */
  contextFor(_name: string): SecureContext | undefined {
    return undefined;
  }

  /** Returns whether clients that ask for this name see a certificate that only stands for a missing one. */
  lacks(_name: string): boolean {
    return false;
  }

  /** Whether clients must show a certificate. */
  get mutual(): boolean {
    return this.#material.ca !== null;
  }

  /**
   * Options for a listener. If clients must show a certificate, no session is resumed, so that every connection checks
   * it again.
   */
  get server(): SecureContextOptions {
    const context = contextOf(this.#material);
    return this.mutual ? { ...context, secureOptions: constants.SSL_OP_NO_TICKET } : context;
  }

  /** Options for outgoing connections. Without a CA, those of Node.js apply. */
  get client(): SecureContext {
    const isAdmin = this.#material.section === "admin" && !this.mutual;
    this.#client ??= createSecureContext(
      isAdmin ? adminClient(this.#material, this.#nodesCa) : contextOf(this.#material),
    );
    return this.#client;
  }

  /** Replaces the certificate. The caller has checked the material. */
  replace(material: TlsMaterial): void {
    this.#client = null;
    this.#material = material;
    for (const follower of this.#followers) follower();
  }

  /** Calls `changed` after each change, until the returned function is called. */
  follow(changed: () => void): () => void {
    this.#followers.add(changed);
    return () => void this.#followers.delete(changed);
  }
}

const contextOf = ({ cert, key, ca }: TlsMaterial): SecureContextOptions => ({
  ...(cert === "" ? {} : { cert, key }),
  minVersion: MIN_TLS_VERSION,
  ...(ca === null ? {} : { ca }),
});

/**
 * Browsers have no certificate to show, so an admin listener with a CA of one's own has no `ca`. Commands then also trust
 * the certificate that this machine's proxy shows, and the CA of the nodes.
 */
const adminClient = (material: TlsMaterial, nodesCa: string | null): SecureContextOptions => ({
  ...contextOf(material),
  ca: [
    ...getCACertificates("default"),
    ...(material.cert === "" ? [] : [material.cert]),
    ...(nodesCa === null ? [] : [nodesCa]),
  ],
  allowPartialTrustChain: true,
});
