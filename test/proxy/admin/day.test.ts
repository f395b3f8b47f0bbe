/** The graphs of the last 24 hours. */
import { expect, test } from "vitest";
import { dayGraphs } from "../../../proxy/admin/page/day-graphs.ts";
import { happenings } from "../../../proxy/admin/page/happenings.ts";
import { DayHistory, SAMPLE_MS } from "../../../proxy/status/day-history.ts";
import { DAY, EVENTS, NOW_MS } from "../../pictures/past.ts";
import { SCREENS } from "../../pictures/screens.ts";
import { pageOf } from "./page-of.ts";

const measured = (minute: number, requests: number) =>
  ({ atMs: minute * SAMPLE_MS, requests, failures: 0, vaultMs: 2, lagMs: null }) as const;

test("a sample of the day has the requests per second since the one before, and a clock that goes back adds none", () => {
  const day = new DayHistory();
  for (const one of [measured(0, 100), measured(1, 700), measured(1, 800), measured(2, 800)]) day.add(one);
  expect(day.samples.map(({ requests }) => requests)).toEqual([10, 0]);
});

test("the present load of a proxy is unknown after one count, and then that between the last two", () => {
  const day = new DayHistory();
  const loads = [100, 133, 133].map((requests, at) => {
    day.count({ atMs: at * 10_000, requests });
    return day.requestsPerSecond;
  });
  expect(loads).toEqual([null, 3.3, 0]);
});

test("the picture has the sum of all requests only if each proxy that runs reports its own", () => {
  const status = SCREENS["well"]!();
  const loadsWith = (health: string): readonly string[] => {
    const proxies = status.proxies.with(2, { ...status.proxies[2]!, health, requestsPerSecond: null });
    return pageOf({ ...status, proxies }).match(/\d+(?= requests\/s)/g) ?? [];
  };
  expect(loadsWith("up")).toEqual(["21", "22"]);
  expect(loadsWith("down")).toEqual(["43", "21", "22"]);
});

test("the history of a proxy covers one day", () => {
  const day = new DayHistory();
  for (let minute = 0; minute <= 2000; minute += 1) day.add(measured(minute, minute * 60));
  expect([day.samples.length, day.samples[0]?.atMs]).toEqual([1440, 561 * SAMPLE_MS]);
});

test("the graphs of a day are absent on a new proxy, and small on a long day", () => {
  const day = new DayHistory();
  day.add(measured(0, 0));
  day.add(measured(1, 0));
  expect(dayGraphs(day.samples, SAMPLE_MS)).toBeNull();
  for (let minute = 2; minute <= 1500; minute += 1) day.add(measured(minute, minute ** 2));
  expect(dayGraphs(day.samples, 1500 * SAMPLE_MS)!.source.length).toBeLessThan(6000);
});

test("the graphs have one mark for events that are close, that of the worst, and none for those before the axis", () => {
  const [event] = happenings(EVENTS);
  const events = [
    { ...event!, mark: "ok", text: "well again" },
    { ...event!, mark: "bad", text: "<b>down</b>" },
    { ...event!, atMs: 0, text: "long ago" },
  ] as const;
  expect(dayGraphs(DAY, NOW_MS, events)!.source.match(/(?<=<title>).*(?=<\/title>)/g)).toEqual([
    "&lt;b&gt;down&lt;/b&gt; (and 1 more)",
  ]);
});

test("the page says which figures count only its own proxy", () => {
  expect(dayGraphs(DAY, NOW_MS)!.source).toMatch(/failed(?: \(5xx\))? at this proxy\./);
  const status = SCREENS["well"]!();
  expect(pageOf(status)).toContain("none waits at this proxy");
});
