/** Tests read the logs of nodes while the nodes write them. */
import { appendFileSync, mkdtempSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, it } from "vitest";
import { readWholeLines } from "./whole-lines.ts";

it("a reader of a log gets a line only when it is complete", () => {
  const log = join(mkdtempSync(join(tmpdir(), "whole-lines-")), "log");
  const seen = ['{"event":"lis', 'tening"}\n{"event":"stop', 'ped"}\n'].map((part) => {
    appendFileSync(log, part);
    return readWholeLines(log);
  });
  expect(seen).toEqual(["", '{"event":"listening"}\n', '{"event":"listening"}\n{"event":"stopped"}\n']);
});
