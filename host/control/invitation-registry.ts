/**
 * Lets invited machines join. Keeps the keys of open invitations in memory, each for one use and a limited time, and
 * gives the machine that has one what a node needs. A restart of the host ends all invitations. Used and expired ones
 * are remembered for a while, so that their owner learns the reason, and are never valid again.
 *
 * An invitation must not be worth more than the key from which it was made. It therefore never reveals a secret that
 * also has other keys: with an invitation made before or during a rotation, the owner of a stolen key could otherwise
 * obtain the next keys.
 */
import type { Clock } from "../../shared/clock.ts";
import { HotspareError } from "../../shared/errors.ts";
import type { NodeId } from "../../shared/ids.ts";
import type { Random } from "../../shared/random.ts";
import { InvitationKey, invitationToken, joinBundleContext } from "../../shared/signature/invitation-key.ts";
import { parseSecretText } from "../../shared/config/secret-text.ts";
import { KeyAgreement } from "../../shared/signature/key-agreement.ts";
import type { KeyRing } from "../../shared/signature/key-ring.ts";
import { messageKey, type MessageKey } from "../../shared/signature/message-key.ts";
import type { AcceptedKeys } from "../../shared/signature/message-signature.ts";
import type { JoinBundle } from "../../shared/wire/join-messages.ts";
import type { Answer, Request } from "../../shared/wire/messages.ts";

export interface InvitationRegistryOptions {
  readonly host: NodeId;
  readonly cluster: string;
  readonly keys: KeyRing;
  readonly clock: Clock;
  readonly random: Random;
  readonly read: () => Promise<JoinBundle>;
  readonly onJoined: (node: NodeId) => void;
}

/** Maximum number of open and remembered invitations. */
const MAX_INVITATIONS = 64;
const LONGEST_MS = 24 * 60 * 60_000;
const REMEMBERED_MS = 60 * 60_000;

interface Invitation {
  readonly key: InvitationKey;
  /** Id of the secret's key from which the invitation was made. */
  readonly keyId: string;
  readonly untilMs: number;
  /** The machine that used the invitation; `null`: none. */
  used: NodeId | null;
}

export class InvitationRegistry implements AcceptedKeys {
  readonly #options: InvitationRegistryOptions;
  /** Invitations by the id of the key that signs; the oldest first. */
  readonly #invitations = new Map<string, Invitation>();

  constructor(options: InvitationRegistryOptions) {
    this.#options = options;
  }

  /** Opens an invitation. @throws {HotspareError} HS_INVITATION_REFUSED */
  invite({ invitation, keyId, lifeMs }: Request<"invite">): Answer<"invite"> {
    const { keys, clock } = this.#options;
    const secret = keys.secrets[keys.keyIds().indexOf(keyId)];
    if (secret === undefined) throw refused(`this host does not know the secret's key ${keyId}`);
    if (lifeMs > LONGEST_MS) throw refused(`it may be valid for ${LONGEST_MS / 3_600_000} h at most`);
    const key = new InvitationKey(invitationToken(secret, invitation));
    if (this.#invitations.has(key.message.id)) throw refused("an invitation with this key exists already");
    this.#makeRoom();
    this.#invitations.set(key.message.id, { key, keyId, untilMs: clock.monotonicMs() + lifeMs, used: null });
    return {};
  }

  accepted(id: string): MessageKey | null {
    return this.#invitations.get(id)?.key.message ?? null;
  }

  /**
   * Uses an invitation, and returns what the machine needs. After HS_CONFIG_UNREADABLE or HS_SECRET_UNREADABLE the
   * machine may try again. @throws {HotspareError} HS_INVITATION_REFUSED, HS_CONFIG_UNREADABLE, HS_SECRET_UNREADABLE
   */
  async redeem(keyId: string, node: NodeId, publicKey?: string): Promise<Answer<"join">> {
    const { read, random, cluster, host, onJoined } = this.#options;
    this.#requireOpen(keyId);
    const given = await read();
    // Another machine may have used the same token meanwhile.
    const invitation = this.#requireOpen(keyId);
    if (!hasOnly(given, invitation.keyId))
      throw refused("the secret is being replaced: when that is done, make another token");
    invitation.used = node;
    onJoined(node);
    const [text, about] = [JSON.stringify(given), joinBundleContext(cluster, host, node)];
    if (publicKey === undefined) return { sealed: invitation.key.seal(text, about, random) };
    const agreement = new KeyAgreement(random);
    const sealed = invitation.key.seal(text, about, random, agreement.secretWith(publicKey));
    return { sealed, publicKey: agreement.publicKey };
  }

  #requireOpen(keyId: string): Invitation {
    const invitation = this.#invitations.get(keyId);
    if (invitation === undefined) throw refused("this host does not know it: make another token");
    if (invitation.used !== null)
      throw refused(
        `it was used already, by ${invitation.used}. If that was an attempt of yours, run hotspare invite again`,
      );
    if (this.#isExpired(invitation, 0)) throw refused("it has expired: make another token");
    if (!this.#options.keys.keyIds().includes(invitation.keyId))
      throw refused("the secret was replaced since: make another token");
    return invitation;
  }

  #isExpired({ untilMs }: Invitation, sinceMs: number): boolean {
    return this.#options.clock.monotonicMs() >= untilMs + sinceMs;
  }

  /** Removes the oldest used or expired invitation if there are too many. Open ones stay. */
  #makeRoom(): void {
    for (const [id, invitation] of this.#invitations)
      if (this.#isExpired(invitation, REMEMBERED_MS)) this.#invitations.delete(id);
    if (this.#invitations.size < MAX_INVITATIONS) return;
    const done = [...this.#invitations].find(([, one]) => one.used !== null || this.#isExpired(one, 0));
    if (done === undefined)
      throw refused(`${MAX_INVITATIONS} are open at this host already: wait until one has expired`);
    this.#invitations.delete(done[0]);
  }
}

const hasOnly = ({ secret }: JoinBundle, keyId: string): boolean =>
  secret === null || parseSecretText(secret).every(({ bytes }) => messageKey(bytes).id === keyId);

const refused = (reason: string): HotspareError => new HotspareError("HS_INVITATION_REFUSED", { reason });
