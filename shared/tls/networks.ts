/**
 * Creates the sockets of a node from its configuration: with TLS in sections that have files, otherwise without. Reads
 * only the sections that the program uses; an unusable file ends the start.
 */
import type { Clock } from "../clock.ts";
import type { TlsConfig } from "../config/settings/config.ts";
import type { TlsSection } from "../config/settings/tls-settings.ts";
import type { Log } from "../log.ts";
import type { Sockets } from "../net/sockets.ts";
import { filesIn, issuedIn } from "../config/acme-of.ts";
import { waitForFiles, type FileWait } from "../config/wait-for-files.ts";
import { RefusalLog } from "../wire/transport/refusal-log.ts";
import { IssuedIdentity } from "./issued-identity.ts";
import { TlsIdentity } from "./tls-identity.ts";
import { readTlsMaterial, readTrust, type TlsMaterial } from "./tls-material.ts";
import { TlsSockets } from "./tls-sockets.ts";

export interface NetworkOptions extends Pick<FileWait, "onFileWait"> {
  readonly tls: TlsConfig;
  /** The sockets without TLS. */
  readonly under: Sockets;
  readonly clock: Clock;
  readonly log: Log;
  /** Whether to wait for files that a renewal has not finished yet; else the start fails. */
  readonly waits?: boolean;
  /**
   * Called for a certificate that cannot be used, which is then not shown. A listener that asks for none still answers.
   * Default: the start fails.
   */
  readonly onUnusable?: (error: unknown) => void;
}

export class Networks<Section extends TlsSection> {
  readonly sockets: Readonly<Record<Section | "bare", Sockets>>;
  readonly options: NetworkOptions;
  /** The certificates, by section. */
  readonly identities: ReadonlyMap<TlsSection, TlsIdentity>;
  readonly #notices: RefusalLog;

  /** @throws {HotspareError} HS_TLS_UNUSABLE */
  static async open<Section extends TlsSection>(
    sections: readonly Section[],
    options: NetworkOptions,
  ): Promise<Networks<Section>> {
    const identities = new Map<TlsSection, TlsIdentity>();
    const nodesCa = sections.some((section) => section === "admin") ? await nodesCaOf(options.tls) : null;
    for (const section of sections) {
      const files = filesIn(options.tls[section]);
      if (section === "public" && issuedIn(options.tls) !== null) identities.set(section, new IssuedIdentity());
      if (files === null) continue;
      const read = async (): Promise<TlsMaterial> => {
        try {
          return await readTlsMaterial(section, files);
        } catch (error) {
          if (options.onUnusable === undefined) throw error;
          options.onUnusable(error);
          return await readTrust(section, files);
        }
      };
      identities.set(
        section,
        new TlsIdentity(await (options.waits === true ? waitForFiles(read, options) : read()), nodesCa),
      );
    }
    return new Networks(sections, options, identities);
  }

  private constructor(
    sections: readonly Section[],
    options: NetworkOptions,
    identities: ReadonlyMap<TlsSection, TlsIdentity>,
  ) {
    const { under, clock, log } = options;
    this.options = options;
    this.identities = identities;
    this.#notices = new RefusalLog(clock, (refusal, count) =>
      log.warn({ event: "tls-refused", ...refusal, count }, "a TLS connection was rejected"),
    );
    const entries = sections.map((section) => [section, this.#socketsOf(section, "checked")]);
    this.sockets = { ...Object.fromEntries(entries), bare: under } as Record<Section | "bare", Sockets>;
  }

  /** Returns the certificate for a thread with its own sockets; `null` without TLS. */
  identity(section: Section): TlsIdentity | null {
    return this.identities.get(section) ?? null;
  }

  /** Returns sockets for connections to this node itself, whose certificate may not name the address. */
  own(section: Section): Sockets {
    return this.#socketsOf(section, "any");
  }

  #socketsOf(section: Section, names: "checked" | "any"): Sockets {
    const { under, clock } = this.options;
    const identity = this.identity(section);
    if (identity === null) return under;
    return new TlsSockets({ identity, under, clock, names, onRefused: (refusal) => this.#notices.add(refusal) });
  }
}

/** Returns `null` also if the files cannot be used: the section itself reports that. */
async function nodesCaOf({ control }: TlsConfig): Promise<string | null> {
  if (control === null) return null;
  const material = await readTlsMaterial("control", control).catch(() => null);
  return material?.ca ?? null;
}
