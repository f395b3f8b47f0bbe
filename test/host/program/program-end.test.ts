/** The blame when a program has ended: on the program, the disk or the vault. */
import fs, { chmodSync, mkdirSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { syncBuiltinESMExports } from "node:module";
import { tmpdir, userInfo } from "node:os";
import { join } from "node:path";
import { afterEach, beforeEach, expect, test, vi } from "vitest";
import { endByError, endByItself } from "../../../host/program/program-end.ts";

let data: string;
beforeEach(() => {
  data = mkdtempSync(join(tmpdir(), "hs-end-"));
  chmodSync(data, 0o755);
  mkdirSync(join(data, "uploads"));
});
afterEach(() => {
  vi.restoreAllMocks();
  syncBuiltinESMExports();
  rmSync(data, { recursive: true });
});

/** As SQLite and the system report files of another user. */
const DENIED = [
  ["SQLite", Object.assign(new Error("attempt to write a readonly database"), { errcode: 8 })],
  ["the system", Object.assign(new Error("EACCES: permission denied, open"), { code: "EACCES" })],
] as const;

test.each(DENIED)("a host that cannot use a file of another user names both, and what to do, after %s", (_, error) => {
  const { username, uid } = userInfo();
  writeFileSync(join(data, "uploads", "shop.db"), "", { mode: 0o644 });
  vi.spyOn(process, "geteuid").mockReturnValue(uid + 54_321);
  const { reason } = endByError(error, join(data, "uploads"));
  expect(reason).toContain(`uploads belongs to ${username} (${uid}) with mode 0755`);
  expect(reason).toMatch(/runs as user \d+\. To do: chown -R /);
});

test.each(DENIED)("a host that owns all files repeats the error of %s", (_, error) => {
  expect(endByError(error, data).reason).toBe(error.message);
});

/** Only root can mount a disk. */
function makeReadOnly(): void {
  vi.spyOn(fs, "accessSync").mockImplementation(() => {
    throw Object.assign(new Error("read-only file system"), { code: "EROFS" });
  });
  syncBuiltinESMExports();
}

test.each(DENIED)("a host whose unit makes the folder read-only names the unit after %s", (_, error) => {
  makeReadOnly();
  expect(endByError(error, data).reason).toMatch(/is read-only for this process .* ReadWritePaths=/);
});

test("a host names the unit if the program ends by itself in a read-only folder", () => {
  expect(endByItself("it ended with 1", data).reason).toBe("it ended with 1");
  makeReadOnly();
  expect(endByItself("it ended with 1", data).reason).toMatch(/^it ended with 1\. .* ReadWritePaths=/);
});
