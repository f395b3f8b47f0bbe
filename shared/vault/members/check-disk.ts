/**
 * Keeps a member from voting with a disk that somebody has put back to an earlier state, as from a snapshot. Each member notes
 * up to which decision it has followed the other disks, so it can tell a disk that it had more.
 *
 * A majority needs a second member, so waiting for one costs nothing. But that one knows nothing if it has been away since
 * before the snapshot.
 */
import { rest, type Clock } from "../../clock.ts";
import { isHotspareError, reasonOf } from "../../errors.ts";
import type { NodeId } from "../../ids.ts";
import type { Log } from "../../log.ts";
import type { MemberAccess } from "./member-link.ts";
import { distrustIn } from "./member-states.ts";
import type { Member } from "./member.ts";
import { catchUp } from "./replace-member.ts";

export interface CheckOptions {
  readonly id: NodeId;
  readonly member: Member;
  /** To all three members. */
  readonly links: readonly MemberAccess[];
  readonly clock: Clock;
  readonly log: Log;
  readonly signal: AbortSignal;
  readonly onBehind: () => void;
}

/** Also the time in which both other members connect, if they run. */
const ASK_MS = 50;
const AGAIN_MS = 250;

/** Returns when the member knows whether its disk is behind, or with the signal. @throws a system error of the disk */
export async function checkDisk({ id, member, links, clock, signal, onBehind }: CheckOptions): Promise<void> {
  const others = links.filter((link) => link.member !== id);
  while (member.isUnchecked) {
    await rest(clock, ASK_MS, signal).catch(() => undefined);
    const known = (await Promise.all(others.map((other) => followedBy(other, member.disk)))).flat();
    if (signal.aborted) return;
    member.compare(Math.max(0, ...known));
    // A member with another certificate or secret runs, but will never tell. Hosts may still reach both.
    member.isUnchecked = known.length === 0 && others.every(({ problem }) => distrustIn(problem) === null);
  }
  if (member.isBehind) onBehind();
}

/** Returns nothing if the other member does not answer, or has a new disk. */
async function followedBy(other: MemberAccess, disk: string): Promise<readonly number[]> {
  if (other.welcome?.configuration === null) return [];
  const heard = await other.ask("following", { disk }, { configuration: null });
  return heard === null || "refused" in heard.answer ? [] : [heard.answer.after];
}

/** Returns when the member is not behind, or with the signal. The caller follows the other members meanwhile. */
export async function regainVote({ id, member, links, clock, log, signal }: CheckOptions): Promise<void> {
  const own = links.find((link) => link.member === id);
  if (own === undefined || !member.isBehind) return;
  log.error(
    { disk: member.disk },
    "this disk was put back to an earlier state, so it votes only after it has copied from both other members",
  );
  const others = links.filter((link) => link !== own);
  let told = "";
  const onStep = (reason: string): void => {
    if (reason !== told) log.warn({ reason }, "the vault's member does not vote yet");
    told = reason;
  };
  while (member.isBehind && !signal.aborted)
    try {
      await catchUp(own, others, { clock, onStep });
      log.info({ disk: member.disk }, "the vault's member has caught up, and votes again");
    } catch (error) {
      if (!isHotspareError(error)) throw error;
      if (!signal.aborted) onStep(reasonOf(error));
      await rest(clock, AGAIN_MS, signal).catch(() => undefined);
    }
}
