/**
 * Finds the entry file of a thread or process. Both files end in `.ts` in a checkout and in `.js` in `dist/`. The
 * compiler rewrites imports but not `new URL("./x.ts")`, so the extension comes from the importing file.
 */

/**
 * Returns the URL of the module `base` (relative and without extension: `"./vault-thread"`) beside the module whose
 * `import.meta.url` is `meta`.
 */
export function threadUrl(base: string, meta: string): URL {
  const ending = new URL(meta).pathname.endsWith(".ts") ? ".ts" : ".js";
  return new URL(`${base}${ending}`, meta);
}
