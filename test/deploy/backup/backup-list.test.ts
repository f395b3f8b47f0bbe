import { expect, test } from "vitest";
import { temporaryFolder } from "../../shared/config/example-config.ts";
import { hotspare } from "../console.ts";

const folder = temporaryFolder();

test("backup list names a place without a backup, and the cause, once in its output and once in its error", async () => {
  const { code, out, err } = await hotspare(["backup", "list", "--from", folder]);
  expect([code, out.trim(), err.trim()]).toEqual([
    74,
    `${folder}: there is no backup`,
    `hotspare: Cannot use the backups in ${folder}: there is no backup (HS_BACKUP_UNUSABLE)`,
  ]);
});
