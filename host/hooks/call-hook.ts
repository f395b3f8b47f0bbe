/** Calls a hook: starts its program or posts to its URL, within a time limit. */
import type { Clock } from "../../shared/clock.ts";
import { withDeadline } from "../../shared/deadline.ts";
import { formatDuration } from "../../shared/config/settings/duration.ts";
import type { Env } from "../../shared/config/env-substitution.ts";
import { reasonOf } from "../../shared/errors.ts";
import { callUrl } from "../../shared/net/call-url.ts";
import { runCommand } from "../../shared/runtime/commands/run-command.ts";
import type { HookCall, HookOutcome } from "./hook-call.ts";
import { hookDocument, hookEnvironment } from "./hook-event.ts";
import { createHmac } from "node:crypto";
import { readOwnAgain } from "../../shared/config/read-secret.ts";
import type { SecretSource } from "../../shared/config/settings/config.ts";

interface CallHookDependencies {
  readonly clock: Clock;
  readonly env: Env;
}

export async function callHook(call: HookCall, dependencies: CallHookDependencies): Promise<HookOutcome> {
  const late = `it did not end within ${formatDuration(Math.ceil(call.timeoutMs))}`;
  const limit = { clock: dependencies.clock, limitMs: call.timeoutMs, late, signal: call.signal };
  try {
    return await withDeadline(limit, (signal) => act(call, dependencies, signal));
  } catch (error) {
    return { type: "failed", reason: reasonOf(error), output: "" };
  }
}

async function act(call: HookCall, { clock, env }: CallHookDependencies, signal: AbortSignal): Promise<HookOutcome> {
  const { action, event, folder, unsetEnv, id, timeoutMs: limitMs } = call;
  const document = hookDocument(event);
  switch (action.type) {
    case "command": {
      const own = Object.fromEntries(Object.entries(env).filter(([name]) => !unsetEnv.includes(name)));
      const variables = { ...own, ...hookEnvironment(event) };
      return runCommand({ command: action.command, folder, env: variables, input: document, clock, limitMs, signal });
    }
    case "webhook": {
      const keys = await Promise.race([readWebhookKeys(action.secret, env), aborted(signal)]);
      return postWebhook({ url: action.url, keys, id, body: document, wallMs: clock.wallMs(), signal });
    }
  }
}

/** Ends the call in time, even if the key's file lies on a share that hangs. */
function aborted(signal: AbortSignal): Promise<never> {
  return new Promise((_, reject) => {
    const end = (): void => reject(signal.reason as Error);
    if (signal.aborted) end();
    else signal.addEventListener("abort", end, { once: true });
  });
}

/**
 * Posts an event to a URL, signed as in Standard Webhooks (version 1, symmetric). With the key, the receiver can verify
 * the sender, and by id and time that the event is not a repetition.
 */
interface Webhook {
  readonly url: string;
  /** Usually one key. During a replacement, each key signs. */
  readonly keys: readonly Buffer[];
  readonly id: string;
  readonly body: string;
  /** Wall-clock time of this attempt; receivers refuse an old one. */
  readonly wallMs: number;
  readonly signal: AbortSignal;
}

export async function postWebhook({ url, keys, id, body, wallMs, signal }: Webhook): Promise<HookOutcome> {
  const timestamp = String(Math.floor(wallMs / 1000));
  const headers = {
    "content-type": "application/json",
    "webhook-id": id,
    "webhook-timestamp": timestamp,
    "webhook-signature": keys.map((key) => signatureOf(key, `${id}.${timestamp}.${body}`)).join(" "),
  };
  const failure = await callUrl({ url, method: "POST", headers, body, signal });
  return failure === null ? { type: "done", output: "" } : { type: "failed", reason: failure, output: "" };
}

const signatureOf = (key: Buffer, content: string): string =>
  `v1,${createHmac("sha256", key).update(content).digest("base64")}`;

/** Allows an old key and the one that replaces it. */
const MAX_KEYS = 4;
const MIN_BYTES = 24;
const MAX_BYTES = 64;
const KEY = /^(?:whsec_)?([A-Za-z0-9+/]+={0,2})$/;

/**
 * Reads the keys of a webhook before each call, so that they can be replaced at any time. The format is that of
 * Standard Webhooks: `whsec_` and base64, separated by white space. Errors never contain the text. @throws {Error} with
 * the reason
 */
export async function readWebhookKeys(source: SecretSource, env: Env): Promise<readonly Buffer[]> {
  const name = "file" in source ? source.file : `the environment variable ${source.env}`;
  try {
    return parseWebhookKeys("file" in source ? await readOwnAgain(source.file) : (env[source.env] ?? ""));
  } catch (error) {
    throw new Error(`cannot read its key from ${name}: ${reasonOf(error)}`, { cause: error });
  }
}

function parseWebhookKeys(text: string): readonly Buffer[] {
  const written = text.split(/\s+/).filter((part) => part !== "");
  if (written.length === 0 || written.length > MAX_KEYS)
    throw new Error(`it has ${written.length} keys; accepted are 1 to ${MAX_KEYS}`);
  return written.map((part) => {
    const bytes = Buffer.from(KEY.exec(part)?.[1] ?? "", "base64");
    if (bytes.length >= MIN_BYTES && bytes.length <= MAX_BYTES) return bytes;
    throw new Error(`a key must be whsec_ and ${MIN_BYTES} to ${MAX_BYTES} bytes in base64`);
  });
}
