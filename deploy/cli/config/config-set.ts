/** `hotspare config set`: changes one key of the file, keeps comments and order, and says when the change takes effect. */
import type { Command } from "commander";
import { isMap, isSeq, parse, type Document } from "yaml";
import { didYouMean } from "../../../shared/config/did-you-mean.ts";
import { loadConfig } from "../../../shared/config/load-config.ts";
import { RELOAD_SCOPES } from "../../../shared/config/settings/setting.ts";
import { keyOf, SETTINGS, type SettingKey } from "../../../shared/config/settings/settings.ts";
import { setKey, lockAndEditConfig } from "../../../shared/live-config/write-config.ts";
import { HotspareError, reasonOf } from "../../../shared/errors.ts";
import { nodesOnThisMachine, thisMachine } from "../cluster/machine/nodes-on-this-machine.ts";
import { withConfig, withExample, type CommandContext, type ConfigOption } from "../terminal/command.ts";

export function registerConfigSet(group: Command, context: CommandContext): void {
  const command = group
    .command("set <key> <value>")
    .description("Changes one key of the file and keeps its comments. Name list entries by their ids.");
  withExample(
    withConfig(command, context),
    "hotspare config set health.interval 500ms",
    "hotspare config set 'hosts[host-a].candidate' false",
  ).action(async (key: string, value: string, { config: file }: ConfigOption) => {
    const { reload = "live" } = SETTINGS[settingOf(key)];
    await lockAndEditConfig(file, context.env, (document) => setKey(document, pathIn(document, key), read(value)));
    context.print(`${key} is ${value} in ${file}. The change applies: ${RELOAD_SCOPES[reload]}`);
    const config = loadConfig(file, context.env);
    const here = await nodesOnThisMachine(config, thisMachine(context.clock));
    const others = [...config.hosts, ...config.proxies].map(({ id }) => id).filter((id) => !here.has(id));
    if (others.length > 0)
      context.warn(
        `copy the file to the machines of ${others.join(", ")}, which have their own. This list lacks nodes that have joined and are not in the file; hotspare config diff names all`,
      );
  });
}

/** @throws {HotspareError} HS_USAGE if the key does not exist. */
function settingOf(key: string): SettingKey {
  const setting = keyOf(key);
  if (setting !== null) return setting;
  const meant = didYouMean(key.replaceAll(/\[[^\]]*\]/g, "[]"), Object.keys(SETTINGS));
  const hint = meant === null ? "run `hotspare config show` to list the keys" : `did you mean ${meant}?`;
  throw new HotspareError("HS_USAGE", { reason: `there is no key ${key}; ${hint}` });
}

/** Returns the path of `hosts[host-a].candidate` in the document, with the entry's index in its list. */
function pathIn(document: Document, key: string): readonly (string | number)[] {
  return key.split(".").reduce<readonly (string | number)[]>((path, part) => {
    const [, name = part, id] = /^([^[]+)\[([^\]]*)\]$/.exec(part) ?? [];
    return id === undefined ? [...path, name] : [...path, name, placeOf(document, [...path, name], id)];
  }, []);
}

function placeOf(document: Document, path: readonly (string | number)[], id: string): number {
  const list = document.getIn(path, true);
  const items = isSeq(list) ? list.items : [];
  const at = items.findIndex((item, index) => (isMap(item) && item.has("id") ? item.get("id") : String(index)) === id);
  if (at >= 0) return at;
  const name = path.join(".");
  const ids = items.flatMap((item) => (isMap(item) && item.has("id") ? [`${name}[${String(item.get("id"))}]`] : []));
  const hint = ids.length === 0 ? "" : `; it has ${ids.join(", ")}`;
  throw new HotspareError("HS_USAGE", { reason: `the file has no entry ${name}[${id}]${hint}` });
}

function read(value: string): unknown {
  try {
    return parse(value);
  } catch (error) {
    throw new HotspareError("HS_USAGE", { reason: `${value} is not a value: ${reasonOf(error)}` });
  }
}
