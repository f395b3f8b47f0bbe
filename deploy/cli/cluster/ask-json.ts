/** Sends one request to an unsigned interface of a node, with TLS if configured. Never hangs, never throws. */
import type { Static, TSchema } from "typebox";
import { Check } from "typebox/schema";
import type { Clock } from "../../../shared/clock.ts";
import { DialingAgent } from "../../../shared/net/dialing-agent.ts";
import type { Sockets } from "../../../shared/net/sockets.ts";
import { exchange, type HttpExchangeResult } from "../../../shared/wire/transport/http-exchange.ts";
import { decodeRefusal } from "../../../shared/wire/transport/refusal.ts";
import { formatAddress, type Address } from "../../../shared/net/address.ts";
import { parseJson } from "../../../shared/versioned-json.ts";

export interface Question {
  readonly address: Address;
  readonly path: string;
  readonly sockets: Sockets;
  readonly clock: Clock;
  readonly timeoutMs: number;
}

export type JsonAnswer<T extends TSchema> =
  | { readonly body: Static<T>; readonly status: number }
  /** `answered`: there was a response, but not from the expected node. `isUntrusted`: something listens, and TLS failed or it asks for a token. */
  | { readonly body: null; readonly reason: string; readonly answered: boolean; readonly isUntrusted?: boolean };

const MAX_ANSWER_BYTES = 16 * 1024 * 1024;
const NO_NODE = "the response is not from a node of this cluster";
const ASKS_FOR_TOKEN = "it answers other machines only with a token";

export async function askNode(question: Question, accept = "*/*"): Promise<HttpExchangeResult> {
  const agent = new DialingAgent(question.sockets, { keepAlive: false });
  const headers = { host: formatAddress(question.address), accept };
  const request = { method: "GET", headers, body: Buffer.alloc(0), agent, maxAnswerBytes: MAX_ANSWER_BYTES } as const;
  return await exchange({ ...question, ...request }).finally(() => agent.destroy());
}

/** Returns the response only if it matches `schema`. */
export async function askJson<T extends TSchema>(question: Question, schema: T): Promise<JsonAnswer<T>> {
  const answer = await askNode(question, "application/json");
  if (answer.type !== "answered")
    return { body: null, reason: answer.reason, answered: false, isUntrusted: answer.type === "untrusted" };
  const found = parseJson(answer.body);
  return Check(schema, found)
    ? { body: found, status: answer.status }
    : { body: null, reason: refusalOf(answer), answered: true, isUntrusted: isDistrust(answer) };
}

const isDistrust = ({ status, body }: { readonly status: number; readonly body: Uint8Array }): boolean =>
  status === 401 || decodeRefusal(body)?.code === "HS_TLS_REFUSED";

/** A node that does not trust this machine's certificate says so. */
const refusalOf = ({ status, body }: { readonly status: number; readonly body: Uint8Array }): string =>
  status === 401 ? ASKS_FOR_TOKEN : (decodeRefusal(body)?.reason ?? NO_NODE);
