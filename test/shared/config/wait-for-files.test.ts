import { copyFileSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterAll, beforeEach, expect, test } from "vitest";
import { readSecret } from "../../../shared/config/read-secret.ts";
import type { Log } from "../../../shared/log.ts";
import { silentLog } from "../../../shared/log.ts";
import { systemSockets } from "../../../shared/net/sockets.ts";
import { waitForFiles } from "../../../shared/config/wait-for-files.ts";
import { Networks } from "../../../shared/tls/networks.ts";
import { Authority } from "../../certificates.ts";
import { quickClock } from "../../quick-clock.ts";
import { until } from "../../until.ts";

const folder = mkdtempSync(join(tmpdir(), "hotspare-wait-"));
const ours = new Authority("ours");
const [before, after] = [ours.issue("before"), ours.issue("after")];
afterAll(() => {
  ours.remove();
  rmSync(folder, { recursive: true });
});

let told: string[] = [];
beforeEach(() => {
  told = [];
});
const log: Log = { ...silentLog, warn: (fields) => void told.push((fields as { readonly reason: string }).reason) };
const files = { cert: join(folder, "node.crt"), key: join(folder, "node.key"), ca: null };
const open = (changes = {}): Promise<Networks<"public">> => {
  const tls = { public: { ...files, ...changes }, admin: null, control: null, data: null };
  return Networks.open(["public"], { tls, under: systemSockets, clock: quickClock, log, waits: true });
};

test.each([
  ["the new key is there before its certificate", /does not belong to/, () => copyFileSync(before.cert, files.cert)],
  ["the certificate is empty", /has no certificate/, () => writeFileSync(files.cert, "")],
  ["the certificate is away for a moment", /does not exist/, () => rmSync(files.cert, { force: true })],
])("a node that starts while %s logs that once, waits, and then starts", async (_, reason, spoil) => {
  copyFileSync(after.key, files.key);
  spoil();
  const opening = open();
  await until(() => told.length > 0);
  copyFileSync(after.cert, files.cert);
  expect((await opening).identities.get("public")?.material.cert).toContain("BEGIN CERTIFICATE");
  expect(told).toEqual([expect.stringMatching(reason)]);
});

test("a node with a certificate in a missing folder ends at once, with a code after which its supervisor starts it again", async () => {
  await expect(open({ cert: "/absent/node.crt" })).rejects.toMatchObject({ code: "HS_TLS_UNUSABLE", exit: 69 });
  expect(told).toEqual([]);
});

test("a node waits for a secret that is being copied, but not for a wrong one", async () => {
  const file = join(folder, "cluster.key");
  const read = (): Promise<readonly Buffer[]> =>
    waitForFiles(() => readSecret({ file }, {}), { clock: quickClock, log });
  writeFileSync(file, "", { mode: 0o600 });
  const reading = read();
  await until(() => told.length > 0);
  writeFileSync(file, "ab".repeat(32));
  expect(await reading).toHaveLength(1);
  writeFileSync(file, "too short");
  await expect(read()).rejects.toMatchObject({ code: "HS_SECRET_UNREADABLE", exit: 78 });
});
