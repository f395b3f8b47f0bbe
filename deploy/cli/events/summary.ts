/** The summary of a line of a log, and how the fields of that line become text. Pure. */
import { safeText } from "../terminal/safe-text.ts";

export interface LogSummary {
  /** `serving`: a host began to serve. `trouble`: shown in another colour. */
  readonly kind: "news" | "serving" | "trouble";
  /** Does not name the reporting node, so that the same event from several nodes is shown once. */
  readonly text: string;
  /** The pool that the reporting host has begun to serve. */
  readonly serves?: string;
  /** The pool that the reporting host has begun to follow. */
  readonly follows?: string;
  /** The reporting host no longer takes part in a pool. */
  readonly isOffline?: true;
  /** The reporting process cannot take a pool over. */
  readonly isUnfit?: true;
  /** The node that a proxy has found down, or has heard again. */
  readonly verdict?: string;
  /** Nodes also report it while hosts are restarted on purpose. */
  readonly isOfHandover?: true;
  /** A trouble that is none if its end follows at once. */
  readonly mayPass?: true;
  /** The epoch of a pool in the line. A repeated or older epoch is not shown. */
  readonly epoch?: { readonly of: string; readonly number: number };
  /** Only one node reports it, so the same text again is another event. */
  readonly isSingle?: true;
  /** What many events with texts of their own have in common, such as the place of a mistake in the application. */
  readonly cause?: string;
  /** Why the host cannot load the application. Each host finds the same at each start. */
  readonly loadError?: string;
  /** How a start of the pool's server has ended. */
  readonly start?: "failed" | "answers";
  /** A trouble that lasts, or its end. An end without a beginning is not shown: proxies also report it of a host that is new. */
  readonly lasting?: { readonly of: string; readonly over: boolean };
}

export type Fields = Readonly<Record<string, unknown>>;
export type Sentence = (fields: Fields) => LogSummary | null;

export const news = (sentence: string): LogSummary => ({ kind: "news", text: sentence });
export const trouble = (sentence: string): LogSummary => ({ kind: "trouble", text: sentence });

export const isFields = (value: unknown): value is Fields => typeof value === "object" && value !== null;

export const text = (value: unknown): string =>
  typeof value === "string" ? safeText(value) : typeof value === "number" ? String(value) : "unknown";

export const because = ({ reason, err }: Fields): string => {
  if (typeof reason === "string" && reason !== "") return `: ${text(reason)}`;
  if (typeof err === "string" || typeof err === "number") return `: ${text(err)}`;
  return isFields(err) && typeof err["message"] === "string" ? `: ${text(err["message"])}` : "";
};
