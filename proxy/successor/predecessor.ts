/** The process that this one replaces, as this one sees it. */
import type { Clock } from "../../shared/clock.ts";
import type { Env } from "../../shared/config/env-substitution.ts";
import { withTimeout } from "../../shared/deadline.ts";
import type { KeeperSnapshot } from "../addresses/keeper-snapshot.ts";
import type { ListenerFds } from "./passed-listeners.ts";
import { LISTENERS, typeOf, type FromSuccessor, type ToSuccessor } from "./successor-messages.ts";

export interface Predecessor {
  readonly listeners: ListenerFds;
  /** Resolves when it takes part in no decision any more. Call it when nothing can fail that a person has to mend. */
  readonly withdraw: () => Promise<void>;
  /** Lets it stop, because this process serves. */
  readonly dismiss: () => Promise<void>;
  /** Tells it why this process ends. It then goes on. */
  readonly fail: (reason: string) => Promise<void>;
  /** Resolves when it has left the floating addresses to this process, or has ended without that. */
  readonly addresses: Promise<KeeperSnapshot | null>;
  /** Waits for its end if it was dismissed. Its last requests need the addresses, and systemd would kill it after this process. */
  readonly ended: (limitMs: number) => Promise<void>;
}

/** A stop waits so long for the addresses, which this process must then hand over. */
const ADDRESSES_MS = 5000;

/** Returns `null` if this process replaces none. Call it once, because children of this process must not read the same. */
export function takePredecessor(env: Env, own: NodeJS.Process, clock: Clock): Predecessor | null {
  const text = env[LISTENERS];
  if (text === undefined || own.send === undefined) return null;
  delete own.env[LISTENERS];
  const gone = new Promise<void>((resolve) => void own.once("disconnect", resolve));
  const proceeds = new Promise<void>((resolve) => {
    own.on("message", (message) => void (typeOf(message) === "proceed" && resolve()));
  });
  const addresses = new Promise<KeeperSnapshot | null>((resolve) => {
    own.on("message", (message: ToSuccessor) => void (message.type === "addresses" && resolve(message.snapshot)));
    void gone.then(() => resolve(null));
  });
  let isDismissed = false;
  const tell = (message: FromSuccessor): Promise<void> =>
    new Promise((resolve) => {
      if (own.connected) own.send?.(message, undefined, undefined, () => resolve());
      else resolve();
    });
  return {
    listeners: JSON.parse(text) as ListenerFds,
    withdraw: async () => {
      await tell({ type: "prepared" });
      await Promise.race([proceeds, gone]);
    },
    dismiss: async () => {
      isDismissed = true;
      await tell({ type: "serving" });
      await withTimeout(addresses, null, { clock, timeoutMs: ADDRESSES_MS });
    },
    fail: (reason) => tell({ type: "failed", reason }),
    addresses,
    ended: async (timeoutMs) => {
      if (isDismissed) await withTimeout(gone, undefined, { clock, timeoutMs });
    },
  };
}
