/**
 * Reads and checks the certificate, key and CA of one `tls` section. Fails with HS_TLS_UNUSABLE, which names the file
 * and the key of the configuration but never shows a file's contents. The error says that a later attempt may succeed if
 * a renewal may be writing the files: they are incomplete, or do not belong together yet.
 */
import { createPrivateKey, X509Certificate, type KeyObject } from "node:crypto";
import { constants, existsSync } from "node:fs";
import { open } from "node:fs/promises";
import { dirname } from "node:path";
import { createSecureContext } from "node:tls";
import type { TlsFiles } from "../config/settings/config.ts";
import type { TlsSection } from "../config/settings/tls-settings.ts";
import { HotspareError, isDenied, reasonOf } from "../errors.ts";

/** Plain text, so that it can be passed to a thread. */
export interface TlsMaterial {
  readonly section: TlsSection;
  /** The certificate, followed by those between it and its CA. Empty: there is none to show. */
  readonly cert: string;
  readonly key: string;
  /** CA that must have signed the other side's certificate; `null`: the other side needs no certificate. */
  readonly ca: string | null;
}

type Part = "cert" | "key" | "ca";

const MAX_BYTES = 1024 * 1024;
const CERTIFICATE = /-----BEGIN CERTIFICATE-----[\s\S]+?-----END CERTIFICATE-----/g;
export const MIN_TLS_VERSION = "TLSv1.2";

/**
 * @param known the result of an earlier reading. It is returned without another check if the files are the same.
 * @throws {HotspareError} HS_TLS_UNUSABLE
 */
export async function readTlsMaterial(
  section: TlsSection,
  files: TlsFiles,
  known: TlsMaterial | null = null,
): Promise<TlsMaterial> {
  const read = (part: Part, file: string): Promise<string> => unusable(section, part, file, () => readText(file));
  const cert = await read("cert", files.cert);
  const key = await read("key", files.key);
  const ca = files.ca === null ? null : await read("ca", files.ca);
  if (known !== null && known.cert === cert && known.key === key && known.ca === ca) return known;
  await checkMaterial({ section, cert, key, ca }, files);
  return { section, cert, key, ca };
}

/** Returns what suffices to verify others, without a certificate of one's own. Without a usable CA, those of Node.js apply. */
export async function readTrust(section: TlsSection, { ca: file }: TlsFiles): Promise<TlsMaterial> {
  const text = file === null ? null : await readText(file).catch(() => null);
  const ca = text?.includes("-----BEGIN CERTIFICATE-----") === true ? text : null;
  return { section, cert: "", key: "", ca };
}

/** Returns the certificates of a PEM text, in its order. @throws if one of them is damaged, or there is none. */
export function certificatesIn(pem: string): readonly X509Certificate[] {
  const found = (pem.match(CERTIFICATE) ?? []).map((text) => new X509Certificate(text));
  if (found.length === 0) throw new Unfinished("it has no certificate in PEM (-----BEGIN CERTIFICATE-----)");
  return found;
}

async function checkMaterial({ section, cert, key, ca }: TlsMaterial, files: TlsFiles): Promise<void> {
  const [own] = await unusable(section, "cert", files.cert, () => certificatesIn(cert));
  await unusable(section, "key", files.key, () => {
    if (own?.checkPrivateKey(privateKey(key)) !== true) throw new Unfinished(`it does not belong to ${files.cert}`);
  });
  if (files.ca !== null && ca !== null) await unusable(section, "ca", files.ca, () => certificatesIn(ca));
  // Finds what OpenSSL rejects, such as a key that is too small.
  await unusable(section, "cert", files.cert, () => {
    try {
      createSecureContext({ cert, key, minVersion: MIN_TLS_VERSION, ...(ca === null ? {} : { ca }) });
    } catch (error) {
      if ((error as NodeJS.ErrnoException).code?.startsWith("ERR_OSSL_PEM_") !== true) throw error;
      throw new Unfinished(`a certificate of its chain is incomplete (${reasonOf(error)})`, { cause: error });
    }
  });
}

function privateKey(pem: string): KeyObject {
  if (/ENCRYPTED/.test(pem)) throw new Error("it is encrypted. Use a key without a passphrase");
  try {
    return createPrivateKey(pem);
  } catch (error) {
    throw new Unfinished("it has no private key in PEM (-----BEGIN PRIVATE KEY-----)", { cause: error });
  }
}

/** Does not hang on a pipe, and limits the size. */
async function readText(file: string): Promise<string> {
  const handle = await open(file, constants.O_RDONLY | constants.O_NONBLOCK);
  try {
    if (!(await handle.stat()).isFile()) throw new Error("it is not a file");
    const { bytesRead, buffer } = await handle.read(Buffer.alloc(MAX_BYTES + 1), 0, MAX_BYTES + 1, 0);
    if (bytesRead > MAX_BYTES) throw new Error(`it has more than ${MAX_BYTES} bytes`);
    return buffer.toString("utf8", 0, bytesRead);
  } finally {
    await handle.close();
  }
}

async function unusable<T>(section: TlsSection, part: Part, file: string, run: () => T | Promise<T>): Promise<T> {
  try {
    return await run();
  } catch (error) {
    const { code } = error as NodeJS.ErrnoException;
    const absent = code === "ENOENT";
    const reason = absent ? "the file does not exist" : reasonOf(error);
    const retry = absent ? existsSync(dirname(file)) : error instanceof Unfinished || isDenied(error);
    throw new HotspareError(
      "HS_TLS_UNUSABLE",
      { file, key: `tls.${section}.${part}`, reason },
      { cause: error, retry },
    );
  }
}

/** What a renewal in progress looks like. */
class Unfinished extends Error {}
