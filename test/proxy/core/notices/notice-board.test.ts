/** Proxies agree on who tells people, while any of them dies, restarts or is cut off. The clock and the exchange are the test's. */
import { describe, expect, it } from "vitest";
import { observe, type Notice } from "../../../../proxy/core/notices/matter.ts";
import {
  happened,
  hasFailed,
  look,
  newNoticeBoard,
  reportOf,
  wasTold,
  type NoticeBoard,
  type NoticeMessage,
} from "../../../../proxy/core/notices/notice-board.ts";
import { noticeText } from "../../../../proxy/notify/notice-text.ts";
import type { NoticeReport } from "../../../../shared/wire/notice-report.ts";

const MAIL = "mail-1";
const notice = (about: string, lastsMs = 60_000): Notice => ({
  about,
  headline: about,
  detail: "",
  steps: [],
  isBad: true,
  lastsMs,
});
const DOWN = notice("No host serves.");
const BEHIND_CUT: Notice = {
  ...DOWN,
  headline: `proxy-1 may be cut off from the others, and sees: ${DOWN.headline}`,
  kind: "outage",
  isCutOff: true,
};

/** Seconds that a mail server takes for one mail. */
const SENDING_S = 4;

interface Proxy {
  board: NoticeBoard;
  report: NoticeReport;
  isAlive: boolean;
  isCutOff: boolean;
  /** Seconds that are left of the present message. */
  sending: { readonly message: NoticeMessage; left: number } | null;
}

/** Proxies that look every second, and hear of one another a second later. */
class Site {
  readonly told: string[] = [];
  readonly bodies: string[] = [];
  readonly proxies = new Map<string, Proxy>();
  nowMs = 0;
  found: readonly Notice[] | null = [];
  /** What a proxy finds in place of that while it is cut off; `null`: the same. */
  foundBehindCut: readonly Notice[] | null = null;
  isMoving = false;
  isHidden = (): boolean => false;
  /** Whether the mail server takes mails. */
  takes = true;

  constructor(...ids: readonly string[]) {
    for (const id of ids) this.start(id);
  }

  start(id: string): void {
    const board = newNoticeBoard(id, this.nowMs);
    this.proxies.set(id, { board, report: reportOf(board, this.nowMs), isAlive: true, isCutOff: false, sending: null });
  }

  /** What it was about to do is lost; the others keep its last report. */
  kill(id: string): void {
    Object.assign(this.of(id), { isAlive: false, sending: null });
  }

  of(id: string): Proxy {
    const proxy = this.proxies.get(id);
    if (proxy === undefined) throw new Error(id);
    return proxy;
  }

  happen(about: string): void {
    for (const proxy of this.proxies.values())
      if (proxy.isAlive) proxy.board = happened(proxy.board, notice(about, 0), [MAIL], this.nowMs);
  }

  run(seconds: number, eachSecond: () => void = () => undefined): this {
    for (let second = 0; second < seconds; second += 1) {
      this.nowMs += 1000;
      const reports = new Map([...this.proxies].map(([id, { report }]) => [id, report]));
      for (const [id, proxy] of this.proxies) if (proxy.isAlive) this.#step(id, proxy, reports);
      eachSecond();
    }
    return this;
  }

  #step(id: string, proxy: Proxy, reports: ReadonlyMap<string, NoticeReport>): void {
    const { isMoving, isHidden } = this;
    const found = (proxy.isCutOff ? this.foundBehindCut : null) ?? this.found;
    const peers = [...this.proxies].flatMap(([other, { isAlive, isCutOff }]) => {
      const isSilent = !isAlive || isCutOff || proxy.isCutOff;
      return other === id ? [] : [{ proxy: other, isSilent, report: reports.get(other) ?? null }];
    });
    const step = look(proxy.board, { found, isMoving, isHidden, places: [MAIL], peers, claimMs: 3000 }, this.nowMs);
    proxy.board = step.board;
    for (const message of step.messages) proxy.sending = { message, left: SENDING_S };
    if (proxy.sending !== null && --proxy.sending.left === 0) this.#end(proxy, proxy.sending.message);
    proxy.report = reportOf(proxy.board, this.nowMs);
  }

  #end(proxy: Proxy, message: NoticeMessage): void {
    proxy.sending = null;
    if (this.takes)
      for (const { about, kind, now } of message.entries)
        this.told.push(`${kind}: ${about}${now === undefined ? "" : ` Now: ${now}`}`);
    if (this.takes) this.bodies.push(noticeText(message.entries, { id: "1", cluster: "c", self: "p" }).body);
    const ended = this.takes ? wasTold : hasFailed;
    proxy.board = ended(proxy.board, message, this.nowMs);
  }
}

const BEGUN = "begun: No host serves.";
const OVER = "over: No host serves.";

it.each([
  [true, "proxy-1 may be cut off from the others, and sees: No host serves."],
  [false, "No host serves."],
])("a matter keeps the reservation of a cut-off proxy if it was told so: %s", (isTold, headline) => {
  const matter = { notice: BEHIND_CUT, sinceMs: 0, goneMs: null, due: new Map(isTold ? [[MAIL, 1]] : []) };
  const after = observe(new Map([[DOWN.about, matter]]), [DOWN], { isMoving: false }, 70_000);
  expect(after.get(DOWN.about)?.notice.headline).toBe(headline);
});

it.each([
  ["all is well", []],
  ["another outage begins", [{ ...notice("typo is not served."), kind: "outage" }]],
])("the all-clear after a cut says that a proxy may have been cut off, if %s then", (_, next) => {
  const site = new Site("proxy-1", "proxy-2", "proxy-3").run(100);
  site.foundBehindCut = [BEHIND_CUT];
  site.of("proxy-3").isCutOff = true;
  site.run(85);
  site.of("proxy-3").isCutOff = false;
  site.run(20);
  site.found = next;
  site.run(900);
  const ends = site.bodies.flatMap((body) => body.split("\n")).filter((line) => /^(?:Over|Still)/.test(line));
  expect(ends).toEqual([`Over: ${BEHIND_CUT.headline}`]);
});

describe("two proxies", () => {
  it("tell once that something lasts, and once that it is over", () => {
    const site = new Site("proxy-1", "proxy-2");
    site.found = [DOWN];
    site.run(300);
    expect(site.told).toEqual([BEGUN]);
    site.found = [];
    site.run(300);
    expect(site.told).toEqual([BEGUN, OVER]);
    site.found = [DOWN];
    site.run(300);
    expect(site.told).toEqual([BEGUN, OVER, BEGUN]);
  });

  it("raise no alarm for what has ended while its message waited", () => {
    const site = new Site("proxy-1", "proxy-2");
    site.found = [DOWN];
    site.run(62);
    site.found = [];
    expect(site.run(300).told).toEqual(["passed: No host serves."]);
  });

  it("raise an alarm for what is there only at every third look", () => {
    const site = new Site("proxy-1", "proxy-2");
    site.run(90, () => (site.found = site.nowMs % 3000 === 0 ? [DOWN] : []));
    expect(site.told).toEqual([BEGUN]);
  });

  it("tell of a pool that stays down, although the list of such pools keeps changing", () => {
    const site = new Site("proxy-1", "proxy-2");
    for (const names of ["a, b and c", "b and c", "c"]) {
      site.found = [{ ...notice(`${names} not served.`), kind: "unserved" }];
      site.run(35);
    }
    expect(site.told).toEqual([expect.stringContaining("b and c not served")]);
  });

  it("give no all-clear while only some pools of an outage are served again", () => {
    const site = new Site("proxy-1", "proxy-2");
    for (const about of ["a and b are down.", "b is down."]) {
      site.found = [{ ...notice(about), kind: "outage" }];
      site.run(200);
    }
    site.found = [];
    expect(site.run(200).told.filter((text) => text.startsWith("over"))).toEqual([
      "over: a and b are down. Now: b is down.",
      "over: b is down.",
    ]);
    const entry = { about: "a and b are down.", kind: "over", count: 2, notice: null } as const;
    const source = { id: "1", cluster: "shop", self: "proxy-1" };
    expect(noticeText([entry, { ...entry, now: "b is down." }], source).subject).toMatch(/^\[shop] Still: b is down/);
  });

  it("give no all-clear for a warning that ends because its pool is down", () => {
    const site = new Site("proxy-1", "proxy-2");
    site.found = [{ ...notice("a has no successor."), worsensTo: "outage" }];
    site.run(200);
    site.found = [{ ...notice("a is down."), kind: "outage" }];
    expect(site.run(200).told.filter((text) => text.startsWith("over"))).toEqual([
      "over: a has no successor. Now: a is down.",
    ]);
  });

  it("gather the news of pools that come back one by one, and tell the end of the outage in time", () => {
    const site = new Site("proxy-1", "proxy-2");
    site.found = Array.from({ length: 15 }, (_, at) => ({ ...notice(`pool ${at} is down.`), kind: "outage" }));
    site.run(100).told.length = 0;
    while (site.found.length > 0) {
      site.run(35);
      site.found = site.found.slice(1);
    }
    expect(site.told).toEqual([]);
    expect(site.run(120).told.toSorted()).toEqual(
      Array.from({ length: 15 }, () => expect.stringContaining("over: pool ") as string),
    );
    expect(site.told).toContain("over: pool 14 is down.");
  });

  it.each([true, false])("tell once of 99 new pools that are served one by one (hosts take over: %s)", (isMoving) => {
    const site = new Site("proxy-1", "proxy-2");
    site.isMoving = isMoving;
    for (let left = 99; left > 0; left -= 1) {
      site.found = [{ ...notice(`${left} pools are down.`), kind: "outage" }];
      site.run(1);
    }
    Object.assign(site, { found: [], isMoving: false });
    expect(site.run(900).told).toEqual(["begun: 39 pools are down.", "over: 39 pools are down."]);
  });

  it("take a short gap of another pool for no outage that goes on", () => {
    const site = new Site("proxy-1", "proxy-2");
    site.found = [{ ...DOWN, kind: "outage" }];
    site.run(200).found = [];
    site.run(52).found = [{ ...notice("b is down."), kind: "outage" }];
    site.run(5).found = [];
    expect(site.run(200).told).toEqual([BEGUN, OVER]);
  });

  it("give no all-clear while requests fail for a new reason, but tell both together", () => {
    const site = new Site("proxy-1", "proxy-2");
    site.found = [DOWN];
    site.run(300).found = [];
    site.run(30).found = [notice("The vault is full.")];
    expect(site.run(55).told).toEqual([BEGUN]);
    expect(site.run(30).told).toEqual([BEGUN, OVER, "begun: The vault is full."]);
  });

  it("tell nothing that repaired itself within a minute, but each takeover", () => {
    const site = new Site("proxy-1", "proxy-2");
    site.found = [DOWN];
    site.run(55);
    site.found = [];
    site.happen("takeover 7");
    site.run(300);
    expect(site.told).toEqual(["passed: takeover 7"]);
  });

  it("tell what lasts although hosts try again and again to take over", () => {
    const site = new Site("proxy-1", "proxy-2");
    let second = 0;
    site.run(120, () => {
      second += 1;
      site.isMoving = second % 20 < 10;
      site.found = site.isMoving ? [] : [DOWN];
    });
    expect(site.told).toEqual([BEGUN]);
  });

  it("tell nothing of a maintenance, and afterwards what goes on", () => {
    const site = new Site("proxy-1", "proxy-2");
    site.found = [DOWN];
    site.run(30);
    site.found = null;
    site.run(3600);
    site.found = [DOWN];
    site.run(50);
    expect(site.told).toEqual([]);
    site.run(60);
    expect(site.told).toEqual([BEGUN]);
    // It is not over because nobody looks.
    site.found = null;
    site.run(3600);
    expect(site.told).toEqual([BEGUN]);
  });

  it("tell everything, whichever second one of them dies in, and twice only what it was sending", () => {
    for (const killed of ["proxy-1", "proxy-2"]) {
      for (let second = 0; second < 100; second += 1) {
        const site = new Site("proxy-1", "proxy-2");
        site.found = [DOWN];
        site.run(second);
        // It may have sent what it had not reported.
        const wasSending = site.of(killed).sending !== null;
        site.kill(killed);
        site.run(200);
        site.found = [];
        site.run(200);
        expect(site.told, `${killed} dies in second ${second}, ${wasSending ? "sending" : "idle"}`).toEqual([
          BEGUN,
          OVER,
        ]);
      }
    }
  });

  it("neither forget nor repeat what is open when one after the other restarts", () => {
    const site = new Site("proxy-1", "proxy-2");
    site.found = [DOWN];
    site.run(120);
    for (const id of ["proxy-1", "proxy-2", "proxy-1"]) {
      site.start(id);
      site.run(100);
    }
    expect(site.told).toEqual([BEGUN]);
    site.start("proxy-2");
    site.found = [];
    site.run(200);
    expect(site.told).toEqual([BEGUN, OVER]);
  });

  it("each tell what they see while they do not hear one another, and once what follows", () => {
    const site = new Site("proxy-1", "proxy-2");
    site.of("proxy-2").isCutOff = true;
    site.found = [DOWN];
    site.run(200);
    expect(site.told).toEqual([BEGUN, BEGUN]);
    site.of("proxy-2").isCutOff = false;
    site.run(60);
    site.found = [];
    site.run(200);
    expect(site.told).toEqual([BEGUN, BEGUN, OVER]);
  });

  it("tell late, and once, what began and ended while the mail server was away for an hour", () => {
    const site = new Site("proxy-1", "proxy-2");
    site.takes = false;
    site.found = [DOWN];
    site.run(600);
    site.found = [];
    site.run(3000);
    site.takes = true;
    site.run(700);
    expect(site.told).toEqual(["passed: No host serves."]);
  });

  it("tell people at most some times an hour of what comes and goes", () => {
    const site = new Site("proxy-1", "proxy-2");
    let epoch = 0;
    site.run(3600, () => site.nowMs % 20_000 === 0 && site.happen(`takeover ${(epoch += 1)}`));
    const { toldMs = [] } = site.of("proxy-1").board.lines.get(MAIL) ?? {};
    expect(toldMs.length).toBeLessThanOrEqual(10);
    site.run(1200);
    expect(new Set(site.told).size).toBe(epoch);
    expect(site.told).toHaveLength(epoch);
  });
});

it("a lone proxy that restarts tells an open matter again, because nobody could remind it", () => {
  const site = new Site("proxy-1");
  site.found = [DOWN];
  site.run(120);
  site.start("proxy-1");
  site.run(120);
  expect(site.told).toEqual([BEGUN, BEGUN]);
});

it("people get no all-clear while an outage hides a matter", () => {
  const site = new Site("proxy-1");
  site.found = [notice("Jobs wait.")];
  site.run(120);
  Object.assign(site, { found: [], isHidden: () => true });
  expect(site.run(300).told).toEqual(["begun: Jobs wait."]);
  site.isHidden = () => false;
  expect(site.run(120).told).toEqual(["begun: Jobs wait.", "over: Jobs wait."]);
});

it("a proxy that saw an outage later tells nothing of the pool that came back last", () => {
  const site = new Site("proxy-1");
  site.found = [{ ...DOWN, kind: "outage" }];
  site.run(30).start("proxy-2");
  site.run(58).found = [{ ...notice("One pool is left."), kind: "outage" }];
  site.run(4).found = [];
  expect(site.run(900).told).toEqual([BEGUN, OVER]);
});

describe("a takeover that could not be told yet", () => {
  const ids = ["a", "b", "c"];

  it("is told once, after all proxies have restarted one after the other", () => {
    const site = new Site(...ids);
    site.takes = false;
    site.happen("takeover");
    for (const id of ids) site.run(20).start(id);
    site.run(20).takes = true;
    expect(site.run(3600).told).toEqual(["passed: takeover"]);
  });

  it("is not told again by a proxy that restarts at any moment while another one tells it", () => {
    for (let second = 1; second < 15; second += 1) {
      const site = new Site(...ids);
      site.happen("takeover");
      site.run(second).start("c");
      expect(site.run(3600).told).toEqual(["passed: takeover"]);
    }
  });
});

it("a place hears of a takeover once, however long another place cannot be told", () => {
  const places = [MAIL, "broken"];
  let board = happened(newNoticeBoard("a", 0), notice("takeover", 0), places, 0);
  let mails = 0;
  for (let nowMs = 0; nowMs < 3_600_000; nowMs += 1000) {
    const step = look(board, { found: [], isMoving: false, places, peers: [], claimMs: 3000 }, nowMs);
    board = step.messages.reduce((now, one) => (one.to === MAIL ? wasTold : hasFailed)(now, one, nowMs), step.board);
    mails += step.messages.filter(({ to }) => to === MAIL).length;
  }
  expect(mails).toBe(1);
});
