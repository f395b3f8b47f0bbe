import { join } from "node:path";
import { defineConfig, type Plugin } from "vitest/config";
import { LONG_TESTS, SLOW_TESTS } from "./test/long/long-tests.ts";

/** Threads of hosts that run in a test's own process start from the bundle: see `test/bundled-thread-url.ts`. */
const bundledThreads: Plugin = {
  name: "bundled-threads",
  enforce: "pre",
  // Vite resolves each module once more by its absolute path, also the original that the replacement imports.
  resolveId: (source, importer) =>
    /^\..*\/thread-url\.ts$/.test(source) && importer?.startsWith(join(import.meta.dirname, "test")) === false
      ? join(import.meta.dirname, "test", "bundled-thread-url.ts")
      : null,
};

/** `HOTSPARE_TESTS=slow npm test` runs such a group in place of the quick files. */
const GROUPS: Readonly<Record<string, readonly string[]>> = { slow: SLOW_TESTS, whole: LONG_TESTS.whole };
const group = GROUPS[process.env["HOTSPARE_TESTS"] ?? ""];

export default defineConfig({
  plugins: [bundledThreads],
  test: {
    include: group ? [...group] : ["test/**/*.test.ts"],
    exclude: ["node_modules/**", "test/s3/**", ...(group ? [] : Object.values(LONG_TESTS).flat())],
    globalSetup: "test/build-program.ts",
    // One generous limit for all. What waits for an event has a shorter one, which names the event: see `test/until.ts`.
    testTimeout: 300_000,
    hookTimeout: 300_000,
    pool: "forks",
    isolate: false,
    maxWorkers: 3,
    execArgv: ["--disable-warning=ExperimentalWarning"],
  },
});
