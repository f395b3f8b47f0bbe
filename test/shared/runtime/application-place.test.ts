import { cpSync, realpathSync } from "node:fs";
import { createRequire } from "node:module";
import { join, resolve } from "node:path";
import { EventEmitter } from "node:events";
import { expect, test } from "vitest";
import { callerOfExit, isUnheardEvent, nearestPlace } from "../../../shared/runtime/application-place.ts";
import { temporaryFolder } from "../config/example-config.ts";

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

const linked = realpathSync(temporaryFolder());

test("a second copy of Hotspare that an application has linked is not taken for the application", () => {
  const error = {
    stack: `Error\n    at write (${linked}/host/app/jobs/job-calls.ts:39:9)\n    at /opt/worker.ts:8:38`,
  };
  expect(nearestPlace(error)).toContain("job-calls.ts");
  const copy = join(linked, "shared/runtime/application-place.mts");
  cpSync(join(import.meta.dirname, "../../../shared/runtime/application-place.ts"), copy);
  createRequire(import.meta.url)(copy);
  expect(nearestPlace(error)).toBe("/opt/worker.ts:8:38");
});
