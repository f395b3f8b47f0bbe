/** Lets people name a commit by its number, and tells them when a time does not name one for certain. */
import { InvalidArgumentError, Option } from "commander";
import { lsn, type Lsn } from "../../../shared/position.ts";
import { formatTime } from "../../../shared/runtime/output/time-text.ts";
import type { PastCommit } from "../vault-reader/find-past-commit.ts";

export const lsnOption = (): Option =>
  new Option("--lsn <number>", "the state after exactly this commit; not before the oldest checkpoint").argParser(
    readLsn,
  );

function readLsn(text: string): Lsn {
  const number = /^\d{1,15}$/.test(text) ? Number(text) : 0;
  if (number >= 1) return lsn(number);
  throw new InvalidArgumentError("Expected a number from 1 on");
}

/** Returns a sentence for each wrong clock. @param chosen `null`: no time has chosen the state. */
export const clockDoubts = (chosen: PastCommit | null): readonly string[] =>
  (chosen?.wrongClocks ?? []).map(
    (wrong) =>
      `a clock was wrong, so this may be another state than you want: ${wrong}${otherText(chosen?.later ?? null)}`,
  );

const otherText = (later: PastCommit["later"]): string =>
  later === null
    ? ". Try --lsn with other numbers"
    : `. The state that you want may be --lsn ${later.lsn}, of ${formatTime(later.wallMs)}`;
