/** How long a paused host is missed, by how fast it answered before. In virtual time, with each probe and its answer. */
import { expect, test } from "vitest";
import { A, B, HOSTS, primary, report, World } from "../world.ts";

/** The time limit of a heartbeat and of a connection to the data address. */
const TIMEOUT_MS = 250;

interface Answer {
  readonly atMs: number;
  readonly tell: () => void;
}

/** A cluster whose hosts answer after `answerMs`, until host A is paused. */
class Answering {
  readonly world = new World();
  readonly #answerMs: (nowMs: number) => number;
  #answers: readonly Answer[] = [];
  #pausedMs = Number.POSITIVE_INFINITY;
  probes = 0;
  /** Whether a request arrives each second. */
  isUsed = true;

  constructor(answerMs: (nowMs: number) => number) {
    this.#answerMs = answerMs;
    this.world.atWork();
  }

  /** Returns how long the host was paused when it was down; `null`: it is not down. */
  pause(maxMs = 2000): number | null {
    this.#pausedMs = this.world.nowMs;
    for (let ms = 0; ms < maxMs; ms++) {
      if (this.world.verdict(A).startsWith("down")) return ms;
      this.run(1);
    }
    this.#pausedMs = Number.POSITIVE_INFINITY;
    return null;
  }

  /** Returns how often host A became down in that time. */
  countDowns(ms: number): number {
    let downs = 0;
    for (let at = 0, was = false; at < ms; at += 10) {
      const isDown = this.run(10).world.verdict(A).startsWith("down");
      if (isDown && !was) downs += 1;
      was = isDown;
    }
    return downs;
  }

  run(ms: number): this {
    for (const endMs = this.world.nowMs + ms; this.world.nowMs < endMs;) {
      this.world.nowMs += 1;
      if (this.isUsed && this.world.nowMs % 1000 === 0) this.world.tell({ type: "used" });
      const due = this.#answers.filter(({ atMs }) => atMs <= this.world.nowMs);
      this.#answers = this.#answers.filter((answer) => !due.includes(answer));
      for (const { tell } of due) tell();
      if (this.world.state.dueMs <= this.world.nowMs) this.world.tell({ type: "tick" });
      this.#send();
    }
    return this;
  }

  #send(): void {
    const { world } = this;
    const sentMs = world.nowMs;
    for (const effect of world.effects.splice(0)) {
      if (effect.type !== "probe" && effect.type !== "probeData") continue;
      const { host } = effect;
      const kind = effect.type === "probe" ? "probe" : "data";
      if (host === A && kind === "probe") this.probes += 1;
      const limitMs = TIMEOUT_MS * (effect.stretch ?? 1);
      const answerMs = this.#answerMs(sentMs);
      const silent = (host === A && sentMs >= this.#pausedMs) || answerMs > limitMs;
      const body = host === A ? primary(A, 1) : report(host);
      const answer = (): void => {
        world.tell(
          kind === "probe"
            ? { type: "probeAnswered", host, sentMs, report: body }
            : { type: "dataAnswered", host, sentMs },
        );
      };
      const failure = (): void => {
        world.tell({ type: kind === "probe" ? "probeFailed" : "dataFailed", host, sentMs, kind: "timeout" });
      };
      const atMs = sentMs + (silent ? limitMs : answerMs);
      this.#answers = [...this.#answers, { atMs, tell: silent ? failure : answer }];
    }
  }
}

test("a primary that was paused while the cluster was idle is down half a second after the next request at most", () => {
  for (const offsetMs of [0, 150, 300, 450, 600, 750, 900]) {
    const hosts = new Answering(() => 2);
    hosts.isUsed = false;
    hosts.run(35_000 + offsetMs);
    hosts.world.tell({ type: "used" });
    expect(hosts.pause()).toBeLessThanOrEqual(600);
  }
});

test("a host that always answered at once is down after half a second of silence at most", () => {
  for (const offsetMs of [0, 60, 120, 180, 240]) {
    const downMs = new Answering(() => 2).run(25_000 + offsetMs).pause();
    expect(downMs).toBeGreaterThanOrEqual(300);
    expect(downMs).toBeLessThanOrEqual(600);
  }
});

test("a host that answers slowly, or did so some seconds ago, gets the full time", () => {
  for (const slow of [() => 40, (nowMs: number) => (nowMs > 15_000 && nowMs < 15_300 ? 40 : 2)]) {
    expect(new Answering(slow).run(25_000).pause()).toBeGreaterThanOrEqual(750);
  }
});

test("a host that was paused briefly gets the full time at its next pause", () => {
  const hosts = new Answering(() => 2).run(25_000);
  expect(hosts.pause(290)).toBeNull();
  expect(hosts.run(2000).pause()).toBeGreaterThanOrEqual(750);
});

test("a prompt host is not probed more often", () => {
  const hosts = new Answering(() => 2).run(25_000);
  hosts.probes = 0;
  expect(hosts.run(10_000).probes).toBeLessThanOrEqual(41);
  expect(HOSTS.map((host) => hosts.world.verdict(host))).toEqual(["up", "up", "up"]);
  expect(hosts.world.verdict(B)).toBe("up");
});

test.each([400, 900, 1800])("a host that answers after %i ms is down a few times, and then up for good", (answerMs) => {
  const hosts = new Answering((nowMs) => (nowMs < 5000 ? 2 : answerMs)).run(5000);
  expect(hosts.countDowns(60_000)).toBeLessThanOrEqual(5);
  expect(hosts.countDowns(180_000)).toBe(0);
  expect(hosts.world.verdict(A)).toBe("up");
  expect(hosts.pause(10_000)).not.toBeNull();
});

test("a host that was slow, and has answered at once for some minutes, is missed as soon as ever", () => {
  const hosts = new Answering((nowMs) => (nowMs > 5000 && nowMs < 65_000 ? 1800 : 2)).run(260_000);
  expect(hosts.pause()).toBeLessThanOrEqual(600);
  expect(hosts.world.verdict(A)).toMatch(/^down/);
});
