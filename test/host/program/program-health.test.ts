/** What a host says of its program. */
import { Check } from "typebox/value";
import { beforeEach, expect, test } from "vitest";
import { ProgramFailures } from "../../../host/program/process/program-failures.ts";
import { NOTICE_MS, ProgramHealth } from "../../../host/program/process/program-health.ts";
import { WORKER_BACKOFF } from "../../../shared/runtime/supervised-process.ts";
import { Text } from "../../../shared/wire/message-fields.ts";
import { ProgramReport, programRemarks } from "../../../shared/wire/program-report.ts";
import { HandClock } from "../replica/hand-clock.ts";

const silent = { info: () => undefined, warn: () => undefined, error: () => undefined };
let clock: HandClock;
let health: ProgramHealth;
beforeEach(() => {
  clock = new HandClock();
  health = new ProgramHealth({ clock, log: silent, failures: new ProgramFailures(clock) });
});

test("the report of a program distinguishes its start, its answers and its failure", async () => {
  health.started();
  health.onLine("loading the plugins");
  await clock.pass(12_345);
  expect(health.report).toEqual({ state: "starts", forMs: 12_000, output: "loading the plugins" });
  expect(health.answered()).toBe(12_345);
  expect(health.report).toEqual({ state: "answers" });
  health.ended("the program ended with exit code 1");
  expect(health.report).toEqual({ state: "fails", output: "loading the plugins" });
  expect(health.problem).toBe("the program ended with exit code 1. Its last line: loading the plugins");
});

test("the error of a Python server that fails for its host's request is not hidden by dashes, and is named once", () => {
  health.started();
  const error = "ValueError: invalid literal for int() with base 10: 'favicon.ico'";
  const traceback = ["Traceback (most recent call last):", '  File "/app/items.py", line 7, in do_GET', error];
  for (const line of [...traceback, "-".repeat(40)]) health.onLine(line);
  expect([health.report.output, health.lastError]).toEqual([error, `${error} (/app/items.py:7)`]);
  const problem = `the program does not answer. Its last error: ${health.lastError}`;
  health.ended(problem);
  expect(health.problem).toBe(problem);
});

test("a program that has ended again and again before it answered has no problem any more as soon as it answers", () => {
  for (let start = 0; start < 3; start += 1) {
    health.started();
    health.ended("the program ended with exit code 1");
  }
  health.started();
  health.answered();
  expect(health.problem).toBeNull();
  for (let start = 0; start < 3; start += 1) {
    health.ended("the program ended with exit code 2");
    health.started();
    health.answered();
  }
  expect(health.problem).toBe("the program ended with exit code 2");
});

test("a program that was stopped for several switchovers in a row does not count as failing after a single failure", () => {
  for (let term = 0; term < 3; term += 1) {
    health.started();
    health.answered();
    health.ended(null);
    health.begins();
  }
  health.started();
  health.answered();
  expect(health.ended("the program ended with exit code 1")).toBe(WORKER_BACKOFF.firstMs);
  health.started();
  expect(health.report.state).toBe("starts");
  health.answered();
  expect(health.problem).toBeNull();
});

test("the report of a program with very long lines of output stays valid", () => {
  health.started();
  health.onLine("x".repeat(2000));
  health.ended("the program ended");
  expect(Check(Text, health.problem)).toBe(true);
  expect(Check(ProgramReport, health.report)).toBe(true);
});

test.each([
  [
    "Node.js",
    ["  throw err;", "Error: Cannot find module 'x'", "    at load (loader:1)", "}", "", "Node.js v24.15.0"],
    1,
  ],
  ["Python", ["Traceback (most recent call last):", "ModuleNotFoundError: No module named 'flask'"], 1],
  ["PHP", ["PHP Fatal error:  Uncaught Exception: no in a.php:2", "Stack trace:", "#0 {main}", "  thrown in a.php"], 0],
  ["Ruby", ["a.rb:1:in 'require': cannot load such file -- sinatra (LoadError)", "\tfrom a.rb:1:in '<main>'"], 0],
  ["npm", ['npm error Missing script: "dev"', "npm error", "npm error A complete log of this run is in: x"], 0],
  ["Go", ["panic: no database", "", "goroutine 1 [running]:", "exit status 2"], 0],
])("the report of a failed server in %s names its last error, not the lines below it", (_, lines, at) => {
  health.started();
  for (const line of lines) health.onLine(line);
  health.ended("the program ended with exit code 1");
  expect(health.problem).toBe(`the program ended with exit code 1. Its last error: ${lines[at]}`);
  expect(health.report).toEqual({ state: "fails", output: lines[at] });
  health.started();
  health.onLine("listening soon");
  health.ended("the program ended with exit code 2");
  expect(health.problem).toBe("the program ended with exit code 2. Its last line: listening soon");
});

test.each([
  [
    "Node.js, a syntax error",
    [
      "/shop/server.js:7",
      "  listen(",
      "  ^",
      "",
      "SyntaxError: missing ) after argument list",
      "    at wrap (node:vm:1:2)",
    ],
    "SyntaxError: missing ) after argument list (/shop/server.js:7)",
  ],
  [
    "Node.js, an error of a library",
    [
      "/shop/node_modules/x/i.js:1",
      "TypeError: no name",
      "    at x (/shop/node_modules/x/i.js:1:2)",
      "    at file:///shop/a.js:3:4",
    ],
    "TypeError: no name (/shop/a.js:3)",
  ],
  [
    "Python",
    [
      '  File "/shop/app.py", line 9, in <module>',
      '  File "/usr/lib/python3/dist-packages/flask/app.py", line 1, in run',
      "KeyError: 'DATA'",
    ],
    "KeyError: 'DATA' (/shop/app.py:9)",
  ],
  [
    "Go",
    ["panic: no database", "", "main.main()", "\t/shop/main.go:12 +0x1d"],
    "panic: no database (/shop/main.go:12)",
  ],
])("the last error of a server names its place in the server's own code: %s", (_, lines, expected) => {
  health.started();
  for (const line of lines) health.onLine(line);
  health.ended("the program ended with exit code 1");
  expect(health.report.output).toBe(expected);
});

test.each([
  [
    "Node.js, a library for another version",
    [
      "node:internal/modules/cjs/loader:2087",
      "  return process.dlopen(module, path.toNamespacedPath(filename));",
      "                 ^",
      "Error: The module '/shop/node_modules/better-sqlite3/build/Release/better_sqlite3.node'",
      "was compiled against a different Node.js version using",
      "NODE_MODULE_VERSION 115. This version of Node.js requires",
      "NODE_MODULE_VERSION 137. Please try re-compiling or re-installing",
      "the module (for instance, using `npm rebuild` or `npm install`).",
      "    at Object..node (node:internal/modules/cjs/loader:2087:18)",
      "    at Object.<anonymous> (/shop/server.js:1:12) {",
      "  code: 'ERR_DLOPEN_FAILED'",
    ],
    "Error: The module '/shop/node_modules/better-sqlite3/build/Release/better_sqlite3.node' was compiled against a different Node.js version using NODE_MODULE_VERSION 115. This version of Node.js requires NODE_MODULE_VERSION 137. Please try re-compiling or re-installing the module (for instance, using `npm rebuild` or `npm install`). (/shop/server.js:1)",
  ],
  [
    "Python",
    ["ValueError: settings.toml is wrong:", "  mail.host is missing", "[2026-05-17 10:42:00] [7] [INFO] Shutting down"],
    "ValueError: settings.toml is wrong: mail.host is missing",
  ],
  [
    "Ruby, many lines",
    ["a.rb:1:in 'x': wrong: (RuntimeError)", ..."abcdefghijkl".split(""), "\tfrom a.rb:1:in '<main>'"],
    "a.rb:1:in 'x': wrong: (RuntimeError) a b c d e f g h …",
  ],
])("the last error of a server has the lines of its message that follow the first: %s", (_, lines, expected) => {
  health.started();
  for (const line of lines) health.onLine(line);
  health.ended("the program ended with exit code 1");
  expect(health.report.output).toBe(expected);
  expect(health.problem).toBe(`the program ended with exit code 1. Its last error: ${expected}`);
});

test("the report of a program says how much of a large change is in the journal while requests wait for it", () => {
  health.started();
  health.answered();
  const GIB = 1024 ** 3;
  health.stored(2 * 1024 * 1024, 10 * 1024 * 1024);
  expect(health.report).toEqual({ state: "answers" });
  health.stored(2.1 * GIB, 10 * GIB);
  expect(Check(ProgramReport, health.report)).toBe(true);
  expect(programRemarks(health.report, "host-a")).toEqual([
    "its requests wait until its data is in the journal: 2.1 of at most 10.0 GiB",
  ]);
  health.stored(0, 0);
  expect(health.report).toEqual({ state: "answers" });
});

test("a remark on a program that answers tells its start on the host that serves, and not the longest one", () => {
  const starts = [
    { host: "host-b", ms: 39_000 },
    { host: "host-a", ms: 800 },
  ];
  const report = { state: "answers", starts } as const;
  expect(programRemarks(report, "host-a")).toEqual(["its program answers; its last start on host-a took 0.8 s"]);
  expect(programRemarks(report, "host-c")).toEqual(["its program answers"]);
});

test("the report of a program notices after many requests without a write that the data is elsewhere", () => {
  health.started();
  health.answered();
  for (let count = 0; count < 19; count += 1) health.noted(false);
  expect(health.report).toEqual({ state: "answers" });
  health.noted(false);
  expect(programRemarks(health.report, "host-a")).toEqual([
    expect.stringMatching(/writes nothing to its data folder\. If its requests should write, a commit is missing/),
  ]);
  health.noted(true);
  for (let count = 0; count < 30; count += 1) health.noted(false);
  expect(health.report).toEqual({ state: "answers" });
});

test("a program with an open transaction is not told that its data is elsewhere", () => {
  health.started();
  health.answered();
  for (let count = 0; count < 20; count += 1) health.noted(false);
  health.found("the program keeps a transaction open in app.db, outside of any request", 8000);
  for (let count = 0; count < 30; count += 1) health.noted(false);
  expect(health.report).toEqual({ state: "answers" });
});

test("a server that ends silently is not blamed on an old error, or on that of another process", async () => {
  health.started();
  for (const at of [7, 20])
    for (const line of [`  File "/app/server.py", line ${at}`, "KeyError: 'x'"]) health.onLine(line);
  await clock.pass(20_000);
  health.ended("it ended");
  expect(health.problem).toBe(
    "it ended. Its last error, 20 s earlier and perhaps unrelated: KeyError: 'x' (/app/server.py:20)",
  );
  health.started();
  health.ended("it ended");
  expect(health.problem).toBe("it ended");
});

test.each([
  ["[28-Dec-2026 13:10:02] ERROR: failed to open error_log", "[28-Dec-2026 13:10:02] ERROR: FPM initialization failed"],
  [
    "start.sh: uvicorn: not found",
    '2026/12/28 [crit] connect() failed while connecting to upstream, request: "HEAD / HTTP/1.1"',
  ],
])("the host quotes %s, and not what follows from it", (cause, effect) => {
  health.started();
  for (const line of [cause, effect]) health.onLine(line);
  health.ended("the program ended with exit code 1");
  expect(health.report.output).toBe(cause);
});

test("a program that fails each write has a problem, also if it answers reads, until a write succeeds", () => {
  const request = { line: "POST /", awaits: () => "nobody" as const, isGivenUp: () => false };
  health.answered();
  for (let count = 0; count < 20; count += 1) {
    expect(health.problem).toBeNull();
    health.failedWrites.heard(request, { status: 500, write: "none" });
    answer("GET /", 200);
    health.failedWrites.heard(request, { status: 401, write: "none" });
  }
  health.found("the database is locked", 1000);
  expect(health.problem).toMatch(/^the program fails its writes: 20 writing requests.*the database is locked$/);
  health.failedWrites.heard(request, { status: 201, write: "done" });
  expect(health.problem).toBe("the database is locked");
});

/** Returns the reasons in the log, a second after `run`. */
async function toldAfter(run: () => unknown): Promise<readonly string[]> {
  const told: string[] = [];
  const log = { ...silent, warn: (fields: unknown) => void told.push(Object.values(fields as object).join(" ")) };
  health = new ProgramHealth({ clock, log, failures: new ProgramFailures(clock) });
  await run();
  await clock.pass(1000);
  return told;
}

const answer = (line: string, status = 500, sentMs = clock.monotonicMs()): void =>
  health.heard({ status, line, sentMs });

test("the log names a failed request with the error that the program prints after it", async () => {
  const told = await toldAfter(() => {
    for (const status of [404, 500]) answer("POST /orders", status);
    health.onLine("TypeError: no customer");
  });
  expect(told).toEqual(["POST /orders status 500. The last error of the server: TypeError: no customer"]);
});

test("the log blames no error on one of several requests that fail together", async () => {
  const told = await toldAfter(() => {
    for (const line of ["GET /a", "GET /b", "GET /b"]) answer(line);
    health.onLine("TypeError: x");
  });
  const reason = "status 500. Other requests failed with it. Errors of any of them: TypeError: x";
  expect(told).toEqual([`GET /a ${reason}`, `GET /b ${reason}`]);
});

test("the log leaves out an error from before the request", async () => {
  const told = await toldAfter(async () => {
    health.onLine("Error: mail is down");
    await clock.pass(1);
    answer("GET /a");
  });
  expect(told).toEqual([expect.not.stringContaining("mail")]);
});

test("the log says that a silent server has left its response incomplete", async () => {
  const told = await toldAfter(async () => {
    health.heard({ line: "POST /a", status: 502, sentMs: clock.monotonicMs(), isBrokenOff: true });
    await clock.pass(1);
  });
  expect(told).toEqual([expect.stringMatching(/^POST \/a status 502\. .*no complete response.*content-length/)]);
});

test("the log names the exception with which a Python server has broken a request off", async () => {
  const told = await toldAfter(async () => {
    const sentMs = clock.monotonicMs();
    const lines = ["Traceback (most recent call last):", '  File "/srv/s.py", line 9', "OutOfStock: chair", "------"];
    for (const line of lines) health.onLine(line);
    await clock.pass(500);
    answer("GET /a", 502, sentMs);
  });
  expect(told).toEqual(["GET /a status 502. The last error of the server: OutOfStock: chair (/srv/s.py:9)"]);
});

test.each([
  ["[Tue Dec 29 03:34:39 2026] PHP Fatal error:  Uncaught Error: nope in /srv/index.php:3", "index.php:3"],
  ["Could not save: TypeError: no y", "TypeError: no y"],
  ["[TypeError: fetch failed] {", "fetch failed"],
  [JSON.stringify({ err: { stack: "TypeError: no y\n    at f (file:///srv/s.js:2:25)" } }), "no y (/srv/s.js:2)"],
])("the log names the error of a server that prints %s", async (line, error) => {
  const told = await toldAfter(() => {
    health.onLine(line);
    answer("GET /");
  });
  expect(told).toEqual([expect.stringContaining(error)]);
});

test("the log does not blame a slow request for the error of one that it has named meanwhile", async () => {
  const told = await toldAfter(async () => {
    const sentMs = clock.monotonicMs();
    health.onLine("Error: no such table");
    answer("GET /sql");
    await clock.pass(1000);
    answer("GET /slow", 500, sentMs);
  });
  expect(told).toEqual([expect.stringContaining("The last error"), expect.stringContaining("Other requests failed")]);
});

test("the log doubts an error that came long before the response", async () => {
  const told = await toldAfter(async () => {
    const sentMs = clock.monotonicMs();
    health.onLine("Error: cache miss");
    await clock.pass(1000);
    answer("GET /slow", 500, sentMs);
  });
  expect(told).toEqual([expect.stringContaining("perhaps from another request")]);
});

test("a remark about uploads hides neither the way back to replaced data nor another remark", async () => {
  health.noticed("restore --lsn 6 writes the former state");
  health.remarked("it has written uploads/a", "outside");
  health.remarked("pictures is a link", "link");
  health.remarked("it has written uploads/b", "outside");
  expect(health.report.notice).toMatch(/^at \S+ restore --lsn 6 [^/]*uploads\/b\. Also at \S+ pictures is a link$/);
  expect(health.notice?.text).not.toContain("uploads");
  health.remarked("x".repeat(2000), "outside");
  expect([Check(ProgramReport, health.report), health.report.notice]).toEqual([
    true,
    expect.stringContaining("--lsn 6"),
  ]);
  await clock.pass(NOTICE_MS);
  expect(health.report.notice).toBeUndefined();
});
