/**
 * The first message in each direction. The sender offers its keys and a random number; the member chooses a key that both
 * know, and adds a random number of its own. From then on both sign (`channel.ts`).
 */
import { Type, type Static } from "typebox";
import { Check } from "typebox/schema";
import { HotspareError } from "../../errors.ts";
import type { Random } from "../../random.ts";
import type { KeyRing } from "../../signature/key-ring.ts";
import { readConfiguration, type Configuration } from "./member-calls.ts";

/** Of the messages to members. A member speaks all versions from the first one. */
export const MEMBER_PROTOCOL = 1;
const NONCE_BYTES = 16;

const Nonce = Type.String({ pattern: "^[0-9a-f]{32}$" });
const Name = Type.String({ minLength: 1, maxLength: 64 });
const Greeting = Type.Object({
  protocol: Type.Integer({ minimum: 1 }),
  cluster: Name,
  /** The member that is meant. */
  to: Name,
  keys: Type.Array(Type.String({ maxLength: 64 }), { maxItems: 16 }),
  nonce: Nonce,
});
const Welcome = Type.Object({
  key: Type.String(),
  nonce: Nonce,
  disk: Type.String({ pattern: "^[0-9a-f]{16,64}$" }),
  configuration: Type.Unknown(),
  /** Its disk has forgotten votes, so it does not vote for now. */
  isBehind: Type.Optional(Type.Boolean()),
  /** It has found its files damaged, has put them aside, and has begun anew. */
  wasDamaged: Type.Optional(Type.Boolean()),
  /** The version of Hotspare. */
  program: Type.Optional(Type.String({ maxLength: 64 })),
});
const Rejection = Type.Object({ rejected: Type.String({ maxLength: 1024 }) });

export type Greeting = Static<typeof Greeting>;

/** What a member says of itself. */
export interface Welcome extends Pick<
  Static<typeof Welcome>,
  "key" | "nonce" | "disk" | "isBehind" | "wasDamaged" | "program"
> {
  /** `null`: its disk is new, and does not vote. */
  readonly configuration: Configuration | null;
}

export const greet = ({ cluster, to }: Pick<Greeting, "cluster" | "to">, keys: KeyRing, random: Random): Greeting => ({
  protocol: MEMBER_PROTOCOL,
  cluster,
  to,
  keys: [...keys.keyIds()],
  nonce: random.bytes(NONCE_BYTES).toString("hex"),
});

/** Returns the reason why the member does not talk to the sender; otherwise the key to use. */
export function judgeGreeting(
  found: unknown,
  own: Pick<Greeting, "cluster" | "to">,
  keys: KeyRing,
): { readonly rejected: string } | { readonly greeting: Greeting; readonly key: string } {
  if (!Check(Greeting, found)) return { rejected: "the message is not a greeting" };
  if (found.cluster !== own.cluster)
    return { rejected: `this member belongs to the cluster ${own.cluster}, not to ${found.cluster}` };
  if (found.to !== own.to)
    return { rejected: `this is ${own.to}, not ${found.to}. Check the addresses of the members` };
  const key = found.keys.find((id) => keys.accepted(id) !== null);
  return key === undefined
    ? { rejected: "unknown key. Check that all nodes have the same secret" }
    : { greeting: found, key };
}

export const newNonce = (random: Random): string => random.bytes(NONCE_BYTES).toString("hex");

/** Returns the reason of a rejection as it is. @throws {HotspareError} HS_MESSAGE_INVALID */
export function readWelcome(found: unknown): Welcome | Static<typeof Rejection> {
  if (Check(Welcome, found)) {
    const { configuration } = found;
    return { ...found, configuration: configuration === null ? null : readConfiguration(configuration) };
  }
  if (Check(Rejection, found)) return found;
  const accepted = "a member's welcome";
  throw new HotspareError("HS_MESSAGE_INVALID", { field: "welcome", found: "something else", accepted });
}
