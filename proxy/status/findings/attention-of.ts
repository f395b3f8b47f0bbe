/**
 * Turns what the page shows as needing attention into events, so that `hotspare events` and the log tell when it began and
 * when it was over. What passes within a minute is not told, nor what other events tell already.
 */
import type { ChangeEvent } from "../../core/change-events.ts";
import type { ProxyStatus } from "../proxy-status.ts";
import { findings } from "./findings.ts";
import { mayStillWait } from "./job-findings.ts";
import { isOfSilentHost } from "./node-findings.ts";
import { isFoundByPrimary, warnsOfServed } from "./pool-findings.ts";

export interface Attention {
  /** Takes the status of each minute. */
  readonly look: (status: ProxyStatus) => void;
  /** Call it in between, so that two short troubles a minute apart do not count as one that lasts. */
  readonly glance: (status: () => ProxyStatus) => void;
}

const needs = (status: ProxyStatus): ReadonlyMap<string, string> =>
  new Map(
    findings(status)
      .filter(({ tone, hasEvents }) => tone !== "ok" && hasEvents !== true)
      .map(({ headline, detail }) => [headline, detail]),
  );

const hasOutage = ({ pools }: ProxyStatus): boolean =>
  pools.some(({ state }) => state !== "serving" && state !== "exported");

const termsOf = ({ pools }: ProxyStatus): string => pools.map(({ id, epoch }) => `${id} ${epoch}`).join();

export function attentionOf(publish: (event: ChangeEvent) => void): Attention {
  /** What the last status showed, and whether it was told. */
  let known: ReadonlyMap<string, boolean> = new Map();
  let terms = "";
  return {
    look: (status) => {
      // A new primary needs some seconds to find what the last one knew.
      const hasMoved = terms !== termsOf(status);
      terms = termsOf(status);
      const found = needs(status);
      const before = known;
      known = new Map([...found.keys()].map((headline) => [headline, before.has(headline)]));
      for (const [headline, detail] of found)
        if (before.get(headline) === false) publish({ type: "attention", headline, detail, isOver: false });
      const ended = [...before].filter(([headline, isTold]) => isTold && !known.has(headline));
      const isHidden = (headline: string): boolean =>
        (warnsOfServed(headline) && hasOutage(status)) ||
        (isFoundByPrimary(headline) && hasMoved) ||
        mayStillWait(headline, status.pools) ||
        isOfSilentHost(headline, status.hosts);
      known = new Map([...known, ...ended.filter(([headline]) => isHidden(headline))]);
      for (const [headline] of ended)
        if (!isHidden(headline)) publish({ type: "attention", headline, detail: "", isOver: true });
    },
    glance: (status) => {
      // With many pools a status is a long task.
      if ([...known.values()].every((isTold) => isTold)) return;
      const found = needs(status());
      known = new Map([...known].filter(([headline, isTold]) => isTold || found.has(headline)));
    },
  };
}
