/** Measures how fast the disk below a folder takes a file: the limit for everything that is restored there. */
import { closeSync, fdatasyncSync, openSync, rmSync, writeSync } from "node:fs";
import { randomBytes } from "node:crypto";
import { join } from "node:path";

const MEBIBYTE = 2 ** 20;

/** Returns MiB/s, until the last byte is on the disk. */
export function diskRate(folder: string, mib: number): number {
  const file = join(folder, "disk-rate");
  const chunk = randomBytes(4 * MEBIBYTE);
  const descriptor = openSync(file, "w");
  const beganMs = performance.now();
  for (let written = 0; written < mib; written += 4) writeSync(descriptor, chunk);
  fdatasyncSync(descriptor);
  const rate = mib / ((performance.now() - beganMs) / 1000);
  closeSync(descriptor);
  rmSync(file);
  return rate;
}
