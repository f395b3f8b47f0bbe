/** A machine with a member of the vault, over all lives of its process and its disks. */
import type { NodeId } from "../../../shared/ids.ts";
import { followMember } from "../../../shared/vault/members/follow-members.ts";
import type { MemberRequest } from "../../../shared/vault/members/member-calls.ts";
import type { MemberAccess } from "../../../shared/vault/members/member-link.ts";
import { Member, type Reply } from "../../../shared/vault/members/member.ts";
import { DamagedLog } from "../../../shared/vault/members/segment-log.ts";
import { MemoryDisk, type DiskFile, type DiskFolder } from "../../shared/vault/memory/memory-disk.ts";
import { MemoryIo } from "../../shared/vault/memory/memory-io.ts";
import { SimulatedCrash } from "../../shared/vault/memory/memory-vault.ts";
import { check } from "../history.ts";
import { SimClock } from "../sim-clock.ts";
import { SimProcess } from "../sim-process.ts";
import { SkippedTime } from "../skipped-time.ts";
import type { MembersWorld } from "./members-world.ts";

interface Waiting {
  readonly request: MemberRequest;
  readonly body: Buffer;
  readonly reply: (reply: Reply) => void;
}

const RESTART_MS = 1_500;
/** Some entries of the log. */
const RESERVE_BYTES = 3_200;
const LAST_ROOM_BYTES = 1_000;

export class SimMember {
  readonly id: NodeId;
  readonly process: SimProcess;
  readonly #world: MembersWorld;
  /** Connects this member with the others. */
  readonly #connect: (from: SimMember) => readonly MemberAccess[];
  #disk = new MemoryDisk();
  #member: Member | null = null;
  #following = new AbortController();
  #waiting: Waiting[] = [];
  #isDamaged = false;
  readonly #flipped = new Map<DiskFile, { readonly at: number; readonly byte: number }>();
  /** Counts the lives of its process. */
  life = 0;

  constructor(world: MembersWorld, id: NodeId, connect: (from: SimMember) => readonly MemberAccess[]) {
    this.id = id;
    this.#world = world;
    this.#connect = connect;
    this.process = new SimProcess(world.scheduler);
  }

  /** `null`: its process does not run. */
  get member(): Member | null {
    return this.#member;
  }

  get votes(): boolean {
    return this.#member?.configuration?.disks.some(({ disk }) => disk === this.#member?.disk) ?? false;
  }

  start(): void {
    if (this.#member !== null) return;
    const { log, random, scheduler, swarm } = this.#world;
    this.life += 1;
    this.process.start();
    const clock = new SimClock(scheduler, this.process.lifeline(), {
      rate: 1,
      wall: { offsetMs: 0 },
      skipped: new SkippedTime(),
    });
    const io = new MemoryIo(this.#disk, () => this.#cutPower());
    try {
      this.#member = new Member({
        folder: "",
        io,
        random,
        clock,
        segmentBytes: swarm.segmentBytes,
        reserveBytes: RESERVE_BYTES,
      });
    } catch (error) {
      return this.#notStarted(error);
    }
    log.add(this.id, "starts", { votes: this.votes });
    this.#following = new AbortController();
    const { signal } = this.#following;
    for (const other of this.#connect(this))
      void followMember(other, { member: this.#member, clock, signal }).catch((error: unknown) => this.#stopped(error));
  }

  /** The process ends; what it has written stays. */
  kill(): void {
    if (this.#member === null && !this.process.alive) return;
    this.#world.log.add(this.id, "is killed");
    this.#end();
  }

  /** The machine loses power, and what was not synced. */
  cut(): void {
    this.#world.log.add(this.id, "loses power");
    this.#world.log.note("power cut");
    this.#end();
    this.#disk.crash(this.#world.random);
  }

  loseDisk(): void {
    this.#world.log.add(this.id, "loses its disk");
    this.#world.log.note("lost disk");
    this.#end();
    this.#disk = new MemoryDisk();
    this.#isDamaged = false;
  }

  fill(isFull: boolean): void {
    this.#disk.freeBytes = isFull ? LAST_ROOM_BYTES : 2 ** 40;
    this.#disk.roomBytes = isFull ? LAST_ROOM_BYTES : Infinity;
  }

  /** Whether no large value on its disk still has the bit that `damage` has changed. */
  get isMended(): boolean {
    return [...filesIn(this.#disk.root)].every(([, file]) => {
      const { at = 0, byte = null } = this.#flipped.get(file) ?? {};
      return byte === null || file.bytes[at] !== byte;
    });
  }

  /** Changes one bit of something old. Returns `false` if there is nothing. */
  damage(): boolean {
    const { dice, log } = this.#world;
    const files = [...filesIn(this.#disk.root)].filter(([, file]) => file.bytes.length > 4_000);
    if (files.length === 0) return false;
    const [name, file] = dice.pick(files);
    const bytes = Buffer.from(file.bytes);
    const at = dice.whole(0, Math.floor(bytes.length / 2));
    bytes[at] = (bytes[at] ?? 0) ^ (1 << dice.whole(0, 7));
    this.#disk.setBytes(file, bytes);
    this.#disk.sync(file);
    if (!name.startsWith("/votes/")) this.#flipped.set(file, { at, byte: bytes[at] });
    this.#isDamaged = true;
    log.add(this.id, "has a damaged disk", { name, at });
    log.note("damage");
    return true;
  }

  /** A request arrives. What arrives together is performed together. */
  receive(request: MemberRequest, body: Buffer, reply: (reply: Reply) => void): void {
    if (this.#waiting.push({ request, body, reply }) > 1) return;
    this.process.later(this.#world.dice.between(0, 0.3), () => this.#perform());
  }

  #perform(): void {
    const waiting = this.#waiting;
    this.#waiting = [];
    try {
      const replies = this.#member?.perform(waiting) ?? [];
      for (const [index, { reply }] of waiting.entries()) if (replies[index] !== undefined) reply(replies[index]);
      this.#member?.tidy();
    } catch (error) {
      this.#stopped(error);
    }
  }

  #cutPower(): void {
    const { dice, swarm, healed } = this.#world;
    if (!healed() && dice.chance(swarm.cutInCall)) throw new SimulatedCrash("power cut");
  }

  #notStarted(error: unknown): void {
    if (!(error instanceof DamagedLog)) return this.#stopped(error);
    check(this.#isDamaged, "false damage", () => `${this.id} calls its disk damaged: ${error.message}`);
    this.#world.log.add(this.id, "gives its damaged disk up");
    this.loseDisk();
    this.start();
  }

  /** A power cut in the middle of a call ends the process; any other error is a fault of the program. */
  #stopped(error: unknown): void {
    if (!(error instanceof SimulatedCrash)) return this.#world.failed(error);
    if (!this.process.alive) return;
    this.cut();
    this.#world.scheduler.after(this.#world.dice.between(10, RESTART_MS), () => this.start());
  }

  #end(): void {
    this.#following.abort();
    this.process.kill();
    this.#member = null;
    this.#waiting = [];
  }
}

function* filesIn(folder: DiskFolder, path = ""): Generator<readonly [string, DiskFile]> {
  for (const [name, node] of folder.names) {
    if (node.kind === "folder") yield* filesIn(node, `${path}/${name}`);
    else yield [`${path}/${name}`, node];
  }
}
