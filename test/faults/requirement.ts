/**
 * The programs and rights that a fault needs. It tries each one, because an installed program may still lack
 * permissions. If one is missing, its tests are skipped with one line that names it.
 */
import { spawnSync } from "node:child_process";
import { existsSync, mkdtempSync, rmSync, truncateSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { describe } from "vitest";
import { whyNoWallClocks } from "../chaos/wall-clocks.ts";
import { OWN_MOUNTS } from "../cluster/troubled-machine.ts";

export type Requirement =
  | "strace"
  | "bindfs"
  | "tmpfs"
  | "ext4"
  | "xfs"
  | "xfs_io"
  | "prlimit"
  | "faketime"
  | "owners"
  | "namespaces";

/** The name in the message about skipped tests. */
const NAMES: Readonly<Record<Requirement, string>> = {
  strace: "strace and the right to trace",
  bindfs: "bindfs, /dev/fuse and the right to mount",
  tmpfs: "the right to mount a tmpfs",
  ext4: "mkfs.ext4, loop devices and the right to mount",
  xfs: "mkfs.xfs, XFS with reflinks, loop devices and the right to mount",
  xfs_io: "xfs_io",
  prlimit: "prlimit",
  faketime: "libfaketime (Debian package faketime)",
  owners: "setpriv and the right to drop capabilities",
  namespaces: "unshare and the right to have mounts of its own",
};

/** Begins a command of root for which owners and modes count. It can still read the clone, wherever that is. */
export const AS_ANY_USER = ["setpriv", "--bounding-set", "-dac_override,-fowner", "--inh-caps", "-all"] as const;

const MEGABYTE = 1024 * 1024;

/** Defines tests with requirements, or prints one line with the reason why they are skipped. */
export function describeWith(requirements: readonly Requirement[], name: string, tests: () => void): void {
  const missing = requirements.filter((requirement) => !isThere(requirement)).map((requirement) => NAMES[requirement]);
  if (missing.length > 0) process.stderr.write(`skipped: ${name}: needs ${missing.join("; ")}\n`);
  describe.skipIf(missing.length > 0)(name, tests);
}

function isThere(requirement: Requirement): boolean {
  const folder = mkdtempSync(join(tmpdir(), "hotspare-requirement-"));
  try {
    return tryOut(requirement, folder);
  } finally {
    rmSync(folder, { recursive: true, force: true });
  }
}

function tryOut(requirement: Requirement, folder: string): boolean {
  switch (requirement) {
    case "strace":
      return runs(
        "strace",
        "-f",
        "-qq",
        "-e",
        "trace=fsync",
        "-e",
        "inject=fsync:error=EIO",
        "-o",
        "/dev/null",
        "true",
      );
    case "bindfs":
      return existsSync("/dev/fuse") && mounts(folder, "bindfs", "--no-allow-other", "/usr");
    case "tmpfs":
      return mounts(folder, "mount", "-t", "tmpfs", "-o", "size=1m", "tmpfs");
    case "ext4":
      return mountsImage(folder, 16 * MEGABYTE, "mkfs.ext4", "-q", "-F");
    case "xfs":
      return mountsImage(folder, 1024 * MEGABYTE, "mkfs.xfs", "-q", "-m", "reflink=1");
    case "xfs_io":
      return runs("xfs_io", "-V");
    case "prlimit":
      return runs("prlimit", "--pid", String(process.pid), "--nofile");
    case "faketime":
      return whyNoWallClocks() === null;
    case "owners":
      return process.getuid?.() === 0 && runs(...AS_ANY_USER, "true");
    case "namespaces":
      return runs(...OWN_MOUNTS, "mount", "--bind", "/etc/hosts", "/etc/hosts");
  }
}

const runs = (program: string, ...args: readonly string[]): boolean =>
  spawnSync(program, args, { stdio: "ignore" }).status === 0;

function mounts(folder: string, program: string, ...args: readonly string[]): boolean {
  return runs(program, ...args, folder) && runs("umount", "--lazy", folder);
}

function mountsImage(folder: string, bytes: number, make: string, ...args: readonly string[]): boolean {
  const file = `${folder}.image`;
  try {
    writeFileSync(file, "");
    truncateSync(file, bytes);
    return runs(make, ...args, file) && mounts(folder, "mount", "-o", "loop", file);
  } finally {
    rmSync(file, { force: true });
  }
}
