import { expect, it } from "vitest";
import { PrintedError } from "../../../../host/app/workers/worker-slot.ts";

const textOf = (output: string): string | null => {
  const error = new PrintedError();
  for (const line of output.split("\n")) error.hear(line);
  return error.text;
};

it.each([
  [
    "its line, without its cause",
    "SyntaxError: no (/a/jobs.ts:4)\n    at b (/a/c.js:1:2) {\n  [cause]: /a/jobs.ts:4\n\n  SyntaxError [X]: no\n}",
    "SyntaxError: no (/a/jobs.ts:4)",
  ],
  [
    "its place in the application",
    "x\nReferenceError: y is not defined\n    at node:internal/a:1:2\n    at file:///a/jobs.ts:7:3\n    at /a/b.ts:1:1",
    "ReferenceError: y is not defined (/a/jobs.ts:7:3)",
  ],
  ["the last of several errors", "Error: one\n    at /a/b.ts:1:1\nError: two", "Error: two"],
  ["nothing when there was no error", "hello\n    at /a/b.ts:1:1", null],
])("the host names the error that ended a worker with %s", (_, output, text) => {
  expect(textOf(output)).toBe(text);
});

it("an error without a stack is found, as that of fetch", () => {
  const error = new PrintedError();
  for (const line of ["[TypeError: fetch failed] {", "  [cause]: Error: connect ECONNREFUSED", "}"]) error.hear(line);
  expect(error.text).toBe("TypeError: fetch failed");
});
