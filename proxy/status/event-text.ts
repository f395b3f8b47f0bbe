/** Says what has happened in the cluster: the same on the page, in the log, in `up` and in `hotspare events`. Pure. */
import { unreachable } from "../../shared/errors.ts";
import { FENCE_OUTDATED } from "../../shared/wire/eligibility.ts";
import { largeCommitText } from "../../shared/wire/large-commit.ts";
import type { AddressEvent } from "../core/addresses/address-events.ts";
import type { ChangeEvent } from "../core/change-events.ts";
import { AS_IF_CUT_OFF } from "./address-status.ts";
import { causeText } from "./cause-text.ts";
import { drillText } from "./drill-text.ts";
import { spanText } from "../../shared/runtime/output/time-text.ts";

export interface EventText {
  readonly tone: "ok" | "moving" | "warn" | "bad";
  readonly text: string;
  /** It often passes, or another event says more, so that only the log has it. */
  readonly isMinor: boolean;
}

const told = (tone: EventText["tone"], text: string, isMinor = false): EventText => ({ tone, text, isMinor });

export function eventText(event: ChangeEvent): EventText {
  switch (event.type) {
    case "served": {
      const { pool, host, epoch, phases } = event;
      if (event.isSameTerm === true && phases !== null)
        return told(
          "ok",
          `${host} still serves ${pool} in epoch ${epoch}; this proxy had missed it for ${spanText(phases.totalMs)}`,
        );
      // A pool in its first epoch has lost no primary.
      const since = event.isHandedOver === true ? "the last primary began to hand over" : "the first sign of trouble";
      const how = phases === null || epoch === 1 ? "" : `, ${spanText(phases.totalMs)} after ${since}`;
      return told("ok", `${host} serves ${pool} in epoch ${epoch}${how}`);
    }
    case "verdict": {
      const { host, from, verdict } = event;
      // A proxy that has just started has not heard of the others yet.
      if (event.isUnheard) return told("warn", `${host} has not answered since this proxy started`, from === "unknown");
      if (verdict.type === "down")
        return told("bad", `${host} is down: ${causeText(verdict.reason)}`, from === "unknown");
      if (from === "down" && verdict.type === "up") return told("ok", `${host} answers again`);
      return told(verdict.type === "suspect" ? "warn" : "ok", `${host} is ${verdict.type}`, true);
    }
    case "proxy": {
      const { proxy, from, state } = event;
      if (state === "dead") return told("bad", `${proxy} does not answer`);
      if (from === "dead" && state === "alive") return told("ok", `${proxy} answers again`);
      return told(state === "suspect" ? "warn" : "ok", `${proxy} is ${state}`, true);
    }
    case "ordered":
      return told("moving", `${event.host} is ordered to take ${event.pool} over${whyText(event.cause)}`);
    case "order-ended": {
      const { pool, host, outcome, reason } = event;
      if (outcome === "serving" || outcome === "accepted")
        return told("ok", `order to ${host} for ${pool}: ${outcome}`, true);
      // A takeover has happened meanwhile, and has an event of its own.
      return told("warn", `${host} did not take ${pool} over: ${reason || outcome}`, reason === FENCE_OUTDATED);
    }
    case "pool": {
      const { pool, state, cause } = event;
      if (state === "waiting") return told("bad", `${pool} is not served${whyText(cause)}`);
      if (state === "vault-unavailable") return told("bad", `no host can write ${pool} to the vault`);
      return told(state === "taking-over" ? "moving" : "ok", `${pool} is ${state}`, state !== "exported");
    }
    case "decided": {
      const { revision, offline, exported, alone, maintenance } = event;
      const sum = [
        offline.length === 0 ? "nobody is offline" : `offline: ${offline.join(", ")}`,
        ...(exported.length === 0 ? [] : [`exported: ${exported.join(", ")}`]),
        ...(alone.length === 0 ? [] : [`without failover: ${alone.join(", ")}`]),
        ...(maintenance === null ? [] : ["maintenance"]),
      ];
      return told("ok", `revision ${revision} is in force: ${sum.join("; ")}`);
    }
    case "address":
      return addressText(event);
    case "attention":
      return event.isOver
        ? told("ok", `no longer true: ${event.headline}`)
        : told("warn", `${event.headline} ${event.detail}`);
    case "large-commit":
      return told("ok", `${event.pool}: ${largeCommitText(event)}`);
    case "drill": {
      const { headline, detail } = drillText(event.drill);
      return told(event.drill.end.outcome === "passed" ? "ok" : "warn", `${headline} ${detail}`);
    }
    case "vault":
      return event.writes
        ? told("ok", `${event.host} can write to the vault again`)
        : told(
            "bad",
            `${event.host} cannot write to the vault${event.reason === undefined ? "" : `: ${event.reason}`}`,
          );
    case "writes":
      return event.reason === null
        ? told("ok", `${event.host} accepts writes to ${event.pool} again`)
        : told("bad", `${event.host} refuses writes to ${event.pool}: ${event.reason}`);
    case "quarantine":
      return event.reason === null
        ? told("ok", `${event.node} trusts its clock again`)
        : told("warn", `${event.node} distrusts its clock: ${event.reason}`);
    default:
      return unreachable(event);
  }
}

const whyText = (cause: string | null): string => (cause ? `: ${causeText(cause, "its last host")}` : "");

function addressText({ address, from, holder, reason, cause }: AddressEvent): EventText {
  if (holder === null) {
    if (reason === AS_IF_CUT_OFF)
      return told("bad", `it is not known which proxy has the address ${address}: ${reason}`);
    const why = reason === null ? "" : `. This machine cannot have it: ${reason}`;
    return told("bad", `no proxy has the address ${address}${why}`);
  }
  if (holder !== from) return told("ok", `${holder} has the address ${address}${cause ? `, because ${cause}` : ""}`);
  return reason === null
    ? told("ok", `this machine has no problem with the address ${address} any more`)
    : told("bad", `this machine has a problem with the address ${address}: ${reason}`);
}
