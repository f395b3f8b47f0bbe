/**
 * Decides whether a checkpoint is attested. Pure. Retention deletes records only if a second host confirms the
 * checkpoint: another host has the same state hash at its slot, or another host or a separate process has restored it.
 */
import type { CheckpointId } from "../../../shared/formats/checkpoint/manifest-codec.ts";
import type { NodeId, Sha256 } from "../../../shared/ids.ts";
import type { Slot } from "../../../shared/position.ts";

/** One host's report about its state at one slot. */
export interface StateHashClaim {
  readonly host: NodeId;
  readonly slot: Slot;
  readonly hash: Sha256;
  /** `hashed`: the host hashed its own state. `restored`: the host restored that checkpoint. */
  readonly how: "hashed" | "restored";
}

type ListedHashes = readonly { readonly slot: number; readonly hash: string }[];

/** Returns the claims that the status file of a host has for one pool. */
export function claimsIn(
  host: NodeId,
  own: Readonly<Record<"stateHashes" | "restored", ListedHashes>> | undefined,
): readonly StateHashClaim[] {
  const claims = (how: StateHashClaim["how"], listed: ListedHashes = []): readonly StateHashClaim[] =>
    listed.map((one) => ({ host, slot: one.slot as Slot, hash: one.hash as Sha256, how }));
  return [...claims("hashed", own?.stateHashes), ...claims("restored", own?.restored)];
}

export type Attestation =
  | { readonly type: "attested"; readonly by: NodeId }
  | { readonly type: "unattested" }
  /** Another host has a different state at the checkpoint's slot. */
  | { readonly type: "contradicted"; readonly by: NodeId };

/** @param maker Host that made the checkpoint: `by` in its manifest. */
export function attest(
  { slot, stateHash }: CheckpointId,
  maker: NodeId,
  claims: readonly StateHashClaim[],
): Attestation {
  const there = claims.filter((claim) => claim.slot === slot);
  const other = there.find(({ how, hash }) => how === "hashed" && hash !== stateHash);
  if (other) return { type: "contradicted", by: other.host };
  const witness = there.find(({ host, hash }) => host !== maker && hash === stateHash);
  return witness ? { type: "attested", by: witness.host } : { type: "unattested" };
}

/** Returns a slot at which hosts have different states; `null` if all that were compared agree. */
export function findDivergentSlot(claims: readonly StateHashClaim[]): Slot | null {
  const seen = new Map<Slot, Sha256>();
  for (const { slot, hash, how } of claims) {
    if (how !== "hashed") continue;
    const known = seen.get(slot);
    if (known !== undefined && known !== hash) return slot;
    seen.set(slot, hash);
  }
  return null;
}
