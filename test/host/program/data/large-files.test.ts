/** Large files of a program: the vault has their contents once, and rows of the pool refer to them. */
import { randomBytes } from "node:crypto";
import {
  appendFileSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  rmSync,
  truncateSync,
  writeFileSync,
} from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { zstdCompressSync } from "node:zlib";
import { afterEach, beforeEach, expect, test } from "vitest";
import { fileTables } from "../../../../host/app/files/file-tables.ts";
import type { PoolAccess } from "../../../../host/commit/pool-access.ts";
import { EarlyFolder, isBusy } from "../../../../host/program/data/early-folder.ts";
import { ProgramFolder } from "../../../../host/program/data/program-folder.ts";
import { PublishedFolder } from "../../../../host/program/data/published-folder.ts";
import { publishProgram } from "../../../../host/program/publish-program.ts";
import { programParts } from "../../../../host/program/tables/program-parts.ts";
import {
  completeVersion,
  programTables,
  programTimes,
  versionOf,
  writeBlock,
} from "../../../../host/program/tables/program-tables.ts";
import { deletePortion, hasIncomplete, replacedBlocks } from "../../../../host/program/tables/replaced-blocks.ts";
import { CLEANED_MS, FilePool, GRACE_MS } from "../../app/files/file-pool.ts";
import { seededRandom } from "../../../shared/vault/test-vaults.ts";
import { NO_LARGE_FILES } from "../no-large-files.ts";

const MIB = 1024 * 1024;
const STEPS = 24;
const CHANCE = seededRandom(7);

let root: string;
let data: string;
let pool: FilePool;
let folder: ProgramFolder;
let copy: PublishedFolder;

beforeEach(() => {
  root = mkdtempSync(join(tmpdir(), "hs-large-"));
  data = join(root, "data");
  mkdirSync(data);
  pool = new FilePool([programTables, programTimes, replacedBlocks, fileTables, programParts]);
  folder = new ProgramFolder(data, false);
  copy = copyIn("standby");
});
afterEach(() => {
  folder.close();
  pool.close();
  rmSync(root, { recursive: true });
});

const copyIn = (name: string, files = pool.files, folders: readonly string[] = []): PublishedFolder =>
  new PublishedFolder(join(root, name), { files, folders });

async function publish(access: PoolAccess = pool.access): Promise<void> {
  folder.scan();
  expect(folder.mark).not.toBe("");
  const { files } = pool;
  await publishProgram({ access, folder, files, onStored: () => undefined }, { answers: [], unanswered: [] });
}

async function follow(to = copy): Promise<void> {
  while (!(await pool.read((db) => to.follow(db, MIB)))) await to.fetch();
}

const write = (name: string, bytes: Uint8Array): void => writeFileSync(join(data, name), bytes);
const isCopied = (name: string, to = copy): boolean =>
  readFileSync(to.locate(name)).equals(readFileSync(join(data, name)));
const bytesInRows = (): Promise<number> =>
  pool.read((db) => Number(db.prepare("select sum(length(data)) as bytes from program_blocks").get()?.["bytes"]));

test("a record only refers to the contents of a large file, and a standby gets them from the vault", async () => {
  write("film.mp4", randomBytes(20 * MIB + 5));
  await publish();
  expect([(await pool.objects()).length, await bytesInRows()]).toEqual([3, 0]);
  await follow();
  expect(isCopied("film.mp4")).toBe(true);
});

test("a host whose vault is gone puts back a server's folder without the large files that it lacks", async () => {
  write("film.mp4", randomBytes(3 * MIB));
  write("note.txt", Buffer.from("a note"));
  await publish();
  const read = (): never => {
    throw new Error("the vault is gone");
  };
  const [alone, back] = [copyIn("alone", { read } as never), join(root, "back")];
  await pool.read((db) => alone.follow(db, MIB));
  await alone.fetch();
  await expect(pool.read((db) => alone.follow(db, MIB))).rejects.toThrow("the vault is gone");
  expect(await pool.read((db) => alone.putBack(db, back))).toEqual(["film.mp4"]);
  expect(readdirSync(back)).toEqual(["note.txt"]);
  expect(await pool.read((db) => alone.putBack(db, back))).toBeNull();
});

test("a record has only the end of a long log to which a server appends", async () => {
  write("server.log", randomBytes(16.5 * MIB));
  await publish();
  await follow();
  const objects = await pool.objects();
  const before = await bytesInRows();
  appendFileSync(join(data, "server.log"), "one line\n");
  await publish();
  expect(await pool.objects()).toEqual(objects);
  expect((await bytesInRows()) - before).toBeLessThan(MIB / 4);
  await follow();
  expect(isCopied("server.log")).toBe(true);
});

test("copies of a file are equal to it, however it grows, shrinks, changes and comes back", async () => {
  const file = join(data, "file");
  const below = (limit: number): number => CHANCE.bytes(4).readUInt32BE() % limit;
  const changes: readonly (() => void)[] = [
    () => appendFileSync(file, randomBytes(below(300_000))),
    () => appendFileSync(file, randomBytes(below(4 * MIB))),
    () => truncateSync(file, below(readFileSync(file).length + 1)),
    () => write("file", randomBytes(below(10 * MIB))),
    () => {
      const content = readFileSync(file);
      randomBytes(100).copy(content, below(content.length + 1));
      writeFileSync(file, content);
    },
    () => rmSync(file),
  ];
  for (let step = 0; step < STEPS; step += 1) {
    appendFileSync(file, "");
    changes[below(changes.length)]?.();
    appendFileSync(join(data, "other"), String(step));
    await publish();
    if (below(2) === 0) await pool.write(deletePortion);
    if (below(3) === 0) continue;
    const fresh = copyIn(`fresh-${step}`);
    for (const to of [copy, fresh]) {
      await follow(to);
      expect([isCopied("other", to), folder.files.has("file") ? isCopied("file", to) : true], `${step}`).toEqual([
        true,
        true,
      ]);
    }
  }
});

test("a host that starts again reads no intact part of a large file from the vault", async () => {
  write("film.mp4", randomBytes(9 * MIB));
  await publish();
  await follow();
  const again = copyIn("standby", { ...NO_LARGE_FILES } as never);
  await follow(again);
  expect(isCopied("film.mp4", again)).toBe(true);
  const elsewhere = copyIn("elsewhere", { ...NO_LARGE_FILES } as never, [data]);
  await follow(elsewhere);
  expect(isCopied("film.mp4", elsewhere)).toBe(true);
});

test("a copy is not complete while the vault does not return a part of a large file", async () => {
  write("film.mp4", randomBytes(9 * MIB));
  await publish();
  pool.vault.always("get", { type: "EIO" });
  await expect(follow()).rejects.toMatchObject({ code: "HS_VAULT_IO" });
  pool.vault.heal();
  await follow();
  expect(isCopied("film.mp4")).toBe(true);
});

test("a server that started in advance gets a large file when the copy of its host has it", async () => {
  write("film.mp4", randomBytes(9 * MIB));
  await publish();
  await follow();
  await copy.copyTo(join(root, "early"));
  const early = new EarlyFolder(join(root, "early"), await pool.read(versionOf));
  write("film.mp4", randomBytes(12 * MIB));
  await publish();
  const followEarly = (): Promise<void> =>
    pool.read((db) => early.follow(db, (path) => (copy.follow(db, MIB) ? copy.locate(path) : null), "last"));
  await expect(followEarly()).rejects.toSatisfy(isBusy);
  await follow();
  await followEarly();
  expect(readFileSync(join(root, "early", "film.mp4")).equals(readFileSync(join(data, "film.mp4")))).toBe(true);
  early.release().close();
});

test("the vault loses the contents of a large file when the server has deleted it", async () => {
  write("film.mp4", randomBytes(9 * MIB));
  await publish();
  rmSync(join(data, "film.mp4"));
  write("other", randomBytes(5));
  await publish();
  while (await pool.write(deletePortion));
  await pool.pass(GRACE_MS + CLEANED_MS);
  expect(await pool.objects()).toEqual([]);
});

test.each([0, 1])("contents whose record fails after %i commits leave the vault", async (commits) => {
  for (const name of ["a", "b", "c", "d"]) write(name, randomBytes(name === "a" ? 9 * MIB : MIB));
  let left = commits;
  const failing = Object.assign(Object.create(pool.access) as PoolAccess, {
    write: async (given: Parameters<PoolAccess["write"]>[0]) => {
      if (left === 0) throw new Error("the host dies");
      left -= 1;
      return await pool.access.write(given);
    },
    read: async (...given: Parameters<PoolAccess["read"]>) => await pool.access.read(...given),
  });
  await expect(publish(failing)).rejects.toThrow("the host dies");
  expect(await pool.objects()).toHaveLength(1);
  expect(await pool.read(hasIncomplete)).toBe(commits > 0);
  pool.start();
  for (const name of ["a", "b", "c", "d"]) rmSync(join(data, name));
  write("other", randomBytes(5));
  await publish();
  expect(await pool.read(hasIncomplete)).toBe(false);
  await pool.pass(GRACE_MS + CLEANED_MS);
  expect(await pool.objects()).toEqual([]);
});

test("a large file that an earlier program wrote into rows goes into the vault when it changes", async () => {
  write("film.mp4", randomBytes(17 * MIB));
  folder.scan();
  const changes = folder.changes();
  for (const file of changes.changed)
    for (const [number, block] of file.blocks)
      await pool.write((db) => writeBlock(db, 1, file, number, zstdCompressSync(block)));
  await pool.write((db) => completeVersion(db, 1, changes));
  changes.published();
  await follow();
  expect([isCopied("film.mp4"), (await pool.objects()).length]).toEqual([true, 0]);
  appendFileSync(join(data, "film.mp4"), "the end");
  await publish();
  while (await pool.write(deletePortion));
  expect([await pool.read(versionOf), (await pool.objects()).length]).toEqual([2, 3]);
  expect(await bytesInRows()).toBe(0);
  for (const to of [copy, copyIn("fresh")]) {
    await follow(to);
    expect(isCopied("film.mp4", to)).toBe(true);
  }
});
