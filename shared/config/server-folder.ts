/**
 * Where the command of an existing server runs. Hosts tell it the folder of `hotspare.yaml`, and the commands that `up`
 * writes start from there: so a copy of a project, or one that was moved, runs its own code.
 */
import { dirname, relative, resolve } from "node:path";
import { isInside } from "../vault/mount.ts";

const VARIABLE = "HOTSPARE_FOLDER";
const FROM_FILE = /^cd "\$HOTSPARE_FOLDER((?:\/\.\.)*)" && (.*)$/s;
/** For a file outside of the project. Older versions always wrote this. */
const ABSOLUTE = /^cd '((?:[^']|'\\'')+)' && (.*)$/s;

export interface PlacedCommand {
  readonly command: string;
  /** In which it runs. */
  readonly folder: string;
}

/** For the environment of the command. */
export const folderVariable = (file: string): Readonly<Record<string, string>> => ({ [VARIABLE]: dirname(file) });

/** Returns `run` of a pool for the configuration `file`, which may move together with `folder` if it lies there. */
export function runText({ command, folder }: PlacedCommand, file: string): string {
  const place = dirname(resolve(file));
  if (!isInside(place, folder)) return `cd '${folder.replaceAll("'", `'\\''`)}' && ${command}`;
  const up = relative(place, folder);
  return `cd "$${VARIABLE}${up === "" ? "" : `/${up}`}" && ${command}`;
}

/** Reads what `runText` returns; `null`: a person has written `run`. */
export function placedCommand(run: string, file: string): PlacedCommand | null {
  const [, up, command] = FROM_FILE.exec(run) ?? [];
  if (up !== undefined && command !== undefined) return { command, folder: resolve(dirname(file), `.${up}`) };
  const [, folder, rest] = ABSOLUTE.exec(run) ?? [];
  return folder === undefined || rest === undefined ? null : { command: rest, folder: folder.replaceAll(`'\\''`, "'") };
}

/** Returns the absolute folder of the `cd` with which `run` begins; `null`: there is none, or only a shell could tell. */
export const firstFolderOf = (run: string): string | null => /^cd (["']?)(\/[\w./-]+)\1 *&&/.exec(run)?.[2] ?? null;
