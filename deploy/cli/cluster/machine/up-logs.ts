/** Finds and reads the logs that `hotspare up` keeps beside the configuration. They say why a node has ended. */
import { closeSync, existsSync, fstatSync, openSync, readSync } from "node:fs";
import { dirname, join } from "node:path";
import type { Config } from "../../../../shared/config/settings/config.ts";
import { commandLine } from "../../terminal/command-line.ts";

export interface UpFacts {
  /** The command that starts the cluster. */
  readonly command: string;
  /** By the id of a host: the error that is the last line of its log. */
  readonly lastErrors: ReadonlyMap<string, string>;
}

const MAX_BYTES = 256 * 1024;
/** A node prints this beside its log when an error ends it. */
const LAST_ERROR = /(?:^|\n)hotspare: ([^\n]+)\n$/;

export const logFolderOf = ({ file }: Pick<Config, "file">): string => join(dirname(file), "logs");

export const logOf = (config: Pick<Config, "file">, node: string): string => join(logFolderOf(config), `${node}.log`);

/** Returns nothing unless `up` has run this cluster. */
export function readUpLogs(config: Pick<Config, "file" | "hosts">): UpFacts | undefined {
  const started = config.hosts.filter(({ id }) => existsSync(logOf(config, id)));
  if (started.length === 0) return undefined;
  const errors = started.flatMap(({ id }): readonly (readonly [string, string])[] => {
    const error = LAST_ERROR.exec(endOf(logOf(config, id)))?.[1];
    return error === undefined ? [] : [[id, error]];
  });
  return { command: commandLine("hotspare", "up", "--folder", dirname(config.file)), lastErrors: new Map(errors) };
}

/** Returns an empty text if the log cannot be read. */
export function endOf(log: string): string {
  try {
    const file = openSync(log, "r");
    try {
      const { size } = fstatSync(file);
      const bytes = Buffer.alloc(Math.min(size, MAX_BYTES));
      return bytes.toString("utf8", 0, readSync(file, bytes, 0, bytes.length, size - bytes.length));
    } finally {
      closeSync(file);
    }
  } catch {
    return "";
  }
}
