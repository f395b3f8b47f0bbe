/**
 * What a proxy and the process that replaces it say to each other, over the IPC channel of Node.js. The two may be of
 * different versions: both ignore what they do not know.
 */
import type { KeeperSnapshot } from "../addresses/keeper-snapshot.ts";

/** From the new process. */
export type FromSuccessor =
  /** It has everything that it needs, and accepts clients. It waits until the old one leaves the cluster to it. */
  | { readonly type: "prepared" }
  /** It serves: the old one may stop. */
  | { readonly type: "serving" }
  /** It cannot serve, and ends. */
  | { readonly type: "failed"; readonly reason: string };

/** To the new process. */
export type ToSuccessor =
  /** The old one has left votes, orders and gossip. */
  | { readonly type: "proceed" }
  /** It decides no more on floating addresses. This is the answer to `serving`. */
  | { readonly type: "addresses"; readonly snapshot: KeeperSnapshot | null };

/** Environment variable with the `ListenerFds` for the new process, as JSON. */
export const LISTENERS = "HOTSPARE_LISTENERS";

/** Returns the type of a message; an empty text if it has none. */
export function typeOf(message: unknown): string {
  if (typeof message !== "object" || message === null || !("type" in message)) return "";
  return String(message.type);
}
