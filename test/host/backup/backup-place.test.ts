import { mkdirSync, mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, onTestFinished, test } from "vitest";
import { claimPlace } from "../../../host/backup/backup-place.ts";
import { systemRandom as random } from "../../../shared/random.ts";
import { systemClock as clock } from "../../../shared/system-clock.ts";
import { openVault } from "../../../shared/vault/open/open-vault.ts";

test("a host says that the folder for its first backup does not exist, and calls it no vault", async () => {
  const root = mkdtempSync(join(tmpdir(), "hs-place-"));
  onTestFinished(() => rmSync(root, { recursive: true }));
  const to = join(root, "backup");
  const [vault, backup] = [await openVault(root, { clock, random }), await openVault(to, { clock, random })];
  await expect(claimPlace({ vault, backup, to, cluster: "shop", isEncrypted: false, random })).rejects.toThrow(
    "there is no such folder. Create it",
  );
});

test.each([
  ["one folder, both go on", ["shared", "shared"], []],
  ["a folder on each machine, one is refused", ["one", "two"], [expect.stringContaining("do all hosts share it?")]],
])("if two hosts begin their first backups at once in %s", async (_, folders, refusals) => {
  const root = mkdtempSync(join(tmpdir(), "hs-place-"));
  onTestFinished(() => rmSync(root, { recursive: true }));
  const open = (name: string) => {
    mkdirSync(join(root, name), { recursive: true });
    return openVault(join(root, name), { clock, random });
  };
  const [vault, places] = [await open("vault"), await Promise.all(folders.map(open))];
  const claims = await Promise.allSettled(
    places.map((backup) => claimPlace({ vault, backup, to: "/mnt/b", cluster: "shop", isEncrypted: false, random })),
  );
  expect(claims.flatMap((claim) => (claim.status === "rejected" ? [String(claim.reason)] : []))).toEqual(refusals);
});
