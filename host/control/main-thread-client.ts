/**
 * The main thread, as the control thread sees it: carries messages to it and waits for the answers, each within a bound.
 * The main thread does not begin what it did not begin in time, so that "refused" stays true.
 */
import type { Clock } from "../../shared/clock.ts";
import { deadline } from "../../shared/deadline.ts";
import { HotspareError, isHotspareError } from "../../shared/errors.ts";
import type { NodeId } from "../../shared/ids.ts";
import {
  ThreadRequests,
  type ThreadCancel,
  type ThreadRequest,
  type ThreadResponse,
} from "../../shared/runtime/threads/thread-requests.ts";
import { MESSAGES, type Answer, type Request } from "../../shared/wire/messages.ts";
import type { MainThreadCall, MainThreadMessage } from "./control-messages.ts";

/** `late`: no answer within the bound; the main thread has begun it (`taken`), or will not (`untaken`). */
export type CallResult<Name extends MainThreadMessage> =
  | { readonly type: "answered"; readonly answer: Answer<Name> }
  | { readonly type: "late"; readonly state: "taken" | "untaken" };

export interface PendingCall<Name extends MainThreadMessage> {
  readonly body: Request<Name>;
  readonly from: NodeId;
  readonly waitMs: number;
}

export interface MainThreadClientOptions {
  readonly post: (message: ThreadRequest<MainThreadCall> | ThreadCancel) => void;
  readonly clock: Clock;
  readonly host: NodeId;
}

/** Messages under way at once; one more is refused. */
const MAX_WAITING = 256;
/** The news that the main thread has begun a call may take so long on a busy machine. Until then the call seems untaken. */
const NEWS_MS = 100;

export class MainThreadClient {
  readonly #clock: Clock;
  readonly #host: NodeId;
  readonly #requests: ThreadRequests<MainThreadCall>;

  constructor({ post, clock, host }: MainThreadClientOptions) {
    this.#clock = clock;
    this.#host = host;
    this.#requests = new ThreadRequests(post);
  }

  /** @throws {HotspareError} what the main thread's handler rejected with; HS_MAIN_STALLED if too many wait already. */
  async ask<Name extends MainThreadMessage>(
    name: Name,
    { body, from, waitMs }: PendingCall<Name>,
  ): Promise<CallResult<Name>> {
    if (this.#requests.size >= MAX_WAITING) throw this.stalled(0);
    const late = new AbortController();
    const cancel = deadline(this.#clock, waitMs, () => late.abort());
    let state: "taken" | "untaken" = "untaken";
    const beginMs = MESSAGES[name].changes ? waitMs - NEWS_MS : waitMs;
    const call = { name, body, from, expiresMs: this.#clock.monotonicMs() + beginMs };
    try {
      const onBegun = (): void => void (state = "taken");
      const answer = await this.#requests.send<Answer<Name>>(call, { signal: late.signal, onBegun });
      return { type: "answered", answer };
    } catch (error) {
      // A thread of pools that hangs is ended with the calls that it has begun.
      const hasHung = isHotspareError(error) && error.code === "HS_MAIN_STALLED";
      if (late.signal.aborted || hasHung) return { type: "late", state };
      throw error;
    } finally {
      cancel();
    }
  }

  /**
   * Like `ask`, for messages without an answer of their own for lateness. @throws {HotspareError} HS_MAIN_STALLED if
   * nothing has changed and the message may be repeated; HS_OUTCOME_UNKNOWN
   */
  async forward<Name extends MainThreadMessage>(name: Name, call: PendingCall<Name>): Promise<Answer<Name>> {
    const asked = await this.ask(name, call);
    if (asked.type === "answered") return asked.answer;
    const mayChange = asked.state === "taken" && MESSAGES[name].changes;
    throw mayChange ? new HotspareError("HS_OUTCOME_UNKNOWN") : this.stalled(call.waitMs);
  }

  onResponse(response: ThreadResponse): void {
    this.#requests.onResponse(response);
  }

  stalled(waitMs: number): HotspareError {
    return new HotspareError("HS_MAIN_STALLED", { host: this.#host, waitMs });
  }
}
