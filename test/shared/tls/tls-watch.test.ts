import { copyFileSync, mkdtempSync, renameSync, rmSync, symlinkSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterAll, afterEach, beforeEach, expect, test } from "vitest";
import type { TlsFiles } from "../../../shared/config/settings/config.ts";
import { silentLog, type Log } from "../../../shared/log.ts";
import { certificatesIn, readTlsMaterial } from "../../../shared/tls/tls-material.ts";
import { TlsIdentity } from "../../../shared/tls/tls-identity.ts";
import { watchTls } from "../../../shared/tls/tls-watch.ts";
import { reportedConcerns } from "../../../shared/tls/reported-concerns.ts";
import { hasExpired } from "../../../shared/wire/eligibility.ts";
import { Authority } from "../../certificates.ts";
import { quickClock } from "../../quick-clock.ts";
import { until } from "../../until.ts";

const ours = new Authority("ours");
const DAY_MS = 24 * 3_600_000;
const [first, second] = [ours.issue("first"), ours.issue("second")];
afterAll(() => ours.remove());

let folder: string;
let used: TlsFiles;
let identity: TlsIdentity;
let told: { event: string; reason?: string }[];
/** The certificate in use each time that the node announced new files. */
let announced: (string | undefined)[];
let stop: () => Promise<void>;
/** How far the node's clock is ahead. */
let aheadMs: number;

const note = (fields: object): void => void told.push(fields as { event: string });
const log: Log = { ...silentLog, info: note, warn: note };
const subject = (): string | undefined => certificatesIn(identity.material.cert)[0]?.subject;
const events = (): string[] => told.map(({ event }) => event);

beforeEach(async () => {
  folder = mkdtempSync(join(tmpdir(), "hotspare-tls-watch-"));
  used = { cert: join(folder, "node.crt"), key: join(folder, "node.key"), ca: ours.ca };
  copy(first);
  identity = new TlsIdentity(await readTlsMaterial("data", used));
  told = [];
  aheadMs = 0;
  const clock = { ...quickClock, wallMs: () => quickClock.wallMs() + aheadMs };
  announced = [];
  stop = watchTls({ identity, files: used, onChangeSeen: () => void announced.push(subject()), clock, log });
});
afterEach(async () => {
  await stop();
  rmSync(folder, { recursive: true, force: true });
});

function copy({ cert, key }: TlsFiles): void {
  copyFileSync(cert, used.cert);
  copyFileSync(key, used.key);
}

test("new TLS files are used, and their users are told", async () => {
  let followed = 0;
  identity.follow(() => (followed += 1));
  copy(second);
  await until(() => subject() === "CN=second");
  expect([followed, events()]).toEqual([1, ["tls-reloaded"]]);
});

test("a node announces new TLS files before it applies them, and refused ones only once", async () => {
  copy(second);
  await until(() => subject() === "CN=second");
  expect(announced).toEqual(["CN=first"]);
  copy(ours.issue("expired", { days: -1 }));
  await until(() => identity.refusal !== null);
  expect(announced).toEqual(["CN=first", "CN=second"]);
});

test("a link that leads to other TLS files counts as a change", async () => {
  const { cert, key } = used;
  for (const [path, target] of [
    [cert, second.cert],
    [key, second.key],
  ] as const) {
    symlinkSync(target, `${path}.new`);
    renameSync(`${path}.new`, path);
  }
  await until(() => subject() === "CN=second");
});

test("unusable TLS files are reported once with the reason, and the old ones stay in use", async () => {
  copyFileSync(second.key, used.key);
  await until(() => told.length > 0);
  expect(told).toMatchObject([{ event: "tls-kept", reason: expect.stringContaining("does not belong to") as string }]);
  expect(subject()).toBe("CN=first");
  // Another reason is logged separately; by then the first one has occurred again without a second line.
  writeFileSync(used.cert, "");
  await until(() => told.length > 1);
  expect(events()).toEqual(["tls-kept", "tls-kept"]);
  copy(second);
  await until(() => subject() === "CN=second");
  expect(events().at(-1)).toBe("tls-reloaded");
});

test("a node that refuses expired files does not count as expired, until its own certificate is", async () => {
  const report = () => ({ certificates: reportedConcerns(new Map([["data", identity]])) });
  aheadMs = 10 * DAY_MS;
  copy(ours.issue("expired", { days: 5 }));
  await until(() => identity.concerns.length > 0);
  expect(hasExpired(report())).toBe(false);
  aheadMs = 40 * DAY_MS;
  await until(() => hasExpired(report()));
  expect(hasExpired(report(), "public")).toBe(false);
});

test("an expired certificate does not replace a valid one, and the next good one does", async () => {
  aheadMs = 10 * DAY_MS;
  copy(ours.issue("expired", { days: 5 }));
  await until(() => told.length > 0);
  expect(told).toMatchObject([
    { event: "tls-kept", reason: expect.stringContaining("CN=expired expired on") as string },
  ]);
  expect(subject()).toBe("CN=first");
  await until(() => identity.concerns.some(({ reason }) => reason.includes("CN=expired expired on")));
  copy(second);
  await until(() => subject() === "CN=second");
  expect(events()).toEqual(["tls-kept", "tls-reloaded"]);
  await until(() => identity.concerns.length === 0);
});

test("a certificate of another CA than before is used, and the status warns that other nodes may not know that CA", async () => {
  const other = new Authority("other");
  const node = other.issue("moved");
  used = { ...used, ca: join(folder, "ca.crt") };
  copyFileSync(ours.ca, used.ca!);
  await stop();
  identity = new TlsIdentity(await readTlsMaterial("data", used));
  stop = watchTls({ identity, files: used, clock: quickClock, log });
  copyFileSync(other.ca, used.ca!);
  copy(node);
  await until(() => subject() === "CN=moved");
  expect(identity.concerns).toEqual([{ reason: expect.stringContaining("another CA has signed"), isRejected: false }]);
  other.remove();
});

test("a node notices the expiry of its certificate before it reads its files again", async () => {
  await stop();
  let nowMs = Number(certificatesIn(identity.material.cert)[0]?.validToDate) - 100;
  // No longer timer ever fires.
  const after = (ms: number, run: () => void) => (ms < 200 ? quickClock.after(ms, run) : () => undefined);
  stop = watchTls({ identity, files: used, clock: { ...quickClock, wallMs: () => nowMs, after }, log });
  const isExpired = (): boolean => hasExpired({ certificates: [...identity.concerns] });
  expect(isExpired()).toBe(false);
  nowMs += 101;
  await until(isExpired);
});

test("a proxy warns of names that its new certificate for clients lacks, until they are back", async () => {
  const names = "DNS:shop.test,DNS:*.shop.test,IP:fd00::100";
  await stop();
  copy(ours.issue("shop", { names }));
  identity = new TlsIdentity(await readTlsMaterial("public", used));
  stop = watchTls({ identity, files: used, clock: quickClock, log });
  copy(ours.issue("wrong", { names: "DNS:other.test,IP:fd00::100" }));
  await until(() => subject() === "CN=wrong");
  expect(identity.concerns).toMatchObject([
    { reason: expect.stringContaining("no longer names shop.test, *.shop.test. ") },
  ]);
  copy(ours.issue("right", { names }));
  await until(() => subject() === "CN=right");
  expect(identity.concerns).toEqual([]);
});

test("the warning of dropped names ends after an hour, although the certificate is renewed in between", async () => {
  let aheadMs = 0;
  const clock = { ...quickClock, monotonicMs: () => quickClock.monotonicMs() + aheadMs };
  await stop();
  copy(ours.issue("both", { names: "DNS:shop.test,DNS:old.test" }));
  identity = new TlsIdentity(await readTlsMaterial("public", used));
  stop = watchTls({ identity, files: used, clock, log });
  const warnings: number[] = [];
  for (const name of ["one", "two", "three"]) {
    copy(ours.issue(name, { names: "DNS:shop.test" }));
    await until(() => subject() === `CN=${name}`);
    warnings.push(identity.concerns.length);
    aheadMs += 40 * 60_000;
  }
  expect(warnings).toEqual([1, 1, 0]);
});
