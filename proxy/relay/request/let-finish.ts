/** Lets a response of a replaced host end as long as it makes progress, and for a limited time. */
import type { Cancel } from "../../../shared/clock.ts";
import { deadline } from "../../../shared/deadline.ts";
import type { RelayContext } from "./pool-relay.ts";

export interface ResponseProgress {
  /** Returns how much the host has sent. */
  readonly bytes: () => number;
  /** While the client is slow, the host cannot make progress. */
  readonly isPaused: () => boolean;
}

export function letFinish(progress: ResponseProgress, context: RelayContext, breakOff: () => void): Cancel {
  const { clock } = context;
  const untilMs = clock.monotonicMs() + context.finishMs;
  const watch = (): Cancel => {
    const seenBytes = progress.bytes();
    return deadline(clock, Math.max(0, Math.min(context.lingerMs, untilMs - clock.monotonicMs())), () => {
      const standsStill = progress.bytes() === seenBytes && !progress.isPaused();
      if (standsStill || clock.monotonicMs() >= untilMs) breakOff();
      else cancel = watch();
    });
  };
  let cancel = watch();
  return () => cancel();
}
