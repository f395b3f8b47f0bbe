/**
 * Keeps the events of a proxy in a file, so that people can read them after a restart. Nothing depends on it: a proxy
 * without a place for the file knows only what has happened since its start.
 */
import { appendFile, mkdir, readFile, rename, stat } from "node:fs/promises";
import { dirname } from "node:path";
import type { Answer } from "../../shared/wire/messages.ts";
import type { EventLog, LoggedEvent } from "./event-log.ts";
import { eventText } from "./event-text.ts";
import { parseJson } from "../../shared/versioned-json.ts";

type Note = Answer<"events">["events"][number];

/** Two such files fit into one message. */
const MAX_BYTES = 400 * 1024;
/** While the disk hangs. */
const MAX_WAITING = 1000;

export class EventFile {
  readonly #file: string | null;
  readonly #log: EventLog;
  readonly #waiting: string[] = [];
  #isWriting = false;

  constructor(file: string | null, log: EventLog) {
    this.#file = file;
    this.#log = log;
    if (file !== null) log.listen((entry) => this.#add(file, entry));
  }

  /** Returns the events in the file and in the one before it, and those that are only in memory. */
  async read(): Promise<readonly Note[]> {
    const files = this.#file === null ? [] : [`${this.#file}.old`, this.#file];
    const texts = await Promise.all(files.map((file) => readFile(file, "utf8").catch(() => "")));
    const lines = new Set([...texts.join("\n").split("\n"), ...this.#log.since(0).flatMap(lineOf)]);
    const newestFirst = [...lines]
      .flatMap(noteIn)
      .toReversed()
      .toSorted((a, b) => b.atMs - a.atMs);
    let bytes = 0;
    return newestFirst
      .filter((note) => (bytes += Buffer.byteLength(JSON.stringify(note))) <= 2 * MAX_BYTES)
      .toReversed();
  }

  #add(file: string, entry: LoggedEvent): void {
    if (this.#waiting.length < MAX_WAITING) this.#waiting.push(...lineOf(entry));
    if (!this.#isWriting) void this.#write(file);
  }

  async #write(file: string): Promise<void> {
    this.#isWriting = true;
    while (this.#waiting.length > 0) await append(file, this.#waiting.splice(0)).catch(() => undefined);
    this.#isWriting = false;
  }
}

/** The vault has the large commits. */
const lineOf = ({ atMs, event }: LoggedEvent): readonly string[] =>
  eventText(event).isMinor || event.type === "large-commit" ? [] : [JSON.stringify({ atMs, ...event })];

async function append(file: string, lines: readonly string[]): Promise<void> {
  // Not its parents: somebody may have deleted the cluster.
  await mkdir(dirname(file)).catch(() => undefined);
  // The line before it may be incomplete, after a power cut or on a full disk.
  await appendFile(file, `\n${lines.join("\n")}`);
  if ((await stat(file)).size >= MAX_BYTES) await rename(file, `${file}.old`);
}

function noteIn(line: string): readonly Note[] {
  const note = parseJson(line) as Partial<Note> | null;
  return typeof note?.atMs === "number" && typeof note.type === "string" ? [note as Note] : [];
}
