/** Common parts of the message schemas. */
import { Type, type Static, type TSchema } from "typebox";

export const Id = Type.String({ minLength: 1, maxLength: 64 });
export const Hex128 = Type.String({ pattern: "^[0-9a-f]{32}$" });
export const Hex256 = Type.String({ pattern: "^[0-9a-f]{64}$" });
export const Count = Type.Integer({ minimum: 0, maximum: Number.MAX_SAFE_INTEGER });
export const Millis = Type.Number({ minimum: 0 });
export const Version = Type.Integer({ minimum: 1, maximum: 65_535 });
export const VersionRange = Type.Object({ min: Version, max: Version });
export const MAX_TEXT = 1024;
export const Text = Type.String({ maxLength: MAX_TEXT });
export const KeyId = Type.String({ pattern: "^[0-9a-f]{16}$" });
export const KeyIds = Type.Array(KeyId, { maxItems: 16 });
export const orNull = <T extends TSchema>(schema: T) => Type.Union([schema, Type.Null()]);
/** The state of a node's configuration file; absent if an older node does not report it. */
export const ConfigWarningFields = {
  /** Why the present file cannot be used; the node continues with the previous configuration. */
  configProblem: Type.Optional(Type.Union([Text, Type.Null()])),
  /** Changes in the file that need a restart of the node. */
  pendingRestart: Type.Optional(Type.Array(Text, { maxItems: 64 })),
};
/** What is wrong with a certificate of a node, or will be soon. `isRejected`: other nodes reject it now. */
const CertificateConcern = Type.Object({ reason: Text, isRejected: Type.Boolean() });
export type CertificateConcern = Static<typeof CertificateConcern>;
/** Absent: all are well, or the node has none, or is older than this field. */
export const CertificateFields = {
  certificates: Type.Optional(Type.Array(CertificateConcern, { maxItems: 64 })),
};
/** The roles of a host for one pool. `host/core/replica/step.ts` has the transitions. */
export const ROLES = ["restoring", "standby", "taking-over", "primary", "fenced", "offline"] as const;
export type Role = (typeof ROLES)[number];

const HostName = Type.String({ minLength: 1, maxLength: 253 });

/** What a proxy tells the others about certificates from an authority, so that one orders them and all have them. */
export const CertificateReport = Type.Object({
  /** The newest certificate that it has for each name. `authority`: the hash of the directory that issued it. */
  has: Type.Array(
    Type.Object({ name: HostName, id: Hex128, authority: Hex128, beginMs: Type.Number(), endMs: Type.Number() }),
    { maxItems: 128 },
  ),
  /** How often the authority refused to replace the certificate `of`; `null`: there was none. */
  refused: Type.Array(Type.Object({ name: HostName, of: orNull(Hex128), count: Count, reason: Text }), {
    maxItems: 32,
  }),
  /** Whether it orders a certificate now, or is about to. */
  claims: Type.Boolean(),
  /** The hash of its account's key, with which other proxies answer for it. */
  account: Type.String({ maxLength: 64 }),
});

export type CertificateReport = Static<typeof CertificateReport>;
