import { expect, test } from "vitest";
import { lateSlots } from "../../../deploy/cli/backup/late-slots.ts";
import type { Sha256 } from "../../../shared/ids.ts";
import { slot } from "../../../shared/position.ts";

test.each([
  ["nothing is missing", [], [1, 2, 3], []],
  ["a record is missing at the end", [], [1, 2, 4, 5], [4, 5]],
  ["the first one is missing", [], [2, 3], [2, 3]],
  ["old ones were deleted before a checkpoint", [7, 5], [1, 4, 6, 7, 8, 9], []],
  ["one is missing after the newest checkpoint", [7, 5], [1, 6, 7, 8, 10], [10]],
  ["the newest checkpoint is later than all records", [9, 5], [6, 7], []],
])("adopt judges a journal that was copied while hosts wrote: %s", (_, checkpoints, slots, late) => {
  const stateHash = "0".repeat(64) as Sha256;
  const files = { checkpoints: checkpoints.map((at) => ({ slot: slot(at), stateHash })), slots: slots.map(slot) };
  expect(lateSlots(files)).toEqual(late);
});
