/** Finds in the output of a program its last error, and the place in the program's own code that it names beside it. */
import { parseJson } from "../../../shared/versioned-json.ts";

/** As Node.js, Python, Java, PHP, Ruby, Go and npm write it. */
const ERROR_LINE =
  /^(?:Uncaught |(?:\[[^\]]+\] )?PHP )?[\w.:]*(?:Error|Exception|Fatal error|Parse error)\b.*:|^\S+:\d+:in .+Error\)|^panic: |^npm (?:error|ERR!) (?:Missing script|enoent Could not|could not determine)/;
/** As php-fpm and nginx write it. The last two errors of php-fpm only follow from the first. */
const SERVER_ERROR =
  /^\[[\w :-]+\] (?:ERROR|ALERT): (?!failed to (?:post process|load configuration)|FPM initialization)|^nginx: \[emerg\] /;
/** Node.js prints an error after the words of `console.error`, or in brackets if it has no stack. */
const PRINTED_ERROR = /^(?:\[|[A-Za-z][^{"]{0,100} )(?:[A-Z]\w*)?Error: /;
const PYTHON_ERROR = /^[A-Za-z_][\w.<>]*(?::|$)/;
/** Python names the outermost call first, so the last line counts. Node.js writes such a line above the error. */
const ABOVE = [/^\s*File "(\/[^"]+)", line (\d+)/, /^(?:file:\/\/)?(\/[^\s:]+):(\d+)$/];
/** Node.js and Go write the innermost call first, so the first line counts. */
const BELOW = [/^\s+at (?:.*[( ])?(?:file:\/\/)?(\/[^():]+):(\d+):\d+\)?(?: \{)?$/, /^\t(\/[^\s:]+):(\d+)(?: |$)/];
/** What stands below the message: the calls, what the process says at its end, and lines of a log. */
const AFTER =
  /^\s+(?:at|from|thrown in) |^(?:-*$|Stack trace:|#\d|goroutine \d|exit status|npm (?:error|ERR!)|Traceback |During handling |The above exception |Node\.js v|[[{}\d])|^\W*\w* ?\b(?:DEBUG|INFO|WARN|WARNING)\b/;
/** Further lines of a message often say what to do. More of them would hide it. */
const MAX_LINES = 9;
const FOREIGN = /\/node_modules\/|\/(?:site|dist)-packages\/|\/lib\/python|\/usr\/(?:local\/)?go\//;

export class LastError {
  /** Of its message. */
  #lines: string[] = [];
  #place: string | null = null;
  /** The place that was named since the last error, which belongs to the next one. */
  #above: string | null = null;
  /** Whether the next line may still belong to the message. */
  #isOpen = false;
  /** Python ends a traceback with the error, whose name may be any. */
  #isInTraceback = false;

  /** Returns whether the line begins an error. Further lines often say less, such as `Node.js v24.15.0`. */
  read(line: string): boolean {
    return linesOf(line)
      .map((one) => this.#read(one))
      .includes(true);
  }

  #read(line: string): boolean {
    const begins =
      ERROR_LINE.test(line) ||
      SERVER_ERROR.test(line) ||
      (!this.#isOpen && PRINTED_ERROR.test(line)) ||
      (this.#isInTraceback && PYTHON_ERROR.test(line));
    if (/^\S/.test(line)) this.#isInTraceback = line.startsWith("Traceback ");
    if (begins) [this.#lines, this.#isOpen, this.#place, this.#above] = [[line], true, this.#above, null];
    else if (this.#isOpen && !AFTER.test(line)) this.#lines.push(line.trim());
    else this.#isOpen = false;
    if (this.#lines.length > MAX_LINES) [this.#lines[MAX_LINES], this.#isOpen] = ["…", false];
    this.#above = placeIn(line, ABOVE) ?? this.#above;
    if (this.#lines.length > 0) this.#place ??= placeIn(line, BELOW);
    return begins;
  }

  /** The error with its place; `null`: there was none since `clear`. */
  get text(): string | null {
    if (this.#lines.length === 0) return null;
    const message = this.#lines.join(" ");
    return this.#place === null ? message : `${message} (${this.#place})`;
  }

  clear(): void {
    [this.#lines, this.#place, this.#above, this.#isOpen] = [[], null, null, false];
  }
}

/** Pino, the logger of Fastify, has the whole stack in one line of JSON. */
function linesOf(line: string): readonly string[] {
  const fields = line.startsWith("{") && line.includes('"stack"') ? parseJson(line) : null;
  const stack = (fields as { readonly err?: { readonly stack?: unknown } } | null)?.err?.stack;
  return typeof stack === "string" ? stack.split("\n") : [line];
}

function placeIn(line: string, forms: readonly RegExp[]): string | null {
  for (const form of forms) {
    const [, file = "", number = ""] = form.exec(line) ?? [];
    if (file !== "" && !FOREIGN.test(file)) return `${file}:${number}`;
  }
  return null;
}
