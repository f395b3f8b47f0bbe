/**
 * Computes the configuration of a running node after its file has changed. Pure. Takes the keys that need no restart
 * from the file, keeps the others whole, and names them.
 */
import type { Config } from "../config/settings/config.ts";
import { configHash } from "../config/config-hash.ts";
import {
  decidingKey,
  entryLocation,
  fieldsOf,
  fieldLocation,
  ROOT,
  sectionsOf,
  type ConfigLocation,
} from "../config/flat-config.ts";
import { SETTINGS, type SettingKey } from "../config/settings/settings.ts";
import type { NodeId } from "../ids.ts";

/** The node that runs with the configuration. */
export interface ConfigOwner {
  readonly kind: "proxy" | "host";
  readonly id: NodeId;
}

export interface RunningConfig {
  readonly config: Config;
  /** Changes that need a restart of this node: paths, such as `hosts[host-a].listen`. */
  readonly pendingRestart: readonly string[];
}

/** @param running the present configuration; @param file the wanted one. */
export function runningConfig(running: Config, file: Config, owner: ConfigOwner): RunningConfig {
  const pending: string[] = [];
  const merged = merge(sectionsOf(running), sectionsOf(file), ROOT, { owner, pending });
  const config = { ...(merged as Omit<Config, "file" | "hash">), file: running.file };
  return { config: { ...config, hash: configHash(config) }, pendingRestart: pending.filter(isWritten(file)) };
}

/** With members, the place of the vault follows from other keys, such as their addresses, which are named themselves. */
const isWritten =
  ({ vault }: Config) =>
  (path: string): boolean =>
    path !== "vault.directory" || vault.members.length === 0;

interface Merging {
  readonly owner: ConfigOwner;
  readonly pending: string[];
}

type Entry = { readonly id: string };
type Fields = Readonly<Record<string, unknown>>;

function merge(running: unknown, file: unknown, location: ConfigLocation, merging: Merging): unknown {
  const key = decidingKey(location);
  if (key !== null) {
    if (isReloadable(key, location.entry, merging.owner) || isSame(running, file)) return file;
    merging.pending.push(location.path);
    return running;
  }
  if (Array.isArray(file)) return takeEntries(running as readonly Entry[], file as readonly Entry[], location, merging);
  const [before, after] = [running as Fields, file as Fields];
  const merged = fieldsOf(after).map((field) => [
    field,
    merge(before[field], after[field], fieldLocation(location, field), merging),
  ]);
  const whole: Fields = {
    ...after,
    ...Object.fromEntries(merged),
    ...keptThreadRule(before, after, location, merging),
  };
  return whole["writtenApp"] === after["writtenApp"] ? whole : { ...whole, app: before["app"] };
}

/** A written number of threads differs from the same number as a default, which a host with many pools lowers. */
function keptThreadRule(before: Fields, after: Fields, location: ConfigLocation, { owner, pending }: Merging): Fields {
  const { areThreadsWritten } = before;
  if (areThreadsWritten === after["areThreadsWritten"] || isReloadable("hosts[].threads", location.entry, owner))
    return {};
  const { path } = fieldLocation(location, "threads");
  if (!pending.includes(path)) pending.push(path);
  return { areThreadsWritten };
}

/** Adds and removes entries as in the file, if their ids need no restart. */
function takeEntries(
  running: readonly Entry[],
  file: readonly Entry[],
  location: ConfigLocation,
  merging: Merging,
): readonly unknown[] {
  const changes = (id: string): boolean => {
    const at = entryLocation(location, id, true);
    const key = decidingKey(fieldLocation(at, "id"));
    if (key === null || isReloadable(key, id, merging.owner)) return true;
    merging.pending.push(at.path);
    return false;
  };
  const kept = file.flatMap((after) => {
    const before = running.find(({ id }) => id === after.id);
    if (before !== undefined) return [merge(before, after, entryLocation(location, after.id, true), merging)];
    return changes(after.id) ? [after] : [];
  });
  const left = running.filter(({ id }) => !file.some((after) => after.id === id) && !changes(id));
  return [...kept, ...left];
}

/** Returns whether the node can apply a change of the key without a restart. `entry`: the node that the key configures. */
function isReloadable(key: SettingKey, entry: string | null, { kind, id }: ConfigOwner): boolean {
  const { reload = "live" } = SETTINGS[key];
  if (reload === "own") return entry !== id;
  return reload === "live" || reload === (kind === "host" ? "proxies" : "hosts");
}

const isSame = (one: unknown, other: unknown): boolean => JSON.stringify(one) === JSON.stringify(other);
