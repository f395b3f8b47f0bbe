/** `hotspare version`: shows the versions to name in a report. */
import type { Command } from "commander";
import { zstd } from "../../../shared/formats/checkpoint/compression.ts";
import { programVersion } from "../../../shared/runtime/program-version.ts";
import { withExample, withJson, type CommandContext, type JsonOption } from "../terminal/command.ts";

export function versionCommand(command: Command, { print }: CommandContext): void {
  command.description("Shows the versions of this program and its runtime.");
  withExample(withJson(command), "hotspare version --json").action(({ json }: JsonOption) => {
    const versions = {
      hotspare: programVersion(),
      node: process.versions.node,
      sqlite: process.versions["sqlite"] ?? "none",
      zstd: zstd.name,
      platform: `${process.platform}-${process.arch}`,
    };
    print(json ? JSON.stringify(versions) : readable(versions));
  });
}

function readable({ hotspare, node, sqlite, platform }: Readonly<Record<string, string>>): string {
  return `hotspare ${hotspare} (Node.js ${node}, SQLite ${sqlite}, ${platform})`;
}
