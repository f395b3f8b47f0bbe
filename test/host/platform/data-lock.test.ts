import { mkdtempSync, rmSync, statSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { DatabaseSync } from "node:sqlite";
import { afterEach, beforeEach, describe, expect, it } from "vitest";
import { dataFailure, fatalDataFailure } from "../../../shared/vault/data-failure.ts";
import { lockDataFolder } from "../../../host/platform/data-lock.ts";

let folder = "";
beforeEach(() => (folder = mkdtempSync(join(tmpdir(), "hotspare-lock-"))));
afterEach(() => rmSync(folder, { recursive: true }));

function thrownBy(run: () => void): unknown {
  try {
    run();
  } catch (error) {
    return error;
  }
  return null;
}

describe("a host that locks its data folder", () => {
  it("refuses a second owner until the first one releases the lock", () => {
    const data = join(folder, "not", "yet", "there");
    const unlock = lockDataFolder(data);
    expect(() => lockDataFolder(data)).toThrow(expect.objectContaining({ code: "HS_DATA_LOCKED" }));
    unlock();
    unlock();
    lockDataFolder(data)();
  });

  it("starts with a damaged lock file, which then keeps a second owner out", () => {
    writeFileSync(join(folder, "lock.db"), Buffer.alloc(4096, "damage"));
    const unlock = lockDataFolder(folder);
    expect(() => lockDataFolder(folder)).toThrow(expect.objectContaining({ code: "HS_DATA_LOCKED" }));
    unlock();
  });

  it("lets only its own user into the folder", () => {
    const data = join(folder, "data");
    lockDataFolder(data)();
    expect(statSync(data).mode & 0o777).toBe(0o700);
  });

  it("names a folder that it cannot create, with the exit code for a wrong configuration", () => {
    writeFileSync(join(folder, "file"), "");
    for (const data of [join(folder, "file", "data"), join(folder, "file")])
      expect(thrownBy(() => lockDataFolder(data))).toMatchObject({ code: "HS_DATA_UNSUITABLE", exit: 78 });
  });

  it.each(["ENOSPC", "EROFS", "EIO"])("exits after %s with the code that lets a supervisor start it again", (code) => {
    const failure = dataFailure(Object.assign(new Error("the disk"), { code }), folder);
    expect(failure).toMatchObject({ code: "HS_DATA_UNSUITABLE", exit: 74 });
  });
});

it("a host that ends because another program locks its state blames that program, and may be started again", () => {
  using other = new DatabaseSync(join(folder, "state.db"));
  using own = new DatabaseSync(join(folder, "state.db"));
  other.exec("begin immediate");
  const locked = thrownBy(() => own.exec("begin immediate"));
  const message: unknown = expect.stringContaining("another program holds a lock");
  expect(fatalDataFailure(locked, folder)).toMatchObject({ code: "HS_DATA_UNSUITABLE", message, exit: 74 });
});
