/** The key of backups, and the confirmation that a copy of it is away from the machines. */
import { mkdtempSync, rmSync, readFileSync, statSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, onTestFinished, test } from "vitest";
import { readKeyNote } from "../../../deploy/cli/vault/key-note.ts";
import { readBackupKeys } from "../../../host/backup/encrypted-place.ts";
import { hotspare } from "../console.ts";

function newFile(): string {
  const folder = mkdtempSync(join(tmpdir(), "hotspare-key-"));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  return join(folder, "backup.key");
}

test("backup key --stored notes the place as one line, which is never read as a key", async () => {
  const file = newFile();
  expect(await hotspare(["backup", "key", file])).toMatchObject({ code: 0 });
  const keys = readBackupKeys(file);
  expect([keys.length, readKeyNote(file)]).toEqual([1, null]);
  const place = "safe\nAGE-SECRET-KEY-1 in Zürich";
  expect(await hotspare(["backup", "key", file, "--stored", place])).toMatchObject({ code: 0 });
  expect([readBackupKeys(file), readKeyNote(file)]).toEqual([keys, "safe AGE-SECRET-KEY-1 in Zürich"]);
  expect(statSync(file).mode & 0o777).toBe(0o600);
});

test("backup key --stored changes no file that has no key, and wants a place", async () => {
  const file = newFile();
  const missing = await hotspare(["backup", "key", file, "--stored", "safe"]);
  expect([missing.code, missing.err]).toEqual([expect.any(Number), expect.stringContaining("HS_BACKUP_UNUSABLE")]);
  expect(missing.code).not.toBe(0);
  await hotspare(["backup", "key", file]);
  expect((await hotspare(["backup", "key", file, "--stored", " "])).err).toContain("say where the copy is");
  expect(readKeyNote(file)).toBeNull();
});

test("the note on an old key does not count for a new one in the same file", async () => {
  const [file, other] = [newFile(), newFile()];
  await hotspare(["backup", "key", file]);
  await hotspare(["backup", "key", file, "--stored", "safe"]);
  await hotspare(["backup", "key", other]);
  writeFileSync(file, readFileSync(other, "utf8") + readFileSync(file, "utf8").trimEnd());
  expect(readKeyNote(file)).toBeNull();
  await hotspare(["backup", "key", file, "--stored", "bank"]);
  expect([readBackupKeys(file).length, readKeyNote(file)]).toEqual([2, "bank"]);
});

test("backup key does not say that it has created a file that exists", async () => {
  const file = newFile();
  await hotspare(["backup", "key", file]);
  const keys = readBackupKeys(file);
  const { out } = await hotspare(["backup", "key", file]);
  expect([out, readBackupKeys(file)]).toEqual([expect.stringMatching(/^\S+ exists, and was not changed/), keys]);
});
