import { chmodSync, chownSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { afterEach, expect, onTestFinished, test, vi } from "vitest";
import { vaultError } from "../../../shared/vault/vault-errors.ts";

afterEach(() => vi.unstubAllEnvs());

test.for([
  ["/srv/vault", "1f", true],
  ["/mnt/hotspare/vault", "1f", false],
  ["/srv/vault", undefined, false],
] as const)("a read-only vault in %s, in the run %s of a unit, blames the unit: %s", ([directory, run, isOfUnit]) => {
  vi.stubEnv("INVOCATION_ID", run);
  const error = Object.assign(new Error("EROFS: read-only file system"), { code: "EROFS", syscall: "open" });
  const { message } = vaultError(error, { directory, action: "write", name: "tmp" });
  expect(message.includes("ReadWritePaths=")).toBe(isOfUnit);
});

test("a person who may not read the backup of the hosts' user is not told to take it over", () => {
  // Other users may not enter the temporary folder of the tests.
  const directory = mkdtempSync("/var/tmp/hs-");
  onTestFinished(() => rmSync(directory, { recursive: true }));
  chmodSync(directory, 0o700);
  if (process.getuid?.() === 0) chownSync(directory, 850, 850);
  const user = vi.spyOn(process, "geteuid").mockReturnValue(54_321);
  onTestFinished(() => user.mockRestore());
  const error = Object.assign(new Error("EACCES: permission denied"), { code: "EACCES", syscall: "open" });
  const { message } = vaultError(error, { directory, action: "read", name: "backup.json" });
  expect(message).toMatch(
    /change nothing, and run this as that user or as root\. Only if the owner is wrong, run chown/,
  );
});

test.skipIf(process.getuid?.() !== 0)("a person is not told to take over the hosts' files in a folder of root", () => {
  const directory = mkdtempSync("/var/tmp/hs-");
  onTestFinished(() => rmSync(directory, { recursive: true }));
  chmodSync(directory, 0o777);
  const path = `${directory}/backup.json`;
  writeFileSync(path, "", { mode: 0o600 });
  chownSync(path, 850, 850);
  const user = vi.spyOn(process, "geteuid").mockReturnValue(54_321);
  onTestFinished(() => user.mockRestore());
  const error = Object.assign(new Error("EACCES: permission denied"), { code: "EACCES", syscall: "open", path });
  expect(vaultError(error, { directory, action: "read", name: "backup.json" }).message).toContain("change nothing");
});
