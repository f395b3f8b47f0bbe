/** Compares a node's configuration with a configuration file, key by key. Pure. */
import type { Config } from "../../../../shared/config/settings/config.ts";
import { flatConfig, NO_VALUE, withoutNewerDefaults } from "../../../../shared/config/flat-config.ts";
import { keyOf, SETTINGS } from "../../../../shared/config/settings/settings.ts";
import type { Answer } from "../../../../shared/wire/messages.ts";

export interface Difference {
  /** The path with ids as list indexes; a whole entry if one side lacks it. */
  readonly key: string;
  readonly runs: string;
  readonly file: string;
}

export const THERE = "there";
const ABSENT = "not there";
const GIVEN = "given";

/** Decisions add and remove whole entries of nodes and pools. Defaults such as `preferred` then differ, too. */
export const isOfEntry = ({ runs, file }: Difference): boolean => runs === THERE || file === THERE;

export function configDifferences(file: Config, values: Answer<"configuration">["values"]): readonly Difference[] {
  const [here, there] = [comparable(flatConfig(file)), comparable(values)];
  const found = new Map<string, Difference>();
  for (const path of new Set([...here.keys(), ...there.keys()])) {
    const difference = differenceAt(path, here, there);
    if (difference !== null) found.set(difference.key, difference);
  }
  return [...found.values()];
}

type Texts = ReadonlyMap<string, string>;

/** Ignores the place of the secret, which each machine chooses itself. */
const comparable = (values: readonly { readonly path: string; readonly text: string }[]): Texts =>
  new Map(
    withoutNewerDefaults(values)
      .filter(({ path }) => !path.startsWith("secret."))
      .map(({ path, text }) => [path, isPath(path) && text !== NO_VALUE ? GIVEN : text]),
  );

/** Paths may differ between machines; only whether they are set must be equal. */
function isPath(path: string): boolean {
  const key = keyOf(path);
  return key !== null && SETTINGS[key].check.kind === "path";
}

function differenceAt(path: string, here: Texts, there: Texts): Difference | null {
  const entry = /^(?:proxies|hosts|pools)\[[^\]]+\]/.exec(path)?.[0] ?? null;
  const has = (texts: Texts): boolean => entry === null || texts.has(`${entry}.id`);
  if (entry !== null && has(here) !== has(there)) {
    return { key: entry, runs: has(there) ? THERE : ABSENT, file: has(here) ? THERE : ABSENT };
  }
  const [file, runs] = [here.get(path) ?? NO_VALUE, there.get(path) ?? NO_VALUE];
  return file === runs ? null : { key: path, runs, file };
}
