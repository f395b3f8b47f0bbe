/**
 * Every error that a user can meet: one table of codes with message, HTTP status, whether a retry can help, and the
 * exit code of a process that ends with it (sysexits). The details fill `{name}` in a message. `docs/errors.md`
 * explains each code; a test fails if the two differ.
 */
interface ErrorRow {
  readonly message: string;
  /** HTTP status of a response with this code. */
  readonly status: number;
  /** `true` if the same call may succeed later without any change by a person. */
  readonly retry: boolean;
  /** Exit code of a command: 64 usage, 65 data, 69 unavailable, 70 software, 73 cannot create, 74 I/O, 78 configuration. */
  readonly exit: number;
}

const row = (message: string, status: number, retry: "retry" | "final", exit = 70): ErrorRow => ({
  message,
  status,
  retry: retry === "retry",
  exit,
});

export const ERRORS = {
  HS_ID_INVALID: row("Cannot use {found} as {what}: expected {accepted}", 400, "final", 65),
  HS_INTERNAL: row("Internal error: {what}", 500, "final"),

  HS_CONFIG_INVALID: row("{file}:{line}: {key}: found {found}, expected {accepted}", 400, "final", 78),
  HS_CONFIG_UNREADABLE: row("Cannot read the configuration {file}: {reason}", 400, "final", 78),
  HS_CONFIG_LOCKED: row("Another program is changing the configuration {file}: {reason}", 409, "retry", 69),
  HS_CONFIG_UNWRITABLE: row("Cannot change the configuration {file}: {reason}", 500, "final", 73),
  HS_CONFIG_DIFFERS: row("These nodes do not run with {file}: {nodes} ({reason}). To do: {mend}", 409, "final", 65),
  HS_SECRET_UNREADABLE: row("Cannot read the cluster secret from {source}: {reason}", 500, "final", 78),
  HS_SECRET_UNWRITABLE: row("Cannot write the cluster secret {file}: {reason}", 500, "final", 73),
  HS_SECRET_LOCKED: row("Another program is changing the cluster secret {file}: {reason}", 409, "retry", 69),
  HS_ROTATION_WAITS: row("The rotation of the secret cannot continue yet: {reason}", 503, "retry", 69),
  HS_UPGRADE_WAITS: row("The upgrade cannot continue yet: {reason}", 503, "retry", 69),
  HS_TLS_UNUSABLE: row("Cannot use {file} ({key}): {reason}", 500, "final", 78),
  HS_TLS_REFUSED: row("The TLS connection was rejected: {reason}", 403, "final", 69),
  HS_CERTIFICATE_AWAITED: row(
    "HTTPS does not work yet: the proxies are still getting a certificate for {name}. Try again later",
    503,
    "retry",
    69,
  ),
  HS_NODE_VERSION: row("Node.js {found} is too old. Install {accepted}", 500, "final", 78),
  HS_USAGE: row("{reason}", 400, "final", 64),
  HS_PORT_TAKEN: row("Cannot listen on {address} ({what}): {reason}", 500, "final", 69),
  HS_WORKER_ENDED: row("Worker process {worker} of the proxy ended while it started: {reason}", 503, "retry", 69),
  HS_UNREACHABLE: row("Cannot reach {what} at {address}: {reason}", 503, "retry", 69),
  HS_POOL_UNSERVED: row("Pool {pool} is not served: {reason}", 503, "retry", 69),
  HS_UNWELL: row("The doctor found errors: {errors}. The first: {reason}", 503, "retry", 69),
  HS_MISCONFIGURED: row("The doctor found errors: {errors}. The first that needs a change: {reason}", 500, "final", 78),
  HS_UNTOLD: row("People could not be told: {places}", 503, "retry", 69),
  HS_OUTPUT_UNWRITABLE: row("Cannot write {file}: {reason}", 500, "final", 73),
  HS_FILE_DENIED: row(
    "This user may not use {file}. Run the command as a user who may, or change its owner",
    500,
    "final",
    77,
  ),
  HS_NODE_ENDED: row("{node} cannot run: {reason}. See its log {file}", 500, "final", 78),

  HS_VAULT_MISSING: row(
    "{directory} is not a vault: it has no cluster.json. Check that the share is mounted",
    500,
    "final",
    78,
  ),
  HS_VAULT_FOREIGN: row(
    "The vault in {directory} has the id {found}, but the configuration expects {accepted}. Check that the right share is mounted",
    500,
    "final",
    78,
  ),
  HS_VAULT_FORMAT: row("{name} has format version {found}, but this program reads {accepted}", 500, "final", 78),
  HS_VAULT_KEY: row("Cannot decrypt the vault in {directory}: {reason}", 500, "final", 78),
  HS_VAULT_UNSUITABLE: row("Cannot use the vault in {directory}: {reason}", 500, "final", 78),
  HS_VAULT_UNWRITABLE: row("Cannot {action} the vault in {directory}: {reason}", 503, "retry", 73),
  HS_VAULT_IO: row("The vault failed to {action} {name}: {reason}", 503, "retry", 74),
  HS_VAULT_UNDURABLE: row(
    "Cannot sync {name} to the vault: {reason}. This process stops using the vault and restarts",
    503,
    "retry",
    74,
  ),
  HS_VAULT_FULL: row("The vault is full: {reason}. Nothing was written", 507, "retry", 74),
  HS_VAULT_BEHIND: row(
    "The vault is older than this host's state: slot {slot} with hash {hash} is missing. Check whether the vault was rolled back",
    500,
    "final",
    65,
  ),
  HS_RECORD_INVALID: row("Record {name} is invalid: {reason}", 500, "final", 65),
  HS_RECORD_MISSING: row(
    "Record {slot} of pool {pool} is missing, later ones exist, and no checkpoint covers it",
    500,
    "final",
    65,
  ),
  HS_CHECKPOINT_INVALID: row("Checkpoint {name} is invalid: {reason}", 500, "final", 65),
  HS_CHECKPOINT_FAILED: row("Cannot finish the checkpoint of pool {pool}: {reason}", 503, "retry", 74),
  HS_BACKUP_DAMAGED: row("{name} of a backup is damaged: {reason}", 500, "final", 65),
  HS_BACKUP_UNUSABLE: row("Cannot use the backups in {place}: {reason}", 503, "retry", 74),
  HS_RESTORE_FAILED: row("Cannot restore pool {pool}: {reason}", 503, "retry", 74),
  HS_RESTORE_INCOMPLETE: row(
    "{file} has everything but {missing}: the vault no longer has the contents of these large files",
    500,
    "final",
    65,
  ),
  HS_TARGET_UNWRITABLE: row("Cannot write the file {file}: {reason}", 500, "final", 73),
  HS_IMPORT_REFUSED: row("Cannot import {file} into pool {pool}: {reason}", 400, "final", 65),
  HS_IMPORT_OCCUPIED: row("Cannot import into pool {pool}: {reason}", 409, "final", 69),
  HS_POOL_STUCK: row("Pool {pool} is stuck at slot {slot}: {reason}", 503, "final", 65),

  HS_CLUSTER_COPIED: row(
    "{directory} is a copy, and nothing starts on it, because it would disturb the original ({found}). To test with the copy, run `hotspare adopt --config {file}`. If you have moved the cluster and the original is gone, add --moved",
    500,
    "final",
    78,
  ),
  HS_HOST_TWICE: row(
    "Host {host} runs already, on {found}; this one, on {place}, does not start. Give each machine an id of its own",
    500,
    "final",
    69,
  ),
  HS_DATA_LOCKED: row("The data folder {directory} is in use by another process", 500, "final", 69),
  HS_DATA_UNSUITABLE: row("Cannot use the data folder {directory}: {reason}", 500, "final", 78),
  HS_STORE_DIVERGED: row(
    "The local state of pool {pool} differs from its history at slot {slot}: {reason}",
    500,
    "final",
    65,
  ),

  HS_NOT_PRIMARY: row("This host is not the primary of pool {pool}", 503, "retry", 69),
  HS_NOT_APPLIED: row("The write was not applied: this host was deposed", 503, "retry", 69),
  HS_OUTCOME_UNKNOWN: row(
    "The connection to the application broke, and the request cannot be sent again. A write may or may not have happened",
    502,
    "final",
    69,
  ),
  HS_REQUEST_POISON: row(
    "Two attempts at the request ended without a response. It is not tried a third time",
    502,
    "final",
    69,
  ),
  HS_PARKED_TOO_LONG: row("Pool {pool} had no primary within {waitMs} ms. Try again later", 503, "retry", 69),
  HS_PARK_FULL: row("Too many requests are waiting for a primary of pool {pool}. Try again later", 503, "retry", 69),
  HS_POOL_REMOVED: row(
    "Pool {pool} was removed from the configuration while the request waited for its primary",
    503,
    "final",
    69,
  ),
  HS_POOL_EXPORTED: row("Pool {pool} was exported by {by} at {at}: {reason}", 503, "final", 69),
  HS_NO_ROUTE: row("No pool has a route for {target}", 404, "final", 69),
  HS_POOL_ELSEWHERE: row("This connection does not lead to pool {pool}. Open another one", 421, "retry", 69),
  HS_REQUEST_INVALID: row("Invalid request: {reason}", 400, "final", 65),

  HS_WRITE_ASYNC: row(
    "The function passed to write or read returned a promise, or a reply. It must be synchronous: await everything else before the call, and answer after it. Remove `async` from it, and from each helper that takes `db`",
    500,
    "final",
  ),
  HS_WRITE_DENIED: row("A statement in write or read was rejected: {reason}", 500, "final"),
  HS_WRITE_MISUSE: row("Wrong use of the pool: {reason}", 500, "final"),
  HS_WRITE_TOO_LARGE: row("The write is too large: {found} bytes, the limit is {accepted}", 413, "final"),
  HS_WRITE_OVERLOAD: row("Too many writes are waiting. The limit is {accepted}. Try again later", 503, "retry"),
  HS_SCHEMA_REFUSED: row("Cannot apply the schema entry {id}: {reason}", 500, "final", 78),
  HS_SCHEMA_UNKNOWN: row(
    "The pool's state contains the schema entry {id}, which this application does not know: {solution}",
    500,
    "final",
    78,
  ),
  HS_KEY_REUSED: row("The idempotency key was already used for another request", 422, "final"),
  HS_KEY_EXPIRED: row("The idempotency key has expired. Whether the write happened is unknown", 502, "final"),
  HS_APP_INVALID: row("Cannot load the application {app}: {reason}", 500, "final", 78),
  HS_APP_CRASHED: row("The application threw an error that it did not catch, at {place}: {reason}", 500, "final"),

  HS_LSN_AHEAD: row("The request needs LSN {lsn}, but this host is at {found}. Try again later", 503, "retry", 69),
  HS_ROUTE_ABSENT: row("No route for {method} {target}", 404, "final"),
  HS_BODY_TOO_LARGE: row("The body is too large. The limit is {accepted} bytes", 413, "final"),
  HS_MEDIA_TYPE: row("The content type {found} is not supported here: {reason}", 415, "final"),

  HS_TOKEN_NEEDED: row("Authentication required: send a valid token (Authorization: Bearer)", 401, "final"),
  HS_TOKEN_RIGHTS: row("The token {token} does not have the right to {right} in {space}", 403, "final"),
  HS_ROLE_NEEDED: row("{operator} may look at the cluster, but not operate it", 403, "final", 77),
  HS_RATE_LIMIT: row("Too many requests. The limit is {accepted} a second", 429, "retry", 69),
  HS_SPACE_ABSENT: row("Space {space} does not exist", 404, "final"),
  HS_DOCUMENT_ABSENT: row("Document {id} does not exist in space {space}", 404, "final"),
  HS_FILE_ABSENT: row("File {path} does not exist in {folder}", 404, "final"),
  HS_FILE_TOO_LARGE: row("The file is too large. The limit is {accepted} bytes", 413, "final"),
  HS_FILE_EXPIRED: row(
    "The vault does not contain {sha256}: it was deleted, or never committed. Send the content again",
    409,
    "retry",
  ),
  HS_FILE_DAMAGED: row("The content {name} in the vault is damaged: {reason}", 500, "final", 65),
  HS_UPLOAD_ABSENT: row("Upload {id} does not exist", 404, "final"),
  HS_UPLOAD_OFFSET: row("The upload continues at {received}, not at {found}", 409, "final"),
  HS_UPLOAD_BUSY: row("Another request is writing to the upload {id}. Try again later", 423, "retry"),
  HS_JOB_INVALID: row("Job {name} cannot be used: {reason}", 500, "final"),
  HS_JOB_ABSENT: row("Job {id} does not exist in space {space}", 404, "final"),
  HS_JOB_LOST: row("Job {id} of space {space} has ended, or another worker has it. Nothing was written", 409, "final"),
  HS_UPGRADE_NEEDED: row(
    "{what} are not available until the upgrade of Hotspare is finished: run `hotspare upgrade finish`",
    503,
    "final",
    69,
  ),
  HS_PRECONDITION_FAILED: row("{id} does not meet the conditions of the request", 412, "final"),
  HS_CHANGES_PURGED: row(
    "Deletions in space {space} after LSN {since} are no longer recorded. List the space again, then follow it from the Hotspare-Lsn of the first page",
    410,
    "final",
  ),
  HS_FEED_FULL: row(
    "Too many clients follow changes of this pool. The limit is {accepted}. Try again later",
    503,
    "retry",
    69,
  ),
  HS_BODY_INVALID: row("Invalid body: {reason}", 400, "final"),
  HS_RANGE_UNFIT: row("The range begins after the end of the file, which has {accepted} bytes", 416, "final"),
  HS_DIGEST_DIFFERS: row(
    "The body has the SHA-256 {found}, but the request promised {accepted}. Nothing was stored",
    400,
    "final",
  ),
  HS_TUS_VERSION: row("Tus-Resumable is {found}, but uploads use tus {accepted}", 412, "final"),

  HS_MESSAGE_INVALID: row("Invalid message: {field}: found {found}, expected {accepted}", 400, "final", 65),
  HS_MESSAGE_VERSION: row(
    "No common protocol version: the sender speaks {found}, the receiver {accepted}",
    426,
    "final",
    65,
  ),
  HS_MESSAGE_BOOT: row(
    "The message is for boot {found} of {host}, but the host has restarted as {accepted}",
    409,
    "retry",
    69,
  ),
  HS_MAIN_STALLED: row("The main thread of {host} did not answer within {waitMs} ms", 503, "retry", 69),
  HS_SIGNATURE_INVALID: row("Invalid signature: {reason}", 401, "final", 65),
  HS_DECISION_REFUSED: row("The operation was refused: {reason}", 409, "final", 69),
  HS_DECISION_CONFLICT: row(
    "Another decision was made meanwhile: revision {revision} by {by} ({reason}). Check the present state, then repeat the command if it still applies",
    409,
    "final",
    69,
  ),
  HS_INVITATION_REFUSED: row("The invitation was refused: {reason}", 403, "final", 69),
  HS_OPERATION_BUSY: row("{what} is busy: {first}. Try again when it has finished", 409, "retry", 69),
  HS_HANDOVER_REFUSED: row("Cannot hand over pool {pool}: {reason}", 409, "retry", 69),
  HS_PROMOTE_REFUSED: row("The order to take over was refused: {reason}", 409, "retry", 69),
  HS_DRILL_UNSAFE: row("A drill is not safe now: {reason}", 409, "retry", 69),
  HS_DRILL_FAILED: row("The drill failed: {reason}", 409, "final", 69),
} as const satisfies Record<string, ErrorRow>;

export type ErrorCode = keyof typeof ERRORS;

/** The values for a message's placeholders; logs and problem documents contain them too. */
export type ErrorDetails = Readonly<Record<string, string | number>>;

export class HotspareError extends Error {
  readonly code: ErrorCode;
  readonly details: ErrorDetails;
  readonly #exit: number | undefined;
  readonly #retry: boolean | undefined;

  /** Also recognises errors of another copy of this package, such as one that an application installs. */
  static override [Symbol.hasInstance](value: unknown): boolean {
    if (!(value instanceof Error) || value.name !== "HotspareError") return false;
    return "code" in value && Object.hasOwn(ERRORS, String(value.code));
  }

  /** `message`, `exit` and `retry` replace those of the table. */
  constructor(
    code: ErrorCode,
    details: ErrorDetails = {},
    options?: { cause?: unknown; message?: string; exit?: number; retry?: boolean },
  ) {
    if (!Object.hasOwn(ERRORS, code))
      throw new TypeError(`HotspareError has no code ${code}. An application throws an Error with a statusCode`);
    super(options?.message ?? fill(ERRORS[code].message, details), options);
    this.name = "HotspareError";
    this.code = code;
    this.details = details;
    this.#exit = options?.exit;
    this.#retry = options?.retry;
  }

  get status(): number {
    return ERRORS[this.code].status;
  }

  get retry(): boolean {
    return this.#retry ?? ERRORS[this.code].retry;
  }

  get exit(): number {
    return this.#exit ?? ERRORS[this.code].exit;
  }
}

export const isHotspareError = (error: unknown): error is HotspareError => error instanceof HotspareError;

/** Whether syncing a folder of the vault failed, so that this process must stop using it. */
export const isUndurable = (error: unknown): error is HotspareError =>
  isHotspareError(error) && error.code === "HS_VAULT_UNDURABLE";

/** Whether the system has not let this user do something, which ends when somebody has corrected an owner or a mode. */
export const isDenied = (error: unknown): boolean =>
  error instanceof Error && "code" in error && (error.code === "EACCES" || error.code === "EPERM");

/** Returns the message of any thrown value, for the details of another error. */
export const reasonOf = (error: unknown): string => (error instanceof Error ? error.message : String(error));

/** Throws HS_INTERNAL unless the condition holds. The node then stops and another one takes over, which is safer than continuing. */
export function assert(condition: boolean, what: string): asserts condition {
  if (!condition) throw new HotspareError("HS_INTERNAL", { what });
}

/** Ends an exhaustive `switch`. */
export function unreachable(value: never): never {
  throw new HotspareError("HS_INTERNAL", { what: `unexpected ${JSON.stringify(value)}` });
}

function fill(message: string, details: ErrorDetails): string {
  return message.replaceAll(/\{(\w+)\}/g, (_, name: string) => String(details[name] ?? `(${name} unknown)`));
}

/** Turns an error of `run` into one with this code, and its text into the reason. */
export function failingAs<T>(code: ErrorCode, details: Readonly<Record<string, string>>, run: () => T): T {
  try {
    return run();
  } catch (error) {
    throw new HotspareError(code, { ...details, reason: reasonOf(error) }, { cause: error });
  }
}

export const misused = (reason: string): HotspareError => new HotspareError("HS_USAGE", { reason });
