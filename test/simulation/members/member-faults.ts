/** Causes the faults of the seed's swarm at random times, and ends all of them at the end. One disk at a time is lost. */
import type { NodeId } from "../../../shared/ids.ts";
import type { MembersWorld } from "./members-world.ts";
import { OPERATOR } from "./sim-member-link.ts";
import type { SimMember } from "./sim-member.ts";
import type { VaultUser } from "./vault-user.ts";

const LONGEST_MS = 3_000;
/** Quick, so that a replacement can overtake messages to the lost disk. */
const NEW_DISK_MS = 300;

export class MemberFaults {
  readonly #world: MembersWorld;
  readonly #members: readonly SimMember[];
  readonly #users: readonly VaultUser[];
  /** Until when no message passes between two nodes. */
  readonly #cuts = new Map<string, number>();
  /** The names of which the last damage may have destroyed a copy. */
  #atRisk: readonly string[] = [];

  constructor(world: MembersWorld, members: readonly SimMember[], users: readonly VaultUser[]) {
    this.#world = world;
    this.#members = members;
    this.#users = users;
  }

  isCut(one: string, other: NodeId): boolean {
    const { scheduler, healed } = this.#world;
    if (healed()) return false;
    const untilMs = Math.max(this.#cuts.get(`${one} ${other}`) ?? 0, this.#cuts.get(`${other} ${one}`) ?? 0);
    return scheduler.nowMs < untilMs;
  }

  start(): void {
    const { dice, swarm } = this.#world;
    const member = (): SimMember => dice.pick(this.#members);
    this.#often(swarm.killMs, () => this.#down(member(), (each) => each.kill()));
    this.#often(swarm.powerCutMs, () => this.#down(member(), (each) => each.cut()));
    this.#often(swarm.pauseMs, () => member().process.pause(dice.spread(50, LONGEST_MS)));
    this.#often(swarm.partitionMs, () => this.#cut());
    this.#often(swarm.fullMs, () => this.#fill(member()));
    this.#often(swarm.loseDiskMs, () =>
      this.#whileAllVote(() => this.#down(member(), (each) => each.loseDisk(), NEW_DISK_MS)),
    );
    this.#often(swarm.damageMs, () => this.#whileAllVote(() => this.#damage(member())));
    this.#often(swarm.writerMs, () => this.#disturb(dice.pick(this.#users)));
    this.#often(swarm.cloneMs, () => this.#clone());
  }

  heal(): void {
    for (const member of this.#members) {
      member.process.resume();
      member.fill(false);
      member.start();
    }
    for (const user of this.#users) user.process.resume();
  }

  #often(everyMs: number | null, act: () => void): void {
    const { scheduler, dice, healed } = this.#world;
    if (everyMs === null) return;
    scheduler.after(dice.spread(everyMs / 3, everyMs * 3), () => {
      if (healed()) return;
      act();
      this.#often(everyMs, act);
    });
  }

  #down(member: SimMember, how: (member: SimMember) => void, longestMs = LONGEST_MS): void {
    const { scheduler, dice } = this.#world;
    how(member);
    scheduler.after(dice.spread(5, longestMs), () => member.start());
  }

  /** With a second lost disk, data may be gone for good. So may a damaged value that only two members had. */
  #whileAllVote(act: () => void): void {
    const isWhole = ({ votes, isMended, member }: SimMember): boolean =>
      votes && isMended && this.#atRisk.every((name) => member?.knows(name) === true);
    if (this.#members.every(isWhole)) act();
  }

  /** Its process ends, so that it reads its disk again. */
  #damage(member: SimMember): void {
    if (!member.damage()) return;
    this.#atRisk = [...this.#world.judge.names.keys()];
    this.#down(member, (each) => each.kill());
  }

  #fill(member: SimMember): void {
    const { scheduler, dice } = this.#world;
    member.fill(true);
    scheduler.after(dice.spread(100, LONGEST_MS), () => member.fill(false));
  }

  #cut(): void {
    const { scheduler, dice } = this.#world;
    const ids = [...this.#members.map(({ id }) => id as string), ...this.#users.map(({ id }) => id), OPERATOR];
    const one = dice.pick(ids);
    const others = dice.chance(0.3) ? ids : [dice.pick(ids)];
    for (const other of others) this.#cuts.set(`${one} ${other}`, scheduler.nowMs + dice.spread(50, LONGEST_MS));
  }

  #disturb(user: VaultUser): void {
    const { scheduler, dice } = this.#world;
    if (dice.chance(0.5)) return user.process.pause(dice.spread(50, LONGEST_MS));
    user.kill();
    scheduler.after(dice.spread(5, 1_000), () => {
      if (!user.process.alive) user.start();
    });
  }

  /** A copy of a machine continues the term of its original. */
  #clone(): void {
    const { dice, log } = this.#world;
    const original = this.#users.find(({ slot }) => slot !== null);
    const copy = dice.pick(this.#users);
    if (original === undefined || copy === original || !copy.id.startsWith("writer")) return;
    log.note("clone");
    copy.kill();
    copy.start(original.slot);
  }
}
