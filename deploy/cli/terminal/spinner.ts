/** Shows the progress of slow work on a terminal, and names its steps to a page that follows it. */
import type { Cancel } from "../../../shared/clock.ts";
import type { CommandContext } from "./command.ts";
import { LiveLine } from "./live-line.ts";

const FRAMES = "|/-\\";
const FRAME_MS = 100;
const BAR_WIDTH = 24;

export class Spinner {
  readonly #context: CommandContext;
  readonly #live: LiveLine;
  readonly #beganMs: number;
  #text: string;
  #done: number | null = null;
  #frame = 0;
  #cancel: Cancel = () => undefined;

  constructor(context: CommandContext, text: string) {
    this.#context = context;
    this.#live = new LiveLine(context);
    this.#beganMs = context.clock.monotonicMs();
    this.#text = text;
    context.onStep?.(text);
    if (context.screen) this.#turn();
  }

  /** Shows `done` of `total` for `text`. */
  readonly progress = (text: string, done: number, total: number): void => {
    this.#name(text);
    this.#done = total === 0 ? 1 : Math.min(1, done / total);
  };

  /** Shows another step, without an amount. */
  setText(text: string): void {
    this.#name(text);
    this.#done = null;
  }

  end(): void {
    this.#cancel();
    this.#live.end();
  }

  #name(text: string): void {
    if (text !== this.#text) this.#context.onStep?.(text);
    this.#text = text;
  }

  #turn(): void {
    const { clock } = this.#context;
    const seconds = Math.floor((clock.monotonicMs() - this.#beganMs) / 1000);
    const frame = FRAMES[this.#frame++ % FRAMES.length] ?? "";
    this.#live.show(`${frame} ${this.#bar()}${this.#text}, ${seconds} s`);
    this.#cancel = clock.after(FRAME_MS, () => this.#turn());
  }

  #bar(): string {
    if (this.#done === null) return "";
    const filled = Math.floor(this.#done * BAR_WIDTH);
    return `[${"#".repeat(filled)}${"-".repeat(BAR_WIDTH - filled)}] ${Math.floor(this.#done * 100)} %  `;
  }
}
