import { expect, it } from "vitest";
import { ShownNews } from "../../../deploy/cli/run/shown-news.ts";
import { withShortPaths } from "../../../deploy/cli/run/up-report.ts";
import { summarizeLine } from "../../../deploy/cli/events/log-summary.ts";
import { HandClock } from "../../host/replica/hand-clock.ts";

it("up shows a repeated failure of the application again, and only counts a flood of them", async () => {
  const clock = new HandClock();
  const shown = new ShownNews(clock);
  const failure = { kind: "trouble", text: "POST / failed", isSingle: true } as const;
  const first = Array.from({ length: 8 }, () => shown.textOf(failure));
  expect(first).toEqual([...Array.from({ length: 5 }, () => failure.text), null, null, null]);
  await clock.pass(6000);
  expect(shown.textOf(failure)).toBe("POST / failed (and 3 times before)");
});

it("up counts failures of many jobs at one place as a flood, too", async () => {
  const clock = new HandClock();
  const shown = new ShownNews(clock);
  const failed = (id: number) => {
    const fields = { level: 50, msg: "a job of the application failed", job: "mail", id: String(id), attempt: 1 };
    const line = { ...fields, place: "jobs.ts:9:7", err: { message: "no such column: maild" } };
    return shown.textOf(summarizeLine(JSON.stringify(line), "host-a")!);
  };
  const first = Array.from({ length: 300 }, (_, id) => failed(id)).filter((text) => text !== null);
  expect(first).toHaveLength(5);
  await clock.pass(6000);
  expect(failed(300)).toMatch(/^job mail \(300\) failed .* maild \(and 295 times before\)$/);
});

it("up shows the same event from several nodes once", async () => {
  const clock = new HandClock();
  const shown = new ShownNews(clock);
  const down = { kind: "trouble", text: "proxies see host-a down" } as const;
  expect([shown.textOf(down), shown.textOf(down)]).toEqual([down.text, null]);
  await clock.pass(6000);
  expect(shown.textOf(down)).toBe(down.text);
});

it("up --watch does not show the fence of a handover when a third host reports it later", () => {
  const shown = new ShownNews(new HandClock());
  const fence = (epoch: number, node: string) => {
    const line = { level: 30, msg: "newest fence", pool: "main", epoch, owner: "host-b", slot: 9 };
    return summarizeLine(JSON.stringify(line), node)!;
  };
  shown.leaveOut(fence(2, "host-b"));
  expect(shown.textOf(fence(2, "host-c"))).toBeNull();
  expect(shown.textOf(fence(3, "host-c"))).toContain("epoch 3");
});

it("up leaves a flood of prints to the logs, and says so once", async () => {
  const clock = new HandClock();
  const shown = new ShownNews(clock);
  const lines = Array.from({ length: 300 }, () => shown.printOf("host-a", "tick")).filter((text) => text !== null);
  expect(lines.slice(199)).toEqual(["host-a | tick", expect.stringContaining("see the logs")]);
  await clock.pass(6000);
  expect(shown.printOf("host-a", "tick")).toBe("host-a | tick");
});

it("up names another route that fails in the helper of a flood", () => {
  const shown = new ShownNews(new HandClock());
  const fields = { level: 50, msg: "a request failed", method: "POST", place: "app.ts:9:7" };
  const failed = (path: string) => shown.textOf(summarizeLine(JSON.stringify({ ...fields, path }), "host-a")!);
  expect(Array.from({ length: 9 }, (_, id) => failed(`/orders/${id}`)).at(-1)).toBeNull();
  expect(failed("/users")).toContain("POST /users");
});

it("up leaves the stack of a failed job to the log, and shows what the application prints beside it", () => {
  const shown = new ShownNews(new HandClock());
  const stack = [
    "job mail (7) failed in the attempt with token 1: Error: no",
    "    at run (/a/jobs.ts:8:1) {",
    "  code: 1",
    "}",
  ];
  expect(stack.map((line) => shown.printOf("host-a", line))).toEqual([null, null, null, null]);
  expect(shown.printOf("host-b", "  other")).toBe("host-b |   other");
  expect(["{", "  a: 1", "}"].map((line) => shown.printOf("host-a", line))).not.toContain(null);
});

it("up shortens paths so that they stay paths", () => {
  const text = "Cannot find module '/my shop/util' imported from /my shop/app.ts at file:///my%20shop/jobs.ts:8";
  expect(withShortPaths(text, "/my shop")).toBe("Cannot find module './util' imported from app.ts at jobs.ts:8");
});

it.each([
  ["its data folder is new. Nothing is to be done", "news", "host-a starts: its data"],
  ["ENOENT", "trouble", "host-a: the host waits for its vault: ENOENT"],
])("up blames the vault for a wait at the start only if it is the cause: %s", (reason, kind, text) => {
  const line = JSON.stringify({ level: 40, msg: "the host waits for its vault", reason });
  expect(summarizeLine(line, "host-a")).toMatchObject({ kind, text: expect.stringContaining(text) });
});

it("up says nothing of the gap in a handover, but of a longer one, and then of its end", async () => {
  const clock = new HandClock();
  const shown = new ShownNews(clock);
  const lines: string[] = [];
  const pool = (state: string): void => {
    const line = JSON.stringify({ level: 30, event: "pool", pool: "main", state, cause: null });
    shown.tell(summarizeLine(line, "proxy-1")!, "proxy-1", (text) => void lines.push(text));
  };
  for (const gapMs of [100, 5000]) {
    pool("waiting");
    await clock.pass(gapMs);
    pool("serving");
    await clock.pass(6000);
  }
  expect(lines).toEqual(["main is not served", "main is served again"]);
});

it("up shows an error in the code once for each save, however often hosts start with it", async () => {
  const clock = new HandClock();
  const shown = new ShownNews(clock);
  const reason = "Cannot load the application app.ts: Expression expected (app.ts:21)";
  const logged = JSON.stringify({ level: 50, msg: "the pool cannot be served here", reason });
  const start = (host: string): readonly string[] => {
    const lines: string[] = [];
    for (const line of [logged, `hotspare: ${reason} (HS_APP_INVALID)`])
      shown.tell(summarizeLine(line, host)!, host, (text) => void lines.push(text));
    return shown.isEndNews(host) ? [...lines, "ended"] : lines;
  };
  const first = [`host-b: the pool cannot be served here: ${reason} (HS_APP_INVALID)`, "ended"];
  expect(start("host-b")).toEqual(first);
  await clock.pass(6000);
  expect([start("host-c"), start("host-b")]).toEqual([[], []]);
  expect(shown.isEndNews("host-c"), "an end with another cause").toBe(true);
  shown.forgetTexts();
  expect(start("host-b")).toEqual(first);
});

it("up shows the same error again after a change of the code", () => {
  const shown = new ShownNews(new HandClock());
  const error = { kind: "trouble", text: "host-c: Cannot load the application" } as const;
  expect([shown.textOf(error), shown.textOf(error)]).toEqual([error.text, null]);
  shown.forgetTexts();
  expect(shown.textOf(error)).toBe(error.text);
});

it("up shows one all-clear, although each proxy reports it at another time", async () => {
  const clock = new HandClock();
  const shown = new ShownNews(clock);
  const texts: unknown[] = [];
  for (const isOver of [false, true, true]) {
    const line = { level: 30, event: "attention", headline: "Jobs of main wait.", detail: "", isOver };
    texts.push(shown.textOf(summarizeLine(JSON.stringify(line), "proxy-1")!));
    await clock.pass(60_000);
  }
  expect(texts.slice(1)).toEqual(["no longer true: Jobs of main wait.", null]);
});

it("up says nothing of a standby that soon has the rest of an import, and ends its warning of a slower one", async () => {
  const clock = new HandClock();
  const shown = new ShownNews(clock);
  const lines: string[] = [];
  const log = (node: string, msg: string): void => {
    const line = JSON.stringify({ level: 30, node, pool: "main", msg, reason: "hotspare-import-unfinished-1" });
    shown.tell(summarizeLine(line, node)!, node, (text) => void lines.push(text));
  };
  for (const node of ["host-b", "host-c"]) log(node, "not fit to take over");
  log("host-b", "fit to take over again");
  await clock.pass(3000);
  log("host-c", "fit to take over again");
  expect(lines).toEqual([expect.stringMatching(/^host-c: not fit/), "host-c is fit to take over again"]);
});

it("up does not show the last end of a worker again after a change, unless it goes on", () => {
  const shown = new ShownNews(new HandClock());
  const line = { level: 50, msg: "a worker of the application ended unexpectedly", reason: "found retry (jobs.js:2)" };
  const texts: string[] = [];
  const end = (): number => {
    shown.tell(summarizeLine(JSON.stringify(line), "host-a")!, "host-a", (text) => texts.push(text));
    return texts.length;
  };
  expect(end()).toBe(1);
  shown.forgetTexts();
  expect([end(), end()]).toEqual([1, 2]);
});

it("up stops showing the stack of a worker that ends in the same way at each start", async () => {
  const clock = new HandClock();
  const shown = new ShownNews(clock);
  const ended = { level: 50, msg: "a worker of the application ended unexpectedly", reason: "x is not defined" };
  const isStackShown = (): boolean => {
    const text = shown.printOf("host-a", "    at jobs.js:2:1");
    shown.tell(summarizeLine(JSON.stringify(ended), "host-a")!, "host-a", () => undefined);
    return text !== null;
  };
  expect(Array.from({ length: 4 }, isStackShown)).toEqual([true, true, false, false]);
  expect(shown.printOf("host-a", "another line")).toBe("host-a | another line");
  await clock.pass(16_000);
  expect(isStackShown()).toBe(true);
  shown.forgetTexts();
  expect(isStackShown()).toBe(true);
});

it("up shows once what a server prints at each of its failed starts, until it changes or answers", () => {
  const shown = new ShownNews(new HandClock());
  const tell = (fields: object, node: string): void =>
    shown.tell(summarizeLine(JSON.stringify(fields), node)!, node, () => undefined);
  const fail = (node: string, line = "SyntaxError: missing )"): string | null => {
    const text = shown.printOf(node, line);
    tell({ level: 50, msg: "the program does not run", reason: "before it answered on $PORT (1), it ended" }, node);
    return text;
  };
  const first = "host-a | SyntaxError: missing )";
  expect([fail("host-a"), fail("host-a"), fail("host-b")]).toEqual([first, null, null]);
  expect(fail("host-b", "another error")).toBe("host-b | another error");
  shown.forgetTexts();
  expect([fail("host-a"), fail("host-a")]).toEqual([first, null]);
  tell({ level: 30, msg: "the program answers", pool: "main", ms: 1 }, "host-a");
  expect(fail("host-a")).toBe(first);
});

it("up does not repeat the failed start of a server only because it had another port", () => {
  const shown = new ShownNews(new HandClock());
  const isShown = (port: number, error: string): boolean => {
    const reason = `before it answered on $PORT (${port}), it ended. Its last error: ${error}`;
    const line = JSON.stringify({ level: 50, node: "host-a", msg: "the program does not run", reason });
    return shown.textOf(summarizeLine(line, "host-a")!) !== null;
  };
  expect([isShown(1, "SyntaxError"), isShown(2, "SyntaxError"), isShown(3, "TypeError")]).toEqual([true, false, true]);
});

it("up keeps the error of an application in sight that prints a banner at each start that fails", () => {
  const shown = new ShownNews(new HandClock());
  const loadError = "Cannot load the application app.js: no store";
  const failedStart = (): string | null => {
    const banner = shown.printOf("host-a", "banner");
    shown.tell({ kind: "trouble", text: loadError, loadError }, "host-a", () => undefined);
    shown.isEndNews("host-a");
    return banner;
  };
  expect([failedStart(), failedStart(), failedStart()]).toEqual(["host-a | banner", null, null]);
  expect(shown.loadError).toBe(loadError);
  // Another host may still run the former code.
  expect(shown.printOf("host-b", "banner")).toBe("host-b | banner");
  shown.tell({ kind: "serving", text: "host-a serves", serves: "main" }, "host-a", () => undefined);
  expect([shown.printOf("host-a", "banner"), shown.loadError]).toEqual(["host-a | banner", null]);
});
