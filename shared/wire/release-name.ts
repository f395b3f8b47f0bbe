/**
 * Names a node's program for people. Two releases call themselves 0.1.0, and only what else a node reports tells them
 * apart. Pure.
 */
import type { HostReport } from "./reports.ts";

/** @param isSecond whether the node reports what only the second of the two does; `null`: it was not asked. */
export function releaseName(version: string, isSecond: boolean | null): string {
  if (version !== "0.1.0" || isSecond === null) return version;
  return `${version} (${isSecond ? "second" : "first"})`;
}

/** The second one was the first to read records of version 2. */
export const releaseOf = ({ version, formats }: Pick<HostReport, "version" | "formats">): string =>
  releaseName(version, formats !== undefined && formats.records.max > 1);

/** Such a node does not start with a configuration key that a later version has added. */
export const lacksNewKeys = (version: string | null): boolean => version?.startsWith("0.1.0") === true;

/** Such a proxy replaces a host that runs a long schema entry after `takeover.timeout`, and such a primary hands over before their trial. */
export const ignoresEntries = (version: string | null): boolean => version === "0.1.0";

/** Version 0.1.0 starts on Node.js 26, but a large row id ends its host there, and its proxy drops some responses. */
export const nodeJsProblemOf = (version: string | null, node: string | null): string | null =>
  version === "0.1.0" && node !== null && Number.parseInt(node) >= 26
    ? "0.1.0 fails on this Node.js: replace the program now, or put Node.js 24 back"
    : null;
