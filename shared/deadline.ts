/**
 * A time limit for somebody else: another process, another thread, the disk. Node.js runs a late timer before it reads
 * what arrived meanwhile, so after a pause every answer would seem to be missing. A deadline therefore reads first, and
 * `expired` judges then. The caller cancels it when the answer is there.
 */
import { afterReadingOn } from "./after-reading.ts";
import { sleep, type Cancel, type Clock } from "./clock.ts";

const none = (): number => 0;

/**
 * @param progress grows with each part of the answer, for an answer that takes several messages. If a part arrived while
 *   this process did not run, the other side could not send the next one. It then gets that time back.
 */
export function deadline(clock: Clock, limitMs: number, expired: () => void, progress = none): Cancel {
  const dueMs = clock.monotonicMs() + limitMs;
  let cancel = clock.after(limitMs, () => {
    const before = progress();
    const lateMs = clock.monotonicMs() - dueMs;
    const judge = (): void => {
      if (lateMs <= 0 || progress() === before) expired();
      else cancel = deadline(clock, Math.min(lateMs, limitMs), expired, progress);
    };
    cancel = afterReadingOn(clock, judge);
  });
  return () => cancel();
}

export interface Limit {
  readonly clock: Clock;
  readonly limitMs: number;
  /** The message of the signal's reason at the deadline. */
  readonly late?: string;
  /** Aborts the work before the deadline. */
  readonly signal?: AbortSignal;
}

/** Runs `work` with a signal that is aborted at the deadline. The work must end then. */
export async function withDeadline<T>(
  { clock, limitMs, late = "it did not answer in time", signal }: Limit,
  work: (signal: AbortSignal) => Promise<T>,
): Promise<T> {
  const over = new AbortController();
  const cancel = deadline(clock, limitMs, () => over.abort(new Error(late)));
  try {
    return await work(signal === undefined ? over.signal : AbortSignal.any([over.signal, signal]));
  } finally {
    cancel();
  }
}

/**
 * For work that may hang and cannot be aborted, such as access to a share or a name server. Returns the result of `wanted`, or
 * `otherwise` after `timeoutMs`; then ignores `wanted`. Throws the error of `wanted`.
 */
export async function withTimeout<T>(
  wanted: Promise<T>,
  otherwise: T,
  { clock, timeoutMs }: { readonly clock: Clock; readonly timeoutMs: number },
): Promise<T> {
  const decided = new AbortController();
  const late = sleep(clock, timeoutMs, decided.signal).then(
    () => otherwise,
    () => otherwise,
  );
  try {
    return await Promise.race([wanted, late]);
  } finally {
    decided.abort();
    wanted.catch(() => undefined);
  }
}
