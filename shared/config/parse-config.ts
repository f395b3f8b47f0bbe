/**
 * Turns the text of `hotspare.yaml` into checked values. Rejects every unknown key, because a silently ignored
 * misspelling would look like a working setting. Reports the first error in the file.
 */
import {
  isAlias,
  isMap,
  isScalar,
  isSeq,
  LineCounter,
  parseDocument,
  type Document,
  type Node,
  type Pair,
  type YAMLError,
} from "yaml";
import { HotspareError } from "../errors.ts";
import { ConfigValues, readSetting, type Collected } from "./config-values.ts";
import { didYouMean } from "./did-you-mean.ts";
import type { Check } from "./settings/checks.ts";
import { SETTINGS, type SettingKey } from "./settings/settings.ts";
import { substitute, type Env } from "./env-substitution.ts";

/** @throws {HotspareError} HS_CONFIG_INVALID, naming file, line, key, what was found and what is accepted. */
export function parseConfig(text: string, file: string, env: Env): ConfigValues {
  const counter = new LineCounter();
  const document = parseDocument(text, { lineCounter: counter, prettyErrors: false });
  const collected: Collected = { file, values: new Map(), lengths: new Map(), lines: new Map([["", 1]]) };
  const reading: Reading = { text, env, document, counter, collected };
  refuseSyntax(reading);
  walk(reading, CONFIG_TREE, { path: "", node: document.contents, line: 1 });
  return new ConfigValues(collected);
}

/** Largest number of entries in one list. Aliases could otherwise make a small file a huge configuration. */
const MAX_ENTRIES = 1024;

/** Mappings in whose place the value of one of their keys may stand. */
const SHORT_FORMS: ReadonlyMap<string, SettingKey> = new Map([["tls.public.acme", "tls.public.acme.email"]]);

interface Reading {
  readonly text: string;
  readonly env: Env;
  readonly document: Document;
  readonly counter: LineCounter;
  readonly collected: Collected;
}

interface NodeLocation {
  readonly path: string;
  readonly node: unknown;
  readonly line: number;
}

function refuseSyntax(reading: Reading): void {
  const [fault] = [...reading.document.errors, ...reading.document.warnings];
  if (!fault) return;
  const place = placeWithoutColon(reading.document, fault);
  const { line } = reading.counter.linePos(place ?? fault.pos[0]);
  const written = reading.text.split("\n")[line - 1] ?? "";
  const hint = hintFor(written);
  const path = /^\s*(?:- +)?([\w.-]+):/.exec(written)?.[1] ?? "(syntax)";
  if (place !== null) refuseColon(reading, { path, line }, "key");
  if (fault.code === "DUPLICATE_KEY") refuse(reading, { path, line }, "a key for the second time", "each key once");
  if (fault.code === "TAB_AS_INDENT") refuse(reading, { path, line }, "a tab as indentation", "spaces");
  if (fault.code === "BAD_INDENT" && fault.message.includes("same column"))
    refuse(reading, { path, line }, "another indentation than that of its neighbours", "the same number of spaces");
  refuse(reading, { path, line }, fault.message.split("\n")[0] ?? "", `YAML${hint}`);
}

/** Says why a line that looks right is no YAML. */
function hintFor(written: string): string {
  if (/[{[].*\$\{/.test(written)) return "; inside { } or [ ] a value with ${…} needs quotes";
  return /: +[*@]/.test(written) ? "; a value that begins with * or @ needs quotes" : "";
}

function walk(reading: Reading, shape: ConfigTree, location: NodeLocation): void {
  const node = resolve(reading, location.node);
  if (node) reading.collected.lines.set(location.path, location.line);
  switch (shape.type) {
    case "mapping":
      return walkMapping(reading, shape.keys, { ...location, node });
    case "list":
      return walkList(reading, shape.item, { ...location, node });
    case "value":
      return readValue(reading, shape.key, { ...location, node });
  }
}

/** Treats an absent mapping as empty, so that missing required keys are still reported. */
function walkMapping(reading: Reading, keys: ReadonlyMap<string, ConfigTree>, location: NodeLocation): void {
  const short = SHORT_FORMS.get(location.path);
  if (short !== undefined && isScalar(location.node) && !isEmpty(location.node))
    return readValue(reading, short, { ...location, path: short });
  if (!isEmpty(location.node) && !isMap(location.node)) return refuseMapping(reading, keys, location);
  const pairs = isMap(location.node) ? location.node.items : [];
  const seen = new Set<string>();
  for (const pair of pairs) {
    const { name, line } = keyOf(reading, pair, location);
    const shape = keys.get(name) ?? refuseUnknown(reading, { path: join(location.path, name), line }, name, keys);
    seen.add(name);
    walk(reading, shape, { path: join(location.path, name), node: pair.value, line });
  }
  for (const [name, shape] of keys) {
    if (!seen.has(name)) walkAbsent(reading, shape, { ...location, path: join(location.path, name), node: undefined });
  }
}

function walkAbsent(reading: Reading, shape: ConfigTree, location: NodeLocation): void {
  if (shape.type === "mapping") return walkMapping(reading, shape.keys, location);
  if (shape.type === "list" || SETTINGS[shape.key].fallback.type !== "needed") return;
  refuse(reading, location, "nothing", SETTINGS[shape.key].check.accepted);
}

function walkList(reading: Reading, item: ConfigTree, location: NodeLocation): void {
  if (isEmpty(location.node)) return;
  if (!isSeq(location.node)) return refuseKind(reading, location, "a list");
  const entries = location.node.items;
  if (entries.length > MAX_ENTRIES) refuse(reading, location, `${entries.length} entries`, `at most ${MAX_ENTRIES}`);
  reading.collected.lengths.set(location.path, entries.length);
  for (const [index, node] of entries.entries()) {
    walk(reading, item, { path: `${location.path}[${index}]`, node, line: lineOf(reading, node) ?? location.line });
  }
}

function readValue(reading: Reading, key: SettingKey, location: NodeLocation): void {
  const { check } = SETTINGS[key];
  const filled = fill(reading, location, plain(reading, location.node));
  for (const written of [filled, ...asText(location.node)]) {
    const value = readSetting(key, written, reading.collected.file);
    if (value === undefined) continue;
    reading.collected.values.set(location.path, { key, written, value });
    return;
  }
  const wrong = wrongItem(check, filled);
  if (wrong !== null)
    return refuse(reading, location, `${describe(key, wrong)} in the list`, check.item?.accepted ?? "");
  const suggested = typeof filled === "string" ? check.suggest?.(filled) : null;
  refuse(reading, location, describe(key, filled), suggested ?? check.accepted);
}

/** Returns the first text of a list that must not be there; `null`: the list is wrong in another way. */
const wrongItem = ({ item }: Pick<Check<unknown>, "item">, written: unknown): string | null =>
  (item !== undefined && item.accepted !== "" && Array.isArray(written) ? written : []).find(
    (one): one is string => typeof one === "string" && item?.parse(one) === undefined,
  ) ?? null;

/** YAML reads an id of digits as a number. Returns the text as written. */
function asText(node: unknown): readonly string[] {
  return isScalar(node) && typeof node.value === "number" && node.source !== undefined ? [node.source] : [];
}

/** Accepts only single values in a list, because a list could contain itself through an alias. */
function plain(reading: Reading, node: unknown): unknown {
  if (isScalar(node)) return node.value;
  if (!isSeq(node)) return isMap(node) ? {} : null;
  return node.items.map((item) => resolve(reading, item)).map((item) => (isScalar(item) ? item.value : {}));
}

function fill(reading: Reading, location: NodeLocation, written: unknown): unknown {
  if (Array.isArray(written)) return written.map((item) => fill(reading, location, item));
  if (typeof written !== "string") return written;
  const result = substitute(written, reading.env);
  if (result.type === "text") return result.text;
  return refuse(reading, location, result.found, result.accepted);
}

function keyOf(reading: Reading, pair: Pair, location: NodeLocation): { readonly name: string; readonly line: number } {
  const line = lineOf(reading, pair.key) ?? location.line;
  if (isScalar(pair.key) && typeof pair.key.value === "string") return { name: pair.key.value, line };
  return refuse(reading, { ...location, line }, "a key that is not text", "keys that are text");
}

function refuseUnknown(
  reading: Reading,
  at: Pick<NodeLocation, "path" | "line">,
  name: string,
  keys: ReadonlyMap<string, ConfigTree>,
): never {
  const key = keyWithoutColon(name, keys);
  if (key !== null) return refuseColon(reading, { ...at, path: at.path.slice(0, key.length - name.length) }, key);
  const meant = didYouMean(name, keys.keys());
  const accepted = [...keys.keys()].join(", ");
  return refuse(reading, at, "an unknown key", meant ? `${meant} (did you mean it?)` : accepted);
}

function refuseMapping(reading: Reading, keys: ReadonlyMap<string, ConfigTree>, location: NodeLocation): never {
  const key = isScalar(location.node) ? keyWithoutColon(location.node.value, keys) : null;
  if (key === null) return refuseKind(reading, location, "a mapping");
  const line = lineOf(reading, location.node) ?? location.line;
  return refuseColon(reading, { path: join(location.path, key), line }, key);
}

const refuseColon = (reading: Reading, at: Pick<NodeLocation, "path" | "line">, key: string): never =>
  refuse(reading, at, "a key without a colon and a space", `"${key}: …"`);

/** Does not show the value: it may be a secret in the wrong place. */
function refuseKind(reading: Reading, location: NodeLocation, accepted: string): never {
  return refuse(
    reading,
    location,
    isMap(location.node) ? "a mapping" : isSeq(location.node) ? "a list" : "a single value",
    accepted,
  );
}

function describe(key: SettingKey, written: unknown): string {
  if (written === null || written === undefined) return "nothing";
  if (Array.isArray(written) && key !== "pools[].preferred") return "a list";
  if (typeof written === "object" && !Array.isArray(written)) return "a mapping";
  if (/(?:^|\.)secret\.|\.(?:url|sha256|smtp|webhook|ntfy)$|^heartbeat$/.test(key))
    return "another text, which is not shown";
  const text = JSON.stringify(written);
  return text.length > 80 ? `${text.slice(0, 79)}…` : text;
}

function refuse(reading: Reading, at: Pick<NodeLocation, "path" | "line">, found: string, accepted: string): never {
  const { file } = reading.collected;
  const key = at.path || "(the whole file)";
  // It looks like a space, and web pages are full of them.
  const isCopied = reading.text.split("\n")[at.line - 1]?.includes("\u00A0") ?? false;
  const hint = isCopied ? ". The line has a non-breaking space: type an ordinary one in its place" : "";
  throw new HotspareError("HS_CONFIG_INVALID", { file, line: at.line, key, found, accepted: `${accepted}${hint}` });
}

function resolve(reading: Reading, node: unknown): Node | null {
  const target = isAlias(node) ? node.resolve(reading.document) : node;
  return (target as Node | null | undefined) ?? null;
}

const isEmpty = (node: unknown): boolean =>
  node === null || node === undefined || (isScalar(node) && node.value === null);

function lineOf(reading: Reading, node: unknown): number | null {
  const start = (node as Node | null)?.range?.[0];
  return start === undefined ? null : reading.counter.linePos(start).line;
}

const join = (path: string, name: string): string => (path === "" ? name : `${path}.${name}`);

const CODES: ReadonlySet<string> = new Set(["MULTILINE_IMPLICIT_KEY", "MISSING_CHAR"]);

/**
 * Recognizes `key value` and `key:value`, which YAML reads as one text. Returns the key at the beginning of `text`, if
 * it is one of `keys`. The rest may be a secret.
 */
function keyWithoutColon(text: unknown, keys: ReadonlyMap<string, unknown>): string | null {
  const [, key] = /^([\w.-]+)[^\w.-]/.exec(typeof text === "string" ? text : "") ?? [];
  return key !== undefined && keys.has(key) ? key : null;
}

/** Returns where the key without a colon begins if that is why YAML rejects the document, else `null`. */
function placeWithoutColon({ contents }: Document, { code, message, pos }: YAMLError): number | null {
  // Behind an empty line, YAML takes the text for the whole document, and rejects what follows.
  if (code === "UNEXPECTED_TOKEN" && isScalar(contents) && contents.type === "PLAIN")
    return contents.range?.[0] ?? null;
  return CODES.has(code) && message.startsWith("Implicit ") ? pos[0] : null;
}

/** Builds the tree of configuration keys from the table: the keys of each mapping. */
type ConfigTree =
  | { readonly type: "mapping"; readonly keys: ReadonlyMap<string, ConfigTree> }
  | { readonly type: "list"; readonly item: ConfigTree }
  | { readonly type: "value"; readonly key: SettingKey };

const CONFIG_TREE: ConfigTree = treeOf(
  Object.keys(SETTINGS).map((key) => ({ rest: key.replaceAll("[]", ".[]").split("."), key: key as SettingKey })),
);

interface Branch {
  /** The remaining segments of the key below this place. */
  readonly rest: readonly string[];
  readonly key: SettingKey;
}

function treeOf(branches: readonly Branch[]): ConfigTree {
  const [first] = branches;
  if (first?.rest.length === 0) return { type: "value", key: first.key };
  const groups = Map.groupBy(branches, (branch) => branch.rest[0] ?? "");
  const keys = new Map([...groups].map(([segment, group]) => [segment, treeOf(group.map(descend))]));
  const item = keys.get("[]");
  return item ? { type: "list", item } : { type: "mapping", keys };
}

function descend({ rest, key }: Branch): Branch {
  return { rest: rest.slice(1), key };
}
