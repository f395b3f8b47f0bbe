/** What the note of a stopped host says about the data of its program. */
import { chownSync, mkdirSync, mkdtempSync, readFileSync, rmSync, statSync, utimesSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, onTestFinished, test } from "vitest";
import { LeftFolder } from "../../../../host/program/data/left-folder.ts";

test.runIf(process.platform === "linux").each([
  ["counts in the next epoch", (note: string) => note, 5, true],
  ["says nothing after a takeover by another host", (note: string) => note, 6, false],
  ["says nothing after a restart of the machine", (note: string) => note.replace(/ [\w-]+ /, " earlier "), 5, false],
  ["says nothing if a full disk has cut it off", (note: string) => note.slice(0, 9), 5, false],
])("the note of a host about changed data %s", (_, written, epoch, expected) => {
  const root = mkdtempSync(join(tmpdir(), "hs-left-"));
  onTestFinished(() => rmSync(root, { recursive: true }));
  const [note, data] = [join(root, "left"), join(root, "data")];
  mkdirSync(data);
  const left = new LeftFolder(note, data);
  left.leave(4);
  expect(left.isChanged(5)).toBe(false);
  writeFileSync(note, written(readFileSync(note, "utf8")));
  writeFileSync(join(data, "app.db"), "changed");
  expect(left.isChanged(epoch)).toBe(expected);
});

test("after a kill a change just after the end of the program is no work of the program", () => {
  const root = mkdtempSync(join(tmpdir(), "hs-left-"));
  onTestFinished(() => rmSync(root, { recursive: true }));
  const data = join(root, "data");
  mkdirSync(data);
  const left = new LeftFolder(join(root, "left"), data);
  left.use(4);
  writeFileSync(left.endNote, "");
  writeFileSync(join(data, "prices.txt"), "v1");
  const nowS = Date.now() / 1000;
  utimesSync(join(root, "left"), nowS - 1.2, nowS - 1.2);
  utimesSync(left.endNote, nowS - 1, nowS - 1);
  expect(left.changedSince(5, true)).toEqual(["prices.txt"]);
  // Of an earlier run.
  utimesSync(left.endNote, nowS - 9, nowS - 9);
  expect(left.changedSince(5, true)).toEqual([]);
});

test.each([
  ["while no host used it", 5, 60, true, ["app.db"]],
  ["just when its host was killed is the program's work", 5, 0, true, []],
  ["after another host of the machine has served is that host's work", 7, 60, false, []],
  ["after a host of another machine has served", 7, 60, true, ["app.db"]],
])("after a kill a change %s", (_, epoch, agoS, isAlone, expected) => {
  const root = mkdtempSync(join(tmpdir(), "hs-left-"));
  onTestFinished(() => rmSync(root, { recursive: true }));
  const [note, data] = [join(root, "left"), join(root, "data")];
  mkdirSync(data);
  const left = new LeftFolder(note, data);
  left.use(4);
  left.use(4);
  writeFileSync(join(data, "app.db"), "a backup");
  writeFileSync(join(data, "app.db-shm"), "");
  const nowS = Date.now() / 1000;
  utimesSync(note, nowS - agoS, nowS - agoS);
  expect([left.changedSince(epoch, isAlone), left.isChanged(5)]).toEqual([expected, false]);
});

test("a chown of the files that a host has left in order is no change of them", () => {
  const root = mkdtempSync(join(tmpdir(), "hs-left-"));
  onTestFinished(() => rmSync(root, { recursive: true }));
  const [note, file] = [join(root, "left"), join(root, "data", "app.db")];
  mkdirSync(join(root, "data"));
  writeFileSync(file, "rows");
  const left = new LeftFolder(note, join(root, "data"));
  left.leave(4);
  const earlierS = Date.now() / 1000 - 60;
  utimesSync(note, earlierS, earlierS);
  chownSync(file, statSync(file).uid, statSync(file).gid);
  expect(left.changedSince(7, true)).toEqual([]);
  writeFileSync(file, "other rows");
  expect(left.changedSince(7, true)).toEqual(["app.db"]);
});
