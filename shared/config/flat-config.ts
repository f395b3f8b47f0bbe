/** Turns an effective configuration into one text for each key, with ids as list indexes: `hosts[host-a].listen`. Pure. */
import { type Config } from "./settings/config.ts";
import { formatByteSize } from "./settings/byte-size.ts";
import { formatDuration } from "./settings/duration.ts";
import { absentValue } from "./config-values.ts";
import { revealed } from "./notify-of.ts";
import type { Kind } from "./settings/checks.ts";
import { isSetting, keyOf, SETTINGS, type SettingKey } from "./settings/settings.ts";
import type { Address } from "../net/address.ts";
import { formatAddress } from "../net/address.ts";

export interface FlatValue {
  /** The path with ids as list indexes. */
  readonly path: string;
  readonly key: SettingKey;
  readonly text: string;
}

/** Text for an absent value. */
export const NO_VALUE = "none";

/** The place of a value in a configuration. */
export interface ConfigLocation {
  /** The key in the table of settings, such as `hosts[].listen`. */
  readonly key: string;
  readonly path: string;
  /** Id of the list entry that contains the value. */
  readonly entry: string | null;
}

export const ROOT: ConfigLocation = { key: "", path: "", entry: null };

/** @param field such as `intervalMs`: the unit is not part of the key. */
export function fieldLocation({ key, path, entry }: ConfigLocation, field: string): ConfigLocation {
  const name = field === "writtenApp" ? "app" : field.replace(/(?<=.)(?:Ms|Bytes)$/, "");
  return { key: key === "" ? name : `${key}.${name}`, path: path === "" ? name : `${path}.${name}`, entry };
}

export const entryLocation = ({ key, path, entry }: ConfigLocation, id: string, isNamed: boolean): ConfigLocation => ({
  key: `${key}[]`,
  path: `${path}[${id}]`,
  entry: isNamed ? id : entry,
});

/**
 * Returns the setting that decides on the part of the configuration at that place; `null` if each of its keys decides
 * for itself. A node applies a list whose entries have no ids, the secret and each section of TLS whole or not at all.
 */
export const decidingKey = ({ key }: ConfigLocation): SettingKey | null =>
  isSetting(key) ? key : (WHOLE.get(key) ?? null);

const WHOLE: ReadonlyMap<string, SettingKey> = new Map(
  (Object.keys(SETTINGS) as SettingKey[]).toReversed().flatMap((key) => {
    const [, part = ""] = /^(secret|tls\.\w+|.*(?=\[\]\.\w+$))/.exec(key) ?? [];
    return part === "" || isSetting(`${part}[].id`) ? [] : [[part, key] as const];
  }),
);

/**
 * Returns the fields that hold settings. It compares applications as written, because their modules lie elsewhere on
 * each machine, and the effective order of hosts.
 */
export const fieldsOf = (value: object): string[] => Object.keys(value).filter((field) => !NO_SETTINGS.has(field));

const NO_SETTINGS: ReadonlySet<string> = new Set([
  "hash",
  "app",
  "writtenPreferred",
  "areThreadsWritten",
  "poolDefaults",
]);

/** Returns the configuration without its file name and hash. */
export const sectionsOf = (config: Omit<Config, "hash">): object =>
  Object.fromEntries(Object.entries(config).filter(([field]) => field !== "file" && field !== "hash"));

export const flatConfig = (config: Config): readonly FlatValue[] => flatten(sectionsOf(config), ROOT);

/**
 * Leaves out the defaults of keys that the first release lacks, because its `config diff` would call each of them a
 * difference.
 */
export const withoutNewerDefaults = <V extends Pick<FlatValue, "path" | "text">>(values: readonly V[]): readonly V[] =>
  values.filter(({ path, text }) => {
    const key = keyOf(path);
    if (key === null || SETTINGS[key].since === undefined) return true;
    return text !== textOf(absentValue(key), SETTINGS[key].check.kind);
  });

/** Returns the paths at which the two differ. */
export function changedPaths(before: Config, after: Config): readonly string[] {
  const [old, now] = [before, after].map((config) => new Map(flatConfig(config).map(({ path, text }) => [path, text])));
  const paths = new Set([...(old?.keys() ?? []), ...(now?.keys() ?? [])]);
  const isToldElsewhere = revealed(before) !== revealed(after);
  return [...[...paths].filter((path) => old?.get(path) !== now?.get(path)), ...(isToldElsewhere ? ["notify"] : [])];
}

/** Hooks belong to each machine, and whom to tell is secret, so nodes do not compare them. */
const UNCOMPARED: ReadonlySet<string> = new Set(["hooks", "notify", "heartbeat"]);

function flatten(value: unknown, location: ConfigLocation): FlatValue[] {
  const { path, key } = location;
  if (UNCOMPARED.has(key)) return [];
  if (isSetting(key)) return [{ path, key, text: textOf(value, SETTINGS[key].check.kind) }];
  if (Array.isArray(value)) {
    return (value as readonly { readonly id?: string }[]).flatMap((item, index) =>
      flatten(item, entryLocation(location, item.id ?? String(index), item.id !== undefined)),
    );
  }
  // An absent section.
  if (typeof value !== "object" || value === null) return flatten(value, fieldLocation(location, "cert"));
  return fieldsOf(value).flatMap((name) => flatten(value[name as keyof typeof value], fieldLocation(location, name)));
}

function textOf(value: unknown, kind: Kind = "plain"): string {
  if (value === null) return NO_VALUE;
  if (typeof value === "number" && kind === "duration") return formatDuration(value);
  if (typeof value === "number" && kind === "size") return formatByteSize(value);
  if (Array.isArray(value)) return value.length === 0 ? NO_VALUE : value.join(", ");
  const isPlain = typeof value === "string" || typeof value === "number" || typeof value === "boolean";
  return isPlain ? String(value) : formatAddress(value as Address);
}
