import { expect, test } from "vitest";
import { SLIP_FAILED, SLIP_UNUSED, SLIP_WAITED, VALUES_MISSING } from "../../../host/app/calls/slip-log.ts";
import { summarizeLine } from "../../../deploy/cli/events/log-summary.ts";
import { printedText } from "../../../deploy/cli/events/printed-text.ts";
import { NEEDS_RESTART } from "../../../shared/live-config/config-reloader.ts";

const line = (fields: object): string =>
  JSON.stringify({ level: 30, time: 0, node: "host-b", pool: "main", ...fields });

const told: [string, string, string, string][] = [
  [
    "that a host serves, with why and how fast",
    line({ msg: "serving", from: "taking-over", to: "primary", epoch: 3, reason: "order", phasesMs: { total: 41.2 } }),
    "serving",
    "host-b serves pool main in epoch 3 (order, takeover 41 ms)",
  ],
  [
    "what to do about a timer that writes on a standby",
    line({
      level: 50,
      msg: SLIP_FAILED,
      call: "pool.write",
      place: "/a/app.ts:6:1",
      err: { message: "This host is not the primary of pool main" },
    }),
    "trouble",
    'pool.write failed on a standby at /a/app.ts:6:1: each host runs the timers of the application. Start yours on the event "primary" and stop it on "standby" (pool.on), or use a job',
  ],
  [
    "what to do about a timer of a request that outlives the primary's term",
    line({
      level: 50,
      msg: SLIP_FAILED,
      method: "GET",
      path: "/sse",
      call: "pool.read",
      isAwaited: true,
      place: "/a/app.ts:6:1",
      err: { message: "This host is not the primary of pool main" },
    }),
    "trouble",
    "GET /sse: pool.read failed on a standby at /a/app.ts:6:1: nobody awaits its function. If a timer calls it, stop that timer when the response closes",
  ],
  [
    "a request that failed, with its path and place",
    line({
      level: 50,
      msg: "a request failed",
      method: "POST",
      path: "/orders",
      place: "/a/app.ts:6:1",
      err: { message: "x" },
    }),
    "trouble",
    "POST /orders failed at /a/app.ts:6:1: x",
  ],
  [
    "an error of the application that a plugin logs, once and with its place",
    line({ level: 50, msg: "x", err: { message: "x", stack: "Error: x\n    at handler (file:///a/app.ts:7:48)" } }),
    "trouble",
    "host-b: x at /a/app.ts:7:48",
  ],
  [
    "an endless loop, with its request and place",
    line({ level: 50, msg: "the application keeps its thread busy", request: "POST /spin", place: "/a/app.ts:6:1" }),
    "trouble",
    "POST /spin: the application keeps host-b busy. Is there an endless loop at /a/app.ts:6:1?",
  ],
  [
    "a request whose handler threw a text",
    line({ level: 50, msg: "a request failed", method: "POST", path: "/a", place: null, err: "boom" }),
    "trouble",
    "POST /a failed: boom",
  ],
  [
    "a pool that no configuration has, with its name and both ways on",
    line({
      level: 40,
      msg: "the vault has a pool that no configuration has: if its id was changed, change it back",
      pool: "shop",
    }),
    "trouble",
    "the vault has pool shop, which no configuration has. If you need its data, write that id into the configuration again; if not, run `hotspare pool forget shop`",
  ],
  [
    "a job that failed",
    line({
      level: 50,
      msg: "a job of the application failed",
      job: "mail",
      id: "7",
      attempt: 2,
      place: "/a/jobs.ts:6:1",
      reason: "x",
    }),
    "trouble",
    "job mail (7) failed in attempt 2 at /a/jobs.ts:6:1: x",
  ],
  [
    "a job that threw when it was done",
    line({ level: 50, msg: "a job of the application failed", job: "mail", id: "7", isLate: true, reason: "x" }),
    "trouble",
    "job mail (7) is done and will not run again, but it threw after complete: x",
  ],
  [
    "a listener that failed",
    line({ level: 50, msg: "a listener of the application failed", event: "primary", place: "/a.ts:6:1", reason: "x" }),
    "trouble",
    'the listener of pool.on("primary") failed at /a.ts:6:1: x',
  ],
  [
    "which job ended its process",
    line({ level: 50, msg: "a job ended the process of its worker", job: "mail", id: "7", reason: "it ended at a" }),
    "trouble",
    "job mail (7) ended the process of its worker: it ended at a",
  ],
  [
    "where an `await` is missing",
    line({
      level: 50,
      msg: SLIP_FAILED,
      method: "POST",
      path: "/",
      call: "pool.write",
      place: "/a/app.ts:6:1",
      err: { message: "x" },
    }),
    "trouble",
    "POST /: pool.write failed, and an `await` is missing before it at /a/app.ts:6:1: x",
  ],
  [
    "that no `await` is missing where a listener of a WebSocket writes with the request",
    line({
      level: 50,
      msg: SLIP_FAILED,
      method: "GET",
      path: "/ws",
      call: "pool.write",
      isAwaited: true,
      place: "/a/app.ts:6:1",
      err: { message: "a WebSocket has many messages" },
    }),
    "trouble",
    "GET /ws: pool.write failed, and no `catch` handles that at /a/app.ts:6:1: a WebSocket has many messages",
  ],
  [
    "where an `await` is missing, although all went well",
    line({ level: 40, msg: SLIP_WAITED, method: "POST", path: "/", call: "pool.write", place: "/a/app.ts:6:1" }),
    "trouble",
    "POST /: the answer waited for pool.write. Is an `await` missing at /a/app.ts:6:1, or where that function is called? After a failed Promise.all this is normal",
  ],
  [
    "where the parentheses around an `await` are missing",
    line({
      level: 40,
      msg: SLIP_WAITED,
      method: "POST",
      path: "/",
      call: "pool.write",
      place: "/a/app.ts:6:1",
      field: "value",
    }),
    "trouble",
    "POST /: `.value` is read from the promise of pool.write at /a/app.ts:6:1. Write (await pool.write(...)).value",
  ],
  [
    "that a `return` may be missing, if the call has its `await`",
    line({
      level: 40,
      msg: SLIP_WAITED,
      method: "POST",
      path: "/",
      call: "pool.write",
      place: "/a/app.ts:6:1",
      isAwaited: true,
    }),
    "trouble",
    "POST /: the answer waited for pool.write at /a/app.ts:6:1. Is an `await` missing on the way there, or a `return` before an earlier reply? After a failed Promise.all this is normal",
  ],
  [
    "the route of a helper whose error names no line",
    line({
      level: 50,
      msg: SLIP_FAILED,
      method: "POST",
      path: "/",
      call: "an async function",
      route: "/a/app.ts:6:1",
      reason: "x",
    }),
    "trouble",
    "POST /: an async function without `await` failed in the route at /a/app.ts:6:1: x",
  ],
  [
    "where an `await` is missing, although the call had ended",
    line({
      level: 40,
      msg: SLIP_UNUSED,
      method: "GET",
      path: "/",
      call: "pool.read",
      place: "/a/db.ts:6:1",
      route: "/a/app.ts:9:1",
    }),
    "trouble",
    "GET /: nobody awaited pool.read. Is an `await` missing at /a/db.ts:6:1, or where that function is called in the route at /a/app.ts:9:1?",
  ],
  [
    "where a value is missing",
    line({ level: 40, msg: VALUES_MISSING, place: "/a/app.ts:6:1", statement: "select ?, ?", reason: "1 of 2 values" }),
    "trouble",
    "SQLite took NULL for missing values of `select ?, ?` at /a/app.ts:6:1: 1 of 2 values",
  ],
  [
    "a change of role",
    line({ msg: "role changed", from: "standby", to: "taking-over", reason: "refused", slot: 9 }),
    "news",
    "host-b is taking-over in pool main (the primary refuses connections, so its process has ended)",
  ],
  [
    "a fence",
    line({ msg: "newest fence", epoch: 3, owner: "host-b", slot: 12 }),
    "news",
    "the newest fence of pool main is host-b's, epoch 3, slot 12",
  ],
  [
    "an alarm",
    line({ level: 50, msg: "alarm", code: "HS_POOL_STUCK", slot: 4, reason: "x" }),
    "trouble",
    "host-b: alarm of pool main at slot 4: x (HS_POOL_STUCK)",
  ],
  [
    "that no proxy has a floating address, and why",
    line({ event: "address", address: "10.0.0.100", from: "proxy-1", holder: null, reason: "no interface eth0" }),
    "trouble",
    "no proxy has the address 10.0.0.100. This machine cannot have it: no interface eth0",
  ],
  [
    "a floating address that a proxy takes",
    line({ event: "address", address: "10.0.0.100", from: "proxy-1", holder: "proxy-2" }),
    "news",
    "proxy-2 has the address 10.0.0.100",
  ],
  [
    "that a proxy is silent for good",
    line({ event: "proxy", proxy: "proxy-2", from: "suspect", state: "dead" }),
    "trouble",
    "proxy-2 does not answer",
  ],
  [
    "whose clock is distrusted, by whomever it is told",
    line({ event: "quarantine", node: "host-c", reason: "2 s ahead" }),
    "trouble",
    "host-c distrusts its clock: 2 s ahead",
  ],
  [
    "what operators decided",
    line({ event: "decided", revision: 4, offline: ["host-a"], maintenance: "new switch" }),
    "news",
    "revision 4 is in force: offline: host-a; maintenance",
  ],
  [
    "what operators decided about pools",
    line({ event: "decided", revision: 5, offline: [], maintenance: null, exported: ["orders"], alone: ["search"] }),
    "news",
    "revision 5 is in force: nobody is offline; exported: orders; without failover: search",
  ],
  [
    "that nobody is to serve a pool any more, which is no trouble",
    line({ event: "pool", from: "serving", state: "exported", cause: null }),
    "news",
    "main is exported",
  ],
  ["the end of an alarm", line({ msg: "alarm over" }), "news", "host-b: the alarm of pool main is over"],
  [
    "that a host is down",
    line({ event: "verdict", host: "host-a", from: "up", verdict: "down", reason: "refused" }),
    "trouble",
    "host-a is down: it refuses connections, so its process has ended",
  ],
  [
    "that a pool has no primary",
    line({ event: "pool", from: "serving", state: "waiting", cause: "refused" }),
    "trouble",
    "main is not served: its last host refuses connections, so its process has ended",
  ],
  [
    "that a host cannot write to the vault",
    line({ event: "vault", host: "host-a", writes: false }),
    "trouble",
    "host-a cannot write to the vault",
  ],
  [
    "that a host can write to the vault",
    line({ event: "vault", host: "host-a", writes: true }),
    "news",
    "host-a can write to the vault again",
  ],
  [
    "an order",
    line({ event: "ordered", host: "host-b", fence: "aa", cause: "refused" }),
    "news",
    "host-b is ordered to take main over: its last host refuses connections, so its process has ended",
  ],
  [
    "a refused order",
    line({ event: "order-ended", host: "host-b", outcome: "refused", reason: "offline" }),
    "trouble",
    "host-b did not take main over: offline",
  ],
  [
    "where requests go, and how long they waited",
    line({ event: "served", host: "host-b", epoch: 3, phases: { totalMs: 87.4 } }),
    "news",
    "host-b serves main in epoch 3, 87 ms after the first sign of trouble",
  ],
  [
    "a warning of any kind",
    line({ level: 40, msg: "the share is slow", reason: "2 s" }),
    "trouble",
    "host-b: the share is slow: 2 s",
  ],
  [
    "an error that carries another",
    line({ level: 50, msg: "it failed", err: { message: "no" } }),
    "trouble",
    "host-b: it failed: no",
  ],
  [
    "which changed keys wait for a restart, and how to do that",
    line({ level: 40, msg: NEEDS_RESTART, pendingRestart: ["pools[main].run"] }),
    "trouble",
    "the configuration was changed, but pools[main].run needs a restart: press Ctrl-C, and start `up` again",
  ],
  [
    "why a node could not start",
    "hotspare: Cannot listen on 127.0.0.1:1 (HS_PORT_TAKEN)",
    "trouble",
    "host-b: Cannot listen on 127.0.0.1:1 (HS_PORT_TAKEN)",
  ],
];

test.each(told)("the summary of a log shows %s", (_, text, kind, sentence) => {
  expect(summarizeLine(text, "host-b")).toMatchObject({ kind, text: sentence });
});

test.each([
  ["an ordinary line", line({ msg: "the host listens" })],
  ["a mere suspicion", line({ event: "verdict", host: "host-a", from: "up", verdict: "suspect" })],
  ["an order that is carried out", line({ event: "order-ended", host: "host-b", outcome: "accepted", reason: "" })],
  ["a line that a kill cut off", '{"level":50,"msg":"ala'],
  ["a warning of Node", "(node:1) ExperimentalWarning: SQLite is an experimental feature"],
  ["where to report", "hotspare: internal error. Please report it"],
  ["JSON that is no log line", "null"],
])("the summary of a log leaves out %s", (_, text) => {
  expect(summarizeLine(text, "host-b")).toBeNull();
});

test("the summary of a log line cannot move the cursor, and takes no name from the prototype of objects for a sentence", () => {
  expect(summarizeLine(line({ level: 40, msg: "a\u001B[2Jb" }), "host-b")).toMatchObject({ text: "host-b: a [2Jb" });
  expect(summarizeLine(line({ msg: "constructor", event: "toString" }), "host-b")).toBeNull();
});

test("the summary of a log line leaves out fields of a wrong type", () => {
  expect(summarizeLine(line({ msg: "serving", epoch: null, reason: {}, phasesMs: 7 }), "host-b")).toMatchObject({
    kind: "serving",
  });
});

test.each([
  ["{ a: 1 }", "{ a: 1 }"],
  ['{"a":1}', '{"a":1}'],
  [line({ program: true, msg: "TypeError: x" }), "TypeError: x"],
  [line({ program: true, msg: "    at run (/srv/jobs.ts:3:9)" }), "    at run (/srv/jobs.ts:3:9)"],
  [line({ program: true, msg: "    at process.tick (node:internal/process/task_queues:105:5)" }), null],
  [line({ program: true, msg: `    at async JobRun.perform (${process.cwd()}/host/app/jobs/job-run.ts:9:7)` }), null],
  [line({ msg: "the host listens" }), null],
  [line({ byApplication: true, reqId: "req-1", msg: "order received" }), "order received"],
  [line({ byApplication: true, reqId: "req-1", name: "drill" }), '{"name":"drill"}'],
  [line({ byApplication: true, pool: "main", user: 5, msg: "login" }), 'login {"user":5}'],
  ['{"level":50,"msg":"ala', null],
])("the line %s of a host's log is printed as %s", (text, printed) => {
  expect(printedText(text)).toBe(printed);
});

test("a line of the application is no news of its host, whatever its fields are", () => {
  expect(summarizeLine(line({ byApplication: true, msg: "serving", pool: "main" }), "host-b")).toBeNull();
  expect(summarizeLine(line({ byApplication: true, level: 40, user: 6 }), "host-b")?.text).toBe('host-b | {"user":6}');
  const warning = line({ byApplication: true, level: 40, event: "pool", state: "serving" });
  expect(summarizeLine(warning, "host-b")?.text).toBe('host-b | {"event":"pool","state":"serving"}');
});

test("a slow first start, for which two proxies give an order, is not shown as trouble", () => {
  const served = line({ event: "served", host: "host-a", epoch: 1, phases: { totalMs: 19_000 } });
  expect(summarizeLine(served, "proxy-1")?.text).toBe("host-a serves main in epoch 1");
  const reason = "the fence to depose is not the newest";
  const refused = line({ event: "order-ended", host: "host-a", outcome: "refused", reason });
  expect(summarizeLine(refused, "proxy-2")).toBeNull();
});

test("the summary of a log dates a large commit that a new proxy logs again", () => {
  const commit = {
    event: "large-commit",
    pool: "main",
    lsn: 44,
    request: null,
    what: "deleted 3,090 rows",
    atMs: 1e12,
  };
  const textAt = (time: number) => summarizeLine(JSON.stringify({ level: 30, time, ...commit }), "proxy-1")?.text;
  expect(textAt(1e12 + 100)).toMatch(/\(LSN 44\)$/);
  expect(textAt(1e12 + 60_000)).toMatch(/\(LSN 44\); that was at 2001-09-0/);
});

test("the token of a job with a key is not shown as its attempt", () => {
  const fields = {
    level: 50,
    msg: "a job of the application failed",
    job: "mail",
    id: "mail ann",
    attempt: 21,
    reason: "x",
  };
  expect(summarizeLine(JSON.stringify(fields), "host-a")?.text).toBe("job mail (mail ann) failed: x");
});

test("a failed handover is marked, because up leaves it out while it restarts the hosts", () => {
  const failed = line({ level: 40, msg: "the pool was not handed over", reason: "host-a: socket hang up" });
  expect(summarizeLine(failed, "host-b")).toMatchObject({
    kind: "trouble",
    text: "host-b: the pool was not handed over: host-a: socket hang up",
    isOfHandover: true,
  });
});
