import { spawnSync } from "node:child_process";
import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { afterAll, expect, test } from "vitest";
import { authorityCure, tlsConcerns } from "../../../shared/tls/tls-concerns.ts";
import { readTlsMaterial } from "../../../shared/tls/tls-material.ts";
import { Authority, openssl } from "../../certificates.ts";

const LATER_MS = Date.now() + 10 * 24 * 3_600_000;
const [present, former] = [new Authority("present"), new Authority("former", 5)];
const [ofPresent, ofFormer] = [present.issue("node"), former.issue("node")];
afterAll(() => [present, former].forEach((authority) => authority.remove()));

/** The former CA with its key, for a longer time. */
const renewed = join(former.folder, "renewed.crt");
openssl(["req", "-x509", "-key", join(former.folder, "ca.key"), "-subj", "/CN=former", "-days", "30", "-out", renewed]);

function joined(name: string, files: readonly string[]): string {
  const path = join(present.folder, name);
  writeFileSync(path, files.map((file) => readFileSync(file, "utf8")).join(""));
  return path;
}

test.each([
  ["a former CA in the bundle", ofPresent, [], [former.ca, present.ca], false],
  ["a former CA after the node's certificate", ofPresent, [former.ca], [present.ca], false],
  ["a CA beside its renewal", ofFormer, [], [former.ca, renewed], false],
  ["a CA after the node's certificate, whose renewal is trusted", ofFormer, [former.ca], [renewed], false],
  ["the CA that has signed, beside a valid one", ofFormer, [], [former.ca, present.ca], true],
  ["the only CA", ofFormer, [], [former.ca], true],
])("a node judges the expiry of %s as OpenSSL does", async (_, { cert, key }, chain, authorities, isRejected) => {
  const files = { cert: joined("chain.pem", [cert, ...chain]), key, ca: joined("bundle.pem", authorities) };
  const at = String(Math.floor(LATER_MS / 1000));
  const verified = spawnSync("openssl", ["verify", "-attime", at, "-CAfile", files.ca, "-untrusted", files.cert, cert]);
  expect(verified.status !== 0).toBe(isRejected);
  const concerns = tlsConcerns(await readTlsMaterial("data", files), LATER_MS);
  expect(concerns).toEqual([{ reason: expect.stringContaining("CN=former") as string, isRejected }]);
  expect(authorityCure(concerns[0]?.reason ?? "")).toMatch(isRejected ? /^renew the CA/ : /^remove that certificate/);
});
