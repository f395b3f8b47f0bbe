/**
 * A vault on the disks of three machines. A name is created when two of three members have accepted its value
 * (`register.ts`). Every answer counts only from the disks that the present configuration names.
 *
 * Without a majority the vault is slow before it fails, like a share that is away for a moment.
 */
import { createHash } from "node:crypto";
import { sleep, type Cancel, type Clock } from "../../clock.ts";
import { assert, HotspareError, isHotspareError } from "../../errors.ts";
import type { Random } from "../../random.ts";
import { GatheredCalls } from "../../runtime/queues/gathered-calls.ts";
import { hostsFolder, type VaultFolder, type VaultName } from "../layout.ts";
import {
  MIN_FREE,
  type Content,
  type FolderPart,
  type Pieces,
  type PutOptions,
  type PutResult,
  type Range,
  type Space,
  type Vault,
} from "../vault.ts";
import { folderOf, vaultPath } from "../vault-path.ts";
import type { Leaves, ToldVote } from "./member-calls.ts";
import type { MemberAccess } from "./member-link.ts";
import { DEADLINE_MS, fullReason, isAll, Quorum, type Heard, type Question, type Refused } from "./quorum.ts";
import { choose, decidedValue, FAST, MAJORITY, makeBallot, MEMBERS, roundOf, type Ballot } from "./register.ts";
import { contentParts, type ContentPart } from "./content-parts.ts";
import { PART_BYTES } from "./value-files.ts";

export interface MembersVaultOptions {
  /** All three. The first one is asked first: it should be near. */
  readonly members: readonly MemberAccess[];
  readonly clock: Clock;
  readonly random: Random;
}

/** A value with its bytes. A large one lies at the members under its own name. */
interface Value {
  readonly value: string;
  readonly size: number;
  readonly bytes: Uint8Array;
}

/** Whether a member may have accepted the value of this call. */
interface Attempt {
  mayCount: boolean;
  /** Why no majority can take it: their disks are full. */
  full: string | null;
}

/** How long a reader leaves an open value to its writer before it finishes it itself. */
const PATIENCE_MS = 30;
const PATIENT_READS = 3;
/** Two writers of one name wait for a random time, so that one of them can finish. */
const DUEL_MS = 20;

const NO_BYTES = new Uint8Array();

export class MembersVault implements Vault {
  readonly #quorum: Quorum;
  readonly #clock: Clock;
  readonly #random: Random;
  readonly #versions = new Map<string, number>();
  readonly #listings = new GatheredCalls(
    () => Promise.resolve(),
    (parts: readonly FolderPart[]) => this.#listEach(parts),
  );

  constructor({ members, clock, random }: MembersVaultOptions) {
    this.#quorum = new Quorum(members, clock);
    this.#clock = clock;
    this.#random = random;
  }

  async put(name: VaultName, content: Content | Pieces, { isSole = false }: PutOptions = {}): Promise<PutResult> {
    vaultPath(name);
    const refuse = (error: HotspareError): PutResult => ({ type: "refused", error });
    const attempt: Attempt = { mayCount: false, full: null };
    let own: Value;
    try {
      own = await this.#prepare(name, content, isSole);
    } catch (error) {
      return refuse(isHotspareError(error) ? error : this.#fault("write", name, String(error)));
    }
    if (isSole && (await this.#accept(name, FAST, own, attempt))) return { type: "created" };
    const found = await this.#settle(name, own, attempt);
    if (found !== "unknown") return { type: found?.value === own.value ? "created" : "exists" };
    const { mayCount, full } = attempt;
    if (mayCount) return { type: "unknown", error: this.#fault("write", name, full ?? undefined) };
    return refuse(full === null ? this.#fault("write", name) : new HotspareError("HS_VAULT_FULL", { reason: full }));
  }

  async get(name: VaultName, { offset, maxBytes }: Range): Promise<Buffer | null> {
    vaultPath(name);
    if (await this.#quorum.isNew()) return null;
    if (folderOf(name) === hostsFolder) return cut(await this.#newest(name), offset, maxBytes);
    const found = await this.#find(name, (why) => this.#fault("read", name, why));
    if (found === null) return null;
    if (found.bytes.length === found.size) return cut(Buffer.from(found.bytes), offset, maxBytes);
    const size = Math.max(0, Math.min(maxBytes, found.size - offset));
    const bytes = Buffer.allocUnsafeSlow(size);
    for (let done = 0; done < size;) {
      const at = offset + done;
      const part = await this.#part(name, found.value, Math.floor(at / PART_BYTES));
      done += part.copy(bytes, done, at % PART_BYTES);
    }
    return bytes;
  }

  /** Returns the names that are decided. An open one is decided first. */
  async list(folder: VaultFolder, from?: string): Promise<readonly string[]> {
    vaultPath(folder);
    if (await this.#quorum.isNew()) return [];
    const heard = await this.#listings.ask({ folder, from });
    if (heard.length < MAJORITY) throw this.#fault("list", folder);
    const sure = new Set(heard.flatMap((leaves) => leaves.sure));
    const open = new Set(heard.flatMap((leaves) => leaves.open).filter((leaf) => !sure.has(leaf)));
    await Promise.all(
      [...open].map(async (leaf) => {
        const found = await this.#find(`${folder}/${leaf}`, (why) => this.#fault("list", folder, why));
        if (found !== null) sure.add(leaf);
      }),
    );
    return [...sure].sort();
  }

  /** Returns for each folder what a majority has there, or nothing if no majority answers. */
  async #listEach(parts: readonly FolderPart[]): Promise<readonly (readonly Leaves[])[]> {
    const asked = { folders: parts.map(({ folder }) => folder), from: parts.map(({ from = "" }) => from) };
    const heard = await this.#quorum.askMajority({ call: "list", asked });
    if (heard === null) return parts.map(() => []);
    const count = Math.max(1, Math.min(...heard.map(({ told }) => told.listed.length)));
    const first = parts.slice(0, count).map((_, at) => heard.flatMap(({ told }) => told.listed[at] ?? []));
    return count < parts.length ? [...first, ...(await this.#listEach(parts.slice(count)))] : first;
  }

  /** What `get` and `list` show is on the disks of a majority already. */
  async sync(folder: VaultFolder): Promise<void> {
    vaultPath(folder);
  }

  async remove(name: VaultName): Promise<boolean> {
    vaultPath(name);
    const heard = await this.#quorum.askMajority({ call: "remove", asked: { name }, isEnough: isAll });
    if (heard === null) throw this.#fault("remove", name);
    this.#versions.delete(name);
    return heard.some(({ told }) => told.isOk);
  }

  async hint(name: VaultName, bytes: Uint8Array): Promise<void> {
    assert(folderOf(name) === hostsFolder, `a host's status file lies under hosts/, not at ${name}`);
    for (let version = this.#versions.get(name) ?? (await this.#versionOf(name)); ;) {
      version += 1;
      const heard = await this.#quorum.askMajority({ call: "keep", asked: { name, version }, body: bytes });
      if (heard === null) throw this.#fault("write", name);
      const newest = Math.max(...heard.map(({ told }) => told.version));
      this.#versions.set(name, newest);
      // A member that was away had a newer one.
      if (newest === version) return;
      version = newest;
    }
  }

  /** Returns what a majority still has. */
  async space(): Promise<Space> {
    const heard = await this.#quorum.askMajority({ call: "space", asked: {}, isEnough: isAll });
    if (heard === null) throw this.#fault("measure", "its free space");
    // The inodes of a member without bytes help no write, nor do the bytes of one without inodes.
    const roomOf = ({ freeBytes, freeInodes }: Space): number =>
      Math.min(freeBytes / MIN_FREE.freeBytes, freeInodes / MIN_FREE.freeInodes);
    const best = heard
      .map(({ told }) => told)
      .toSorted((one, other) => roomOf(other) - roomOf(one))
      .filter((space, rank) => rank < MAJORITY || roomOf(space) >= 1);
    const least = (key: keyof Space): number =>
      best.map((space) => space[key]).toSorted((one, other) => other - one)[MAJORITY - 1] ?? 0;
    return { freeBytes: least("freeBytes"), freeInodes: least("freeInodes") };
  }

  watch(folder: VaultFolder, changed: () => void): Cancel {
    vaultPath(folder);
    const stops = this.#quorum.members.map((member) => member.watch(folder, changed));
    return () => {
      for (const stop of stops) stop();
    };
  }

  async sweepTemporary(olderThanMs: number): Promise<number> {
    const heard = await this.#quorum.askMajority({ call: "sweep", asked: { olderThanMs }, isEnough: isAll });
    return Math.max(0, ...(heard ?? []).map(({ told }) => told.count));
  }

  close(): void {
    this.#quorum.close();
  }

  // --- Registers ----------------------------------------------------------------------------------------------------

  /**
   * Returns the decided value, or `null` if none was decided when the call began. Changes nothing if that is clear.
   * @throws the result of `fault` if it stays unknown
   */
  async #find(name: string, fault: (why?: string) => HotspareError): Promise<Value | null> {
    const [near] = await this.#quorum.ask({ call: "read", asked: { name } }, this.#quorum.members.slice(0, 1));
    if (near?.told.isDecided === true) return valueOf(near);
    for (let reads = 1; reads <= PATIENT_READS; reads += 1) {
      if (reads > 1) await sleep(this.#clock, PATIENCE_MS / PATIENT_READS);
      const heard = await this.#quorum.askMajority({
        call: "read",
        asked: { name },
        isEnough: (all) => verdictOf(all) !== "open",
      });
      if (heard === null) throw fault();
      const verdict = verdictOf(heard);
      // Its writer died before the members heard it. They would name it as open in each listing, and each reader would ask again.
      if (verdict !== null && verdict !== "open") this.#tellDecided(name, verdict.value);
      if (verdict !== "open") return verdict;
    }
    const attempt: Attempt = { mayCount: false, full: null };
    const found = await this.#settle(name, null, attempt);
    if (found !== "unknown") return found;
    throw fault(attempt.full === null ? undefined : `an unfinished write there needs room (${attempt.full})`);
  }

  /** Both phases, again and again with higher ballots. Proposes `own` if nothing is found; `null`: then nothing. */
  async #settle(name: string, own: Value | null, attempt: Attempt): Promise<Value | "unknown" | null> {
    const endMs = this.#clock.monotonicMs() + DEADLINE_MS;
    for (let round = 1; this.#clock.monotonicMs() < endMs && !this.#quorum.isClosed; round += 1) {
      const ballot = makeBallot(round, this.#random.bytes(8).toString("hex"));
      const heard = await this.#quorum.ask({ call: "promise", asked: { name, ballot }, isEnough: isClear });
      const decided = heard.find(({ told }) => told.isDecided);
      if (decided !== undefined) return valueOf(decided);
      round = Math.max(round, ...heard.map(({ told }) => roundOf(told.promised)));
      const promised = heard.filter(({ told }) => told.isOk);
      const choice = choose(promised.map(({ told }) => told.accepted));
      if (promised.length >= MAJORITY && choice.type !== "wait") {
        const found = promised.find(({ told }) => choice.type === "adopt" && told.accepted?.value === choice.value);
        const proposed = found === undefined ? own : valueOf(found);
        if (proposed === null) return null;
        const isOwn = proposed.value === own?.value;
        const tried = isOwn || own === null ? attempt : { mayCount: false, full: null };
        if (await this.#accept(name, ballot, proposed, tried)) return proposed;
        if (attempt.full !== null && (own === null || (isOwn && !attempt.mayCount))) return "unknown";
      }
      await sleep(this.#clock, ((this.#random.bytes(1)[0] ?? 0) * DUEL_MS) / 256);
    }
    return "unknown";
  }

  /** Phase 2. Returns whether a majority has the value on its disks. The members then hear that it is decided. */
  async #accept(name: string, ballot: Ballot, { value, size, bytes }: Value, attempt: Attempt): Promise<boolean> {
    const asked = { name, ballot, value, size };
    const isAccepted = ({ told }: Heard<"accept">): boolean => told.isOk;
    const isDone = (all: readonly Heard<"accept">[]): boolean => all.filter(isAccepted).length >= MAJORITY;
    const refusals: Refused[] = [];
    const heard = await this.#quorum.ask(
      { call: "accept", asked, body: bytes, isEnough: isDone },
      this.#quorum.members,
      refusals,
    );
    if (heard.some(isAccepted) || heard.length + refusals.length < MEMBERS) attempt.mayCount = true;
    attempt.full = fullReason(refusals);
    if (!isDone(heard)) return false;
    this.#tellDecided(name, value);
    return true;
  }

  /** Nobody waits for it: what is decided stays so. */
  #tellDecided(name: string, value: string): void {
    void this.#quorum.ask({ call: "decide", asked: { name, value } });
  }

  // --- Values -------------------------------------------------------------------------------------------------------

  /** Sends a large value to the members, before any of them votes for it. @throws if no majority has it */
  async #prepare(name: string, content: Content | Pieces, isSole: boolean): Promise<Value> {
    // The same record must be the same value when it is put again. All other values are unique, like their calls.
    const value =
      isSole && content instanceof Uint8Array
        ? createHash("sha256").update(content).digest("hex")
        : this.#random.bytes(16).toString("hex");
    let size = 0;
    for await (const part of contentParts(content)) {
      if (part.isLast && part.index === 0) return { value, size: part.bytes.length, bytes: Buffer.from(part.bytes) };
      size += part.bytes.length;
      if (!(await this.#sendPart(value, part))) throw this.#fault("write", name);
    }
    return { value, size, bytes: NO_BYTES };
  }

  async #sendPart(value: string, { index, isLast, bytes }: ContentPart): Promise<boolean> {
    const refusals: Refused[] = [];
    const question: Question<"writePart"> = {
      call: "writePart",
      asked: { value, index, isLast },
      body: bytes,
      isEnough: isAll,
    };
    const heard = await this.#quorum.ask(question, this.#quorum.members, refusals);
    const full = fullReason(refusals);
    if (full !== null) throw new HotspareError("HS_VAULT_FULL", { reason: full });
    return heard.filter(({ told }) => told.isOk).length >= MAJORITY;
  }

  async #part(name: string, value: string, index: number): Promise<Buffer> {
    for (const member of this.#quorum.members) {
      const [heard] = await this.#quorum.ask({ call: "readPart", asked: { value, index } }, [member]);
      if (heard?.told.isOk === true) return heard.body;
    }
    throw this.#fault("read", name, "no member that answers has this part of it");
  }

  async #newest(name: string): Promise<Buffer | null> {
    const heard = await this.#quorum.askMajority({ call: "kept", asked: { name } });
    if (heard === null) throw this.#fault("read", name);
    const newest = heard.toSorted((one, other) => other.told.version - one.told.version)[0];
    return newest === undefined || newest.told.version === 0 ? null : newest.body;
  }

  async #versionOf(name: string): Promise<number> {
    const heard = await this.#quorum.askMajority({ call: "kept", asked: { name } });
    return Math.max(0, ...(heard ?? []).map(({ told }) => told.version));
  }

  #fault(action: string, name: string, why?: string): HotspareError {
    return new HotspareError("HS_VAULT_IO", { action, name, reason: why ?? this.#quorum.problem });
  }
}

/** Whether the promises show what to propose. */
function isClear(heard: readonly Heard<"promise">[]): boolean {
  if (heard.some(({ told }) => told.isDecided)) return true;
  const promised = heard.filter(({ told }) => told.isOk);
  return promised.length >= MAJORITY && choose(promised.map(({ told }) => told.accepted)).type !== "wait";
}

/** What these answers show of a name; `open`: a value may or may not be decided. */
function verdictOf(heard: readonly Heard<"read">[]): Value | "open" | null {
  const votes = heard.map(({ told }) => told.accepted);
  const sure = heard.find(({ told }) => told.isDecided);
  const value = sure?.told.accepted?.value ?? decidedValue(votes);
  const found = heard.find(({ told }) => told.accepted?.value === value);
  if (value !== null && found !== undefined) return valueOf(found);
  return votes.filter((vote) => vote === null).length >= MAJORITY ? null : "open";
}

const valueOf = ({ told, body }: { readonly told: ToldVote; readonly body: Buffer }): Value => ({
  value: told.accepted?.value ?? "",
  size: told.size,
  bytes: body,
});

/** Returns bytes that share no memory, because the vault's thread transfers them. */
function cut(bytes: Buffer | null, offset: number, maxBytes: number): Buffer | null {
  if (bytes === null) return null;
  const wanted = bytes.subarray(offset, Math.min(bytes.length, offset + maxBytes));
  const own = Buffer.allocUnsafeSlow(wanted.length);
  wanted.copy(own);
  return own;
}
