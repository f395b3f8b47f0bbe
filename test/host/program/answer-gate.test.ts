/**
 * Programs that write at any moment of a request, by themselves, or not at all, on hosts that die, or that another one
 * replaces without their notice. Clients send each request again until it has an answer.
 */
import { expect, test } from "vitest";
import { AnswerGate, type GateRecord } from "../../../host/program/answer-gate.ts";
import type { Clock } from "../../../shared/clock.ts";
import { Dice } from "../../simulation/dice.ts";
import { HandClock } from "../replica/hand-clock.ts";

const SEEDS = 300;
const REQUESTS = 40;
const WRITTEN = "written";

/** What the pool has: it survives every host. */
interface Published {
  effects: readonly string[];
  readonly answers: Map<string, string | null>;
}

interface Told {
  /** `null`: the outcome is unknown. */
  readonly answer: string | null;
  /** The effects that the program saw; `null`: the answer is that of an earlier attempt. */
  readonly seen: readonly string[] | null;
}

/** One host with its program. Everything of it ends when it dies. */
class Life {
  isAlive = true;
  /** Another host serves, and this one does not know yet: its program answers as before. */
  isReplaced = false;
  readonly #dice: Dice;
  readonly #clock: Clock;
  readonly #pool: Published;
  readonly #effects: string[];
  readonly #gate: AnswerGate<string>;

  constructor(dice: Dice, hand: HandClock, pool: Published) {
    this.#dice = dice;
    this.#pool = pool;
    this.#effects = [...pool.effects];
    this.#clock = {
      monotonicMs: () => hand.monotonicMs(),
      wallMs: () => hand.wallMs(),
      after: (ms, run) => hand.after(ms, () => this.isAlive && run()),
    };
    const mark = (): string => String(this.#effects.length);
    this.#gate = new AnswerGate({
      mark,
      isPublished: true,
      unfinished: () => (dice.chance(0.3) ? this.#pass(30) : null),
      publish: (record) => this.#publish(record),
      confirm: () => this.#confirm(),
      clock: this.#clock,
    });
    if (dice.chance(0.5)) this.#writeByItself();
  }

  /** Never resolves if the host dies before. */
  async send(key: string): Promise<Told> {
    const known = this.#pool.answers.get(key);
    if (known !== undefined) return { answer: known, seen: null };
    const writer = await this.#gate.admit(key);
    await this.#pass(20);
    const writes = this.#dice.chance(0.7);
    if (writes) this.#effects.push(key);
    // Some take longer than others wait for them.
    await this.#pass(this.#dice.chance(0.05) ? 5000 : 20);
    const answer = writes ? WRITTEN : "read";
    const seen = [...this.#effects];
    await this.#gate.answer(writer, answer);
    return { answer, seen };
  }

  async #confirm(): Promise<void> {
    await this.#pass(2);
    if (this.isReplaced) throw new Error("another host serves");
  }

  async #publish({ answers, unanswered }: GateRecord<string>): Promise<void> {
    const effects = [...this.#effects];
    await this.#pass(10);
    if (this.isReplaced) throw new Error("another host serves");
    this.#pool.effects = effects;
    for (const key of unanswered) this.#pool.answers.set(key, null);
    for (const { key, answer } of answers) this.#pool.answers.set(key, answer);
    // The host may die between the record and the answers.
    await this.#pass(2);
  }

  #writeByItself(): void {
    this.#clock.after(this.#dice.spread(5, 500), () => {
      this.#effects.push("timer");
      this.#gate.flushed().catch(() => undefined);
      this.#writeByItself();
    });
  }

  #pass(mostMs: number): Promise<void> {
    return new Promise((resolve) => this.#clock.after(this.#dice.next() * mostMs, resolve));
  }
}

test("the gate releases no answer before its changes, none with old data, and no request twice", async () => {
  for (let seed = 1; seed <= SEEDS; seed += 1) {
    const dice = new Dice(seed);
    const clock = new HandClock();
    const pool: Published = { effects: [], answers: new Map() };
    const told = new Map<string, string | null>();
    const outdated: string[] = [];
    let life = new Life(dice, clock, pool);
    let replaced: Life | null = null;
    const send = async (key: string, to: Life): Promise<void> => {
      const known = [...told].flatMap(([other, answer]) => (answer === WRITTEN ? [other] : []));
      const { answer, seen } = await to.send(key);
      if (!to.isAlive) return;
      const missed = seen === null ? [] : known.filter((other) => !seen.includes(other));
      if (missed.length > 0) outdated.push(`seed ${seed}: ${key} did not see ${missed.join(", ")}`);
      told.set(key, answer);
    };
    const keys = Array.from({ length: REQUESTS }, (_, index) => `request ${index}`);
    while (told.size < keys.length) {
      const hosts = [life, ...(replaced === null ? [] : [replaced])];
      for (const key of keys) {
        if (told.has(key)) continue;
        const to = dice.pick(hosts);
        // A request that fails at a replaced host is sent again.
        clock.after(dice.spread(1, 2000), () => void send(key, to).catch(() => undefined));
      }
      // Some hosts live until everything is answered.
      await clock.pass(dice.chance(0.3) ? 20_000 : dice.spread(5, 3000));
      expect(outdated).toEqual([]);
      if (replaced !== null) replaced.isAlive = false;
      replaced = dice.chance(0.5) ? life : null;
      if (replaced === null) life.isAlive = false;
      else replaced.isReplaced = true;
      life = new Life(dice, clock, pool);
      for (const [key, answer] of told) {
        const effects = pool.effects.filter((one) => one === key).length;
        const expected = answer === null ? Math.min(effects, 1) : Number(answer === WRITTEN);
        expect(effects, `seed ${seed}: ${key}, told ${answer}`).toBe(expected);
      }
    }
    life.isAlive = false;
    if (replaced !== null) replaced.isAlive = false;
  }
});

test("the gate publishes the record under way when it closes, and nothing later", async () => {
  let changes = 0;
  const events: string[] = [];
  const durable = Promise.withResolvers<void>();
  const publish = async (): Promise<void> => {
    events.push("record");
    await durable.promise;
  };
  const confirm = async (): Promise<void> => undefined;
  const gate = new AnswerGate<string>({
    mark: () => String(changes),
    isPublished: true,
    unfinished: () => null,
    publish,
    confirm,
    clock: new HandClock(),
  });
  const first = await gate.admit("first");
  changes += 1;
  const published = gate.answer(first, "1").then(() => events.push("first"));
  const second = await gate.admit("second");
  changes += 1;
  const held = gate.answer(second, "2");
  const closed = gate.close(new Error("the program has ended")).then(() => events.push("closed"));
  await expect(held).rejects.toThrow("has ended");
  await expect(gate.admit("third")).rejects.toThrow("has ended");
  durable.resolve();
  await Promise.all([published, closed]);
  expect(events).toEqual(["record", "first", "closed"]);
});

test("no request may write before the pool has the first data of the program, which a dying host would leave with its changes", async () => {
  const stored = Promise.withResolvers<void>();
  const records: GateRecord<string>[] = [];
  const gate = new AnswerGate<string>({
    mark: () => "the data that somebody has put there",
    isPublished: false,
    unfinished: () => null,
    publish: async (record) => {
      records.push(record);
      await stored.promise;
    },
    confirm: async () => undefined,
    clock: new HandClock(),
  });
  let admitted = 0;
  const writers = ["one", "two"].map((key) => gate.admit(key).then(() => (admitted += 1)));
  await new Promise((resolve) => setImmediate(resolve));
  expect([admitted, records]).toEqual([0, [{ answers: [], unanswered: [] }]]);
  stored.resolve();
  await Promise.all(writers);
  expect([admitted, records.length]).toEqual([2, 1]);
});
