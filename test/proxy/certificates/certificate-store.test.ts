/** A proxy writes to its disk without waiting for it, because it must go on sending beats. */
import { existsSync, mkdtempSync, readdirSync, rmSync, statSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterEach, beforeEach, expect, it } from "vitest";
import { CertificateSeal } from "../../../proxy/certificates/certificate-seal.ts";
import { CertificateStore, type NotedRefusal } from "../../../proxy/certificates/certificate-store.ts";
import { KeyRing } from "../../../shared/signature/key-ring.ts";
import { systemClock } from "../../../shared/system-clock.ts";

const attempt = (count: number): readonly NotedRefusal[] => [{ name: "a.test", of: null, count, reason: "", atMs: 0 }];

let root: string;
let folder: string;
let store: CertificateStore;
beforeEach(() => {
  root = mkdtempSync(join(tmpdir(), "hotspare-certificates-"));
  folder = join(root, "certificates", "proxy-1");
  store = new CertificateStore(folder, new CertificateSeal(new KeyRing([Buffer.alloc(32, 1)], systemClock)));
});
afterEach(() => rmSync(root, { recursive: true }));

it("a write returns before it touches the disk, and ends with a file that only its owner reads", async () => {
  const written = store.noteRefusals(attempt(1));
  expect(existsSync(folder)).toBe(false);
  await written;
  expect(readdirSync(folder)).toEqual(["refusals.json"]);
  expect(statSync(join(folder, "refusals.json")).mode & 0o077).toBe(0);
});

it("the last of overlapping writes stays", async () => {
  const first = store.noteRefusals(attempt(1));
  await new Promise((resolve) => setImmediate(resolve));
  await Promise.all([first, store.noteRefusals(attempt(2)), store.noteRefusals(attempt(3))]);
  expect(store.refusals()).toEqual(attempt(3));
});

it("a write that fails holds up no later one", async () => {
  writeFileSync(join(root, "certificates"), "no folder");
  await expect(store.noteRefusals(attempt(1))).rejects.toMatchObject({ code: "ENOTDIR" });
  rmSync(join(root, "certificates"));
  await store.noteRefusals(attempt(2));
  expect(store.refusals()).toEqual(attempt(2));
});
