/**
 * Reads files of this machine that may be gone or hidden, as those in `/proc` are: a process may end meanwhile, belong to
 * another user, and other systems have no such folder. Each function returns nothing then.
 */
import { accessSync, constants, readdirSync, readFileSync, readlinkSync, type Dirent } from "node:fs";

export const namesIn = (folder: string): readonly string[] => orElse(() => readdirSync(folder), []);

export const entriesIn = (folder: string): readonly Dirent[] =>
  orElse(() => readdirSync(folder, { withFileTypes: true }), []);

export const linesIn = (file: string): readonly string[] => orElse(() => readFileSync(file, "utf8").split("\n"), []);

/** Returns where a symbolic link leads; `null`: it is none, or gone by now. */
export const linkOf = (file: string): string | null => orElse(() => readlinkSync(file), null);

export const mayRead = (file: string): boolean => orElse(() => (accessSync(file, constants.R_OK), true), false);

function orElse<T>(read: () => T, otherwise: T): T {
  try {
    return read();
  } catch {
    return otherwise;
  }
}
