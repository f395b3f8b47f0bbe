/**
 * The passes of people who use the page. `hotspare dashboard` makes a link for a person who can read the cluster's
 * secret; the link works for two minutes and opens a session, as a token of `operators` does. Every proxy can check
 * both, because they are signed with the secret. Pure.
 */
import type { AcceptedKeys } from "../../shared/signature/message-signature.ts";
import type { MessageKey } from "../../shared/signature/message-key.ts";
import { parseJson } from "../../shared/versioned-json.ts";

/** `link`: opens a session; `session`: may operate. Neither can be used as the other. */
type Use = "link" | "session";

export interface Pass {
  readonly use: Use;
  /** The person, for the audit. */
  readonly by: string;
  /** Hash of the token that opened the session, which ends with it; `null`: a link did. */
  readonly token: string | null;
  /** By the wall clock. */
  readonly untilMs: number;
}

export const LINK_MS = 2 * 60_000;
export const SESSION_MS = 12 * 60 * 60_000;
const MAX_LENGTH = 1024;
/** No message between nodes begins like this, so that no signature of one is valid here. */
const PURPOSE = "hotspare page\n";

export function writePass(key: MessageKey, pass: Pass): string {
  const text = Buffer.from(JSON.stringify([key.id, pass.use, pass.by, pass.untilMs, pass.token])).toString("base64url");
  return `${text}.${Buffer.from(key.sign(PURPOSE + text), "base64").toString("base64url")}`;
}

/** Returns `null` if it was not signed with an accepted key, has ended, or is for another use. */
export function readPass(
  keys: AcceptedKeys,
  written: string,
  { use, nowMs }: { readonly use: Use; readonly nowMs: number },
): Pass | null {
  const [text = "", signature = "", ...rest] = written.length > MAX_LENGTH ? [] : written.split(".");
  const [id, named, by, untilMs, token] = listIn(text);
  const key = rest.length === 0 && typeof id === "string" ? keys.accepted(id) : null;
  if (!key?.verify(PURPOSE + text, Buffer.from(signature, "base64url").toString("base64"))) return null;
  if (named !== use || typeof by !== "string" || typeof untilMs !== "number" || untilMs <= nowMs) return null;
  return { use, by, untilMs, token: typeof token === "string" ? token : null };
}

function listIn(text: string): readonly unknown[] {
  const value = parseJson(Buffer.from(text, "base64url"));
  return Array.isArray(value) ? value : [];
}
