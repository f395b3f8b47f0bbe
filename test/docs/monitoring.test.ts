/** docs/monitoring.md names only log lines that exist in the source. */
import { readdirSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { describe, expect, it } from "vitest";
import { MIN_FREE } from "../../shared/vault/vault.ts";
import { readSource, root } from "../source-code.ts";

const page = readFileSync(join(root, "docs/monitoring.md"), "utf8");
const source = readSource("host", "proxy", "shared");

const namesIn = (texts: readonly string[], pattern: RegExp): string[] =>
  [...new Set(texts.flatMap((text) => text.match(pattern) ?? []))].sort();

describe("docs/monitoring.md", () => {
  it("names log lines that are written", () => {
    const lines = tableColumn("| host says |").flatMap(quoted);
    expect(lines.length).toBeGreaterThan(15);
    expect(lines.filter((line) => !isWritten(line, "host/", "shared/"))).toEqual([]);
    const ofProxies = rows("| host says |")
      .filter((row) => row.includes("¹"))
      .flatMap((row) => quoted(firstCell(row)));
    expect(ofProxies.filter((line) => !isWritten(line, "proxy/", "shared/"))).toEqual([]);
  });

  it("and every other page name log lines that are written", () => {
    const pages = readdirSync(join(root, "docs"), { encoding: "utf8" }).filter((name) => name.endsWith(".md"));
    const lines = pages
      .map((name) => readFileSync(join(root, "docs", name), "utf8").replaceAll(/\s+/g, " "))
      .flatMap((text) => [...text.matchAll(/(?:log line|logs|log says) `([^`]+)`/g)].map(([, line = ""]) => line));
    expect(lines.length).toBeGreaterThan(0);
    expect(lines.filter((line) => !isWritten(line, ""))).toEqual([]);
  });

  it("names every event of a proxy's log, and none that is not there", () => {
    const textOf = (name: string): string => source.find(({ path }) => path === name)?.text ?? "";
    const files = ["proxy/admin/log-event.ts", "proxy/status/event-text.ts"].map(textOf);
    const written = namesIn(files, /(?<=event: "|case ")[a-z-]+(?=")/g);
    expect(tableColumn("| proxy says").flatMap(quoted).toSorted()).toEqual(written);
  });

  it("names the low-water marks of the vault", () => {
    expect(MIN_FREE).toEqual({ freeBytes: 64 * 1024 * 1024, freeInodes: 1000 });
    expect(page).toContain("64 MiB and 1000 inodes");
  });
});

/** Returns the rows of the table whose head begins with this text. */
function rows(head: string): string[] {
  const lines = page.slice(page.indexOf(head)).split("\n");
  const end = lines.findIndex((line) => !line.startsWith("|"));
  return lines.slice(2, end);
}

const firstCell = (row: string): string => row.split("|")[1] ?? "";
const tableColumn = (head: string): string[] => rows(head).map(firstCell);

const isWritten = (line: string, ...folders: readonly string[]): boolean =>
  source.some(({ path, text }) => folders.some((folder) => path.startsWith(folder)) && text.includes(line));

const quoted = (cell: string): string[] => [...cell.matchAll(/`([^`]+)`/g)].map(([, name = ""]) => name);
