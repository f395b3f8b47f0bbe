/** Rules of the project that no linter checks. Each failure names the file and line and says what to use instead. */
import { readFileSync } from "node:fs";
import { basename, join } from "node:path";
import { describe, expect, it } from "vitest";
import { ERRORS, type ErrorCode } from "../shared/errors.ts";
import { codeOf, readSource, root, type SourceFile } from "./source-code.ts";

interface Ban {
  readonly name: string;
  readonly pattern: RegExp;
  readonly use: string;
  readonly allowed: (path: string) => boolean;
}

/** Files that may name the real clock and the real source of randomness. */
const isEntry = (path: string): boolean =>
  /(?:^|\/)main\.ts$|-thread\.ts$/.test(path) || path.startsWith("deploy/cli/") || path === "deploy/build.ts";
const isClock = (path: string): boolean => path === "shared/system-clock.ts" || runsInBrowser(path) || isEntry(path);
const runsInBrowser = (path: string): boolean => path.startsWith("proxy/admin/page/") && path.endsWith(".js");
const isRandom = (path: string): boolean => path === "shared/random.ts" || isEntry(path);
const nowhere = (): boolean => false;

/** Files that may read a wall clock, with their purpose. No safety decision depends on one. */
const WALL_CLOCK: Readonly<Record<string, string>> = {
  "shared/system-clock.ts": "it is the clock",
  "shared/clock.ts": "it is the interface",
  "shared/wire/transport/message-server.ts": "signatures, and the window of messages that change nothing of safety",
  "shared/wire/transport/message-client.ts": "signatures",
  "shared/tls/tls-watch.ts": "whether a certificate has expired, shown to people",
  "shared/clocks/peer-clocks.ts": "comparing clocks is its purpose",
  "proxy/nodes/heartbeats.ts": "a time stamp for comparing clocks",
  "proxy/notify/notifier.ts": "tells the ids of two alarms apart; a wrong one only repeats a message",
  "host/control/control-listener.ts": "a time stamp for comparing clocks",
  "deploy/admin/download-copy.ts": "reads the time that a person has typed",
  "shared/clocks/clock-step.ts": "shown to people",
  "shared/vault/write-probe.ts": "shown to people",
  "host/node/status-file-writer.ts": "shown to people",
  "host/housekeeping/receipt-writer.ts": "shown to people",
  "host/checkpoint/make-checkpoint.ts": "shown to people",
  "host/runtime/pool-metrics.ts": "the age of a checkpoint, shown to people",
  "host/replica/replica.ts": "shown to people, in the fence",
  "proxy/status/event-log.ts": "shown to people",
  "host/voting/primary-probe.ts": "a time stamp for comparing clocks",
  "host/runtime/load-app.ts": "whether a deployment copies the application just now, for the exit code",
  "host/program/process/program-failures.ts": "when the program failed, shown to people",
  "host/program/process/program-health.ts": "when somebody changed the data, shown to people",
  "host/hooks/hook-calls.ts": "when something happened, for people",
  "host/hooks/call-hook.ts": "signatures",
  "host/node/balancer.ts": "when a maintenance ends, on which no safety rests",
  "host/operations/successor-finder.ts": "a time stamp for comparing clocks",
  "host/operations/pool-operations.ts": "when a maintenance ends, on which no safety rests",
  "host/node/decision-log.ts": "when something was decided, for people",
  "proxy/nodes/gossip-exchange.ts": "a time stamp for comparing clocks",
  "proxy/self/self-monitor.ts": "when something was seen, for people",
  "host/spaces/upload-routes.ts": "when an upload is forgotten, told to its client",
  "deploy/admin/actions.ts": "until when a person is signed in, on which no decision rests",
  "deploy/admin/cluster-operations.ts": "when a maintenance ends, on which no safety rests",
  "deploy/admin/runs.ts": "when an operation began and ended, for people",
  "proxy/admin/admin.ts": "how long ago something happened, for people",
  "proxy/drills/drill-timer.ts": "when a drill is due, which is safe at any time",
  "proxy/status/measure-day.ts": "the axis of a graph",
  "proxy/certificates/certificate-keeper.ts":
    "when a certificate is due, if neither the authority nor other nodes know better",
  "proxy/certificates/remembered-refusals.ts": "how long ago an authority refused, over a restart",
  "proxy/relay/request/forwarded-head.ts": "the Date of an answer that came without one",
};
const readsWallClock = (path: string): boolean => path in WALL_CLOCK || isEntry(path);
/** Files that decide what is written, applied, acknowledged and trusted. */
const isSafety = (path: string): boolean =>
  /^(?:host\/core\/replica|host\/store|shared\/formats\/journal|shared\/vault)\//.test(path);

const BANS: readonly Ban[] = [
  { name: "Date.now", pattern: /\bDate\.now\b/, use: "the Clock that you are given", allowed: isClock },
  { name: "new Date()", pattern: /\bnew Date\(\)/, use: "the Clock that you are given", allowed: isClock },
  { name: "performance.now", pattern: /\bperformance\.now\b/, use: "the Clock that you are given", allowed: isClock },
  { name: "process.hrtime", pattern: /\bprocess\.hrtime\b/, use: "the Clock that you are given", allowed: isClock },
  { name: "a timer", pattern: /\b(?:setTimeout|setInterval)\s*\(/, use: "Clock.after or sleep", allowed: isClock },
  {
    name: "AbortSignal.timeout",
    pattern: /\bAbortSignal\.timeout\b/,
    use: "Clock.after and an AbortController",
    allowed: isClock,
  },
  {
    name: "a wall clock",
    pattern: /\bwallMs\(\)/,
    use: "monotonicMs: no rule of safety reads a wall clock",
    allowed: readsWallClock,
  },
  {
    name: "what is known of clocks",
    pattern: /\b\w*(?:[Qq]uarantine|ClockOffset|PeerClocks)\w*\b/,
    use: "nothing: no rule of safety knows whose clock is right",
    allowed: (path) => !isSafety(path),
  },
  { name: "Math.random", pattern: /\bMath\.random\b/, use: "the Random that you are given", allowed: isRandom },
  { name: "randomBytes", pattern: /\brandomBytes\b/, use: "the Random that you are given", allowed: isRandom },
  {
    name: "randomUUID",
    pattern: /\brandomUUID\b/,
    use: "randomId with the Random that you are given",
    allowed: isRandom,
  },
  { name: "export *", pattern: /^export \*/m, use: "the file that has the name", allowed: nowhere },
  { name: "enum", pattern: /^\s*(?:export )?(?:const )?enum\s/m, use: "a union of literals", allowed: nowhere },
  { name: "namespace", pattern: /^\s*(?:export )?(?:declare )?namespace\s/m, use: "a file", allowed: nowhere },
];

/** Files that may be longer than 400 lines, each with its reason. */
const LONG: Readonly<Record<string, string>> = {
  "host/replica/replica.ts": "the one object that a pool is on a host: what it is asked from three sides, in one place",
};
const MAX_LINES = 400;

/** Folders in which each test name with its title is a sentence that needs no look at the test. */
const NAMED_TESTS = /^test\/(?:deploy|host|proxy|shared)\//;
/** Beginnings of a test name that leave open which component acts. */
const VAGUE = "(?:that|of|what|who|whom|whose|whoever|those|nobody|somebody) ";
const VAGUE_NAME = new RegExp(`\\(\\s*(["'\`])${VAGUE}.*?\\1,\\s*(?:async )?\\(`, "g");
const VAGUE_ROW = new RegExp(`\\[\\s*"${VAGUE}.*?"`, "g");
/** A table whose rows begin with the names of its tests. */
const TABLE = /\.each\b(?:(?!\.each\b)[^])*?\)\(\s*"%s/g;

const source = readSource("shared", "host", "proxy", "deploy", "examples");
const tests = readSource("test", "bench");

describe("the source", () => {
  it.each(BANS)("has no $name where it is banned", ({ name, pattern, use, allowed }) => {
    const found = source.filter(({ path }) => !allowed(path)).flatMap((file) => linesWith(file, pattern));
    expect(found.map((place) => `${place}: ${name} is banned, use ${use}`)).toEqual([]);
  });

  it("has no work that is put off in a comment: write an issue", () => {
    const marks = new RegExp(["TO", "DO|FIX", "ME|X", "XX"].join(""));
    const found = [...source, ...tests].flatMap((file) => linesWith({ ...file, code: file.text }, marks));
    expect(found).toEqual([]);
  });

  it("expects no text by a bare pattern in an object: toMatchObject takes any text for it, expect.stringMatching does not", () => {
    const found = tests.flatMap((file) =>
      linesWith({ ...file, code: file.text }, /\b(?:message|reason|detail): \/[^/*]/),
    );
    expect(found).toEqual([]);
  });

  it("has no test name that begins without a subject: name the component, the situation and the result", () => {
    const found = tests
      .filter(({ path }) => NAMED_TESTS.test(path))
      .flatMap(({ path, text }) => vagueNames(text).map((name) => `${path}: ${name}`));
    expect(found).toEqual([]);
  });

  it("has no file whose name says nothing: name it after what it holds", () => {
    const found = [...source, ...tests].filter(({ path }) =>
      /^(?:utils?|helpers?|misc|common|index|types)\./.test(basename(path)),
    );
    expect(found.map(({ path }) => path)).toEqual([]);
  });

  it(`has no file of more than ${MAX_LINES} lines but those that say why: split it by nouns`, () => {
    const long = source.filter(({ path, text }) => text.split("\n").length - 1 > MAX_LINES && !(path in LONG));
    expect(long.map(({ path, text }) => `${path}: ${text.split("\n").length - 1} lines`)).toEqual([]);
  });

  it("imports no value from node:http, which would load a second HTTP client into each thread: use node-http.ts", () => {
    const importing = source.filter(
      ({ path, text }) => !path.startsWith("examples/") && /^import (?!type )[^;]*"node:http";/m.test(text),
    );
    expect(importing.map(({ path }) => path)).toEqual([]);
  });

  it("has a header in each file: what it is, why, how it can fail", () => {
    const bare = source.filter(({ text }) => !/^(?:#!.*\n)?(?:import [^\n]*\n)*\s*\/\*/.test(text));
    expect(bare.map(({ path }) => path)).toEqual([]);
  });

  it("has kebab-case names", () => {
    const found = [...source, ...tests].filter(
      ({ path }) => !/^[a-z0-9]+(?:-[a-z0-9]+)*(?:\.[a-z]+)*$/.test(basename(path)),
    );
    expect(found.map(({ path }) => path)).toEqual([]);
  });

  it("starts every thread that it has", () => {
    const threads = source.map(({ path }) => basename(path, ".ts")).filter((name) => name.endsWith("-thread"));
    const idle = threads.filter(
      (name) => !source.some(({ path, text }) => basename(path, ".ts") !== name && text.includes(name)),
    );
    expect(idle).toEqual([]);
  });
});

describe("docs/errors.md", () => {
  const sections = errorSections();
  const codes = Object.keys(ERRORS) as ErrorCode[];

  it.each(codes)("explains %s and gives its HTTP status, exit code and whether to try again", (code) => {
    const { status, exit, retry } = ERRORS[code];
    const [facts, ...text] = sections.get(code) ?? [];
    expect(facts).toBe(
      `HTTP ${status} · exit ${exit} · ${retry ? "may pass by itself" : "stays until something is changed"}`,
    );
    expect(text.join(" ").length).toBeGreaterThan(40);
  });

  it("explains no code that does not exist", () => {
    expect([...sections.keys()].filter((code) => !codes.includes(code as ErrorCode))).toEqual([]);
  });

  it("has the codes in the order of the table", () => {
    expect([...sections.keys()]).toEqual(codes);
  });
});

/** Returns the non-empty lines under each heading, by code. */
function errorSections(): ReadonlyMap<string, readonly string[]> {
  const [, ...parts] = readFileSync(join(root, "docs/errors.md"), "utf8").split(/^### /m);
  const sections = parts.map((part) =>
    part.split("\n").filter((line) => line.trim() !== "" && !line.startsWith("## ")),
  );
  return new Map(sections.map(([heading, ...lines]) => [heading?.trim() ?? "", lines]));
}

describe("the reading of source", () => {
  it.each([
    ["a comment", "a(); // Date.now()\nend()", 0],
    ["a comment over lines", "a(); /* Date.now()\n */ end();", 0],
    ["a quote", 'a("Date.now()", \'"\'); end()', 0],
    ["a template with code in it", "a(`Date.now() ${b({ c: `x ${Date.now()} y` })} z`); end()", 1],
    ["a regular expression with a quote", "a(/[\"/]/, Date.now(), '\"'); end()", 1],
    ["a quotient", "const a = b / c; Date.now(); d / end();", 1],
  ])("is not misled by %s", (_, text, times) => {
    const code = codeOf(text);
    expect(code.split("Date.now").length - 1).toBe(times);
    expect(code).toContain("end()");
    expect(code.length).toBe(text.length);
  });
});

function vagueNames(text: string): readonly string[] {
  const rows = (text.match(TABLE) ?? []).flatMap((table) => table.match(VAGUE_ROW) ?? []);
  return [...(text.match(VAGUE_NAME) ?? []), ...rows];
}

function linesWith({ path, code }: SourceFile, pattern: RegExp): readonly string[] {
  return code.split("\n").flatMap((line, index) => (pattern.test(line) ? [`${path}:${index + 1}`] : []));
}
