/** Only a process of Node.js can wait for a takeover. Any other step of a command would work on the data at each standby. Pure. */

const QUOTED = /'[^']*'|"(?:\\.|[^"\\])*"/g;
const BETWEEN = /\$\(|[`;|\n]|(?<!>)&/;
/** What stands before the name of a program. */
const PREFIX = /^(?:exec|env|\w+=.*|)$/;
const HARMLESS =
  /^(?:cd|export|set|umask|ulimit|mkdir|\.)$|(?:^|\/)(?:node|nodejs|npm|npx|pnpm|yarn)$|node_modules\/\.bin\/|\.[cm]?js$/;

/** Returns the name of the first program in a shell's command that may be no Node.js; `null`: there is none. */
export function otherStepOf(command: string): string | null {
  const plain = command.replaceAll(QUOTED, (text) =>
    /^".*(?:\$\(|`)/s.test(text) ? text : text.slice(1, -1).replaceAll(/[^\w./-]/g, "_"),
  );
  const names = plain.split(BETWEEN).flatMap((step) => step.split(/\s+/).find((word) => !PREFIX.test(word)) ?? []);
  return names.find((name) => !HARMLESS.test(name)) ?? null;
}
