import { EventEmitter } from "node:events";
import { expect, test } from "vitest";
import { isUnheardEvent } from "../../../shared/runtime/application-place.ts";

/** The mark is no documented part of Node.js. Without it such an event of a request would end the host again. */
test("Node.js still marks an error event that had no listener", () => {
  const error = new Error("a malformed upload");
  error.stack = "Error: a malformed upload\n    at parse (/srv/shop/node_modules/busboy/lib/index.js:1:1)";
  expect(isUnheardEvent(error)).toBe(false);
  expect(() => new EventEmitter().emit("error", error)).toThrow(error);
  expect(isUnheardEvent(error)).toBe(true);
});
