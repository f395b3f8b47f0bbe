/** Certificates for tests, created by `openssl` at run time in a folder that is removed afterwards. */
import { execFileSync } from "node:child_process";
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import type { TlsFiles } from "../shared/config/settings/config.ts";

export interface Wish {
  readonly names?: string;
  readonly days?: number;
  readonly usages?: string;
}

const HERE = "IP:127.0.0.1,DNS:localhost";
const KEY = ["-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:prime256v1", "-nodes"] as const;

/** A separate CA with its certificates. */
export class Authority {
  readonly folder = mkdtempSync(join(tmpdir(), "hotspare-tls-"));
  readonly ca = join(this.folder, "ca.crt");
  #serial = 0;

  constructor(name = "test CA", days = 30) {
    openssl([
      "req",
      "-x509",
      ...KEY,
      "-keyout",
      this.#file("ca.key"),
      "-out",
      this.ca,
      "-days",
      String(days),
      "-subj",
      `/CN=${name}`,
    ]);
  }

  /** Issues a certificate for both sides of a connection on this machine, with this authority as `ca`. */
  issue(
    name: string,
    { names = HERE, days = 30, usages = "serverAuth,clientAuth" }: Wish = {},
  ): TlsFiles & { readonly ca: string } {
    this.#serial += 1;
    const [cert, key, request, extensions] = ["crt", "key", "csr", "ext"].map((ending) =>
      this.#file(`${name}.${ending}`),
    );
    if (!cert || !key || !request || !extensions) throw new Error("four files");
    writeFileSync(extensions, `subjectAltName=${names}\nextendedKeyUsage=${usages}\n`);
    openssl(["req", ...KEY, "-keyout", key, "-out", request, "-subj", `/CN=${name}`]);
    const signer = ["-CA", this.ca, "-CAkey", this.#file("ca.key"), "-set_serial", String(this.#serial)];
    openssl(["x509", "-req", "-in", request, ...signer, "-days", String(days), "-extfile", extensions, "-out", cert]);
    return { cert, key, ca: this.ca };
  }

  remove(): void {
    rmSync(this.folder, { recursive: true, force: true });
  }

  #file(name: string): string {
    return join(this.folder, name);
  }
}

export function openssl(args: readonly string[]): void {
  execFileSync("openssl", args, { stdio: "pipe" });
}
