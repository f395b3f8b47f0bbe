/** Turns errors of an object store into messages that tell a user what to do, and decides whether a failed put certainly wrote nothing. */
import { HotspareError, reasonOf } from "../../errors.ts";
import { bucketLabel, type BucketUrl } from "../bucket-url.ts";
import { accessOf } from "../vault-errors.ts";

/** The failed action, for the message. */
export interface BucketFaultContext {
  readonly url: BucketUrl;
  readonly action: string;
  readonly name: string;
}

interface StoreAnswer {
  /** HTTP status; 0: no response. */
  readonly status: number;
  /** S3 error code, such as `NoSuchKey`. */
  readonly code: string;
  /** Number of attempts. */
  readonly tries: number;
}

/** Reads the store's response from an error of the client. */
export function answerOf(error: unknown): StoreAnswer {
  const { name = "", $metadata = {} } = error as {
    readonly name?: string;
    readonly $metadata?: { readonly httpStatusCode?: number; readonly attempts?: number };
  };
  return { status: $metadata.httpStatusCode ?? 0, code: name, tries: $metadata.attempts ?? 1 };
}

/** Returns whether the put certainly wrote nothing: nothing was sent, or the store rejected the only attempt. */
export function isDefiniteFailure(error: unknown): boolean {
  const { status, tries, code } = answerOf(error);
  if (tries > 1) return false;
  if (status === 0)
    return code === "CredentialsProviderError" || (error as { readonly syscall?: string }).syscall === "stat";
  return status >= 400 && status < 500 && status !== 408 && status !== 409;
}

/** Errors that a retry cannot mends at once, and time may: a role of this machine comes with its network. */
const noCredentials = ({ credentials, profile }: BucketUrl): string =>
  credentials === null
    ? "found no credentials. Set AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY or vault.s3.credentials, or give this machine a role"
    : `found no credentials in ${credentials}. This user must be able to read that file, and it needs the three lines [${profile ?? "default"}], aws_access_key_id = … and aws_secret_access_key = …`;

const UNKNOWN_KEY = "the store does not know this access key";
const WRONG_CLOCK = "this machine's clock is wrong by more than 15 minutes";

/** Whether a bucket may become usable without a person: an agent renews credentials, and a machine sets its clock after its start. */
export const mayBecomeUsable = ({ code, details }: HotspareError): boolean =>
  code === "HS_VAULT_UNSUITABLE" && [UNKNOWN_KEY, WRONG_CLOCK].includes(String(details["reason"]));

/** What no other try mends at once. */
const UNUSABLE: Readonly<Record<string, (place: BucketUrl) => string>> = {
  InvalidAccessKeyId: () => UNKNOWN_KEY,
  SignatureDoesNotMatch: () => "the secret key does not belong to the access key",
  NoSuchBucket: ({ bucket }) => `there is no bucket ${bucket}. Create it first`,
  PermanentRedirect: () => "the bucket is in another region. Check vault.s3.region",
  AuthorizationHeaderMalformed: () => "the bucket is in another region. Check vault.s3.region",
  RequestTimeTooSkewed: () => WRONG_CLOCK,
};

/** The client reports this error without a code. */
const NO_REGION =
  "the bucket's region is unknown. Set vault.s3.region or AWS_REGION (for most self-hosted stores us-east-1)";

export function bucketError(error: unknown, { url, action, name }: BucketFaultContext): HotspareError {
  if (error instanceof HotspareError) return error;
  const { status, code } = answerOf(error);
  const directory = bucketLabel(url);
  const options = { cause: error };
  const access = accessOf(action);
  if (code === "CredentialsProviderError")
    return new HotspareError("HS_VAULT_UNWRITABLE", { action: access, directory, reason: noCredentials(url) }, options);
  const unusable = reasonOf(error).includes("Region is missing") ? NO_REGION : UNUSABLE[code]?.(url);
  if (unusable !== undefined) return new HotspareError("HS_VAULT_UNSUITABLE", { directory, reason: unusable }, options);
  const detail = status === 0 ? reasonOf(error) : `${code} (${status}): ${reasonOf(error)}`;
  if (status === 403) {
    const reason = `the credentials do not allow to ${action} ${name}: ${detail}`;
    return new HotspareError("HS_VAULT_UNWRITABLE", { action: access, directory, reason }, options);
  }
  return new HotspareError("HS_VAULT_IO", { action, name, reason: detail }, options);
}
