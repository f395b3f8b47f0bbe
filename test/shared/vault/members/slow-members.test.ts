/** Members on overloaded machines: a vault gives them no more work than it must, and takes their answers when they come. */
import { once } from "node:events";
import { createServer } from "node:net";
import { expect, onTestFinished, test } from "vitest";
import { systemClock } from "../../../../shared/system-clock.ts";
import type { PoolId } from "../../../../shared/ids.ts";
import { slot } from "../../../../shared/position.ts";
import { systemRandom } from "../../../../shared/random.ts";
import { recordFolder, recordName } from "../../../../shared/vault/layout.ts";
import type { MemberCall } from "../../../../shared/vault/members/member-calls.ts";
import type { MemberLink } from "../../../../shared/vault/members/member-link.ts";
import { MembersVault } from "../../../../shared/vault/members/members-vault.ts";
import { connectMembers } from "../../../../shared/vault/members/open-members.ts";
import { makeBallot } from "../../../../shared/vault/members/register.ts";
import { MIN_FREE } from "../../../../shared/vault/vault.ts";
import { HandClock } from "../../../host/replica/hand-clock.ts";
import { until } from "../../../until.ts";
import { LocalMembers } from "./local-members.ts";

const RECORD = recordName("main" as PoolId, slot(1));
const BYTES = Buffer.from("a record");

interface Observed {
  readonly calls: MemberCall[];
  /** The vault gets no answer of this member before. */
  readonly answer: () => void;
}

function holdAnswers(link: MemberLink): Observed {
  const { promise, resolve } = Promise.withResolvers<void>();
  const calls: MemberCall[] = [];
  const ask = link.ask.bind(link);
  link.ask = (call, asked, options) => {
    calls.push(call);
    return ask(call, asked, options).finally(() => promise);
  };
  return { calls, answer: resolve };
}

async function slowMembers({ away = 0 } = {}) {
  const members = await LocalMembers.start();
  onTestFinished(() => members.close());
  for (const id of members.ids.slice(0, away)) await members.stop(id);
  const links = members.connect();
  await Promise.all(links.map(({ tried }) => tried));
  const clock = new HandClock();
  const vault = new MembersVault({ members: links, clock, random: systemRandom });
  const held = links.map(holdAnswers) as [Observed, Observed, Observed];
  const pass = async (ms: number): Promise<void> => {
    for (let passed = 0; passed < ms; passed += 10) await clock.pass(10);
  };
  return { members, links, vault, held, pass };
}

test.each([0, 1])(
  "a vault asks once, and waits for members that need three seconds, while %i is away",
  async (away) => {
    const { vault, held, pass } = await slowMembers({ away });
    const put = vault.put(RECORD, BYTES, { isSole: true });
    await pass(1500);
    const space = vault.space();
    await pass(1500);
    expect(held[2].calls).toEqual(["accept", "space"]);
    for (const { answer } of held) answer();
    expect(await put).toEqual({ type: "created" });
    expect((await space).freeBytes).toBeGreaterThan(0);
  },
);

test("a new vault writes through two members while its first connection to the third still hangs", async () => {
  const members = await LocalMembers.start();
  onTestFinished(() => members.close());
  await members.stop(members.ids[2]!);
  const silent = createServer((socket) => socket.on("error", () => undefined).resume());
  await once(silent.listen(members.place.members[2]!.address), "listening");
  onTestFinished(() => void silent.close());
  // On this clock no attempt to connect runs out.
  const links = connectMembers(members.place, { clock: new HandClock(), random: systemRandom });
  const vault = new MembersVault({ members: links, clock: systemClock, random: systemRandom });
  onTestFinished(() => vault.close());
  expect(await vault.put(RECORD, BYTES, { isSole: true })).toEqual({ type: "created" });
});

test("a vault that waits for a silent member asks another one as soon as that is back", async () => {
  const { members, links, vault, held, pass } = await slowMembers({ away: 1 });
  const [returning, well] = held;
  for (const { answer } of [returning, well]) answer();
  const space = vault.space();
  await pass(1500);
  await members.begin(members.ids[0]!);
  await until(() => links[0]?.welcome !== null);
  await pass(200);
  expect(returning.calls).toEqual(["space"]);
  expect((await space).freeBytes).toBeGreaterThan(0);
});

test("a vault asks slow members once while the disk of the third is full", async () => {
  const { links, vault, held, pass } = await slowMembers();
  links[0]!.ask = async () => ({ answer: { refused: "full", reason: "its disk is full" }, body: Buffer.alloc(0) });
  const put = vault.put(RECORD, BYTES, { isSole: true });
  await pass(3000);
  expect(held[2].calls).toEqual(["accept"]);
  for (const { answer } of held) answer();
  expect(await put).toEqual({ type: "created" });
});

test("a reader that must finish a write names the two full disks, and does not blame the network", async () => {
  const members = await LocalMembers.start();
  onTestFinished(() => members.close());
  const links = members.connect();
  await Promise.all(links.map(({ tried }) => tried));
  // Only the third member has room for the value, and the first one is too slow to say that it has none.
  const unfinished = {
    name: RECORD,
    ballot: makeBallot(1, "0".repeat(16)),
    value: "ab".repeat(16),
    size: BYTES.length,
  };
  await links[2]!.ask("accept", unfinished, { configuration: 1, body: BYTES });
  for (const link of links.slice(0, 2)) {
    const ask = link.ask.bind(link);
    link.ask = async (call, asked, options) => {
      if (call === "accept") return { answer: { refused: "full", reason: "its disk is full" }, body: Buffer.alloc(0) };
      return link === links[0] ? null : await ask(call, asked, options);
    };
  }
  const vault = new MembersVault({ members: links, clock: systemClock, random: systemRandom });
  await expect(vault.list(recordFolder("main" as PoolId, slot(1)))).rejects.toThrow(
    "an unfinished write there needs room (m-1: its disk is full; m-2: its disk is full)",
  );
});

test("a vault gives a call up if no member ever answers", async () => {
  const { vault, pass } = await slowMembers();
  const failed = vault.space().catch((error: unknown) => error);
  await pass(21_000);
  expect(await failed).toMatchObject({ code: "HS_VAULT_IO" });
});

test.each([
  { pools: 6, records: 1, messages: 1 },
  { pools: 4, records: 600, messages: 2 },
])("a vault lists $pools journals of $records records in $messages messages", async ({ pools, records, messages }) => {
  const { vault, held } = await slowMembers();
  for (const { answer } of held) answer();
  const ids = Array.from({ length: pools }, (_, at) => `pool-${at}` as PoolId);
  const names = ids.map((id, more) => Array.from({ length: records + more }, (_, at) => recordName(id, slot(at))));
  await Promise.all(names.flat().map((name) => vault.put(name, BYTES, { isSole: true })));

  const folders = ids.map((id) => recordFolder(id, slot(0)));
  const listed = folders.map(async (folder) => (await vault.list(folder)).map((leaf) => `${folder}/${leaf}`));
  expect(await Promise.all(listed)).toEqual(names);
  expect(held[0].calls.filter((call) => call === "list")).toHaveLength(messages);
});

const [ROOMY, NO_BYTES, NO_INODES] = [
  { freeBytes: 2 ** 32, freeInodes: 200_000 },
  { freeBytes: 0, freeInodes: 100_000 },
  { freeBytes: 2 ** 31, freeInodes: 0 },
];

test.each([
  ["one lacks bytes and another inodes", [NO_BYTES, NO_INODES, ROOMY], false],
  ["only one lacks bytes", [NO_BYTES, ROOMY, ROOMY], true],
  ["only one lacks inodes", [ROOMY, NO_INODES, ROOMY], true],
])("a vault has room only if two members have it, when %s", async (_, spaces, hasRoom) => {
  const { vault, links, held } = await slowMembers({ away: 0 });
  for (const { answer } of held) answer();
  for (const [at, link] of links.entries()) {
    const ask = link.ask.bind(link);
    link.ask = async (call, asked, options) => {
      const heard = await ask(call, asked, options);
      return heard && { ...heard, answer: { ...heard.answer, ...spaces[at] } };
    };
  }
  const { freeBytes, freeInodes } = await vault.space();
  expect(freeBytes >= MIN_FREE.freeBytes && freeInodes >= MIN_FREE.freeInodes).toBe(hasRoom);
});
