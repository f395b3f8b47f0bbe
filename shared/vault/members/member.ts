/**
 * A member of the vault: votes for names and keeps values on its own disk. It answers all requests that have arrived
 * together after one sync, and answers nothing before that depends on it.
 *
 * A new disk has no vote. The three disks of a new vault get it together (`form`); a later one gets it when it has
 * everything that the two others know (`replace-member.ts`).
 */
import type { DirectoryIo } from "../directory/directory-io.ts";
import type { Random } from "../../random.ts";
import type { Clock } from "../../clock.ts";
import { unreachable } from "../../errors.ts";
import { temporaryFolder } from "../layout.ts";
import { folderOf } from "../vault-path.ts";
import {
  COUNTED,
  readConfiguration,
  type Answer,
  type Configuration,
  type Decision,
  type MemberCall,
  type MemberRequest,
  type Proposal,
  type Refusal,
} from "./member-calls.ts";
import { PUT_BACK } from "./member-states.ts";
import { accept, FAST, isSameVote, promise } from "./register.ts";
import { isFullDisk, MIN_FREE_BYTES, Reserve } from "./reserve.ts";
import { ValueFiles } from "./value-files.ts";
import { tell, VoteStore } from "./vote-store.ts";

export interface Received {
  readonly request: MemberRequest;
  readonly body: Buffer;
}

export interface Reply {
  readonly answer: Answer;
  readonly body?: Uint8Array;
}

export interface MemberOptions {
  /** Its folder, which must exist. */
  readonly folder: string;
  readonly io: DirectoryIo;
  readonly random: Random;
  readonly clock: Clock;
  readonly segmentBytes?: number;
  /** What it holds for the time when somebody else fills the disk. Default: 8 MiB. */
  readonly reserveBytes?: number;
}

/** No name of the vault begins with a dot. */
const DISK = ".disk";
const CONFIGURATION = ".configuration";
const FOLLOWED = ".followed-";
const BEHIND = ".behind";
const DISK_BYTES = 16;
const RESERVE_BYTES = 8 * 1024 * 1024;
/** Promises, decisions and removals keep this share of the reserve for themselves. */
const VOTES_SHARE = 0.5;
const MAX_NEWS = 256;
/** How many values are read at once, so that no commit waits long. */
const INSPECTED = 64;
const FULL: Refusal = { refused: "full", reason: "its disk is full" };
/**
 * These answers need no sync, so that the next commit does not wait for it. Votes are durable since they were given, and
 * what is decided stays so, even if this member forgets that it knew. A removed name that comes back after a power cut is
 * removed again, as after any absence. The numbers of its decisions are told only after a
 * sync (`decisions`, `close`), because it must not use them again.
 */
const LASTING: ReadonlySet<MemberCall> = new Set(["decide", "read", "readPart", "list", "remove"]);
const DONE: Reply = { answer: { isOk: true } };

export class Member {
  /** While this is set it does not vote, because its disk may be an old copy. See `check-disk.ts`. */
  isUnchecked = false;
  /** The id of this disk. */
  readonly disk: string;
  readonly values: ValueFiles;
  readonly #options: MemberOptions;
  readonly #store: VoteStore;
  readonly #listeners = new Set<(folder: string) => void>();
  /** Names whose value the disk has damaged. */
  readonly #damaged = new Set<string>();
  readonly #repaired: string[] = [];
  /** Names that the disk had at the start, and whose values were not read since. */
  readonly #unread: string[];
  /** What nobody needed at a sweep, with the time of the first one. */
  #unneeded: ReadonlyMap<string, number> = new Map();
  #configuration: Configuration | null;
  readonly #reserve: Reserve;
  #isFull = false;
  #isBehind: boolean;

  /** @throws {DamagedLog} if the disk has lost something; a system error */
  constructor(options: MemberOptions) {
    const { folder, io, random, segmentBytes, reserveBytes = RESERVE_BYTES } = options;
    this.#options = options;
    this.#store = new VoteStore({ folder: `${folder}/votes`, io, ...(segmentBytes !== undefined && { segmentBytes }) });
    this.values = new ValueFiles(`${folder}/values`, io);
    const known = this.#store.kept(DISK);
    if (known === null) this.#store.keep(DISK, 1, Buffer.from(random.bytes(DISK_BYTES).toString("hex")));
    this.disk = (known ?? this.#store.kept(DISK))?.bytes.toString() ?? "";
    const configuration = this.#store.kept(CONFIGURATION);
    this.#configuration = configuration && readConfiguration(JSON.parse(configuration.bytes.toString()));
    this.#isBehind = this.#store.kept(BEHIND) !== null;
    this.#store.sync();
    this.#unread = this.#store.names();
    this.#reserve = new Reserve(`${folder}/reserve`, io, reserveBytes);
  }

  /** `null`: this disk does not vote. */
  get configuration(): Configuration | null {
    return this.#configuration;
  }

  /** Whether its disk has forgotten votes. It then votes no more until it is admitted again. */
  get isBehind(): boolean {
    return this.#isBehind;
  }

  /** @param followed up to which decision another member has followed this disk. A decision is durable before it is told. */
  compare(followed: number): void {
    if (followed <= this.#store.lastDecision) return;
    this.#isBehind = true;
    this.#store.keep(BEHIND, 1, new Uint8Array());
    this.#store.skipDecisions(followed);
    this.#store.sync();
  }

  /** Calls `decided` with the folder after each decision there, until the returned function is called. */
  listen(decided: (folder: string) => void): () => void {
    this.#listeners.add(decided);
    return () => void this.#listeners.delete(decided);
  }

  /**
   * Performs requests that have arrived together, and makes the results durable.
   * @throws a system error if the disk fails, HS_DATA_UNSUITABLE if another one has taken its place; the process must
   * then end, because it does not know what is durable.
   */
  perform(received: readonly Received[]): readonly Reply[] {
    this.#isFull = this.isFull;
    if (!this.#isFull) this.#reserve.fill();
    const replies = received.map((each) => this.#answer(each));
    if (received.some(({ request }) => !LASTING.has(request.call))) this.#store.sync();
    this.#store.requirePlace();
    return replies;
  }

  /** Whether it takes no more than a takeover or cleaning needs. */
  get isFull(): boolean {
    const { folder, io } = this.#options;
    const { bsize, bavail } = io.statfsSync(folder);
    return bsize * bavail < MIN_FREE_BYTES;
  }

  /** Frees some room on the disk if that is worth it. Returns whether there is more to do. */
  tidy(): boolean {
    try {
      return this.#store.tidy();
    } catch (error) {
      // What it frees it must first write again elsewhere. It continues when there is room.
      if (isFullDisk(error)) return false;
      throw error;
    }
  }

  /** Remembers up to which decision this member has copied from another disk. */
  follow(disk: string, after: number): void {
    this.#store.keep(`${FOLLOWED}${disk}`, after, new Uint8Array());
  }

  followed(disk: string): number {
    return this.#store.kept(`${FOLLOWED}${disk}`)?.version ?? 0;
  }

  /** Reads some old values, so that damage is found while others still have them. A start checks only the votes. */
  inspect(): void {
    for (const name of this.#unread.splice(-INSPECTED)) this.#tellWhole(name, true);
    this.values.inspect();
  }

  /** Names whose value is to be copied again from another member. */
  get damaged(): readonly string[] {
    return [...this.#damaged];
  }

  /** Returns the names whose damaged value was copied again since the last call. */
  takeRepaired(): readonly string[] {
    return this.#repaired.splice(0);
  }

  knows(name: string): boolean {
    return this.#store.find(name).decided > 0 && !this.#damaged.has(name);
  }

  /**
   * Copies what another member knows to be decided. It needs no vote.
   * @param bytes empty for a large value; `null`: that member has damaged them, and the third one may give them later.
   */
  learn({ name, accepted, size }: Omit<Decision, "number">, bytes: Uint8Array | null): void {
    const before = this.#store.find(name);
    const vote = { promised: before.promised > accepted.ballot ? before.promised : accepted.ballot, accepted };
    if (bytes !== null || before.accepted?.value !== accepted.value)
      this.#store.save(name, vote, { size, bytes: bytes ?? new Uint8Array() });
    if (bytes === null) this.#tellWhole(name, true);
    else if (this.#damaged.delete(name) && this.#store.read(before) === null) this.#repaired.push(name);
    this.#decide(name);
  }

  close(): void {
    this.#store.close();
  }

  #answer(received: Received): Reply {
    const refusal = this.#refusal(received.request);
    if (refusal !== null) return { answer: refusal };
    const { call } = received.request;
    for (;;)
      try {
        return this.#perform(received);
      } catch (error) {
        if (!isFullDisk(error)) throw error;
        if (call === "writePart" || !this.#reserve.give()) return { answer: FULL };
      }
  }

  #refusal({ call, configuration }: MemberRequest): Refusal | null {
    const own = this.#configuration;
    if (!COUNTED.has(call)) return null;
    if (own === null) return { refused: "new", reason: "it has a new disk, which does not vote yet" };
    // Without a number it counts for no majority.
    if (configuration === null) return null;
    if (this.#isBehind) return { refused: "new", reason: PUT_BACK };
    if (this.isUnchecked) return { refused: "new", reason: "it has reached no other member since its start" };
    return configuration === own.number ? null : { refused: "configuration", configuration: own };
  }

  #perform({ request, body }: Received): Reply {
    switch (request.call) {
      case "promise":
        return this.#promise(request.asked.name, request.asked.ballot);
      case "accept":
        return this.#accept(request.asked, body);
      case "decide":
        if (this.#store.find(request.asked.name).accepted?.value === request.asked.value)
          this.#decide(request.asked.name);
        return DONE;
      case "read":
        return this.#tellWhole(request.asked.name, true);
      case "list":
        return { answer: this.#store.leaves(request.asked) };
      case "remove":
        return { answer: { isOk: this.#remove(request.asked.name) } };
      case "keep":
        return this.#keep(request.asked, body);
      case "kept": {
        const kept = this.#store.kept(request.asked.name);
        return { answer: { version: kept?.version ?? 0 }, ...(kept && { body: kept.bytes }) };
      }
      case "space": {
        const { bsize, bavail, files, ffree } = this.#options.io.statfsSync(this.#options.folder);
        return { answer: { freeBytes: bsize * bavail, freeInodes: files === 0 ? Number.MAX_SAFE_INTEGER : ffree } };
      }
      case "writePart":
        if (this.#isFull) return { answer: FULL };
        return { answer: { isOk: this.values.write(request.asked, body, request.asked.isLast) } };
      case "readPart": {
        const part = this.values.read(request.asked);
        return { answer: { isOk: part !== null }, ...(part && { body: part }) };
      }
      case "sweep":
        return { answer: { count: this.#sweep(request.asked.olderThanMs) } };
      case "decisions":
        return { answer: this.#store.news(request.asked.after, MAX_NEWS) };
      case "form":
        return { answer: { isOk: this.#form(request.asked.configuration) } };
      case "close":
        this.#enter(request.asked.configuration);
        return { answer: { last: this.#store.lastDecision, open: this.#store.openVotes().map(([name]) => name) } };
      case "following":
        return { answer: { after: this.followed(request.asked.disk) } };
      case "install":
        return { answer: { isOk: this.#install(request.asked, body) } };
      case "admit":
        return { answer: { isOk: this.#admit(request.asked.configuration) } };
      default:
        return unreachable(request);
    }
  }

  #promise(name: string, ballot: string): Reply {
    const before = this.#store.find(name);
    const vote = before.decided > 0 ? null : promise(before, ballot);
    // Without the bytes nobody could adopt the value, so this member promises nothing.
    const reply = this.#tellWhole(name, vote !== null);
    if (vote !== null && !("refused" in reply.answer)) this.#store.promise(name, ballot);
    return reply;
  }

  #accept({ name, ballot, value, size }: Proposal, body: Buffer): Reply {
    const before = this.#store.find(name);
    const isOther = before.accepted?.value !== value;
    const vote = before.decided > 0 && isOther ? null : accept(before, { ballot, value });
    if (vote === null) return { answer: tell(before, false) };
    if (before.decided > 0 || isSameVote(before, vote)) return { answer: tell(before, true) };
    // A value in the fast ballot needs this disk only if another one refuses it, too. Then it comes again in a higher one.
    if (this.#isFull && (ballot === FAST || this.#reserve.share < VOTES_SHARE)) return { answer: FULL };
    if (size !== body.length && !this.values.has(value))
      return { answer: { refused: "damaged", reason: "it lacks a part of the value" } };
    this.#store.save(name, vote, { size, bytes: body });
    return { answer: tell(this.#store.find(name), true) };
  }

  /** With the bytes of a small value. */
  #tellWhole(name: string, isOk: boolean): Reply {
    const vote = this.#store.find(name);
    const bytes = this.#store.read(vote);
    const isElsewhere = bytes?.length === 0 && vote.size > 0;
    if (bytes !== null && (!isElsewhere || this.values.measure(vote.accepted?.value ?? "", vote.size)))
      return { answer: tell(vote, isOk), body: bytes };
    this.#damaged.add(name);
    return { answer: { refused: "damaged", reason: "its disk has damaged the value" } };
  }

  #decide(name: string): void {
    if (this.#store.find(name).decided > 0) return;
    this.#store.markDecided(name);
    for (const listener of this.#listeners) listener(folderOf(name));
  }

  #remove(name: string): boolean {
    const { accepted } = this.#store.find(name);
    const isGone = this.#store.remove(name);
    if (accepted !== null && this.values.has(accepted.value)) {
      // Otherwise a power cut could bring the name back without its value.
      this.#store.sync();
      this.values.remove(accepted.value);
    }
    return isGone;
  }

  #keep({ name, version }: { readonly name: string; readonly version: number }, body: Buffer): Reply {
    const known = this.#store.kept(name)?.version ?? 0;
    if (version > known) this.#store.keep(name, version, body);
    return { answer: { version: Math.max(version, known) } };
  }

  /** Deletes probes that nobody removed, and large values for which nobody has voted, because their writers ended. */
  #sweep(olderThanMs: number): number {
    const nowMs = this.#options.clock.monotonicMs();
    const probes = this.#store.list(temporaryFolder).votes.map(([leaf]) => `${temporaryFolder}/${leaf}`);
    const needed = this.#store.largeValues();
    const values = this.values.names().filter((value) => !needed.has(value));
    this.#unneeded = new Map([...probes, ...values].map((name) => [name, this.#unneeded.get(name) ?? nowMs]));
    const old = [...this.#unneeded].flatMap(([name, sinceMs]) => (nowMs - sinceMs >= olderThanMs ? [name] : []));
    for (const name of old) if (probes.includes(name)) this.#remove(name);
    for (const name of old) this.values.remove(name);
    return old.length;
  }

  #form(configuration: Configuration): boolean {
    if (this.#configuration === null && configuration.disks.some(({ disk }) => disk === this.disk))
      this.#enter(configuration);
    return JSON.stringify(this.#configuration) === JSON.stringify(configuration);
  }

  /** From now on requests of earlier configurations are refused. Never goes back. */
  #enter(next: Configuration): void {
    if (next.number <= (this.#configuration?.number ?? -1)) return;
    this.#store.keep(CONFIGURATION, next.number + 1, Buffer.from(JSON.stringify(next)));
    this.#configuration = next;
  }

  #admit(configuration: Configuration): boolean {
    if (this.#configuration === null || this.#isBehind) this.#enter(configuration);
    this.#store.remove(BEHIND);
    this.#isBehind = false;
    return this.#configuration?.number === configuration.number;
  }

  #install({ name, ballot, value, size }: Proposal, body: Buffer): boolean {
    if (this.#configuration !== null && !this.#isBehind) return false;
    const before = this.#store.find(name);
    if (before.decided > 0 || ballot < (before.accepted?.ballot ?? FAST)) return true;
    const promised = before.promised > ballot ? before.promised : ballot;
    this.#store.save(name, { promised, accepted: { ballot, value } }, { size, bytes: body });
    return true;
  }
}
