/**
 * The part of a proxy that holds floating addresses, alone. It leaves and comes back as often as standard input says:
 * `leave` hands the addresses over and ends, and a new one with another boot id takes its place.
 *
 * usage: keeper-main.ts <configuration> <id of the proxy> <socket of its address helper>
 */
import { createInterface } from "node:readline";
import { AddressKeeper } from "../../../proxy/addresses/address-keeper.ts";
import { hardwareOf } from "../../../proxy/addresses/hardware-of.ts";
import { isOverloaded } from "../../../proxy/addresses/is-overloaded.ts";
import { hasConnections } from "../../../proxy/addresses/has-connections.ts";
import type { Writer } from "../../../proxy/core/addresses/holder-state.ts";
import { loadConfig } from "../../../shared/config/load-config.ts";
import { readSecret } from "../../../shared/config/read-secret.ts";
import { parseNodeId, randomId, type BootId } from "../../../shared/ids.ts";
import { silentLog } from "../../../shared/log.ts";
import { systemDatagrams } from "../../../shared/net/datagrams.ts";
import { dialPath } from "../../../shared/net/sockets.ts";
import { systemRandom } from "../../../shared/random.ts";
import { KeyRing } from "../../../shared/signature/key-ring.ts";
import { systemClock } from "../../../shared/system-clock.ts";

const [file = "", id = "", socket = ""] = process.argv.slice(2);
const config = loadConfig(file, process.env);
const keys = new KeyRing(readSecret(config.secret, process.env), systemClock);

const writer = (): Writer => ({ writes: true, wroteMs: systemClock.monotonicMs() });

function start(): AddressKeeper {
  const keeper = new AddressKeeper({
    self: parseNodeId(id),
    bootId: randomId<BootId>(systemRandom),
    clock: systemClock,
    log: silentLog,
    config: () => config,
    datagrams: systemDatagrams,
    keys,
    env: process.env,
    dialHelper: () => dialPath(socket),
    service: () => ({
      accepts: true,
      offline: false,
      someRouted: true,
      someServed: true,
      allRouted: true,
      usedRouted: true,
      doubts: false,
      prospect: "none",
      answeredMs: Number.POSITIVE_INFINITY,
      writer: writer(),
      epochs: 1,
      waiting: new Map(),
    }),
    hasConnections,
    hardwareOf,
    isOverloaded,
    onEvent: () => undefined,
    onRelease: () => undefined,
  });
  keeper.start();
  return keeper;
}

let keeper = start();
for await (const _ of createInterface({ input: process.stdin })) {
  await keeper.leave();
  keeper.close();
  keeper = start();
  console.log("back");
}
keeper.close();
