import { afterEach, expect, test, vi } from "vitest";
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
