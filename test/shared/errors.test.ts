import { expect, it } from "vitest";
import { HotspareError, isHotspareError } from "../../shared/errors.ts";

it("an error of another copy of the package is recognised, and an error that only has the name is not", async () => {
  // @ts-expect-error -- the query makes it another module
  const other = (await import("../../shared/errors.ts?copy")) as { HotspareError: typeof HotspareError };
  expect(other.HotspareError).not.toBe(HotspareError);
  expect(isHotspareError(new other.HotspareError("HS_INTERNAL", { what: "none" }))).toBe(true);
  const named = Object.assign(new Error("none"), { name: "HotspareError", code: "ENOENT" });
  expect([isHotspareError(named), isHotspareError(new Error("none")), isHotspareError(null)]).toEqual([
    false,
    false,
    false,
  ]);
});

it("an application that makes an error with a code of its own is told what to throw", () => {
  expect(() => new HotspareError("taken" as never)).toThrow("has no code taken. An application throws an Error");
});
