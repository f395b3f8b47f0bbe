/** The programs in docs/applications.md run as pasted into the project of docs/tutorial.md. */
import { execFile } from "node:child_process";
import { mkdirSync, mkdtempSync, readFileSync, rmSync, symlinkSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { promisify } from "node:util";
import { afterEach, beforeEach, expect, it } from "vitest";
import { root } from "../source-code.ts";

let folder = "";
beforeEach(() => (folder = mkdtempSync(join(tmpdir(), "hotspare-pasted-"))));
afterEach(() => rmSync(folder, { recursive: true }));

/** Returns the first block of TypeScript behind `heading`. */
function blockBehind(page: string, heading: string): string {
  const text = readFileSync(join(root, "docs", page), "utf8");
  return /```ts\n(.*?)```/s.exec(text.slice(text.indexOf(heading)))?.[1] ?? "";
}

/** Runs the program of the manual on these files in a project of `npm init`. Returns its lines, with the answer to a GET of `path`. */
async function serveAndGet(files: Readonly<Record<string, string>>, path: string): Promise<readonly string[]> {
  writeFileSync(join(folder, "package.json"), '{ "name": "todo", "type": "commonjs" }');
  mkdirSync(join(folder, "node_modules"));
  symlinkSync(root, join(folder, "node_modules", "hotspare"));
  for (const [file, text] of Object.entries(files)) writeFileSync(join(folder, file), text);
  const [, name = ""] = /run `npx node (\S+)`/.exec(readFileSync(join(root, "docs", "applications.md"), "utf8")) ?? [];
  const program = blockBehind("applications.md", "**Alone**").replace(":3000", ":0");
  const question = `console.log(await (await fetch(\`http://\${service.address}${path}\`)).text());`;
  writeFileSync(join(folder, name), `${program}${question}\nprocess.kill(process.pid, "SIGTERM");\n`);
  const { stdout } = await promisify(execFile)(process.execPath, ["-C", "hotspare-source", name], { cwd: folder });
  return stdout.split("\n");
}

it("a program of one's own serves the tutorial's application in a project of `npm init`", async () => {
  const files = { "app.ts": blockBehind("tutorial.md", "## 2. Write the application") };
  expect(await serveAndGet(files, "/todos")).toContain("[]");
});

it("the routes of a second file reach the pool", async () => {
  const files = {
    "app.ts": blockBehind("applications.md", "```ts\n// app.ts"),
    "notes.ts": blockBehind("applications.md", "```ts\n// notes.ts"),
  };
  expect(await serveAndGet(files, "/notes")).toContain("[]");
});
