/**
 * Gives the vote of a lost disk to a new one, while the cluster serves. It can be repeated after an interruption: each
 * step then finds what it has done before.
 *
 * Both other members must live, and vote. They end the present configuration together, so that no majority can count the lost disk
 * any more. Then the new disk copies from both what may have been decided with it.
 */
import { sleep, type Clock } from "../../clock.ts";
import { HotspareError } from "../../errors.ts";
import type { NodeId } from "../../ids.ts";
import { memberConfigurationName } from "../layout.ts";
import type { Vault } from "../vault.ts";
import {
  readConfiguration,
  type Asked,
  type Configuration,
  type MemberCall,
  type MemberDisk,
  type Told,
} from "./member-calls.ts";
import type { MemberAccess } from "./member-link.ts";
import { presentConfiguration } from "./member-states.ts";
import { MIN_FREE_BYTES } from "./reserve.ts";
import { PART_BYTES } from "./value-files.ts";

export interface ReplaceOptions {
  readonly members: readonly MemberAccess[];
  /** The member with the new disk. */
  readonly member: NodeId;
  /** The vault on these members. */
  readonly vault: Vault;
  readonly clock: Clock;
  readonly onStep: (text: string) => void;
}

const POLL_MS = 50;
const REPORT_MS = 10_000;
const WHOLE = { offset: 0, maxBytes: 65_536 };

/** @throws {HotspareError} HS_VAULT_IO if a member is missing, HS_VAULT_UNSUITABLE if the disk is neither new nor the present one. */
export async function replaceMember({ members, member, vault, clock, onStep }: ReplaceOptions): Promise<Configuration> {
  await Promise.all(members.map(({ tried }) => tried));
  const fresh = members.find((each) => each.member === member);
  const others = members.filter((each) => each !== fresh);
  if (fresh === undefined) throw unsuitable(`${member} keeps no part of the vault`);
  const present = presentConfiguration(members);
  if (present === undefined) throw unsuitable("its members are new. Run `hotspare init`");
  const disk = fresh.welcome?.disk;
  if (disk === undefined) throw silent(fresh);
  if (fresh.welcome?.configuration?.disks.some((entry) => entry.disk === disk) === true) {
    if (present.disks.some((entry) => entry.disk === disk)) {
      if (fresh.welcome.isBehind === true)
        throw unsuitable(
          `the disk of ${member} was put back. It votes again by itself when it has copied from both others`,
        );
      onStep(`${member} votes already`);
      return present;
    }
    throw unsuitable(`${member} still has a disk that was replaced. Empty its folder, and start it again`);
  }

  const kept = others.map((other) => voting(other, present));

  onStep(`${member} copies the vault`);
  const end = (configuration: Configuration): Promise<readonly Told<"close">[]> =>
    Promise.all(others.map((other) => must(other, "close", { configuration })));
  // Most of the copying is done before anything changes. An interrupted replacement may have ended a configuration at one
  // of the others only.
  let next = present;
  let closed = await end(next);
  await copied(fresh, others, closed, { clock, onStep });
  while (!next.disks.some((entry) => entry.disk === disk)) {
    next = await nextConfiguration(vault, next, kept, { member, disk });
    closed = await end(next);
  }
  await admit(fresh, others, { closed, configuration: next }, { clock, onStep });
  onStep(`${member} votes`);
  return next;
}

/**
 * Gives a disk that was put back what the others know, and its vote. They may be behind, too, as after snapshots of all
 * machines.
 * @throws {HotspareError} HS_VAULT_IO if a member is missing, HS_VAULT_UNSUITABLE if another one has lost its disk
 */
export async function catchUp(behind: MemberAccess, others: readonly MemberAccess[], options: Waiting): Promise<void> {
  const configuration = presentConfiguration([behind, ...others]);
  if (configuration === undefined) throw silent(behind);
  for (const member of [behind, ...others]) namedIn(configuration, member);
  const fresh = others.find(({ welcome }) => welcome?.configuration === null);
  if (fresh !== undefined) throw unsuitable(`${fresh.member} has a new disk`);
  const closed = await Promise.all(others.map((other) => must(other, "close", { configuration })));
  await admit(behind, others, { closed, configuration }, options);
}

type Waiting = Pick<ReplaceOptions, "clock" | "onStep">;

async function admit(
  fresh: MemberAccess,
  others: readonly MemberAccess[],
  { closed, configuration }: { readonly closed: readonly Told<"close">[]; readonly configuration: Configuration },
  options: Waiting,
): Promise<void> {
  await copied(fresh, others, closed, options);
  await installOpen(fresh, others, new Set(closed.flatMap(({ open }) => open)));
  await must(fresh, "admit", { configuration });
}

/**
 * Returns the configuration after the present one. It is a name that is created once, so an earlier replacement, whose
 * disk was lost before it voted, may have chosen another one.
 */
async function nextConfiguration(
  vault: Vault,
  { number, disks }: Configuration,
  kept: readonly string[],
  fresh: MemberDisk,
): Promise<Configuration> {
  if (!kept.every((disk) => disks.some((entry) => entry.disk === disk)))
    throw unsuitable("another disk was replaced at the same time. Run the command again");
  // By its disk, because the lost one may have belonged to another member.
  const wanted = { number: number + 1, disks: disks.map((entry) => (kept.includes(entry.disk) ? entry : fresh)) };
  const name = memberConfigurationName(wanted.number);
  const result = await vault.put(name, Buffer.from(JSON.stringify(wanted)));
  if ("error" in result) throw result.error;
  return readConfiguration(JSON.parse(String(await vault.get(name, WHOLE))));
}

/** Waits until the new disk has copied from both others what was decided up to those numbers. */
async function copied(
  fresh: MemberAccess,
  others: readonly MemberAccess[],
  closed: readonly Told<"close">[],
  { clock, onStep }: Waiting,
): Promise<void> {
  for (const [index, other] of others.entries()) {
    const disk = other.welcome?.disk;
    if (disk === undefined) throw silent(other);
    const last = closed[index]?.last ?? 0;
    let reported = { after: -1, atMs: clock.monotonicMs() };
    for (;;) {
      const { after } = await must(fresh, "following", { disk });
      if (after >= last) break;
      if (clock.monotonicMs() - reported.atMs >= REPORT_MS) {
        const isHeld = after === reported.after;
        onStep(
          `${fresh.member} has copied ${after} of ${last} names from ${other.member}${isHeld ? await holdUp(fresh) : ""}`,
        );
        reported = { after, atMs: clock.monotonicMs() };
      }
      await sleep(clock, POLL_MS);
    }
  }
}

async function holdUp(fresh: MemberAccess): Promise<string> {
  const { freeBytes } = await must(fresh, "space", {});
  return freeBytes < MIN_FREE_BYTES
    ? ", and waits for room on its disk"
    : ", and gets no more: check that it reaches that member";
}

/** Returns the disk of a member that votes. Two that do not vote cannot tell what was decided. */
function voting(other: MemberAccess, present: Configuration): string {
  if (other.welcome?.isBehind === true)
    throw unsuitable(`the disk of ${other.member} was put back to an earlier state, and both other members must vote`);
  return namedIn(present, other);
}

function namedIn({ disks }: Configuration, other: MemberAccess): string {
  if (other.welcome === null) throw silent(other);
  const { disk } = other.welcome;
  if (disks.some((entry) => entry.disk === disk)) return disk;
  const reason = `${other.member} does not vote either, and both other members must. Bring back a disk that voted`;
  throw unsuitable(reason);
}

/** Gives the new disk, for each open name, the vote of the higher ballot. */
async function installOpen(
  fresh: MemberAccess,
  others: readonly MemberAccess[],
  names: ReadonlySet<string>,
): Promise<void> {
  for (const name of names) {
    const heard = await Promise.all(others.map((other) => ask(other, "read", { name })));
    const votes = heard.flatMap(({ answer, body }) =>
      answer.accepted === null ? [] : [{ ...answer.accepted, size: answer.size, body }],
    );
    const [best, other] = votes.toSorted((one, next) => (one.ballot < next.ballot ? 1 : -1));
    if (best === undefined) continue;
    if (other !== undefined && other.ballot === best.ballot && other.value !== best.value)
      throw unsuitable(`a machine was copied while it served, so that only the lost disk knew what ${name} contains`);
    const { body, ...vote } = best;
    if (body.length !== vote.size) await sendParts(fresh, others, vote);
    await must(fresh, "install", { name, ...vote }, body);
  }
}

async function sendParts(
  fresh: MemberAccess,
  others: readonly MemberAccess[],
  { value, size }: { readonly value: string; readonly size: number },
): Promise<void> {
  const last = Math.ceil(size / PART_BYTES) - 1;
  for (let index = 0; index <= last; index += 1) {
    const parts = await Promise.all(others.map((other) => ask(other, "readPart", { value, index })));
    const found = parts.find(({ answer }) => answer.isOk);
    // Nobody can have counted a value that no living member has whole.
    if (found === undefined) return;
    await must(fresh, "writePart", { value, index, isLast: index === last }, found.body);
  }
}

const must = async <Call extends MemberCall>(
  member: MemberAccess,
  call: Call,
  asked: Asked<Call>,
  body?: Uint8Array,
): Promise<Told<Call>> => (await ask(member, call, asked, body)).answer;

/** @throws {HotspareError} HS_VAULT_IO without an answer */
async function ask<Call extends MemberCall>(
  member: MemberAccess,
  call: Call,
  asked: Asked<Call>,
  body?: Uint8Array,
): Promise<{ readonly answer: Told<Call>; readonly body: Buffer }> {
  const heard = await member.ask(call, asked, { configuration: null, body });
  if (heard === null) throw silent(member);
  const { answer } = heard;
  if (typeof answer === "object" && "refused" in answer)
    throw failed(member, answer.refused === "configuration" ? "it has another configuration" : answer.reason);
  return { answer, body: heard.body };
}

const silent = (member: MemberAccess): HotspareError => failed(member, member.problem ?? "it does not answer");
const failed = ({ member }: MemberAccess, reason: string): HotspareError =>
  new HotspareError("HS_VAULT_IO", { action: "use", name: `the member ${member}`, reason });
const unsuitable = (reason: string): HotspareError =>
  new HotspareError("HS_VAULT_UNSUITABLE", { directory: "the members", reason });
