import { expect, test } from "vitest";
import { eventsPage } from "../../../deploy/admin/events-page.ts";
import type { ClusterEvent } from "../../../deploy/cli/events/cluster-event.ts";

const event = (minute: number, text: string | null, more: Partial<ClusterEvent> = {}): ClusterEvent => ({
  atMs: Date.UTC(2026, 0, 2, 3, minute),
  source: "proxies",
  by: "proxy-1",
  type: "attention",
  text,
  trouble: false,
  details: {},
  ...more,
});
const events = [
  event(1, "host-a serves main", { source: "vault", by: "host-a" }),
  event(2, "proxies see host-b down", { trouble: true }),
  event(2, "proxies see host-b down", { trouble: true, by: "proxy-2" }),
  event(3, null),
  event(4, "kim: <b>new disks</b>", { source: "operators", by: "kim" }),
];
const silent = [{ source: "proxies", what: "proxy-3", reason: "it does not answer" }] as const;

/** Returns the lines of the list, as a person reads them. */
function linesWith(find: string, troubles = false, source = ""): readonly string[] {
  const page = eventsPage({ found: { events, silent }, find, source, troubles, path: "/events" });
  expect(page).toContain("it does not answer");
  return [...page.matchAll(/<li>([^]*?)<\/li>/g)].map(([, line = ""]) =>
    line
      .replaceAll(/<[^>]*>/g, "")
      .replaceAll(/\s+/g, " ")
      .trim(),
  );
}

test("the page of events has what all sources say, once, the newest first, and text stays text", () => {
  expect(linesWith("")).toEqual([
    "01-02 03:04:00 kim: &lt;b&gt;new disks&lt;/b&gt; kim",
    "01-02 03:02:00 proxies see host-b down proxy-1",
    "01-02 03:01:00 host-a serves main host-a",
  ]);
});

test("the page of events finds a text, a node or a person, and only troubles", () => {
  expect(linesWith("KIM")).toHaveLength(1);
  expect(linesWith("host-", true)).toEqual(["01-02 03:02:00 proxies see host-b down proxy-1"]);
  expect(linesWith("nothing of this")).toEqual([]);
});

test("the page of events shows one kind of them, and all for a kind that it does not know", () => {
  expect(linesWith("", false, "vault")).toEqual(["01-02 03:01:00 host-a serves main host-a"]);
  expect(linesWith("kim", false, "proxies")).toEqual([]);
  expect(linesWith("", false, "constructor")).toHaveLength(3);
});

test("the page of events says that a pool is served again, also after the gap of a switchover", () => {
  const gap = event(1, "main is not served", { type: "pool", details: { pool: "main", state: "waiting" } });
  const end = event(2, null, { type: "served", details: { pool: "main", host: "host-b" } });
  const found = { events: [gap, end], silent: [] };
  expect(eventsPage({ found, find: "", source: "", troubles: false, path: "/events" })).toContain("host-b serves main");
});
