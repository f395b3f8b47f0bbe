/**
 * Copies to a member what the other two have decided while it was away. A decided value needs no vote. A new disk gets
 * everything in this way, before it votes.
 */
import { rest, type Clock } from "../../clock.ts";
import type { Decision } from "./member-calls.ts";
import type { MemberAccess } from "./member-link.ts";
import type { Member } from "./member.ts";
import { isFullDisk } from "./reserve.ts";
import { PART_BYTES } from "./value-files.ts";

export interface FollowOptions {
  readonly member: Member;
  readonly clock: Clock;
  readonly signal: AbortSignal;
  /** Called after a value that this disk had damaged was copied again. Optional. */
  readonly onRepaired?: (name: string) => void;
}

const REST_MS = 1000;
/** A new disk is waited for. */
const NEW_REST_MS = 50;
const ANY = { configuration: null };

/** Ends with the signal. */
export async function followMember(other: MemberAccess, options: FollowOptions): Promise<void> {
  const { member, clock, signal } = options;
  while (!signal.aborted) {
    const hasMore = await copyAll(other, options);
    const restMs = member.configuration === null ? NEW_REST_MS : REST_MS;
    if (!hasMore) await rest(clock, restMs, signal).catch(() => undefined);
  }
}

/** Returns whether the other member has more. A full disk copies nothing, because its last room is for votes. */
async function copyAll(other: MemberAccess, { member, onRepaired }: FollowOptions): Promise<boolean> {
  if (member.isFull) return false;
  try {
    const hasMore = await copyNews(other, member);
    member.inspect();
    await repair(other, member);
    for (const name of [...(await mendParts(other, member)), ...member.takeRepaired()]) onRepaired?.(name);
    return hasMore;
  } catch (error) {
    if (isFullDisk(error)) return false;
    throw error;
  }
}

/** Returns whether the other member has more. */
async function copyNews(other: MemberAccess, member: Member): Promise<boolean> {
  const disk = other.welcome?.disk;
  if (disk === undefined) return false;
  const after = member.followed(disk);
  const heard = await other.ask("decisions", { after }, ANY);
  if (heard === null || "refused" in heard.answer) return false;
  const { last, news } = heard.answer;
  for (const portion of portionsOf(news)) {
    const copied = portion.map(
      async (decision) => member.knows(decision.name) || (await copy(other, member, decision)),
    );
    if ((await Promise.all(copied)).includes(false)) return false;
  }
  const copied = news.at(-1)?.number ?? last;
  if (copied > after) member.follow(disk, copied);
  return news.length > 0;
}

/** One round trip for each value would take long. What is asked together needs little memory. */
function portionsOf(news: readonly Decision[]): readonly (readonly Decision[])[] {
  const portions: Decision[][] = [];
  let bytes = Infinity;
  for (const decision of news) {
    bytes += decision.size;
    if (bytes > PART_BYTES) {
      portions.push([]);
      bytes = decision.size;
    }
    portions.at(-1)?.push(decision);
  }
  return portions;
}

/** Returns `false` if the other member does not have the value any more, or does not answer. */
async function copy(other: MemberAccess, member: Member, decision: Omit<Decision, "number">): Promise<boolean> {
  const { name, accepted, size } = decision;
  // The name may have been removed meanwhile; then there is nothing to copy.
  const heard = await other.ask("read", { name }, ANY);
  if (heard === null) return false;
  if ("refused" in heard.answer) {
    // The third member may lack it, too. One lost value must not keep all later ones from being copied.
    if (heard.answer.refused === "damaged") member.learn(decision, null);
    return heard.answer.refused === "damaged";
  }
  if (heard.answer.accepted?.value !== accepted.value) return true;
  if (heard.body.length !== size && !(await copyParts(other, member, decision))) return false;
  // It may have come from the third member meanwhile.
  if (member.knows(name)) return true;
  member.learn(decision, heard.body);
  return true;
}

async function copyParts(
  other: MemberAccess,
  member: Member,
  { accepted, size }: Omit<Decision, "number">,
): Promise<boolean> {
  const { value } = accepted;
  const last = Math.ceil(size / PART_BYTES) - 1;
  for (let index = 0; index <= last && !member.values.has(value); index += 1) {
    const heard = await other.ask("readPart", { value, index }, ANY);
    if (heard === null || "refused" in heard.answer || !heard.answer.isOk) return false;
    member.values.write({ value, index }, heard.body, index === last);
  }
  return true;
}

/** Replaces values that this disk has damaged. */
async function repair(other: MemberAccess, member: Member): Promise<void> {
  for (const name of member.damaged) {
    const heard = await other.ask("read", { name }, ANY);
    if (heard === null || "refused" in heard.answer || !heard.answer.isDecided) continue;
    const { accepted, size } = heard.answer;
    if (accepted !== null) await copy(other, member, { name, accepted, size });
  }
}

/** Replaces parts of large values that this disk has damaged. Returns the names of their files. */
async function mendParts(other: MemberAccess, { values }: Member): Promise<readonly string[]> {
  const mended: string[] = [];
  for (const part of values.damaged) {
    const heard = await other.ask("readPart", part, ANY);
    if (heard === null || "refused" in heard.answer || !heard.answer.isOk) continue;
    if (values.mend(part, heard.body)) mended.push(`values/${part.value}`);
  }
  return mended;
}
