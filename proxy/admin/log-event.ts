/** Logs changes: one line each, with the same names as in metrics and documentation. */
import type { Logger } from "pino";
import type { NodeId } from "../../shared/ids.ts";
import type { Log } from "../../shared/log.ts";
import type { ChangeEvent } from "../core/change-events.ts";
import { eventText } from "../status/event-text.ts";
import type { AccessEntry } from "../relay/request/access-entry.ts";
import type { FailedRequest, InvalidResponse } from "../relay/request/pool-relay.ts";

/** @param reason why they could not be told; `null`: they were. */
export function logNotice(
  log: Log,
  about: { readonly to: string; readonly subject: string },
  reason: string | null,
): void {
  if (reason === null) log.info({ event: "notified", ...about }, "people were told");
  else log.warn({ event: "notified", ...about, reason }, "people could not be told");
}

export const logNoHeartbeat = (log: Log, reason: string): void =>
  log.warn({ event: "heartbeat", reason }, "the service that watches this site could not be called");

export const logNoDrill = (log: Log, reason: string): void =>
  log.warn({ event: "no-drill", reason }, "the drill that is due cannot begin");

export const logCertificate = (log: Log, about: { name: string; from: string; until: string }): void =>
  log.info({ event: "certificate", ...about }, "the proxy has a new certificate");

export const logOrder = (log: Log, about: { name: string; authority: string }): void =>
  log.info({ event: "certificate-order", ...about }, "the proxy orders a certificate");

export const logNoCertificate = (log: Log, about: { name?: string; reason: string }): void =>
  log.warn({ event: "no-certificate", ...about }, "the proxy could not get a certificate");

export const logNotTaken = (log: Log, about: { name: string; from: string; reason: string }): void =>
  log.debug({ event: "certificate-not-taken", ...about }, "another proxy gave no certificate");

/** `hotspare up` reads the fields again: a verdict is a word there, with its reason beside it. */
export function logEvent(log: Logger, event: ChangeEvent): void {
  const { tone, text } = eventText(event);
  const { type, ...fields } = event;
  const verdict = event.type === "verdict" && {
    verdict: event.verdict.type,
    reason: "reason" in event.verdict ? event.verdict.reason : undefined,
  };
  log[tone === "ok" ? "info" : "warn"]({ event: type, ...fields, ...verdict }, text);
}

/** Logs that a node has no common protocol version with this proxy, or (`null`) has one again. */
export function logProtocol(log: Logger, node: NodeId, problem: string | null): void {
  if (problem === null)
    log.info({ event: "protocol", node }, `${node} and this proxy have a common protocol version again`);
  else log.warn({ event: "protocol", node, problem }, `${node} and this proxy have no common protocol version`);
}

export function logWorkerStarted(
  log: Log,
  fields: { readonly worker: number; readonly pid: number | undefined },
): void {
  log.info({ event: "worker-started", ...fields }, "a worker process accepts connections");
}

/** `restartMs`: delay before the next process starts. */
export function logWorkerEnded(
  log: Log,
  fields: { readonly worker: number; readonly reason: string; readonly restartMs: number },
): void {
  log.error({ event: "worker-ended", ...fields }, "a worker process ended, and its clients' connections with it");
}

export function logNoTemporaryFile(log: Log, reason: string): void {
  log.warn({ event: "no-temporary-file", reason }, "large request bodies cannot be kept for a failover");
}

export function logInvalidResponse(log: Log, response: InvalidResponse): void {
  log.warn(
    { event: "response-rejected", ...response },
    "the application's response is not valid HTTP, so its client got an error",
  );
}

export function logPoison(log: Log, request: FailedRequest): void {
  log.warn({ event: "request-poison", ...request }, "two attempts at a request ended without a response");
}

/** Logs one line for each request, if the configuration asks for it. */
export function logAccess(log: Log, entry: AccessEntry): void {
  log.info({ event: "request", ...entry }, "a request ended");
}

export const logReplacing = (log: Log): void =>
  log.info({ event: "replacing" }, "a new process of the proxy starts, to take the place of this one");

export const logNotReplaced = (log: Log, reason: string): void =>
  log.error({ event: "not-replaced", reason }, "no new process took the place of this one, which goes on as before");
