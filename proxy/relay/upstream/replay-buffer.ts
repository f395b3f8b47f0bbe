/**
 * A request's body on its way from a client to a host. Keeps the bytes, in memory and then on disk, so that the proxy can send the request
 * again. Without a host it reads only as much as it may keep, and the client waits. With a host the body streams; beyond the limits it
 * cannot be sent again.
 */
import { ByteBudget } from "./byte-budget.ts";
import { BodyReader, StoredBody, type BodyLimits } from "./stored-body.ts";

/** The client's side. */
export interface BodySource {
  pause(): void;
  resume(): void;
  /** Nothing more can be kept, though nothing has arrived: the client waits until a host accepts the request. */
  onBodyFull(): void;
}

/** The host's side. */
export interface BodySink {
  /** Returns false if the host is slow; continue when it calls `ReplayBuffer.more`. */
  take(chunk: Buffer): boolean;
  finish(trailers: string): void;
  /** The rest of the body is lost. */
  breakOff(): void;
}

export interface ReplayBufferOptions extends BodyLimits {
  readonly source: BodySource;
}

export class ReplayBuffer {
  readonly #options: ReplayBufferOptions;
  readonly #stored: StoredBody;
  #whole = true;
  #ended = false;
  #trailers = "";
  #sink: BodySink | null = null;
  #reader: BodyReader | null = null;
  /** Whether a part is being read from the disk. */
  #isReading = false;
  #sinkHasRoom = true;
  #isFinished = false;
  /** A chunk for which there was no room while the sink was still getting earlier ones. The client waits meanwhile. */
  #late: Buffer[] = [];
  #paused = false;

  constructor(options: ReplayBufferOptions) {
    this.#options = options;
    this.#stored = new StoredBody(options, () => this.#written());
  }

  /** Whether the whole body so far is kept. */
  get replayable(): boolean {
    return this.#whole;
  }

  /** What it keeps in memory. */
  get keptBytes(): number {
    return this.#stored.memoryBytes;
  }

  /** The whole body if it is complete and in memory, so that it can be sent in one piece. */
  get whole(): readonly Buffer[] | null {
    return this.#ended && this.#whole && this.#trailers === "" ? this.#stored.inMemory : null;
  }

  /** The length of the body, if it is complete and has no trailers. */
  get knownBytes(): number | null {
    return this.#ended && this.#whole && this.#trailers === "" ? this.#stored.bytes : null;
  }

  /** Whether it reads nothing more until a host accepts the body. */
  get isFull(): boolean {
    return this.#stored.isFull;
  }

  /** Adds bytes from the client. Returns false if there is no room and no host accepts them. */
  feed(chunk: Buffer): boolean {
    if (this.#whole && this.#stored.append(chunk, { exceeds: this.#sink === null })) {
      this.#pump();
      this.#balance();
      return true;
    }
    if (this.#sink === null) return false;
    this.#whole = false;
    this.#late.push(chunk);
    this.#pump();
    this.#balance();
    return true;
  }

  /** Marks the body as complete. */
  finish(trailers: string): void {
    this.#ended = true;
    this.#trailers = trailers;
    this.#pump();
    // Later data does not belong to this body.
    this.#resume();
  }

  /** Sends the whole body to `sink`, from the beginning. Only allowed while `replayable`. */
  attach(sink: BodySink): void {
    this.#sink = sink;
    this.#reader = new BodyReader(this.#stored);
    this.#isReading = false;
    this.#isFinished = false;
    this.#sinkHasRoom = true;
    this.#pump();
    this.#balance();
  }

  detach(): void {
    this.#sink = null;
    this.#reader = null;
    if (this.#whole) this.#balance();
    else this.#stored.drop();
  }

  /** Continues after the sink has room again. */
  more(): void {
    this.#sinkHasRoom = true;
    this.#pump();
    this.#balance();
  }

  /** The request will not be sent again: keeps only what the present host still has to get. */
  release(): void {
    if (this === EMPTY_BODY) return;
    this.#whole = false;
    if (this.#sink === null) return this.#stored.drop();
    this.#pump();
    this.#balance();
  }

  /** Sends what the sink has room for, in order: the kept bytes, and then those that came too late to be kept. */
  #pump(): void {
    while (this.#sink !== null && this.#reader !== null && !this.#isReading) {
      if (!this.#sinkHasRoom && !this.#reader.isAtEnd) return;
      const part = this.#reader.next();
      if (part instanceof Promise) return this.#await(part, this.#sink);
      if (part === null) return this.#passLate(this.#sink);
      this.#sinkHasRoom = this.#sink.take(part);
    }
  }

  #await(part: Promise<Buffer>, sink: BodySink): void {
    this.#isReading = true;
    const isCurrent = (): boolean => this.#sink === sink;
    part.then(
      (bytes) => {
        if (!isCurrent()) return;
        this.#isReading = false;
        this.#sinkHasRoom = sink.take(bytes);
        this.#pump();
        this.#balance();
      },
      () => {
        if (isCurrent()) sink.breakOff();
      },
    );
  }

  /** All kept bytes have left. */
  #passLate(sink: BodySink): void {
    if (!this.#whole) this.#stored.drop();
    for (const chunk of this.#late.splice(0)) this.#sinkHasRoom = sink.take(chunk);
    if (!this.#ended || this.#isFinished) return;
    this.#isFinished = true;
    sink.finish(this.#trailers);
  }

  /** The disk has caught up, or has failed. Meanwhile other bodies may have used up the room. */
  #written(): void {
    this.#balance();
    if (!this.#ended && this.#sink === null && this.#stored.isFull) this.#options.source.onBodyFull();
  }

  /** Lets the client wait while nobody has room for its bytes. */
  #balance(): void {
    if (this.#ended) return;
    const { isFull, isBusy } = this.#stored;
    const canKeep = this.#whole && !isFull;
    const waits = isBusy || this.#late.length > 0 || (this.#sink === null || !this.#sinkHasRoom ? !canKeep : false);
    if (waits) this.#pause();
    else this.#resume();
  }

  #pause(): void {
    if (this.#paused) return;
    this.#paused = true;
    this.#options.source.pause();
  }

  #resume(): void {
    if (!this.#paused) return;
    this.#paused = false;
    this.#options.source.resume();
  }
}

/** The body of every request without one. */
export const EMPTY_BODY = new ReplayBuffer({
  source: { pause: ignore, resume: ignore, onBodyFull: ignore },
  memoryBytes: 0,
  memory: new ByteBudget(0),
  disk: null,
});
EMPTY_BODY.finish("");

function ignore(): void {}
