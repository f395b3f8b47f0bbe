import { existsSync, mkdirSync, mkdtempSync, readFileSync, readdirSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterEach, beforeEach, expect, test } from "vitest";
import { PoolDataFolder, type Generation } from "../../../host/replica/pool-data-folder.ts";
import { parsePoolId } from "../../../shared/ids.ts";

const POOL = parsePoolId("main");
let data: string;
let folder: PoolDataFolder;

beforeEach(() => {
  data = mkdtempSync(join(tmpdir(), "hotspare-pool-"));
  folder = new PoolDataFolder(data, POOL);
});
afterEach(() => rmSync(data, { recursive: true }));

const inside = (...names: string[]): string => join(data, "pools", "main", ...names);

function fill(generation: Generation, text: string): Generation {
  writeFileSync(generation.file, text);
  return generation;
}

test("a new data folder has no generation in use", () => {
  expect(folder.current()).toBeNull();
  expect(folder.setAside("nothing there")).toBeNull();
});

test("a generation is in use only after the switch, even for the next process", () => {
  const first = fill(folder.create(), "one");
  expect(folder.current()).toBeNull();
  folder.switchTo(first);
  expect(folder.current()).toEqual(first);
  expect(new PoolDataFolder(data, POOL).current()).toEqual(first);
});

test("the switch removes the old generation with its write-ahead log, and no number is used twice", () => {
  const first = fill(folder.create(), "one");
  writeFileSync(`${first.file}-wal`, "old log");
  folder.switchTo(first);
  const second = fill(folder.create(), "two");
  expect(second.number).toBeGreaterThan(first.number);
  expect(readdirSync(second.folder)).toEqual(["state.db"]);
  folder.switchTo(second);
  expect(existsSync(first.folder)).toBe(false);
  expect(readFileSync(folder.current()!.file, "utf8")).toBe("two");
});

test("the old generation stays in use after a crash before the switch, and the unfinished one is removed", () => {
  folder.switchTo(fill(folder.create(), "one"));
  const half = fill(folder.create(), "ha");
  writeFileSync(inside("current.new"), `${half.number}\n`);
  const next = new PoolDataFolder(data, POOL);
  next.sweep();
  expect(readFileSync(next.current()!.file, "utf8")).toBe("one");
  expect(existsSync(half.folder)).toBe(false);
});

test("the new generation is in use after a crash between the switch and the removal of the old one", () => {
  folder.switchTo(fill(folder.create(), "one"));
  const second = fill(folder.create(), "two");
  writeFileSync(inside("current"), `${second.number}\n`);
  const next = new PoolDataFolder(data, POOL);
  expect(next.current()).toEqual(second);
  next.sweep();
  expect(existsSync(inside("1"))).toBe(false);
});

test("no generation is in use when the pointer is damaged or leads nowhere", () => {
  for (const text of ["7\n", "", "../..", "1e3"]) {
    writeFileSync(inside("current"), text);
    expect(folder.current(), JSON.stringify(text)).toBeNull();
  }
});

test("a copy that is set aside keeps its state and the reason, and the two newest are kept", () => {
  const kept: string[] = [];
  for (const text of ["one", "two", "three"]) {
    folder.switchTo(fill(folder.create(), text));
    kept.push(folder.setAside(`diverged: ${text}`)!);
    expect(folder.current()).toBeNull();
  }
  expect(kept.map((aside) => existsSync(aside))).toEqual([false, true, true]);
  expect(readFileSync(join(kept[2]!, "state.db"), "utf8")).toBe("three");
  expect(readFileSync(join(kept[2]!, "reason.txt"), "utf8")).toBe("diverged: three\n");
});

test("a copy can be set aside while its successor is being filled", () => {
  folder.switchTo(fill(folder.create(), "diverged"));
  const restored = fill(folder.create(), "restored");
  folder.setAside("diverged");
  folder.switchTo(restored);
  expect(readFileSync(folder.current()!.file, "utf8")).toBe("restored");
});

test("unknown files in the data folder are left alone", () => {
  mkdirSync(inside("images"));
  writeFileSync(inside("notes.txt"), "mine");
  folder.switchTo(fill(folder.create(), "one"));
  folder.sweep();
  expect(readdirSync(inside()).sort()).toEqual(["1", "current", "images", "notes.txt"]);
});

test("an unused generation can be discarded, and the one in use never", () => {
  const first = fill(folder.create(), "one");
  folder.switchTo(first);
  folder.discard(fill(folder.create(), "half a restore"));
  expect(readdirSync(inside()).sort()).toEqual(["1", "current"]);
  expect(() => folder.discard(first)).toThrow("in use");
});

test("the first copy with records that the vault has lost outlives any number of later ones", () => {
  const kept = [
    "a page is damaged",
    "slot 7 follows 5bac, not fffe",
    ...Array.from({ length: 4 }, () => "slot 9 follows 87c9, not f9cb"),
  ].map((reason) => {
    folder.switchTo(fill(folder.create(), reason));
    return folder.setAside(reason) ?? "";
  });
  expect(kept.map((one) => existsSync(one))).toEqual([false, true, false, false, true, true]);
  expect(folder.otherHistory()).toBe(kept[1]);
});
