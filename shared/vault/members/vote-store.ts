/**
 * A member's votes and values: an index in memory, made from the log on its disk. Nothing is durable before `sync`.
 *
 * Every name has one entry. A name that was removed has none, so a member may vote for it anew, as a folder would let it
 * be created again. `layout.ts` never uses a name twice for something else.
 */
import { assert } from "../../errors.ts";
import type { DirectoryIo } from "../directory/directory-io.ts";
import { unlessUnreadable } from "../vault-errors.ts";
import { folderOf } from "../vault-path.ts";
import type { Asked, Leaves, Told, ToldVote } from "./member-calls.ts";
import { NO_VOTE, type Ballot, type Vote } from "./register.ts";
import { DamagedLog, SegmentLog, type Place } from "./segment-log.ts";

export interface StoredVote extends Vote {
  /** Bytes of the accepted value. */
  readonly size: number;
  /** `null`: the value has no bytes here; a large one lies in a file of its own. */
  readonly place: Place | null;
  /** Counts what this member has learnt to be decided, in order; 0: it may still be open. */
  readonly decided: number;
}

interface DecidedVote {
  readonly name: string;
  readonly number: number;
  readonly vote: StoredVote;
}

/** Something that is replaced by the newest version, such as a host's status file. */
interface Kept {
  readonly version: number;
  readonly place: Place;
}

interface Folder {
  readonly votes: Map<string, StoredVote>;
  readonly folders: Set<string>;
}

/** An entry of the log. Without `vote` it changes only what it names. */
interface Change {
  readonly name: string;
  readonly vote?: readonly [promised: Ballot, ballot: Ballot | null, value: string | null, size: number];
  readonly promised?: Ballot;
  readonly decided?: number;
  readonly removed?: true;
  readonly version?: number;
}

export interface VoteStoreOptions {
  readonly folder: string;
  readonly io: DirectoryIo;
  /** Default: 64 MiB. */
  readonly segmentBytes?: number;
}

/** No name of the vault begins with a dot. */
const LAST_DECISION = ".last-decision";
const NO_BYTES = new Uint8Array();
const NONE: StoredVote = { ...NO_VOTE, size: 0, place: null, decided: 0 };
const MIB = 1024 * 1024;
const SEGMENT_BYTES = 64 * MIB;
/** About what an entry takes without its body. */
const ENTRY_BYTES = 200;
/** What `tidy` moves at once, so that no commit waits long. */
const TIDY_BYTES = MIB;
/** The log may be so many times as large as what counts in it. */
const MAX_WASTE = 2;

/** Names of several folders in one answer. Commits wait while a member lists them. */
const MAX_LISTED = 2048;

export class VoteStore {
  readonly #log: SegmentLog;
  readonly #segmentBytes: number;
  readonly #folders = new Map<string, Folder>();
  readonly #kept = new Map<string, Kept>();
  /** In the order of their numbers; some may be outdated. */
  #decisions: { readonly name: string; readonly number: number }[] = [];
  #lastDecision = 0;
  #liveBytes = 0;
  /** What `tidy` still has to look at, so that the oldest segment can be dropped. */
  #moving: { readonly segment: number; readonly names: string[] } | null = null;

  /** @throws {DamagedLog} if the disk has lost something. */
  constructor({ folder, io, segmentBytes = SEGMENT_BYTES }: VoteStoreOptions) {
    this.#segmentBytes = segmentBytes;
    this.#log = SegmentLog.open({ folder, io, segmentBytes }, (head, place) =>
      this.#apply(JSON.parse(head) as Change, place),
    );
    this.#decisions.sort((one, other) => one.number - other.number);
  }

  /** The number of the newest decision that this member knows. */
  get lastDecision(): number {
    return this.#lastDecision;
  }

  /** Numbers further decisions above that one. */
  skipDecisions(last: number): void {
    this.keep(LAST_DECISION, Math.max(last, this.#lastDecision), NO_BYTES);
  }

  find(name: string): StoredVote {
    return this.#folders.get(folderOf(name))?.votes.get(leafOf(name)) ?? NONE;
  }

  /** @throws a system error; nothing has changed then. */
  save(name: string, { promised, accepted }: Vote, value: { readonly size: number; readonly bytes: Uint8Array }): void {
    const vote = [promised, accepted?.ballot ?? null, accepted?.value ?? null, value.size] as const;
    const { decided } = this.find(name);
    this.#write({ name, vote, ...(decided > 0 && { decided }) }, value.bytes);
  }

  promise(name: string, promised: Ballot): void {
    // The first entry of a name is whole, because the others are only changes of it.
    if (this.find(name) === NONE) this.save(name, { promised, accepted: null }, { size: 0, bytes: NO_BYTES });
    else this.#write({ name, promised });
  }

  markDecided(name: string): void {
    if (this.find(name).decided === 0) this.#write({ name, decided: this.#lastDecision + 1 });
  }

  /** Returns whether there was a value. */
  remove(name: string): boolean {
    const before = this.find(name);
    const isKept = this.#kept.has(name);
    if (before !== NONE || isKept) this.#write({ name, removed: true });
    return before.accepted !== null || isKept;
  }

  /** Returns the bytes of the accepted value; `null`: the disk has damaged them. */
  read({ place }: StoredVote): Buffer | null {
    return place === null ? Buffer.alloc(0) : unlessUnreadable(() => this.#log.read(place));
  }

  /** Names with a value in `folder` that do not sort before `from`, and the folders there. */
  list(
    folder: string,
    from = "",
  ): {
    readonly votes: readonly (readonly [leaf: string, vote: StoredVote])[];
    readonly others: readonly string[];
  } {
    const found = this.#folders.get(folder);
    const votes: (readonly [string, StoredVote])[] = [];
    // A standby asks for the last few of thousands of records, so no array is made for the others.
    found?.votes.forEach((vote, leaf) => {
      if (leaf >= from && vote.accepted !== null) votes.push([leaf, vote]);
    });
    const kept = [...this.#kept.keys()].filter((name) => folderOf(name) === folder).map(leafOf);
    return { votes, others: [...(found?.folders ?? []), ...kept] };
  }

  /** As `list`, for the answer of a member. Lists the first folder, and further ones while the answer is small. */
  leaves({ folders, from = [] }: Asked<"list">): Told<"list"> {
    const listed: Leaves[] = [];
    let names = 0;
    for (const [at, folder] of folders.entries()) {
      const { votes, others } = this.list(folder, from[at]);
      names += votes.length + others.length;
      if (listed.length > 0 && names > MAX_LISTED) break;
      const leaves = (isDecided: boolean): string[] =>
        votes.flatMap(([leaf, { decided }]) => (decided > 0 === isDecided ? [leaf] : []));
      listed.push({ sure: [...leaves(true), ...others], open: leaves(false) });
    }
    return { listed };
  }

  /** As `decisionsSince`, for the answer of a member. */
  news(after: number, most: number): Told<"decisions"> {
    const news = this.decisionsSince(after, most).flatMap(({ name, number, vote: { accepted, size } }) =>
      accepted === null ? [] : [{ name, number, accepted, size }],
    );
    return { last: this.#lastDecision, news };
  }

  /** Returns decisions after that number, oldest first. */
  decisionsSince(after: number, most: number): readonly DecidedVote[] {
    const found: DecidedVote[] = [];
    for (let at = this.#firstAfter(after); at < this.#decisions.length && found.length < most; at += 1) {
      const { name, number } = this.#decisions[at] ?? { name: "", number: 0 };
      const vote = this.find(name);
      if (vote.decided === number) found.push({ name, number, vote });
    }
    return found;
  }

  names(): string[] {
    return [...this.#entries()].map(([name]) => name);
  }

  /** Returns all names whose accepted value may not be decided yet. */
  openVotes(): readonly (readonly [name: string, vote: StoredVote])[] {
    return [...this.#entries()].filter(([, { accepted, decided }]) => accepted !== null && decided === 0);
  }

  /** Returns the accepted values that lie in files of their own. */
  largeValues(): ReadonlySet<string> {
    const large = [...this.#entries()].filter(([, { place, size }]) => place !== null && place.length < size);
    return new Set(large.flatMap(([, { accepted }]) => accepted?.value ?? []));
  }

  keep(name: string, version: number, bytes: Uint8Array): void {
    this.#write({ name, version }, bytes);
  }

  /** @throws {DamagedLog} for what the member keeps for itself, whose names begin with a dot */
  kept(name: string): { readonly version: number; readonly bytes: Buffer } | null {
    const found = this.#kept.get(name);
    const bytes = found === undefined ? null : this.#log.read(found.place);
    if (found !== undefined && bytes === null && name.startsWith("."))
      throw new DamagedLog(`the disk has damaged what the member knows of itself (${name})`);
    return found === undefined || bytes === null ? null : { version: found.version, bytes };
  }

  /** Makes everything durable. @throws a system error, after which the process must end. */
  sync(): void {
    this.#log.sync();
  }

  /** @throws {HotspareError} HS_DATA_UNSUITABLE if the path of its folder leads to another one. */
  requirePlace(): void {
    this.#log.requirePlace();
  }

  /** Frees some room on the disk if much of the log counts no more. Returns whether there is more to do. */
  tidy(): boolean {
    this.#moving ??= this.#nextToMove();
    if (this.#moving === null) return false;
    const { segment, names } = this.#moving;
    for (let moved = 0; moved < TIDY_BYTES;) {
      const name = names.at(-1);
      if (name === undefined) {
        this.keep(LAST_DECISION, this.#lastDecision, NO_BYTES);
        this.#log.dropOldest();
        this.#moving = null;
        return true;
      }
      moved += this.#moveFrom(segment, name);
      // Not before: if the disk is full, the name must still be moved later.
      names.pop();
    }
    return true;
  }

  close(): void {
    this.#log.close();
  }

  #nextToMove(): { readonly segment: number; readonly names: string[] } | null {
    const { oldest: segment, bytes } = this.#log;
    if (segment === null || bytes < MAX_WASTE * this.#liveBytes + 2 * this.#segmentBytes) return null;
    const places = [...this.#entries(), ...this.#kept].map(([name, { place }]) => [name, place?.segment] as const);
    return { segment, names: places.flatMap(([name, at]) => (at === segment ? [name] : [])) };
  }

  /** Appends again what only that segment has. Returns how much that was. */
  #moveFrom(segment: number, name: string): number {
    const vote = this.find(name);
    if (vote.place?.segment === segment) {
      // Other members have what this disk has damaged. An error of the disk may pass, so it must not cost this copy.
      this.save(name, vote, { size: vote.size, bytes: this.#log.read(vote.place) ?? NO_BYTES });
      return vote.place.length + ENTRY_BYTES;
    }
    if (this.#kept.get(name)?.place.segment !== segment) return 0;
    const kept = this.kept(name);
    if (kept === null) {
      // It is damaged, and its place would lead to a file that is gone. Its host writes it again.
      this.remove(name);
      return ENTRY_BYTES;
    }
    this.keep(name, kept.version, kept.bytes);
    return kept.bytes.length + ENTRY_BYTES;
  }

  #write(change: Change, bytes?: Uint8Array): void {
    this.#apply(change, this.#log.append(JSON.stringify(change), bytes));
  }

  #apply(change: Change, place: Place): void {
    const { name, vote, promised, decided, removed, version } = change;
    if (version !== undefined) {
      if (name === LAST_DECISION) this.#lastDecision = Math.max(this.#lastDecision, version);
      this.#count(this.#kept.get(name)?.place, -1);
      this.#kept.set(name, { version, place });
      this.#count(place, 1);
      return;
    }
    const before = this.find(name);
    if (removed === true) return this.#forget(name, before);
    const base = vote === undefined ? before : voteOf(vote, place);
    // The whole entry comes again later in the log, because its segment was dropped.
    if (vote === undefined && before === NONE) return;
    this.#set(name, before, {
      ...base,
      ...(promised !== undefined && { promised }),
      ...(decided !== undefined && { decided }),
    });
    if (decided === undefined || decided === before.decided) return;
    this.#decisions.push({ name, number: decided });
    this.#lastDecision = Math.max(this.#lastDecision, decided);
  }

  #set(name: string, before: StoredVote, vote: StoredVote): void {
    this.#count(before.place, -1);
    this.#count(vote.place, 1);
    const folder = folderOf(name);
    this.#folderAt(folder).votes.set(leafOf(name), vote);
  }

  #forget(name: string, before: StoredVote): void {
    this.#count(before.place, -1);
    this.#count(this.#kept.get(name)?.place, -1);
    this.#kept.delete(name);
    let path = folderOf(name);
    this.#folders.get(path)?.votes.delete(leafOf(name));
    for (let folder = this.#folders.get(path); folder !== undefined && path !== ""; folder = this.#folders.get(path)) {
      if (folder.votes.size > 0 || folder.folders.size > 0) return;
      this.#folders.delete(path);
      const parent = folderOf(path);
      this.#folders.get(parent)?.folders.delete(leafOf(path));
      path = parent;
    }
  }

  #folderAt(path: string): Folder {
    const known = this.#folders.get(path);
    if (known !== undefined) return known;
    const made: Folder = { votes: new Map(), folders: new Set() };
    this.#folders.set(path, made);
    if (path !== "") this.#folderAt(folderOf(path)).folders.add(leafOf(path));
    return made;
  }

  #count(place: Place | null | undefined, sign: 1 | -1): void {
    if (place) this.#liveBytes += sign * (place.length + ENTRY_BYTES);
    assert(this.#liveBytes >= 0, "a log has no less than nothing");
  }

  /** Binary search. */
  #firstAfter(after: number): number {
    let [low, high] = [0, this.#decisions.length];
    while (low < high) {
      const middle = Math.floor((low + high) / 2);
      if ((this.#decisions[middle]?.number ?? 0) <= after) low = middle + 1;
      else high = middle;
    }
    return low;
  }

  *#entries(): Generator<readonly [name: string, vote: StoredVote]> {
    for (const [folder, { votes }] of this.#folders)
      for (const [leaf, vote] of votes) yield [folder === "" ? leaf : `${folder}/${leaf}`, vote];
  }
}

const leafOf = (name: string): string => name.slice(name.lastIndexOf("/") + 1);

function voteOf([promised, ballot, value, size]: NonNullable<Change["vote"]>, place: Place): StoredVote {
  const accepted = ballot === null || value === null ? null : { ballot, value };
  return { promised, accepted, size, place, decided: 0 };
}

export const tell = ({ promised, accepted, decided, size }: StoredVote, isOk: boolean): ToldVote => ({
  isOk,
  promised,
  accepted,
  isDecided: decided > 0,
  size,
});
