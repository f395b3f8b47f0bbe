/**
 * A real proxy in its own process: real sockets, real clock, the given configuration. Only the reports of its one host
 * are scripted, which always serves. `hotspare-main.ts` loads it; SIGTERM ends it.
 */
import { pino } from "pino";
import { loadConfig } from "../../shared/config/load-config.ts";
import { nextStopSignal } from "../../shared/runtime/stop-signal.ts";
import { growV8YoungGeneration } from "../../shared/runtime/v8-heap.ts";
import { systemRandom } from "../../shared/random.ts";
import { systemSockets } from "../../shared/net/sockets.ts";
import { Networks } from "../../shared/tls/networks.ts";
import { systemClock } from "../../shared/system-clock.ts";
import { startProxy } from "../../proxy/proxy.ts";
import { chooseTraffic } from "../../proxy/workers/choose-traffic.ts";
import { FakeHost } from "../../test/proxy/fake-host.ts";
import { FakeTransport } from "../../test/proxy/fake-transport.ts";
import { NO_MESSAGES } from "../../test/proxy/no-messages.ts";

const config = loadConfig(process.argv[2] ?? "", process.env);
const host = new FakeHost("host-a", 1);
host.serve(1);
const { id } = config.proxies[0]!;
const log = pino({ level: "warn" }, pino.destination({ sync: true }));
const { sockets } = await Networks.open(["public", "admin", "control", "data"], {
  tls: config.tls,
  under: systemSockets,
  clock: systemClock,
  log,
});
const proxy = await startProxy({
  config,
  id,
  clock: systemClock,
  random: systemRandom,
  sockets,
  log,
  connect: () => new FakeTransport([host], systemClock),
  openMessages: () => NO_MESSAGES,
  keyIds: () => [],
  traffic: chooseTraffic(config, id, log),
});
growV8YoungGeneration();
await nextStopSignal();
await proxy.stop();
process.exit(0);
