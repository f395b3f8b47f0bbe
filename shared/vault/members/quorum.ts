/** Asks the members of a vault, and counts only the disks that the present configuration names. */
import { sleep, type Cancel, type Clock } from "../../clock.ts";
import { deadline } from "../../deadline.ts";
import { assert } from "../../errors.ts";
import type { Answer, Asked, Configuration, MemberCall, Told } from "./member-calls.ts";
import type { MemberAccess } from "./member-link.ts";
import { memberStates, presentConfiguration, PUT_BACK } from "./member-states.ts";
import { MAJORITY, MEMBERS } from "./register.ts";

export interface Heard<Call extends MemberCall> {
  readonly told: Told<Call>;
  readonly body: Buffer;
}

export interface Question<Call extends MemberCall> {
  readonly call: Call;
  readonly asked: Asked<Call>;
  readonly body?: Uint8Array | undefined;
  /** Whether the answers suffice. Default: those of a majority. */
  readonly isEnough?: (heard: readonly Heard<Call>[]) => boolean;
}

/** Why a member certainly did nothing. */
export interface Refused {
  readonly reason: string;
  readonly isFull: boolean;
}

/** A member that is slower counts for this question only if there is no majority without it. */
const ANSWER_MS = 1000;
/** The time limit in that case. The same question would only queue behind the first one, and make a busy member slower still. */
const NEEDED_ANSWER_MS = 5000;
/** Time limit of one call with all its repetitions. */
export const DEADLINE_MS = 20_000;
const RETRY_MS = 50;
/** A well member should get the first writes, too. A silent machine takes seconds to fail, and nobody waits for that. */
const LAST_GREETING_MS = 200;

export const isMajority = (heard: readonly unknown[]): boolean => heard.length >= MAJORITY;
export const isAll = (heard: readonly unknown[]): boolean => heard.length === MEMBERS;

/** Returns the reason if so many disks are full that no majority can take a value; otherwise `null`. */
export function fullReason(refusals: readonly Refused[]): string | null {
  const full = refusals.filter(({ isFull }) => isFull);
  return MEMBERS - full.length < MAJORITY ? full.map(({ reason }) => reason).join("; ") : null;
}

/** Returns whether the open answers can complete a majority, and a second question would reach no further member. */
const needsSlowMembers = (
  asked: readonly MemberAccess[],
  heard: readonly unknown[],
  failed: readonly MemberAccess[],
  full: readonly MemberAccess[],
): boolean =>
  !isMajority(heard) &&
  asked.length - failed.length >= MAJORITY &&
  failed.every((member) => member.welcome === null || full.includes(member));

/** Returns whether a majority has greeted with disks that vote in the newest configuration, and knows that one. */
function hasVotingMajority(members: readonly MemberAccess[]): boolean {
  const number = presentConfiguration(members)?.number;
  const knowing = members.filter(({ welcome }) => welcome?.configuration?.number === number);
  return isMajority(memberStates(knowing).filter(({ state }) => state === "votes"));
}

export class Quorum {
  readonly members: readonly MemberAccess[];
  readonly #clock: Clock;
  /** Members that did not answer in time. They are asked, and until they answer again only a lacking majority waits for them. */
  readonly #hanging = new Set<MemberAccess>();
  #configuration: Configuration | null = null;
  #isClosed = false;

  /** @param members all three; the first one should be near */
  constructor(members: readonly MemberAccess[], clock: Clock) {
    assert(members.length === MEMBERS, "a vault has three members");
    this.members = members;
    this.#clock = clock;
  }

  get isClosed(): boolean {
    return this.#isClosed;
  }

  /** Why no majority answers, for people. */
  get problem(): string {
    const silent = this.members.flatMap(({ member, problem, welcome }) =>
      problem === null && welcome?.isBehind !== true ? [] : [`${member}: ${problem ?? PUT_BACK}`],
    );
    const isUnknown = this.#configuration === null && silent.length < this.members.length;
    const lacks = isUnknown
      ? "the members that answer have no vault, and a new one needs all three"
      : "no majority of its members answers";
    return `${lacks} (${silent.join("; ") || "they do not answer in time"})`;
  }

  close(): void {
    this.#isClosed = true;
    for (const member of this.members) member.close();
  }

  /** Asks again until a majority has answered; `null`: it has not within the time limit. */
  async askMajority<Call extends MemberCall>(question: Question<Call>): Promise<readonly Heard<Call>[] | null> {
    const endMs = this.#clock.monotonicMs() + DEADLINE_MS;
    const isEnough = (heard: readonly Heard<Call>[]): boolean =>
      heard.length >= MAJORITY && (question.isEnough?.(heard) ?? true);
    while (!this.#isClosed) {
      const heard = await this.ask({ ...question, isEnough });
      if (heard.length >= MAJORITY) return heard;
      if (this.#clock.monotonicMs() >= endMs) return null;
      await sleep(this.#clock, RETRY_MS);
    }
    return null;
  }

  /**
   * Asks members at once. Returns what they have answered as soon as it is enough, all have answered, or it is late.
   *
   * @param refusals receives those of members that certainly did nothing.
   */
  async ask<Call extends MemberCall>(
    { call, asked, body, isEnough = isMajority }: Question<Call>,
    members = this.members,
    refusals: Refused[] = [],
  ): Promise<readonly Heard<Call>[]> {
    const configuration = this.#configuration ?? (await this.#learnConfiguration());
    if (configuration === null) return [];
    return await new Promise((resolve) => {
      const heard: Heard<Call>[] = [];
      const failed: MemberAccess[] = [];
      const full: MemberAccess[] = [];
      const awaited = new Set(members.filter((member) => !this.#hanging.has(member)));
      const endMs = this.#clock.monotonicMs() + NEEDED_ANSWER_MS;
      let cancel: Cancel | null = null;
      const waitFor = (limitMs: number): void => {
        cancel?.();
        cancel = deadline(this.#clock, limitMs, late, () => heard.length + refusals.length);
      };
      const end = (): void => {
        cancel?.();
        cancel = null;
        resolve([...heard]);
      };
      const late = (): void => {
        for (const member of awaited) this.#hanging.add(member);
        awaited.clear();
        if (this.#clock.monotonicMs() < endMs && needsSlowMembers(members, heard, failed, full)) waitFor(RETRY_MS);
        else end();
      };
      waitFor(ANSWER_MS);
      for (const member of members)
        void this.#askOne(member, configuration, { call, asked, body }).then((answered) => {
          awaited.delete(member);
          this.#hanging.delete(member);
          if (answered !== null && "isFull" in answered) refusals.push(answered);
          if (answered !== null && "isFull" in answered && answered.isFull) full.push(member);
          if (answered !== null && "told" in answered) heard.push(answered);
          else failed.push(member);
          if (cancel === null) return;
          if (isEnough(heard)) end();
          else if (awaited.size === 0) late();
        });
      if (awaited.size === 0) late();
    });
  }

  /** `null`: nobody knows whether the member did it. */
  async #askOne<Call extends MemberCall>(
    member: MemberAccess,
    { number, disks }: Configuration,
    { call, asked, body }: Pick<Question<Call>, "call" | "asked" | "body">,
  ): Promise<Heard<Call> | Refused | null> {
    const refused = (reason: string, isFull = false): Refused => ({ reason: `${member.member}: ${reason}`, isFull });
    const disk = disks.find((entry) => entry.member === member.member)?.disk;
    if (member.welcome === null) return member.problem === null ? null : refused(member.problem);
    if (member.welcome.disk !== disk) return refused("it has another disk, which does not vote");
    const answered = await member.ask(call, asked, { configuration: number, body });
    if (answered === null) return null;
    const answer: Answer = answered.answer;
    if (!("refused" in answer)) return { told: answer, body: answered.body };
    if (answer.refused !== "configuration") return refused(answer.reason, answer.refused === "full");
    if (answer.configuration.number > number) this.#configuration = answer.configuration;
    return refused("the members have changed");
  }

  /** From the members that answer. It is the right one as soon as two of its disks accept it. */
  async #learnConfiguration(): Promise<Configuration | null> {
    const { promise: isLate, resolve } = Promise.withResolvers<void>();
    let cancel: Cancel | undefined;
    const look = (): void => {
      if (hasVotingMajority(this.members)) cancel ??= this.#clock.after(LAST_GREETING_MS, resolve);
    };
    await Promise.race([Promise.all(this.members.map(({ tried }) => tried.then(look))), isLate]);
    cancel?.();
    this.#configuration = presentConfiguration(this.members) ?? null;
    return this.#configuration;
  }

  /** Returns whether the three disks have never been a vault. Waits until one of them knows, or all have answered. */
  async isNew(): Promise<boolean> {
    const endMs = this.#clock.monotonicMs() + DEADLINE_MS;
    while (this.#configuration === null && (await this.#learnConfiguration()) === null) {
      if (this.members.every(({ welcome }) => welcome !== null)) return true;
      if (this.#isClosed || this.#clock.monotonicMs() >= endMs) return false;
      await sleep(this.#clock, RETRY_MS);
    }
    return false;
  }
}
