/**
 * The ids of the system. Each is a checked text: after its `parse…` it is safe as a file name, a header value or a log
 * field.
 */
import { HotspareError } from "./errors.ts";
import type { Random } from "./random.ts";

/** Makes a type that only its own constructor can produce, so that numbers and texts of different meaning cannot be mixed up. */
declare const brand: unique symbol;

export type Brand<T, Name extends string> = T & { readonly [brand]: Name };

/** A host's or proxy's name, unique in the cluster. */
export type NodeId = Brand<string, "NodeId">;
/** A pool's name, unique in the cluster. */
export type PoolId = Brand<string, "PoolId">;
/** 128 random bits in hex, new at each start of a process. */
export type BootId = Brand<string, "BootId">;
/** 128 random bits in hex that distinguish a record from every other one, even from one of the same name. */
export type RecordId = Brand<string, "RecordId">;
/** 128 random bits in hex, created with the pool; export and attach keep it. */
export type OriginId = Brand<string, "OriginId">;
/** 128 random bits in hex, created by `hotspare init`. It distinguishes the vault from an empty folder and from a copy. */
export type VaultId = Brand<string, "VaultId">;
/** SHA-256 in hex. */
export type Sha256 = Brand<string, "Sha256">;

const NAME = /^[a-z0-9](?:[a-z0-9-]{0,61}[a-z0-9])?$/;
const HEX_128 = /^[0-9a-f]{32}$/;
const HEX_256 = /^[0-9a-f]{64}$/;
const ACCEPTED = new Map([
  [NAME, "1 to 63 of a-z, 0-9 and -, with no - at either end"],
  [HEX_128, "32 hexadecimal digits in lower case"],
  [HEX_256, "64 hexadecimal digits in lower case"],
]);

export const parseNodeId = (text: string): NodeId => check(text, NAME, "node id") as NodeId;
export const parsePoolId = (text: string): PoolId => check(text, NAME, "pool id") as PoolId;
export const parseBootId = (text: string): BootId => check(text, HEX_128, "boot id") as BootId;
export const parseRecordId = (text: string): RecordId => check(text, HEX_128, "record id") as RecordId;
export const parseOriginId = (text: string): OriginId => check(text, HEX_128, "origin id") as OriginId;
export const parseVaultId = (text: string): VaultId => check(text, HEX_128, "vault id") as VaultId;
export const parseSha256 = (text: string): Sha256 => check(text, HEX_256, "SHA-256") as Sha256;

/** Returns a new 128-bit id of the type that the caller requests. */
export function randomId<Id extends BootId | RecordId | OriginId | VaultId>(random: Random): Id {
  return random.bytes(16).toString("hex") as Id;
}

function check(text: string, pattern: RegExp, what: string): string {
  if (pattern.test(text)) return text;
  throw new HotspareError("HS_ID_INVALID", {
    what,
    found: JSON.stringify(text),
    accepted: ACCEPTED.get(pattern) ?? "",
  });
}
