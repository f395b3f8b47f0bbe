import { join } from "node:path";
import { defineConfig, type Plugin } from "vitest/config";
import { LONG_TESTS, SLOW_TESTS } from "./test/long/long-tests.ts";

/** Threads of hosts that run in a test's own process start from the bundle: see `test/bundled-thread-url.ts`. */
const bundledThreads: Plugin = {
  name: "bundled-threads",
  enforce: "pre",
  resolveId: (source, importer) =>
    source.endsWith("/thread-url.ts") && importer?.startsWith(join(import.meta.dirname, "test")) === false
      ? join(import.meta.dirname, "test", "bundled-thread-url.ts")
      : null,
};

/** `HOTSPARE_TESTS=slow npm test` runs the slower files in place of the quick ones. */
const isSlow = process.env["HOTSPARE_TESTS"] === "slow";

export default defineConfig({
  plugins: [bundledThreads],
  test: {
    include: isSlow ? [...SLOW_TESTS] : ["test/**/*.test.ts"],
    exclude: ["node_modules/**", "test/s3/**", ...(isSlow ? [] : Object.values(LONG_TESTS).flat())],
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
