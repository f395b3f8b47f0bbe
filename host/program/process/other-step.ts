/** Only a process of Node.js can wait for a takeover. Any other step of a command would work on the data at each standby. Pure. */

const QUOTED = /'[^']*'|"(?:\\.|[^"\\])*"/g;
const BETWEEN = /\$\(|[`;|\n]|(?<!>)&/;
/** What stands before the name of a program. */
const PREFIX = /^(?:exec|env|source|\.|\w+=.*|)$/;
const HARMLESS =
  /^(?:cd|export|set|umask|ulimit|mkdir)$|(?:^|\/)(?:node|nodejs|npm|npx|pnpm|yarn)$|node_modules\/\.bin\/|\.[cm]?js$/;

/** A file with variables, unlike a script. */
const SETTINGS = /(?<=^|[\s;&])(?:\.|source)\s+(?:\S*\.env(?:\.\w+)?|\/etc\/default\/[\w.-]+)(?=$|[\s;&])/g;
/** The shell opens that file, or empties it, before Node.js runs. */
const REDIRECTION = /[<>]+\s*(?!\/dev\/|\/var\/log\/)[^\s&<>;|]+/;

/** Returns the name of the first program in a shell's command that may be no Node.js; `null`: there is none. */
export function otherStepOf(command: string): string | null {
  const plain = command.replaceAll(QUOTED, (text) =>
    /^".*(?:\$\(|`)/s.test(text) ? text : text.slice(1, -1).replaceAll(/[^\w./-]/g, "_"),
  );
  const names = plain
    .replaceAll(SETTINGS, "")
    .split(BETWEEN)
    .flatMap((step) => step.split(/\s+/).find((word) => !PREFIX.test(word)) ?? []);
  return names.find((name) => !HARMLESS.test(name)) ?? REDIRECTION.exec(plain)?.[0] ?? null;
}
