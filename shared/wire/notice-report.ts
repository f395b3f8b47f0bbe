/** What a proxy tells the others about notices, so that each is sent once, and by another one if its sender dies. */
import { Type, type Static } from "typebox";
import { Count, Text } from "./message-fields.ts";

/** Identifies a place to tell. Nobody can read from it what or whom it means. */
const Place = Type.String({ minLength: 1, maxLength: 32 });

/** A report has only the newest ones, so that it stays small. */
export const MAX_UNTOLD = 8;

export const NoticeReport = Type.Object({
  /** The matters that need a person, as this proxy sees it. */
  sees: Type.Array(Text, { maxItems: 64 }),
  /** How often each place was told of each matter: odd while it is open there, even when its end was told, too. */
  told: Type.Array(Type.Object({ about: Text, to: Place, count: Count }), { maxItems: 512 }),
  /** The places that this proxy tells now, or is about to. */
  claims: Type.Array(Place, { maxItems: 64 }),
  /** What has happened, and which places have not heard of it. A proxy that starts cannot see that by itself. */
  untold: Type.Optional(
    Type.Array(Type.Object({ about: Text, headline: Text, detail: Text, to: Type.Array(Place, { maxItems: 64 }) }), {
      maxItems: MAX_UNTOLD,
    }),
  ),
});

export type NoticeReport = Static<typeof NoticeReport>;
