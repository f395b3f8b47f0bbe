/**
 * Lets all threads of a node read what it has accepted from a file. A thread that read the file itself would use content that the
 * node has rejected. Only threads that start after the constructor know it.
 */
import { getEnvironmentData, setEnvironmentData } from "node:worker_threads";

/** The number of changes, doubled and odd during one, and the length of the text. */
const HEADER_BYTES = 8;
/** Memory that nobody has written to costs nothing. */
const MAX_BYTES = 4 * 1024 * 1024;

const keyOf = (file: string): string => `hotspare: in use: ${file}`;

export class TextInUse {
  readonly #file: string;
  readonly #memory = new SharedArrayBuffer(HEADER_BYTES + MAX_BYTES);

  constructor(file: string) {
    this.#file = file;
    setEnvironmentData(keyOf(file), this.#memory);
  }

  set(text: string): void {
    const header = new Int32Array(this.#memory, 0, 2);
    Atomics.add(header, 0, 1);
    Atomics.store(header, 1, Buffer.from(this.#memory, HEADER_BYTES).write(text));
    Atomics.add(header, 0, 1);
  }

  /** From now on threads read the file again. */
  close(): void {
    this.set("");
    if (getEnvironmentData(keyOf(this.#file)) === this.#memory) setEnvironmentData(keyOf(this.#file), undefined);
  }
}

/** Returns `null` if nobody in this process watches the file, or its text changes just now. */
export function textInUse(file: string): string | null {
  const memory: unknown = getEnvironmentData(keyOf(file));
  if (!(memory instanceof SharedArrayBuffer)) return null;
  const header = new Int32Array(memory, 0, 2);
  const changes = Atomics.load(header, 0);
  const text = Buffer.from(memory, HEADER_BYTES, Atomics.load(header, 1)).toString();
  return text !== "" && changes % 2 === 0 && changes === Atomics.load(header, 0) ? text : null;
}
