/** Answers the messages of other nodes and of operators' commands to a proxy. */
import type { Registry } from "prom-client";
import { configurationAnswer } from "../../shared/live-config/configuration-answer.ts";
import type { ConfigStatus } from "../../shared/live-config/config-status.ts";
import type { NodeId } from "../../shared/ids.ts";
import { REVISION_FORMATS } from "../../shared/formats/revisions/revision.ts";
import type { Answer, Request } from "../../shared/wire/messages.ts";
import type { EventFile } from "../status/event-file.ts";
import { sumOf } from "../status/measure-day.ts";
import type { MessageParts } from "./gossip-listener.ts";
import type { Gossiper } from "./gossip-exchange.ts";

export interface MessageHandlersOptions {
  readonly gossiper: Pick<Gossiper, "answer">;
  readonly configStatus: () => ConfigStatus;
  /** Probes a host, because something may have changed there. */
  readonly probe: (host: NodeId) => void;
  /** Returns the newest operators' decisions that this proxy knows. */
  readonly revision: () => number;
  /** Returns the metrics of all processes that carry requests. */
  readonly metrics: () => Promise<Registry>;
  readonly events: Pick<EventFile, "read">;
  /** Returns a certificate for another proxy. */
  readonly certificate: (request: Request<"certificate">) => Answer<"certificate">;
}

export function messageHandlers({
  gossiper,
  configStatus,
  probe,
  revision,
  metrics,
  events,
  certificate,
}: MessageHandlersOptions): MessageParts["handlers"] {
  return {
    events: async () => ({ events: [...(await events.read())] }),
    gossip: (request, from, receivedMs) => gossiper.answer(request, from, receivedMs),
    configuration: () => Promise.resolve(configurationAnswer(configStatus())),
    certificate: (request) => Promise.resolve(certificate(request)),
    look: async ({ host, asksRequests }) => {
      probe(host as NodeId);
      const counted = asksRequests && { requests: await requestsIn(await metrics()) };
      return { revision: revision(), formats: { revisions: REVISION_FORMATS }, ...counted };
    },
  };
}

/** An error of the application, and a client that leaves, are no failure of the cluster. */
async function requestsIn(register: Registry): Promise<NonNullable<Answer<"look">["requests"]>> {
  return {
    answered: await sumOf(register, "hotspare_proxy_requests_total"),
    failed: await sumOf(register, "hotspare_proxy_failures_total", ({ code }) => code !== "client-gone"),
  };
}
