import { expect, test } from "vitest";
import { lateBackupCure } from "../../../proxy/status/backup-status.ts";
import { CURE } from "../../../shared/vault/access-problem.ts";

test("the cure for a backup folder of root is the command in the message, and no look at mounts", () => {
  const problem = `/backup belongs to root${CURE}chown -R 850:850 /backup`;
  const cure = lateBackupCure({ pool: "main", to: "/backup", ageMs: 0, isLate: true, problem });
  expect(cure).toMatch(/^do what this says/);
});

test("the cure for a backup folder that the unit forbids names the unit", () => {
  const problem = "EROFS: read-only file system, mkdir '/srv/backup/tmp'";
  const cure = lateBackupCure({ pool: "main", to: "/srv/backup", ageMs: 0, isLate: true, problem });
  expect(cure).toContain("ReadWritePaths=");
});
