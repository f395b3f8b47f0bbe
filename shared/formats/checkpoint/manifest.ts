/**
 * A checkpoint's manifest. It is published last, so an image without a manifest does not count. JSON; `docs/formats.md`
 * lists its fields.
 */
import { Type, type Static } from "typebox";
import { Count, Hex128, Hex256 } from "../journal/stored-fields.ts";

export const CHECKPOINT_FORMAT = 1;

/** A place on the chain, as JSON; `readHead` in `head-json.ts` reads it. */
export const HeadJson = Type.Object({
  origin: Hex128,
  slot: Count,
  hash: Hex256,
  lsn: Count,
  logTimeMs: Type.Number({ minimum: 0 }),
  /** Version in which the next record is written; absent: the first version. */
  writeVersion: Type.Optional(Type.Integer({ minimum: 1 })),
  fence: Type.Object({
    slot: Count,
    id: Hex128,
    hash: Hex256,
    epoch: Count,
    owner: Type.String(),
    bootId: Hex128,
  }),
});
export type HeadJson = Static<typeof HeadJson>;

export const Manifest = Type.Object({
  format: Type.Integer({ minimum: 1 }),
  /** The image's exact place on the chain, equal to `hs_meta` inside it. */
  head: HeadJson,
  stateHash: Hex256,
  /** Size and SHA-256 of the database image. Readers never inflate more than this size. */
  imageBytes: Count,
  imageSha256: Hex256,
  /** Size and SHA-256 of the compressed file. */
  fileBytes: Count,
  fileSha256: Hex256,
  schema: Type.Array(Type.String()),
  /** For people. */
  reason: Type.String(),
  by: Type.String(),
  wallMs: Type.Number(),
});

export type Manifest = Static<typeof Manifest>;
