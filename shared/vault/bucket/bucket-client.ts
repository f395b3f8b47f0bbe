/**
 * Creates the client of an object store: Amazon's own, which signs requests, finds credentials (environment, files, the
 * machine's role) and retries temporary failures. It sends the newer checksums only where the store requires them,
 * because other stores do not support them; the vault's files contain their own.
 */
import type { Agent } from "node:http";
import { Agent as HttpsAgent } from "node:https";
import { S3Client } from "@aws-sdk/client-s3";
import type { Clock } from "../../clock.ts";
import type { BucketUrl } from "../bucket-url.ts";
import { Agent as HttpAgent } from "../../net/node-http.ts";
import { answerOf } from "./bucket-errors.ts";
import { defaultProvider } from "@aws-sdk/credential-provider-node";

const TRIES = 4;
const CONNECT_MS = 3000;
/** Time limit without any byte of a response. */
const SILENCE_MS = 8000;
/** Connections of one client; further requests wait for a free one. */
const CONNECTIONS = { keepAlive: true, maxSockets: 32 };

const SERVER_ERRORS = 500;

/** @param onDoubt is called for each new connection, and each attempt that the store fails: it may have started anew. */
export function bucketClient(url: BucketUrl, clock: Clock, onDoubt: () => void): S3Client {
  const { region, endpoint, pathStyle, credentials, profile } = url;
  const where = { ...(credentials !== null && { filepath: credentials }), ...(profile !== null && { profile }) };
  const client = new S3Client({
    credentials: freshCredentials(where, clock),
    ...(region !== null && { region }),
    ...(endpoint !== null && { endpoint }),
    ...(profile !== null && { profile }),
    forcePathStyle: pathStyle,
    maxAttempts: TRIES,
    requestChecksumCalculation: "WHEN_REQUIRED",
    responseChecksumValidation: "WHEN_REQUIRED",
    requestHandler: {
      connectionTimeout: CONNECT_MS,
      socketTimeout: SILENCE_MS,
      httpAgent: telling(new HttpAgent(CONNECTIONS), onDoubt),
      httpsAgent: telling(new HttpsAgent(CONNECTIONS), onDoubt),
    },
  });
  // Below the retries. A proxy before the store keeps its connections, and answers 502 meanwhile.
  client.middlewareStack.add(
    (next) => (request) =>
      next(request).catch((error: unknown) => {
        if (answerOf(error).status >= SERVER_ERRORS) onDoubt();
        throw error;
      }),
    { step: "finalizeRequest", priority: "low" },
  );
  return client;
}

function telling<Pool extends Agent>(agent: Pool, onConnection: () => void): Pool {
  const connect = agent.createConnection.bind(agent);
  agent.createConnection = (...asked) => {
    onConnection();
    return connect(...asked);
  };
  return agent;
}

type Provider = ReturnType<typeof defaultProvider>;
type Credentials = Awaited<ReturnType<Provider>>;

const REREAD_MS = 5000;
/** The client asks again for what has expired. */
const ALWAYS = new Date(0);

interface CredentialsPlace {
  readonly filepath?: string;
  readonly profile?: string;
}

/**
 * Credentials as they are now. Amazon's client keeps those of a file for ever, so a host would fail from the moment at which somebody
 * replaces them. Credentials that expire, such as a role's, are renewed by the client itself.
 */
function freshCredentials(place: CredentialsPlace, clock: Clock): () => Promise<Credentials> {
  let provider: Provider | null = null;
  let known: { readonly credentials: Credentials; readonly readMs: number } | null = null;
  return async () => {
    const nowMs = clock.monotonicMs();
    if (known !== null && nowMs - known.readMs < REREAD_MS) return known.credentials;
    const init = { ...place, ignoreCache: true };
    provider ??= defaultProvider(init);
    try {
      const found = await provider();
      if (found.expiration !== undefined) return found;
      known = { credentials: { ...found, expiration: ALWAYS }, readMs: nowMs };
    } catch (error) {
      // Somebody may be replacing the file right now.
      if (known === null) throw error;
      known = { ...known, readMs: nowMs };
    } finally {
      provider = known === null ? provider : null;
    }
    return known.credentials;
  };
}
