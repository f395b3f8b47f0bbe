/**
 * Checks that a cluster's addresses on this machine are free, before anything is created or started. It listens on all
 * of them for a moment, so that one error names all that are taken.
 */
import { createServer } from "node:net";
import { type Config } from "../../../shared/config/settings/config.ts";
import { HotspareError, reasonOf } from "../../../shared/errors.ts";
import type { Address } from "../../../shared/net/address.ts";
import { formatAddress } from "../../../shared/net/address.ts";
import { holderOf } from "../cluster/machine/listening-processes.ts";

const LISTENS = "another process listens there";

interface Place {
  readonly what: string;
  readonly address: Address;
}

/** @throws {HotspareError} HS_PORT_TAKEN with every address that is taken; `advice` ends the message. */
export async function checkPorts(config: Pick<Config, "hosts" | "proxies">, advice: string): Promise<void> {
  const places = placesOf(config);
  const failures = await Promise.all(places.map(({ address }) => listenOnce(address)));
  const taken = places.flatMap((place, index) => (failures[index] ? [{ ...place, reason: failures[index] }] : []));
  const [first] = taken;
  if (first === undefined) return;
  // One is enough to recognise the program, which may be another cluster.
  const holder = first.reason === LISTENS ? holderOf(first.address) : null;
  const reasons = new Set(
    taken.map(({ reason }) => (holder === null ? reason : reason.replace(LISTENS, () => `${holder} listens there`))),
  );
  throw new HotspareError("HS_PORT_TAKEN", {
    address: taken.map(({ address }) => formatAddress(address)).join(", "),
    what: taken.map(({ what }) => what).join(", "),
    reason: `${[...reasons].join("; ")}. ${advice}`,
  });
}

function placesOf({ hosts, proxies }: Pick<Config, "hosts" | "proxies">): readonly Place[] {
  return [
    ...proxies.flatMap(({ id, listen, admin }) => [
      { what: id, address: listen },
      { what: `admin of ${id}`, address: admin },
    ]),
    ...hosts.flatMap(({ id, listen, control }) => [
      { what: id, address: listen },
      { what: `control of ${id}`, address: control },
    ]),
  ];
}

export const isPortFree = async (address: Address): Promise<boolean> => (await listenOnce(address)) === null;

/** Returns why it cannot listen there; `null` if it can. Port 0 always works. */
function listenOnce({ host, port }: Address): Promise<string | null> {
  return new Promise((resolve) => {
    const server = createServer();
    server.once("error", (error: NodeJS.ErrnoException) =>
      resolve(error.code === "EADDRINUSE" ? LISTENS : reasonOf(error)),
    );
    server.listen({ host, port, exclusive: true }, () => server.close(() => resolve(null)));
  });
}
