/**
 * Gives a CommonJS application the form of an ES module: `module.exports = app` becomes the default export, and the
 * properties of `app` become the others. An object in `module.exports` gives its properties.
 */
type Exports = Readonly<Record<string, unknown>>;

/** `found` is what `import` or `require` returned. The exports of an ES module stay as they are. */
export function commonJsExports(found: unknown): Exports {
  if (typeof found === "function") return exportsOf(found);
  const exported = { ...(found as Exports) };
  const whole = exported["module.exports"] ?? exported["default"];
  if (typeof whole === "object") return { ...exported, ...whole };
  return "module.exports" in exported && typeof whole === "function" ? exportsOf(whole) : exported;
}

const exportsOf = (app: object): Exports => ({ ...Object.fromEntries(Object.entries(app)), default: app });
