/** Clients that never retry write notes to a server, while something happens again and again. */
import { expect } from "vitest";
import { until } from "../until.ts";

export interface NotesLoad {
  readonly clients: number;
  readonly times: number;
  /** Happens each time after some notes. */
  readonly run: () => Promise<void>;
}

/** Returns all notes, of which each was acknowledged with itself among the notes of the server. */
export async function writeNotes(url: string, { clients, times, run }: NotesLoad): Promise<readonly string[]> {
  const sent: string[] = [];
  const failed: string[] = [];
  const over = new AbortController();
  const write = async (number: number): Promise<void> => {
    for (let count = 0; !over.signal.aborted; count += 1) {
      const text = `${number}-${count}`;
      sent.push(text);
      const answer = await fetch(url, { method: "POST", body: text });
      if (answer.status !== 201 || !(await answer.text()).includes(JSON.stringify(text)))
        failed.push(`${text}: ${answer.status}`);
    }
  };
  const writing = Array.from({ length: clients }, (_, number) => write(number));
  try {
    for (let count = 0; count < times; count += 1) {
      const before = sent.length;
      await until(() => sent.length > before + 10 * clients);
      await run();
    }
  } finally {
    over.abort();
    await Promise.all(writing);
  }
  expect(failed).toEqual([]);
  return sent.toSorted();
}

export async function readNotes(url: string): Promise<readonly string[]> {
  const notes = (await (await fetch(url)).json()) as readonly { readonly text: string }[];
  return notes.map(({ text }) => text).toSorted();
}
