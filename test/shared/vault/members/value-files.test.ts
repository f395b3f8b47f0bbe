/** The large values of a member on a disk that fails. */
import { expect, test } from "vitest";
import { directoryIo } from "../../../../shared/vault/directory/directory-io.ts";
import { ValueFiles } from "../../../../shared/vault/members/value-files.ts";
import { temporaryFolder } from "../../config/example-config.ts";

const folder = temporaryFolder();

test("a member takes an unreadable sector for damage, so that it does not end after each start", () => {
  const part = { value: "ab".repeat(16), index: 0 };
  new ValueFiles(folder, directoryIo).write(part, Buffer.from("a part"), true);
  const readSync = (): never => {
    throw Object.assign(new Error("EIO: i/o error, read"), { code: "EIO", errno: -5, syscall: "read" });
  };
  const values = new ValueFiles(folder, { ...directoryIo, readSync });
  values.inspect();
  expect(values.damaged).toEqual([part]);
});
