/**
 * Replaces `shared/runtime/threads/thread-url.ts` in tests that run hosts and proxies in their own process. Their threads and
 * processes then start from the bundle, like nodes (`program.ts`).
 */
import { join, relative } from "node:path";
import { fileURLToPath, pathToFileURL } from "node:url";
import { threadUrl as sourceThreadUrl } from "../shared/runtime/threads/thread-url.ts";
import { BUNDLE } from "./program.ts";
import { root } from "./source-code.ts";

export function threadUrl(base: string, meta: string): URL {
  const own = sourceThreadUrl(base, meta);
  if (BUNDLE === null) return own;
  return pathToFileURL(join(BUNDLE, relative(root, fileURLToPath(own)).replace(/\.ts$/, ".js")));
}
