/**
 * Checks that an address is free before workers share it. Sockets that share a port would silently share it with
 * another program of the same user, too.
 */
import { reserve, sharingSockets, systemSockets, type Sockets } from "../../shared/net/sockets.ts";
import type { Address } from "../../shared/net/address.ts";
import { CLIENTS, PLAIN_CLIENTS } from "../relay/client/client-listener.ts";
import { createServer } from "../../shared/net/node-http.ts";

export interface ClaimedPort {
  /** The address with the actual port, if port 0 was configured. */
  readonly address: Address;
  /** Call it when the workers listen; until then the port is held. */
  readonly release: () => Promise<void>;
}

/** For a proxy without workers: the process that replaces it may have some, which then share the port with it. */
export const claimedSockets: Sockets = {
  ...systemSockets,
  listen: async (server, address, what) => {
    if ((what !== CLIENTS && what !== PLAIN_CLIENTS) || process.platform !== "linux")
      return systemSockets.listen(server, address, what);
    const port = await claimPort(address, { what, socket: "own" });
    try {
      return await sharingSockets.listen(server, port.address, what);
    } finally {
      await port.release();
    }
  },
};

interface Claimed {
  /** The use of the port, for errors. */
  readonly what: string;
  /** As in `TrafficPlan`. */
  readonly socket: "own" | "common";
}

/** @throws {HotspareError} HS_PORT_TAKEN */
export async function claimPort(address: Address, { what, socket }: Claimed): Promise<ClaimedPort> {
  if (address.port !== 0) {
    // Only workers that share the port can do so by mistake.
    return { address, release: socket === "own" ? await reserve(address, what) : () => Promise.resolve() };
  }
  // No client knows the port yet, so this server may listen until the workers do.
  const server = createServer();
  const given = await (socket === "own" ? sharingSockets : systemSockets).listen(server, address, what);
  const close = (): Promise<void> => new Promise((resolve) => void server.close(() => resolve()));
  if (socket === "common") await close();
  return { address: given, release: socket === "own" ? close : () => Promise.resolve() };
}
