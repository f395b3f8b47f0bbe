/** A member whose machine was started from a snapshot. */
import { cpSync, renameSync, rmSync } from "node:fs";
import { join } from "node:path";
import { afterEach, beforeEach, expect, test } from "vitest";
import type { NodeId } from "../../../../shared/ids.ts";
import { systemClock } from "../../../../shared/system-clock.ts";
import type { MemberLink } from "../../../../shared/vault/members/member-link.ts";
import { membersRemark, memberStates } from "../../../../shared/vault/members/member-states.ts";
import { FAST } from "../../../../shared/vault/members/register.ts";
import { replaceMember } from "../../../../shared/vault/members/replace-member.ts";
import type { VaultName } from "../../../../shared/vault/layout.ts";
import { until } from "../../../until.ts";
import { LocalMembers } from "./local-members.ts";

const [A, B, C] = ["m-1", "m-2", "m-3"] as [NodeId, NodeId, NodeId];
const ANY = { configuration: null };
const WHOLE = { offset: 0, maxBytes: 100 };

let members: LocalMembers;
let links: readonly MemberLink[];
beforeEach(async () => {
  members = await LocalMembers.start();
  links = members.connect();
});
afterEach(() => members.close());

const linkTo = (id: NodeId): MemberLink => links.find(({ member }) => member === id)!;
const states = (): readonly string[] => memberStates(links).map(({ state }) => state);
const untilStates = (...wanted: readonly string[]) => until(() => String(states()) === String(wanted));
const nameOf = (leaf: string): VaultName => `pools/main/${leaf}` as VaultName;

async function write(leaf: string): Promise<void> {
  expect(await members.open().put(nameOf(leaf), Buffer.from(leaf))).toMatchObject({ type: "created" });
}

/** Returns the refusal of a question that counts for a majority; `null`: the member votes. */
async function refusalOf(id: NodeId): Promise<unknown> {
  await until(() => linkTo(id).welcome !== null);
  const configuration = linkTo(id).welcome?.configuration?.number ?? null;
  const heard = await linkTo(id).ask("read", { name: nameOf("any") }, { configuration });
  return heard === null ? "no answer" : "reason" in heard.answer ? heard.answer.reason : null;
}

const untilVotes = (id: NodeId) => until(async () => (await refusalOf(id)) === null);

async function snapshot(id: NodeId): Promise<void> {
  await members.stop(id);
  cpSync(join(members.folder, id), join(members.folder, `${id}.snapshot`), { recursive: true });
  await members.begin(id);
  await untilVotes(id);
}

function putBack(id: NodeId): void {
  rmSync(join(members.folder, id), { recursive: true });
  renameSync(join(members.folder, `${id}.snapshot`), join(members.folder, id));
}

/** Waits until a member has the value, and another one has followed it so far. */
async function untilFollowed(id: NodeId, follower: NodeId, leaf: string): Promise<void> {
  await until(async () => {
    const heard = await linkTo(id).ask("decisions", { after: 0 }, ANY);
    const { news = [] } = heard !== null && "news" in heard.answer ? heard.answer : {};
    const number = news.find(({ name }) => name === nameOf(leaf))?.number ?? Infinity;
    const following = await linkTo(follower).ask(
      "following",
      { disk: linkTo(id).welcome?.disk ?? "0".repeat(16) },
      ANY,
    );
    return following !== null && "after" in following.answer && following.answer.after >= number;
  });
}

/** Only A and C have the last write. Then both end, and A gets its snapshot. */
async function forgetLastWrite(): Promise<void> {
  await snapshot(A);
  await write("seen");
  await untilFollowed(A, B, "seen");
  await members.stop(B);
  await write("last");
  await members.stop(C);
  await members.stop(A);
  putBack(A);
}

const valueAt = async (leaf: string): Promise<string> => String(await members.open().get(nameOf(leaf), WHOLE));

test("a member from a snapshot forms no majority with one that lacks a write, and gets the write from the third", async () => {
  await forgetLastWrite();
  await members.begin(A);
  expect(await refusalOf(A)).toBe("it has reached no other member since its start");
  await members.begin(B);
  await untilStates("behind", "votes", "silent");
  expect(await refusalOf(A)).toBe("its disk was put back to an earlier state");
  expect(membersRemark(memberStates(links))).toMatchObject({
    text: expect.stringMatching(/^1 of 3 .* the disk of m-1 was put back .* Writes wait until two vote$/),
    mend: expect.stringMatching(/^start hotspare member --id m-3; m-1 can vote only after copying/),
  });
  await members.begin(C);
  await untilStates("votes", "votes", "votes");
  await members.stop(C);
  expect(await valueAt("last")).toBe("last");
  await write("later");
});

test("a member from a snapshot does not regain its vote by a restart", async () => {
  await forgetLastWrite();
  for (const id of [A, B]) await members.begin(id);
  await untilStates("behind", "votes", "silent");
  await untilFollowed(B, A, "seen");
  await members.stop(A);
  await untilStates("silent", "votes", "silent");
  await members.begin(A);
  expect(await refusalOf(A)).toBe("its disk was put back to an earlier state");
});

test("a member from a snapshot gets a value back that it had accepted, and that nobody knows to be decided", async () => {
  await snapshot(A);
  await write("seen");
  await untilFollowed(A, B, "seen");
  const proposal = { name: nameOf("open"), ballot: FAST, value: "f".repeat(16), size: 4 };
  const configuration = linkTo(A).welcome?.configuration?.number ?? null;
  for (const id of [A, C]) await linkTo(id).ask("accept", proposal, { configuration, body: Buffer.from("open") });
  await members.stop(A);
  putBack(A);
  await members.begin(A);
  await untilVotes(A);
  await members.stop(C);
  expect(await valueAt("open")).toBe("open");
});

test("members whose snapshots are of three different moments vote again by themselves", async () => {
  for (const id of [A, B]) {
    await snapshot(id);
    await write(`after-${id}`);
    await untilFollowed(id, C, `after-${id}`);
  }
  for (const id of [A, B, C]) await members.stop(id);
  for (const id of [A, B]) putBack(id);
  for (const id of [C, A, B]) await members.begin(id);
  for (const id of [A, B, C]) await untilVotes(id);
  await members.stop(C);
  expect([await valueAt("after-m-1"), await valueAt("after-m-2")]).toEqual(["after-m-1", "after-m-2"]);
});

test("a member from a snapshot learns that another disk was replaced since", async () => {
  await snapshot(A);
  await members.loseDisk(B);
  await untilStates("votes", "new", "votes");
  await replaceMember({
    members: links,
    member: B,
    vault: members.open(),
    clock: systemClock,
    onStep: () => undefined,
  });
  await write("seen");
  await untilFollowed(A, B, "seen");
  await members.stop(A);
  putBack(A);
  await members.begin(A);
  await untilVotes(A);
  await members.stop(C);
  await write("later");
});

test("vault replace takes no member from a snapshot for one of the two that know everything", async () => {
  await forgetLastWrite();
  for (const id of [A, B]) await members.begin(id);
  await members.loseDisk(C);
  await untilStates("behind", "votes", "new");
  const options = { members: links, vault: members.open(), clock: systemClock, onStep: () => undefined };
  await expect(replaceMember({ ...options, member: C })).rejects.toThrow("the disk of m-1 was put back");
  await expect(replaceMember({ ...options, member: A })).rejects.toThrow("votes again by itself");
  expect(membersRemark(memberStates(links)).mend).toMatch(/^mount the disk with which m-3 .* two disks are lost"$/);
});

test("a member with its own disk votes after a restart while the third one is away", async () => {
  await write("seen");
  await untilFollowed(A, B, "seen");
  for (const id of [C, A]) await members.stop(id);
  await members.begin(A);
  await write("later");
  expect(members.warnings).toEqual([]);
});

test("a member whose disk has room but few inodes is named as nearly full", async () => {
  const room = { freeBytes: 2 ** 40, freeInodes: 1_000_000 };
  const spaces = new Map(links.map(({ member }, at) => [member, at === 0 ? { ...room, freeInodes: 200 } : room]));
  await until(() => states().every((state) => state === "votes"));
  const { isBad, text } = membersRemark(memberStates(links, spaces));
  expect([isBad, text]).toEqual([
    true,
    expect.stringContaining(": the disk of m-1 is nearly full (200 inodes are free). "),
  ]);
});
