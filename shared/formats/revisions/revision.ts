/**
 * One revision: a numbered file in the vault, created once and never changed. It contains what an operator decided,
 * when and why, and all decisions so far. Together the revisions are the audit log of all operations.
 */
import { Type, type Static } from "typebox";
import { SchemaCheck } from "../../schema-check.ts";
import { HotspareError } from "../../errors.ts";
import { rangeOf, type FormatRange } from "../journal/record-versions.ts";
import { readVersionedJson } from "../../versioned-json.ts";
import { DecisionChange, Decisions } from "./decisions.ts";
import { Text } from "../journal/stored-fields.ts";

/** The first version with decisions about pools, and the first one in which they give pools floating addresses. */
export const POOL_FORMAT = 2;
export const ADDRESS_FORMAT = 3;
/**
 * The revision versions that this program reads. It writes the lowest one that has all decisions, so that a program that
 * does not know such decisions stops instead of ignoring them.
 */
export const REVISION_FORMATS: FormatRange = { min: 1, max: ADDRESS_FORMAT };
const MAX_BYTES = 1024 * 1024;

export const Revision = Type.Object({
  /** Random name of 128 bits. */
  id: Type.String({ pattern: "^[0-9a-f]{32}$" }),
  by: Text,
  /** The node that wrote it. */
  writtenBy: Type.String({ minLength: 1, maxLength: 63 }),
  /** Wall clock of the writer, for people. */
  atMs: Type.Number({ minimum: 0 }),
  reason: Text,
  change: DecisionChange,
  /** All decisions so far; its `revision` is the number of this one. */
  decisions: Decisions,
});

export type Revision = Static<typeof Revision>;

const schema = new SchemaCheck(Type.Object({ format: Type.Integer(), ...Revision.properties }));

function formatOf({ pools }: Decisions): number {
  if (pools === undefined) return REVISION_FORMATS.min;
  const { added, readdressed = [] } = pools;
  const hasAddresses = readdressed.length > 0 || added.some(({ addresses }) => addresses !== undefined);
  return hasAddresses ? ADDRESS_FORMAT : POOL_FORMAT;
}

/** @throws {HotspareError} HS_DECISION_REFUSED if a text is too long for readers. */
export function encodeRevision(revision: Revision): Buffer {
  const value = { format: formatOf(revision.decisions), ...revision };
  if (!schema.Check(value)) throw new HotspareError("HS_DECISION_REFUSED", { reason: "a text or list is too long" });
  const bytes = Buffer.from(`${JSON.stringify(value, null, 2)}\n`);
  if (bytes.length > MAX_BYTES)
    throw new HotspareError("HS_DECISION_REFUSED", { reason: "the list of decisions is too large" });
  return bytes;
}

/** `maxBytes` for reading any revision. */
export const REVISION_BYTES = MAX_BYTES + 1;

/** @throws {HotspareError} HS_VAULT_FORMAT if it is damaged or newer than this program. The decisions are then unknown. */
export function decodeRevision(name: string, bytes: Buffer): Revision {
  const bounds = { maxBytes: MAX_BYTES, newest: REVISION_FORMATS.max };
  const read = readVersionedJson<Revision & { readonly format: number }>(bytes, schema, bounds);
  if (read.type === "value") {
    const { format: _, ...revision } = read.value;
    return revision;
  }
  const found = read.type === "newer" ? read.version : `something unreadable (${read.reason})`;
  throw new HotspareError("HS_VAULT_FORMAT", { name, found, accepted: rangeOf(REVISION_FORMATS) });
}
