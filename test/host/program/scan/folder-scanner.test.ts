/** What a program writes to ordinary files during a `GET` is in the mark before its answer leaves. */
import { execFileSync } from "node:child_process";
import fs, {
  appendFileSync,
  mkdirSync,
  mkdtempSync,
  renameSync,
  rmSync,
  symlinkSync,
  utimesSync,
  writeFileSync,
} from "node:fs";
import { syncBuiltinESMExports } from "node:module";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { DatabaseSync } from "node:sqlite";
import { afterEach, beforeEach, describe, expect, test, vi } from "vitest";
import { ProgramFolder } from "../../../../host/program/data/program-folder.ts";
import { folderScanner } from "../../../../host/program/scan/folder-scanner.ts";
import type { ProgramHealth } from "../../../../host/program/process/program-health.ts";
import { systemClock } from "../../../../shared/system-clock.ts";
import { HandClock } from "../../replica/hand-clock.ts";

function allowWatches(): void {
  vi.restoreAllMocks();
  syncBuiltinESMExports();
}

describe.runIf(process.platform === "linux")("before the answer to a GET", () => {
  let root: string;
  let folder: ProgramFolder;
  let over: AbortController;
  let scanTouched: () => Promise<void>;
  const at = (name: string): string => join(root, "data", name);

  beforeEach(async () => {
    root = mkdtempSync(join(tmpdir(), "hs-scanner-"));
    mkdirSync(at("sessions"), { recursive: true });
    writeFileSync(at("sessions/anna"), "1");
    folder = new ProgramFolder(at(""), true);
    over = new AbortController();
    const options = { clock: systemClock, health: {} as ProgramHealth, signal: over.signal, onError: () => undefined };
    ({ scanTouched } = folderScanner(folder, options));
    await rest();
  });
  afterEach(() => {
    allowWatches();
    over.abort();
    folder.close();
    rmSync(root, { recursive: true });
  });

  /** A new watch causes one more scan. */
  async function rest(): Promise<void> {
    for (let turn = 0; turn < 3; turn += 1) await scanTouched();
  }

  async function isSeen(change: () => void): Promise<boolean> {
    const before = folder.mark;
    change();
    await scanTouched();
    return folder.mark !== before;
  }

  test.each<[string, () => void]>([
    ["a changed file", () => appendFileSync(at("sessions/anna"), "2")],
    ["a new file", () => writeFileSync(at("counter"), "1")],
    ["a deleted file", () => rmSync(at("sessions/anna"))],
    ["a new database", () => new DatabaseSync(at("new.db")).exec("create table t (a)")],
  ])("the host finds %s", async (_, change) => {
    expect(await isSeen(change)).toBe(true);
  });

  test.each<[string, () => void]>([
    ["is new", () => undefined],
    ["was deleted and made again", () => rmSync(at("sessions"), { recursive: true })],
    ["has the name of one that was moved away", () => renameSync(at("sessions"), at("old"))],
    ["is in a new version of the whole folder", () => renameSync(at(""), join(root, "old"))],
  ])("the host finds a change in a folder that %s", async (_, before) => {
    before();
    mkdirSync(at("sessions/a/b"), { recursive: true });
    const names = ["sessions/anna", "sessions/a/b/carl"];
    for (const name of names) writeFileSync(at(name), "new");
    await rest();
    for (const name of names) expect(await isSeen(() => appendFileSync(at(name), "2"))).toBe(true);
  });

  test.each(["scan", "scanTouched"] as const)(
    "%s finds each of several writes that get the same time, as before Linux 6.13",
    async (look) => {
      const clock = new HandClock();
      const scanner = folderScanner(folder, {
        clock,
        health: {} as ProgramHealth,
        signal: over.signal,
        onError: () => undefined,
      });
      const marks = new Set<string>();
      const texts = ["2", "3", "4", "10", "5", "10"];
      for (const text of texts) {
        writeFileSync(at("sessions/anna"), text);
        utimesSync(at("sessions/anna"), 1_800_000_000, 1_800_000_000);
        await scanner[look]();
        marks.add(folder.mark);
        // A file that has not changed keeps its time.
        await scanner[look]();
        marks.add(folder.mark);
      }
      expect(marks.size).toBe(texts.length);
    },
  );

  test("the host finds changes in a folder whose watch Linux refuses, and watches it as soon as it may", async () => {
    // The limit of watches belongs to all processes of the user, so a test must not use it up.
    const refused = vi.spyOn(fs, "watch").mockImplementation(() => {
      throw Object.assign(new Error("System limit for number of file watchers reached"), {
        code: "ENOSPC",
        syscall: "watch",
      });
    });
    syncBuiltinESMExports();
    mkdirSync(at("carts"));
    writeFileSync(at("carts/anna"), "1");
    await rest();
    expect(refused).toHaveBeenCalled();
    expect(await isSeen(() => appendFileSync(at("carts/anna"), "2"))).toBe(true);
    allowWatches();
    await rest();
    const scan = vi.spyOn(folder, "scan");
    expect(await isSeen(() => appendFileSync(at("carts/anna"), "3"))).toBe(true);
    expect(scan).not.toHaveBeenCalled();
  });

  test("the host knows the same as after a look at all files", async () => {
    const changes = [
      () => mkdirSync(at("empty")),
      () => writeFileSync(at("empty/first"), "1"),
      () => (writeFileSync(at("sessions/anna.1"), "22"), renameSync(at("sessions/anna.1"), at("sessions/anna"))),
      () => symlinkSync("sessions/anna", at("link")),
      () => execFileSync("mkfifo", [at("pipe")]),
      () => Array.from({ length: 100 }, (_, number) => writeFileSync(at(`sessions/${number}`), "1")),
      () => renameSync(at("sessions/anna"), at("empty/anna")),
      () => rmSync(at("empty"), { recursive: true }),
    ];
    for (const change of changes) {
      change();
      await scanTouched();
      const known = new Map(folder.files);
      folder.scan();
      expect(known).toEqual(folder.files);
      await rest();
    }
  });

  test("the host does not look at all files for a session, a log, or a database that it has open", async () => {
    const program = new DatabaseSync(at("app.db"));
    program.exec("create table t (a)");
    await rest();
    const scan = vi.spyOn(folder, "scan");
    program.exec("insert into t values (1)");
    appendFileSync(at("access.log"), "GET /");
    await scanTouched();
    expect(await isSeen(() => appendFileSync(at("sessions/anna"), "2"))).toBe(true);
    expect(scan).not.toHaveBeenCalled();
    program.close();
  });
});
