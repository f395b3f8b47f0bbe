/** Install commands for packages of npm. Native modules are compiled if their package has no binary for this machine. */
import { existsSync, globSync, realpathSync } from "node:fs";
import { dirname, join } from "node:path";

type Versions = Readonly<Record<string, string>>;

/** @param overrides other versions of packages that these depend on, for example one that runs on this Node.js */
export function npmInstall(dependencies: Versions, overrides: Versions = {}): string {
  const manifest = JSON.stringify({ private: true, dependencies, overrides });
  return `echo '${manifest}' > package.json && npm install --no-audit --no-fund`;
}

/** Tells npm where the headers of a Node.js are, so that it does not download them. */
export function nodeHeaders(program = process.execPath): Readonly<Record<string, string>> {
  const folder = dirname(dirname(realpathSync(program)));
  const places = [folder, ...globSync(join(folder, "node_modules", "node-*"))];
  const found = places.find((place) => existsSync(join(place, "include", "node", "node.h")));
  return found === undefined ? {} : { npm_config_nodedir: found };
}
