/** A note is whole at every moment at which its writer could be killed. */
import { spawn } from "node:child_process";
import { once } from "node:events";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { expect, onTestFinished, test } from "vitest";
import { overwriteNote } from "../../../shared/live-config/durable-file.ts";
import { root } from "../../source-code.ts";
import { temporaryFolder } from "../../shared/config/example-config.ts";

const folder = temporaryFolder();

test("a shorter text leaves nothing of the former one", () => {
  const file = join(folder, "short");
  for (const text of ["a long text", "größer"]) overwriteNote(file, text);
  expect(readFileSync(file, "utf8")).toBe("größer");
});

test("a reader never finds the note empty while another process overwrites it", async () => {
  const file = join(folder, "busy");
  overwriteNote(file, "text");
  const program = `import { overwriteNote } from ${JSON.stringify(join(root, "shared/live-config/durable-file.ts"))};
    console.log();
    for (;;) overwriteNote(process.argv[1], "text");`;
  const writer = spawn(process.execPath, ["--input-type=module", "-e", program, file]);
  onTestFinished(() => void writer.kill("SIGKILL"));
  await once(writer.stdout, "data");
  expect(new Set(Array.from({ length: 20_000 }, () => readFileSync(file, "utf8")))).toEqual(new Set(["text"]));
});
