/** Questions at a terminal, with input in advance, in pieces, or none. */
import { PassThrough } from "node:stream";
import { expect, test } from "vitest";
import { Questions } from "../../../deploy/cli/terminal/prompts.ts";

function terminal(): { readonly input: PassThrough; readonly questions: Questions } {
  const input = new PassThrough();
  return { input, questions: new Questions(input, new PassThrough().resume()) };
}

test("a prompt takes answers that were typed ahead for its next questions", async () => {
  const { input, questions } = terminal();
  const first = questions.ask("one? ");
  input.write("1\n2\n\n");
  expect(await first).toBe("1");
  expect(await questions.ask("two? ")).toBe("2");
  expect(await questions.ask("three? ")).toBe("");
  questions.close();
});

test("a prompt accepts an answer that comes in pieces", async () => {
  const { input, questions } = terminal();
  const asked = questions.ask("name? ");
  input.write("sh");
  input.write("op\n");
  expect(await asked).toBe("shop");
  questions.close();
});

test("a prompt takes the end of the input for a no, also for later questions", async () => {
  const { input, questions } = terminal();
  const asked = questions.ask("sure? ");
  input.end();
  expect([await asked, await questions.ask("really? ")]).toEqual(["", ""]);
});
