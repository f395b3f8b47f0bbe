/**
 * `npm run test:zstd`: checkpoints with the optional package `zstd-napi`, and without it what the package has written, and
 * the other way round. Compiles the package in a temporary folder, because nothing else in this project needs a compiler.
 */
import { spawnSync } from "node:child_process";
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { availableParallelism, tmpdir } from "node:os";
import { join } from "node:path";
import { nodeHeaders } from "../programs/npm-install.ts";
import { root } from "../source-code.ts";

const folder = mkdtempSync(join(tmpdir(), "hotspare-zstd-"));
try {
  writeFileSync(join(folder, "package.json"), '{ "private": true, "allowScripts": { "zstd-napi": true } }\n');
  const compiled = run(["npm", "install", "--no-audit", "--no-fund", "zstd-napi@0.0.14"], folder);
  process.exitCode =
    compiled ||
    run([process.execPath, join(import.meta.dirname, "compare.ts")], root) ||
    run([process.execPath, "test/run.ts", "test/shared/formats/checkpoint"], root);
} finally {
  rmSync(folder, { recursive: true, force: true });
}

function run([command = "", ...args]: readonly string[], cwd: string): number {
  const env = {
    // The Node.js of this project comes without headers. For Node-API those of the one that runs npm do as well.
    ...nodeHeaders(process.env["npm_node_execpath"]),
    ...process.env,
    // Otherwise it first looks for a compiled package, on a host that may not answer.
    npm_config_build_from_source: "true",
    JOBS: String(availableParallelism()),
    // This project's own code finds the package there.
    NODE_PATH: join(folder, "node_modules"),
  };
  return spawnSync(command, args, { cwd, stdio: "inherit", env }).status ?? 1;
}
