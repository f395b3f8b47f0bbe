/** Reads the version of this program from the nearest `package.json` above it, in a checkout or in the build. */
import { readFileSync } from "node:fs";
import { HotspareError } from "../errors.ts";

/** Read at once, because an upgrade may replace the file while this program runs. */
const VERSION = readVersion();

/** Returns a version such as `0.1.0`. */
export const programVersion = (): string => VERSION;

function readVersion(): string {
  let place = new URL(".", import.meta.url);
  for (;;) {
    const version = versionIn(new URL("package.json", place));
    if (version !== null) return version;
    const above = new URL("..", place);
    if (above.href === place.href)
      throw new HotspareError("HS_INTERNAL", { what: "found no package.json above the program" });
    place = above;
  }
}

function versionIn(file: URL): string | null {
  try {
    const { name, version } = JSON.parse(readFileSync(file, "utf8")) as { name?: string; version?: string };
    return name === "hotspare" && version !== undefined ? version : null;
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === "ENOENT") return null;
    throw error;
  }
}
