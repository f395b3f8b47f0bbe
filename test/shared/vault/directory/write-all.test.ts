import { expect, it } from "vitest";
import { writeAll } from "../../../../shared/vault/directory/write-all.ts";

it("a write that the disk takes in part continues behind that part, and reports the error that follows", () => {
  const calls: number[][] = [];
  const writeSync = (_fd: number, _bytes: Uint8Array, offset: number, length: number, position: number): number => {
    if (calls.push([offset, length, position]) > 1) throw new Error("ENOSPC");
    return 3;
  };
  expect(() => writeAll(1, new Uint8Array(8), 100, { writeSync })).toThrow("ENOSPC");
  expect(calls).toEqual([
    [0, 8, 100],
    [3, 5, 103],
  ]);
});
