import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { expect, test } from "vitest";
import { lastPrimary } from "../../../deploy/cli/run/last-primary.ts";
import { temporaryFolder } from "../../shared/config/example-config.ts";

const folder = temporaryFolder();
const log = (name: string, ...lines: readonly object[]): { readonly log: string } => {
  const path = join(folder, name);
  writeFileSync(path, lines.map((line) => `${JSON.stringify(line)}\n`).join(""));
  return { log: path };
};
const serving = (time: number): object => ({ level: 30, time, node: "host", pool: "main", msg: "serving" });
const other = { level: 30, time: 99, node: "host", msg: "role changed" };

test("the host that served last is the one whose log says so latest", () => {
  const [a, b, c] = [log("a", serving(1), other), log("b", serving(2), serving(7), other), log("c", serving(5))];
  expect(lastPrimary([a, b, c])).toBe(b);
});

test("up finds no last primary in a new cluster, or if the logs are gone", () => {
  expect(lastPrimary([log("a", other), { log: join(folder, "none") }])).toBeNull();
  expect(lastPrimary([])).toBeNull();
});
