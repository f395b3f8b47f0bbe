import { resolve } from "node:path";
import { EventEmitter } from "node:events";
import { expect, test } from "vitest";
import { callerOfExit, isUnheardEvent } from "../../../shared/runtime/application-place.ts";

/** The mark is no documented part of Node.js. Without it such an event of a request would end the host again. */
test("Node.js still marks an error event that had no listener", () => {
  const error = new Error("a malformed upload");
  error.stack = "Error: a malformed upload\n    at parse (/srv/shop/node_modules/busboy/lib/index.js:1:1)";
  expect(isUnheardEvent(error)).toBe(false);
  expect(() => new EventEmitter().emit("error", error)).toThrow(error);
  expect(isUnheardEvent(error)).toBe(true);
});

test("the application is blamed for process.exit only if it has called that itself", () => {
  const own = `${import.meta.dirname}/../../../host/runtime/executor-thread.ts:1:1`;
  const [listener, die] = ["tellOfExit", "die"].map((name) => `${name} (${resolve(own)})`);
  const exit = "process.exit (node:internal/process/per_thread:236:15)";
  const stackOf = (...frames: readonly unknown[]) => ({ stack: ["Error", ...frames].join("\n    at ") });
  expect(callerOfExit(stackOf(listener, exit, "/opt/app.ts:8:38", die))).toBe("/opt/app.ts:8:38");
  expect(callerOfExit(stackOf(listener, exit, die, "/opt/app.ts:8:38"))).toBeNull();
});
