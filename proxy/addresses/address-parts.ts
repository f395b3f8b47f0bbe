import type { Socket } from "node:net";
import type { Env } from "../../shared/config/env-substitution.ts";
import type { Datagrams } from "../../shared/net/datagrams.ts";
import type { KeyRing } from "../../shared/signature/key-ring.ts";
import type { SharedAddressesOptions } from "./shared-addresses.ts";

/** What floating addresses need from outside. */
export interface AddressParts extends Pick<SharedAddressesOptions, "hasConnections"> {
  readonly datagrams: Datagrams;
  readonly keys: Pick<KeyRing, "signing" | "accepted">;
  /** Connects to the address helper of this machine. */
  readonly dialHelper: () => Socket;
  /** Returns whether this machine has so much work that beats may be late. */
  readonly isOverloaded: () => boolean;
  /** For commands that move addresses. */
  readonly env: Env;
  /** Returns the hardware address of an interface of this machine; `null`: it has none. */
  readonly hardwareOf: (name: string) => string | null;
}
