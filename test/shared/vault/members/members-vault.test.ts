/** A vault on the disks of three members: its contract, and what happens when a member is away or loses its disk. */
import { copyFileSync, readdirSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { afterEach, describe, expect, onTestFinished, test } from "vitest";
import type { NodeId, PoolId } from "../../../../shared/ids.ts";
import { slot } from "../../../../shared/position.ts";
import { recordFolder, recordName, recordsFrom, type VaultName } from "../../../../shared/vault/layout.ts";
import type { Configuration } from "../../../../shared/vault/members/member-calls.ts";
import { FAST } from "../../../../shared/vault/members/register.ts";
import { formVault } from "../../../../shared/vault/members/form-vault.ts";
import { memberStates } from "../../../../shared/vault/members/member-states.ts";
import { connectMembers } from "../../../../shared/vault/members/open-members.ts";
import { replaceMember } from "../../../../shared/vault/members/replace-member.ts";
import type { PutResult } from "../../../../shared/vault/vault.ts";
import { systemRandom } from "../../../../shared/random.ts";
import { systemClock } from "../../../../shared/system-clock.ts";
import { watchSecret } from "../../../../shared/live-config/secret-reloader.ts";
import { textInUse } from "../../../../shared/tls/text-in-use.ts";
import { silentLog } from "../../../../shared/log.ts";
import { KeyRing } from "../../../../shared/signature/key-ring.ts";
import { TlsIdentity } from "../../../../shared/tls/tls-identity.ts";
import { readTlsMaterial } from "../../../../shared/tls/tls-material.ts";
import { watchTls } from "../../../../shared/tls/tls-watch.ts";
import { formatMembersPlace } from "../../../../shared/vault/members-place.ts";
import { ThreadedVault } from "../../../../shared/vault/open/threaded-vault.ts";
import { vaultContract } from "../../../contract/vault-contract.ts";
import { Authority } from "../../../certificates.ts";
import { until } from "../../../until.ts";
import { LocalMembers } from "./local-members.ts";

vaultContract("on the disks of three members", async () => {
  const members = await LocalMembers.start();
  return { vault: members.open(), other: members.open(), close: () => members.close() };
});

describe("a vault on the disks of three members", () => {
  const opened: LocalMembers[] = [];
  const start = async (): Promise<LocalMembers> => {
    const members = await LocalMembers.start();
    opened.push(members);
    return members;
  };
  afterEach(async () => {
    for (const members of opened.splice(0)) await members.close();
  });
  const WHOLE = { offset: 0, maxBytes: 8 * 1024 * 1024 };
  const pool = "main" as PoolId;
  const record = (at: number): VaultName => recordName(pool, slot(at));
  const bytes = (text: string): Buffer => Buffer.from(text);

  test("each member in turn is away, and all values can be read and written", async () => {
    const members = await start();
    const vault = members.open();
    for (const [index, id] of members.ids.entries()) {
      await members.stop(id);
      expect(await vault.put(record(index), bytes(`without ${id}`), { isSole: true })).toEqual({ type: "created" });
      await members.begin(id);
    }
    for (const [index, id] of members.ids.entries())
      expect(await members.open().get(record(index), WHOLE)).toEqual(bytes(`without ${id}`));
    expect(await vault.list(recordFolder(pool, slot(0)))).toHaveLength(3);
  });

  test("members send a standby only the names from its last record on, also beside a listing of the whole folder", async () => {
    const vault = (await start()).open();
    for (const at of [1, 2, 3, 4]) await vault.put(record(at), bytes("x"), { isSole: true });
    const { folder, from } = recordsFrom(pool, slot(3));
    const [last, all] = await Promise.all([vault.list(folder, from), vault.list(folder)]);
    expect([last.map(Number), all.map(Number)]).toEqual([
      [3, 4],
      [1, 2, 3, 4],
    ]);
  });

  test("members learn from the first reader what is decided, if the writer died before it could say so", async () => {
    const members = await start();
    const [near, other] = members.connect();
    for (const link of [near, other]) {
      await link?.tried;
      const asked = { name: record(1), ballot: FAST, value: "ab".repeat(32), size: 2 };
      const { number: configuration = 0 } = link?.welcome?.configuration ?? {};
      const answered = await link?.ask("accept", asked, { configuration, body: bytes("ok") });
      expect(answered?.answer).toMatchObject({ isOk: true, isDecided: false });
    }
    expect(await members.open().get(record(1), WHOLE)).toEqual(bytes("ok"));
    const folder = recordFolder(pool, slot(1));
    await until(async () => {
      const answered = await near?.ask("list", { folders: [folder] }, { configuration: 1, body: undefined });
      return JSON.stringify(answered?.answer).includes('"open":[]');
    });
  });

  test("a member that lost its disk gets a new one, which then replaces another lost member", async () => {
    const members = await start();
    const [first, second, third] = members.ids as [never, never, never];
    const vault = members.open();
    const large = Buffer.alloc(3_000_000, "abc");
    for (let at = 0; at < 400; at += 1) await vault.put(record(at), at === 7 ? large : bytes(`record ${at}`));
    await members.loseDisk(third);
    expect(await vault.put(record(400), bytes("meanwhile"))).toEqual({ type: "created" });
    const steps: string[] = [];
    const replace = (): Promise<Configuration> =>
      replaceMember({
        members: members.connect(),
        member: third,
        vault: members.open(),
        clock: systemClock,
        onStep: (text) => steps.push(text),
      });
    const next = await replace();
    expect(next.number).toBe(2);
    expect(steps.at(-1)).toBe("m-3 votes");
    expect(await replace()).toEqual(next);
    expect(steps.at(-1)).toBe("m-3 votes already");
    await members.stop(first);
    expect((await vault.get(record(7), WHOLE))?.equals(large)).toBe(true);
    for (const at of [0, 399, 400]) expect(await vault.get(record(at), WHOLE)).not.toBeNull();
    expect(await vault.put(record(401), bytes("after"), { isSole: true })).toEqual({ type: "created" });
    expect(await members.open().list(recordFolder(pool, slot(0)))).toHaveLength(402);
    expect(second).toBe("m-2");
  });

  test.each([0, 1])("a new disk gets the vote that only the lost disk and member %i had", async (at) => {
    const members = await start();
    const [knower, lost] = [members.ids[at]!, members.ids[2]!];
    for (const link of members.connect().filter(({ member }) => member === knower || member === lost)) {
      await link.tried;
      const asked = { name: record(1), ballot: FAST, value: "ab".repeat(32), size: 2 };
      const answered = await link.ask("accept", asked, { configuration: 1, body: bytes("ok") });
      expect(answered?.answer).toMatchObject({ isOk: true, isDecided: false });
    }
    await members.loseDisk(lost);
    const replacing = { members: members.connect(), vault: members.open(), clock: systemClock };
    await replaceMember({ ...replacing, member: lost, onStep: () => undefined });
    await members.stop(knower);
    expect(await members.open().get(record(1), WHOLE)).toEqual(bytes("ok"));
  });

  test("a node that stays connected learns which disks vote after each change", async () => {
    const members = await LocalMembers.startNew();
    opened.push(members);
    const links = members.connect();
    const states = (): string =>
      memberStates(links)
        .map(({ state }) => state)
        .join(" ");
    await until(() => states() === "new new new");
    await formVault(members.connect());
    await until(() => states() === "votes votes votes");
    const third = members.ids[2]!;
    await members.loseDisk(third);
    await until(() => states() === "votes votes new");
    const replacing = {
      members: members.connect(),
      vault: members.open(),
      clock: systemClock,
      onStep: () => undefined,
    };
    await replaceMember({ ...replacing, member: third });
    await until(() => states() === "votes votes votes");
  });

  test("another machine takes the place of a member under constant writes, and none of them fails", async () => {
    const members = await start();
    const [first, second, third] = members.ids as [never, never, never];
    await members.open().put(record(0), bytes("before"));
    await members.exchange(third, "m-4" as NodeId);
    const vault = members.open();
    const results: PutResult[] = [];
    const replaced = new AbortController();
    const writing = (async () => {
      while (!replaced.signal.aborted)
        results.push(await vault.put(record(results.length + 1), bytes("x"), { isSole: true }));
    })();
    const replacing = {
      members: members.connect(),
      vault: members.open(),
      clock: systemClock,
      onStep: () => undefined,
    };
    const next = await replaceMember({ ...replacing, member: "m-4" as NodeId });
    replaced.abort();
    await writing;
    expect(next.disks.map(({ member }) => member).toSorted()).toEqual([first, second, "m-4"]);
    expect(results.filter(({ type }) => type !== "created")).toEqual([]);
    await members.stop(first);
    expect(await members.open().get(record(0), WHOLE)).toEqual(bytes("before"));
  });

  test("a new disk gets no vote while another one does not vote, because both may have known a value", async () => {
    const members = await start();
    const [, second, third] = members.ids as [never, never, never];
    await members.loseDisk(second);
    await members.loseDisk(third);
    const replacing = {
      members: members.connect(),
      vault: members.open(),
      clock: systemClock,
      onStep: () => undefined,
    };
    await expect(replaceMember({ ...replacing, member: third })).rejects.toThrow("m-2 does not vote either");
  });

  test("a member finds a damaged value after its start, although nobody reads it, and copies it again", async () => {
    const members = await start();
    const third = members.ids[2]!;
    const vault = members.open();
    const [, , link] = members.connect();
    const has = async (at: number): Promise<boolean> => {
      const heard = await link!.ask("read", { name: record(at) }, { configuration: 1 });
      return heard?.body.toString() === `record ${at} that decays`;
    };
    for (const at of [0, 1]) {
      await vault.put(record(at), bytes(`record ${at} that decays`));
      await until(() => has(at));
      // Makes it durable, and the next entry of the log says so. Otherwise it could be the torn end of the log.
      await link!.ask("decisions", { after: 0 }, { configuration: null });
    }
    await members.stop(third);
    const file = join(members.folder, third, "votes", "1".padStart(16, "0"));
    const log = readFileSync(file, "latin1");
    // The log may have it twice: as it was accepted, and as it was copied from another member.
    writeFileSync(file, log.replaceAll("record 0 that", "\0".repeat(13)), "latin1");
    await members.begin(third);
    await until(() => members.warnings.some((text) => text.startsWith("this disk had damaged a value")));
    await until(() => has(0));
  });

  test.each([
    ["a damaged part", (whole: Buffer) => Buffer.from(whole).fill(0, 1_200_000, 1_200_010)],
    ["the emptied file", () => Buffer.alloc(0)],
  ])("a member finds %s of a large value after its start, and copies it again", async (_, damage) => {
    const members = await start();
    const third = members.ids[2]!;
    await members.open().put(record(0), Buffer.alloc(1_500_000, "large"));
    const folder = join(members.folder, third, "values");
    await until(() => readdirSync(folder).some((name) => !name.includes(".")));
    await members.stop(third);
    const file = join(folder, readdirSync(folder)[0]!);
    const whole = readFileSync(file);
    writeFileSync(file, damage(whole));
    await members.begin(third);
    await until(() => members.warnings.some((text) => text.startsWith("this disk had damaged a value")));
    expect(readFileSync(file).equals(whole)).toBe(true);
  });

  test("a member that finds its votes damaged says so to those who connect", async () => {
    const members = await start();
    const third = members.ids[2]!;
    const writer = members.open();
    for (const at of [0, 1, 2]) await writer.put(record(at), Buffer.from("a record"));
    await members.stop(third);
    const log = join(members.folder, third, "votes", "0000000000000001");
    writeFileSync(log, readFileSync(log).fill(1, 0, 16));
    await members.begin(third);
    const links = connectMembers(members.place, { clock: systemClock, random: systemRandom });
    onTestFinished(() => links.forEach((link) => link.close()));
    await until(() => memberStates(links).some(({ id, wasDamaged }) => id === third && wasDamaged));
  });

  describe("one disk has damaged a value that the second member never had", () => {
    const damaged = async (): Promise<LocalMembers> => {
      const members = await start();
      const [first, second, third] = members.ids as [never, never, never];
      await members.stop(second);
      const [, , link] = members.connect();
      for (const at of [0, 1]) {
        await members.open().put(record(at), bytes(`record ${at} that decays`));
        await until(async () => {
          const heard = await link!.ask("decisions", { after: 0 }, { configuration: null });
          return JSON.stringify(heard?.answer ?? "").includes(record(at));
        });
      }
      for (const id of [first, third]) await members.stop(id);
      const file = join(members.folder, third, "votes", "1".padStart(16, "0"));
      writeFileSync(file, readFileSync(file, "latin1").replaceAll("record 0 that", "\0".repeat(13)), "latin1");
      for (const id of [second, third]) await members.begin(id);
      return members;
    };

    test("the new disk of the first member still gets its vote, and calls the value damaged, not absent", async () => {
      const members = await damaged();
      const [first, , third] = members.ids as [never, never, never];
      await members.loseDisk(first);
      const replacing = { members: members.connect(), vault: members.open(), clock: systemClock };
      await replaceMember({ ...replacing, member: first, onStep: () => undefined });
      await members.stop(third);
      expect(await members.open().get(record(1), WHOLE)).toEqual(bytes("record 1 that decays"));
      const heard = await replacing.members[0]!.ask("read", { name: record(0) }, { configuration: null });
      expect(heard?.answer).toMatchObject({ refused: "damaged" });
    });

    test("the second gets it when the first returns, and only the damaged disk is blamed", async () => {
      const members = await damaged();
      const [, second, third] = members.connect();
      const has = async (link: typeof second, at: number): Promise<boolean> => {
        const heard = await link!.ask("read", { name: record(at) }, { configuration: null });
        return heard?.body.toString() === `record ${at} that decays`;
      };
      await until(() => has(second, 1));
      await members.begin(members.ids[0]!);
      await until(async () => (await has(second, 0)) && (await has(third, 0)));
      await until(() => members.warnings.some((text) => text.startsWith("this disk had damaged a value")));
      expect(members.warnings.filter((text) => text.startsWith("this disk had damaged"))).toHaveLength(1);
    });
  });

  test("a member with a new disk does not vote, so that two lost disks never make an empty vault", async () => {
    const members = await start();
    const vault = members.open();
    await vault.put(record(0), bytes("kept"));
    await members.loseDisk(members.ids[1]!);
    expect(await members.open().get(record(0), WHOLE)).toEqual(bytes("kept"));
    expect(await vault.put(record(1), bytes("two are left"))).toEqual({ type: "created" });
  });

  test("members over mutual TLS answer who has a certificate of the cluster, and nobody else", async () => {
    const authority = new Authority();
    const members = await LocalMembers.start(authority.issue("node"));
    opened.push(members);
    const vault = members.open();
    expect(await vault.put(record(0), bytes("over TLS"), { isSole: true })).toEqual({ type: "created" });
    expect(await members.open().get(record(0), WHOLE)).toEqual(bytes("over TLS"));
    const other = new Authority();
    const plain = await start();
    const [eager] = plain.connect({ ...plain.place, tls: authority.issue("eager") });
    await eager?.tried;
    expect(eager?.problem).toContain("Check that tls.control is the same on both machines");
    const [stranger] = members.connect({ ...members.place, tls: null });
    const [foreign] = members.connect({ ...members.place, tls: { ...other.issue("other"), ca: authority.ca } });
    await Promise.all([stranger?.tried, foreign?.tried]);
    expect([stranger?.welcome, foreign?.welcome]).toEqual([null, null]);
    expect(stranger?.problem).toMatch(
      /^it closed the connection without an answer\. Check that tls\.control is the same/,
    );
    expect(foreign?.problem).toMatch(/^it refuses the TLS connection: the client's certificate is not trusted/);
    authority.remove();
    other.remove();
  });

  test("a thread that starts after a bad renewal connects with the certificate and the keys that its node has kept", async () => {
    const [authority, other] = [new Authority(), new Authority()];
    const files = authority.issue("node");
    const members = await LocalMembers.start(files);
    const options = { clock: systemClock, log: silentLog };
    const identity = new TlsIdentity(await readTlsMaterial("control", files));
    const file = join(members.folder, "cluster.key");
    const keys = new KeyRing([Buffer.alloc(32, 1)], systemClock);
    const stops = [watchTls({ identity, files, ...options }), watchSecret({ source: { file }, keys, ...options })];
    await until(() => textInUse(file) !== null);
    const foreign = other.issue("node");
    for (const part of ["cert", "key"] as const) copyFileSync(foreign[part], files[part]);
    writeFileSync(file, "no key");
    const vault = new ThreadedVault({ directory: formatMembersPlace(members.place), clock: systemClock });
    onTestFinished(async () => {
      await Promise.all([vault.close(), ...stops.map((stop) => stop())]);
      await members.close();
      for (const one of [authority, other]) one.remove();
    });
    expect(await vault.put(record(0), bytes("kept"))).toEqual({ type: "created" });
  });

  test("a member rejects who does not know the secret, and says why to who belongs to another cluster", async () => {
    const members = await start();
    const file = join(members.folder, "other.key");
    writeFileSync(file, "ab".repeat(32), { mode: 0o600 });
    const [stranger] = members.connect({ ...members.place, secret: { file } });
    const [neighbour] = members.connect({ ...members.place, cluster: "other" });
    await Promise.all([stranger?.tried, neighbour?.tried]);
    expect([stranger?.welcome, neighbour?.welcome]).toEqual([null, null]);
    expect(stranger?.problem).toBe("unknown key. Check that all nodes have the same secret");
    expect(neighbour?.problem).toContain("belongs to the cluster test, not to other");
  });

  test("a new vault asks for a start only of a member that does not run", async () => {
    const members = await start();
    const file = join(members.folder, "other.key");
    writeFileSync(file, "ab".repeat(32), { mode: 0o600 });
    await expect(formVault(members.connect({ ...members.place, secret: { file } }))).rejects.toThrow(
      /same secret\. A new vault needs all its members\. Correct that/,
    );
    await members.stop(members.ids[0]!);
    await expect(formVault(members.connect())).rejects.toThrow(/all its members\. Start it: systemctl start/);
  });
});
