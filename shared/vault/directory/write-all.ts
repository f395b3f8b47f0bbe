/** Writes bytes to a file completely. A disk that is almost full takes a part of them without an error, and then none. */
import { writeSync } from "node:fs";
import { assert } from "../../errors.ts";
import type { DirectoryIo } from "./directory-io.ts";

/** @throws the error of the file system */
export function writeAll(
  fd: number,
  bytes: Uint8Array,
  at: number,
  io: Pick<DirectoryIo, "writeSync"> = { writeSync },
): void {
  for (let done = 0; done < bytes.length;) {
    const count = io.writeSync(fd, bytes, done, bytes.length - done, at + done);
    assert(count > 0, "a write to a file makes progress");
    done += count;
  }
}
