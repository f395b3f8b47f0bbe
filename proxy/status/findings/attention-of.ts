/**
 * Turns what the page shows as needing attention into events, so that `hotspare events` and the log tell when it began and
 * when it was over. What passes within a minute is not told, nor what other events tell already.
 */
import type { ChangeEvent } from "../../core/change-events.ts";
import type { ProxyStatus } from "../proxy-status.ts";
import { findings } from "./findings.ts";

/** Returns a function for the status of each minute. */
export function attentionOf(publish: (event: ChangeEvent) => void): (status: ProxyStatus) => void {
  /** What the last status showed, and whether it was told. */
  let known: ReadonlyMap<string, boolean> = new Map();
  return (status) => {
    const found = findings(status).filter(({ tone, hasEvents }) => tone !== "ok" && hasEvents !== true);
    const before = known;
    known = new Map(found.map(({ headline }) => [headline, before.has(headline)]));
    for (const { headline, detail } of found)
      if (before.get(headline) === false) publish({ type: "attention", headline, detail, isOver: false });
    for (const [headline, isTold] of before)
      if (isTold && !known.has(headline)) publish({ type: "attention", headline, detail: "", isOver: true });
  };
}
