import type { Clock } from "../../shared/clock.ts";

/** An application that answers every request wrongly must not fill the disk. */
const INTERVAL_MS = 1000;
/** Requests that were beside the guilty one fail together with it, and must not hide it. */
const MAX_KINDS = 10;

/** Calls `tell` at most once in `INTERVAL_MS` for each kind of subject. */
export function atIntervals<T>(
  clock: Clock,
  tell: (subject: T) => void,
  kindOf: (subject: T) => string = () => "",
): (subject: T) => void {
  let quietUntilMs = 0;
  const told = new Set<string>();
  return (subject) => {
    const nowMs = clock.monotonicMs();
    if (nowMs >= quietUntilMs) {
      told.clear();
      quietUntilMs = nowMs + INTERVAL_MS;
    }
    const kind = kindOf(subject);
    if (told.has(kind) || told.size >= MAX_KINDS) return;
    told.add(kind);
    tell(subject);
  };
}
