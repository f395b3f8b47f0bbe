/**
 * Delivers a host's response to the client: holds it while it is small and may end soon, otherwise streams it. While it
 * is held, the client has seen nothing and the response can be dropped.
 */
import type { Cancel } from "../../../shared/clock.ts";
import type { ResponseHead } from "../../http1/response-head.ts";
import type { Framing } from "../../http1/framing.ts";
import type { Client, ClientResponseHead } from "./client.ts";
import { MAX_BUFFERED_MS, ResponseBuffer } from "./response-buffer.ts";
import { clientResponseHead, parkedLine } from "./forwarded-head.ts";
import type { PoolRelay } from "./pool-relay.ts";

export interface DeliveryOptions {
  readonly client: Client;
  readonly relay: PoolRelay;
  /** How long its request was parked; `null` if it was not. */
  readonly parkedMs: number | null;
  /** Called when the client receives the first part. */
  readonly onStart: () => void;
  /** Called when the client is too slow to receive more. */
  readonly onFull: () => void;
}

export class ResponseDelivery {
  readonly head: ResponseHead;
  readonly #options: DeliveryOptions;
  readonly #buffer: ResponseBuffer;
  #streams = false;
  #timer: Cancel = nothing;

  constructor(head: ResponseHead, options: DeliveryOptions) {
    const { config, keptBytes } = options.relay;
    this.head = head;
    this.#options = options;
    this.#buffer = new ResponseBuffer(head, { boundBytes: config.replay.answerBytes, budget: keptBytes });
  }

  /** Whether the client has received the beginning. */
  get streams(): boolean {
    return this.#streams;
  }

  start(): void {
    const { clock } = this.#options.relay.context;
    if (!this.#buffer.isSmall) this.#stream();
    else if (this.head.framing.type === "chunked") this.#timer = clock.after(MAX_BUFFERED_MS, () => this.#stream());
  }

  payload(bytes: Buffer): void {
    if (!this.#streams) {
      if (!this.#buffer.take(bytes)) this.#stream();
    } else if (!this.#options.client.write(bytes)) this.#options.onFull();
  }

  /** Completes the response. `trailers`: those that may be forwarded. */
  finish(trailers: string): void {
    const { client } = this.#options;
    const passing = client.head.takesTrailers ? trailers : "";
    if (passing !== "" && !this.#streams) this.#stream();
    this.#timer();
    if (this.#streams) return client.end(passing);
    const { framing } = this.head;
    const whole: Framing = framing.type === "none" ? framing : { type: "length", bytes: this.#buffer.bytes };
    client.respond(this.#responseHead(whole), this.#buffer.release());
  }

  /** Stops sending the response to the client. */
  drop(): void {
    this.#timer();
    this.#buffer.release();
  }

  #stream(): void {
    const { client, onStart, onFull } = this.#options;
    this.#timer();
    this.#streams = true;
    onStart();
    client.begin(this.#responseHead(this.head.framing));
    let hasRoom = true;
    for (const chunk of this.#buffer.release()) hasRoom = client.write(chunk);
    if (!hasRoom) onFull();
  }

  #responseHead(framing: Framing): ClientResponseHead {
    const { client, relay, parkedMs } = this.#options;
    const head = beginResponse(this.head, framing, { relay, parkedMs });
    // Only a response in chunks has trailers, so the others are spared the search.
    if (this.head.framing.type !== "chunked" || (client.head.takesTrailers && framing.type === "chunked")) return head;
    return { ...head, lines: head.lines.replaceAll(/(?<=^|\n)trailer:[^\r]*\r\n/gi, "") };
  }
}

/** Counts the response, and returns its head for the client. */
export function beginResponse(
  head: ResponseHead,
  framing: Framing,
  { relay, parkedMs }: Pick<DeliveryOptions, "relay" | "parkedMs">,
): ClientResponseHead {
  const { context, config } = relay;
  context.metrics.answered(config.id, head.status, parkedMs);
  const timing = parkedMs === null ? "" : parkedLine(parkedMs);
  return clientResponseHead({ head, framing, pseudonym: context.pseudonym, timing, clock: context.clock });
}

function nothing(): void {}
