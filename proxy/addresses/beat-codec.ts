/**
 * Beats between proxies as signed text. A beat names its receiver and repeats the boot id that the sender last heard of
 * it, so that nobody can send an old one again, and no clock is needed.
 */
import { Type, type Static } from "typebox";
import { SchemaCheck } from "../../shared/schema-check.ts";
import type { KeyRing } from "../../shared/signature/key-ring.ts";

/** Larger than any list of addresses that a configuration may have. */
const MAX_TEXT = 16_384;

const Claims = Type.Array(Type.Object({ address: Type.String(), term: Type.Number() }));

const Beat = Type.Object({
  from: Type.String(),
  boot: Type.String(),
  number: Type.Number(),
  to: Type.String(),
  /** The boot id of the receiver; `null`: the sender has not heard it yet. */
  toBoot: Type.Union([Type.String(), Type.Null()]),
  ready: Type.Boolean(),
  routed: Type.Boolean(),
  leaving: Type.Boolean(),
  shares: Type.Array(Type.Object({ address: Type.String(), machine: Type.String(), to: Type.Optional(Type.String()) })),
  able: Type.Array(Type.String()),
  claims: Claims,
  /** Absent from earlier versions. */
  serving: Type.Optional(Type.Boolean()),
  orphans: Type.Optional(Claims),
  hardware: Type.Optional(Type.Array(Type.String())),
  greeted: Type.Optional(Type.Array(Type.String())),
  witnessed: Type.Optional(Type.Array(Type.String())),
  moving: Type.Optional(Type.Array(Type.String())),
  /** Where the sender listens. */
  at: Type.Optional(Type.Object({ host: Type.String(), port: Type.Integer({ minimum: 1, maximum: 65_535 }) })),
  reloads: Type.Optional(Type.Boolean()),
  overloaded: Type.Optional(Type.Boolean()),
  unheard: Type.Optional(Type.Array(Type.String())),
});

type Sent = Static<typeof Beat>;
export type Beat = Omit<
  Sent,
  "able" | "claims" | "orphans" | "shares" | "hardware" | "unheard" | "witnessed" | "greeted" | "moving"
> & {
  readonly shares: readonly Sent["shares"][number][];
  readonly able: readonly string[];
  readonly claims: readonly Sent["claims"][number][];
  readonly orphans?: readonly Sent["claims"][number][];
  readonly hardware?: readonly string[];
  readonly greeted?: readonly string[];
  readonly witnessed?: readonly string[];
  readonly moving?: readonly string[];
  readonly unheard?: readonly string[];
};

const schema = new SchemaCheck(Beat);

export class BeatCodec {
  readonly #cluster: string;
  readonly #keys: Pick<KeyRing, "signing" | "accepted">;

  constructor(cluster: string, keys: Pick<KeyRing, "signing" | "accepted">) {
    this.#cluster = cluster;
    this.#keys = keys;
  }

  encode(beat: Beat): string {
    const text = JSON.stringify(beat);
    const { id, sign } = this.#keys.signing;
    return `${id} ${sign(this.#signed(text))} ${text}`;
  }

  /** Returns `null` for everything that no proxy of this cluster sent. */
  decode(received: string): Beat | null {
    const [, id = "", signature = "", text = ""] =
      /^([0-9a-f]{16}) ([A-Za-z0-9+/=]{44}) (\{.*\})$/.exec(received) ?? [];
    if (received.length > MAX_TEXT || this.#keys.accepted(id)?.verify(this.#signed(text), signature) !== true)
      return null;
    const beat: unknown = JSON.parse(text);
    return schema.Check(beat) ? beat : null;
  }

  /** Nobody can use the signature of a beat for another message, or in another cluster with the same secret. */
  #signed(text: string): string {
    return `hotspare:beat ${this.#cluster} ${text}`;
  }
}
