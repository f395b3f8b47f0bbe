/** Sends a command's signed messages to hosts, like another node, under a name that no node has. */
import { type Config, type HostConfig } from "../../../shared/config/settings/config.ts";
import { readSecret } from "../../../shared/config/read-secret.ts";
import { HotspareError } from "../../../shared/errors.ts";
import { parseNodeId } from "../../../shared/ids.ts";
import { KeyRing } from "../../../shared/signature/key-ring.ts";
import type { SecretBytes } from "../../../shared/signature/message-key.ts";
import type { Sockets } from "../../../shared/net/sockets.ts";
import { MessageClient, type SendFailure } from "../../../shared/wire/transport/message-client.ts";
import type { CommandContext } from "../terminal/command.ts";
import { formatAddress } from "../../../shared/net/address.ts";
import { vaultMarkOf } from "../../../shared/vault/vault-place.ts";
import { LATE } from "../../../shared/wire/transport/send-failure.ts";

const SELF = parseNodeId("cli");

/** The caller closes it. `keys`: for when the secret is not in its file yet. @throws {HotspareError} HS_SECRET_UNREADABLE */
export function openCommandClient(
  { cluster, secret, vault }: Config,
  sockets: Sockets,
  { clock, random, env }: CommandContext,
  keys: readonly SecretBytes[] = readSecret(secret, env),
): MessageClient {
  const ring = new KeyRing(keys, clock);
  return new MessageClient({ self: SELF, cluster, secret: ring, clock, random, sockets, ...vaultMarkOf(vault) });
}

const OUTSIDE = /created (\d{1,16}) is outside the time window; the receiver's clock says (\d{1,16})/;
const UNITS = [
  ["h", 3_600_000],
  ["min", 60_000],
  ["s", 1000],
] as const;

/** Returns how far the clocks are apart if a node rejected a message for its time; `null`: it had another reason. */
export function clockReason(node: string, refusal: string): string | null {
  const [, created, received] = OUTSIDE.exec(refusal) ?? [];
  if (created === undefined) return null;
  const aheadMs = Number(received) - Number(created);
  const apartMs = Math.abs(aheadMs);
  const [unit, unitMs] = UNITS.find(([, ms]) => apartMs >= ms) ?? UNITS[2];
  const apart = `${Number((apartMs / unitMs).toFixed(1))} ${unit} ${aheadMs > 0 ? "ahead of" : "behind"}`;
  return `the clock of ${node} is ${apart} that of this machine. Set the one that is wrong; see timedatectl`;
}

/** Keeps the code of a host's own error, because the host knows the reason. */
export function sendError({ id, control }: Pick<HostConfig, "id" | "control">, result: SendFailure): HotspareError {
  if (result.kind === "rejected" && result.code === "HS_MESSAGE_INVALID" && result.details["field"] === "message") {
    const message = `The program of ${id} is too old for this command. Upgrade it first`;
    return new HotspareError(result.code, result.details, { message });
  }
  if (result.kind === "rejected") {
    const reason = clockReason(id, result.reason);
    return new HotspareError(result.code, reason === null ? result.details : { ...result.details, reason });
  }
  const reason = `${result.kind}: ${result.reason}`;
  return new HotspareError("HS_UNREACHABLE", { what: id, address: formatAddress(control), reason });
}

/**
 * Returns the error for a host that has just reported, and then has not finished a message about the vault; `null` for any
 * other failure. That host may have written a decision before its connection broke, or may write it when the vault is back.
 */
export function unfinishedError(error: unknown, ofVault: string | null, isDecision: boolean): HotspareError | null {
  if (!(error instanceof HotspareError) || error.code !== "HS_UNREACHABLE") return null;
  const { details } = error;
  const [what, address, reason] = [String(details["what"]), String(details["address"]), String(details["reason"])];
  const withMessage = (message: string): HotspareError =>
    new HotspareError("HS_UNREACHABLE", { what, address, reason }, { message, cause: error });
  if (isDecision && reason.startsWith("reset: "))
    return withMessage(`${error.message}. ${what} may have written the decision first: look at hotspare status`);
  if (!LATE.test(reason.replace(/^timeout: /, ""))) return null;
  const cause = ofVault === null ? "It probably waits for the vault" : `It waits for the vault: ${ofVault}`;
  const later = isDecision
    ? " The decision may still take effect when the vault is back: look at hotspare status then."
    : "";
  return withMessage(`${what} answered at first, but has not finished in time. ${cause}.${later} Run hotspare doctor`);
}
