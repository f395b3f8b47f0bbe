/** Calls the URL that must be called while all is well. */
import type { Clock } from "../../shared/clock.ts";
import type { HiddenText } from "../../shared/config/settings/hidden-text.ts";
import { withDeadline } from "../../shared/deadline.ts";
import { callUrl } from "../../shared/net/call-url.ts";

/** Returns why it failed; `null`: the service has heard it. Never rejects, and ends in time. */
export type CallHeartbeat = (url: HiddenText, signal: AbortSignal) => Promise<string | null>;

const LIMIT_MS = 20_000;

export const heartbeatCaller =
  (clock: Clock): CallHeartbeat =>
  (url, stop) =>
    withDeadline({ clock, limitMs: LIMIT_MS, signal: stop }, (signal) =>
      callUrl({ url: url.reveal(), method: "GET", signal }),
    );
