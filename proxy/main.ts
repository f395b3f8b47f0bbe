/**
 * The process behind `hotspare proxy`: names the real clock, randomness, sockets and transport, logs, and stops in
 * order on SIGTERM and SIGINT. A second signal stops it at once.
 */
import { readFile } from "node:fs/promises";
import { join } from "node:path";
import { usualFolder } from "../shared/config/vault-of.ts";
import type { Config, ProxyConfig } from "../shared/config/settings/config.ts";
import { TLS_SECTIONS } from "../shared/config/settings/tls-settings.ts";
import { ConfigReloader } from "../shared/live-config/config-reloader.ts";
import { DecisionApplier } from "../shared/live-config/decision-applier.ts";
import { readSecret } from "../shared/config/read-secret.ts";
import { watchSecret } from "../shared/live-config/secret-reloader.ts";
import type { NodeId } from "../shared/ids.ts";
import { onReloadSignal } from "../shared/runtime/reload-signal.ts";
import { nextStopSignal } from "../shared/runtime/stop-signal.ts";
import { openFilesLimit } from "../shared/runtime/open-files-limit.ts";
import { ownMetrics } from "../shared/runtime/metrics/process-metrics.ts";
import { processLog } from "../shared/runtime/process-log.ts";
import { systemRandom } from "../shared/random.ts";
import { SystemdNotifier } from "../shared/runtime/systemd-notify.ts";
import { waitForFiles } from "../shared/config/wait-for-files.ts";
import { KeyRing } from "../shared/signature/key-ring.ts";
import { systemDatagrams } from "../shared/net/datagrams.ts";
import { dialPath } from "../shared/net/sockets.ts";
import { systemClock } from "../shared/system-clock.ts";
import { IssuedIdentity } from "../shared/tls/issued-identity.ts";
import { Networks } from "../shared/tls/networks.ts";
import { lossAtStart, reportedConcerns } from "../shared/tls/reported-concerns.ts";
import { tlsMetrics } from "../shared/tls/tls-metrics.ts";
import { watchNetworks } from "../shared/tls/tls-watch.ts";
import { warnOfOpenListeners } from "../shared/tls/open-listeners.ts";
import { MessageClient } from "../shared/wire/transport/message-client.ts";
import { MessageServer } from "../shared/wire/transport/message-server.ts";
import { watchMembers } from "../shared/vault/members/watch-members.ts";
import { vaultMarkOf } from "../shared/vault/vault-place.ts";
import { addressHelperPath } from "./addresses/address-helper.ts";
import { hardwareOf } from "./addresses/hardware-of.ts";
import { isOverloaded } from "./addresses/is-overloaded.ts";
import { loadLibraries } from "./addresses/load-libraries.ts";
import { hasConnections } from "./addresses/has-connections.ts";
import { orderCertificate, prepareOrders } from "./certificates/order-certificate.ts";
import { DrillTimer, type DrillTimerOptions } from "./drills/drill-timer.ts";
import type { AdminActions } from "./admin/admin.ts";
import { logNoTemporaryFile } from "./admin/log-event.ts";
import { temporarySpoolFiles } from "./relay/upstream/spool-file.ts";
import { heartbeatCaller } from "./notify/call-heartbeat.ts";
import { noticeSender } from "./notify/send-notice.ts";
import { HandshakeTrials } from "./nodes/handshake-trials.ts";
import { startProxy } from "./proxy.ts";
import { collectInOneThread, growV8YoungGeneration } from "../shared/runtime/v8-heap.ts";
import { PassedListeners } from "./successor/passed-listeners.ts";
import type { Predecessor } from "./successor/predecessor.ts";
import { startProgram, Successor } from "./successor/successor.ts";
import { HotspareError } from "../shared/errors.ts";
import { claimedSockets } from "./workers/claim-port.ts";
import { chooseTraffic } from "./workers/choose-traffic.ts";
import { formatAddress } from "../shared/net/address.ts";
import type { Env } from "../shared/config/env-substitution.ts";

interface ProxyProcess {
  readonly actions: AdminActions;
  readonly makeDrill: DrillTimerOptions["make"];
  readonly predecessor: Predecessor | null;
  /** Whether it is certain that the cluster is no copy of another one. */
  readonly isOriginal: boolean;
}

/**
 * Runs until a signal stops it; the process then exits with 0.
 * @throws {HotspareError} HS_PORT_TAKEN, HS_CONFIG_INVALID, HS_SECRET_UNREADABLE, HS_TLS_UNUSABLE, HS_USAGE, before it
 * has accepted anything.
 */
export async function runProxy(
  config: Config,
  id: NodeId,
  { actions, makeDrill, predecessor, isOriginal }: ProxyProcess,
): Promise<void> {
  collectInOneThread();
  const log = await processLog(id);
  // `systemctl reload` only sends a signal, so people look here for its outcome.
  let failedReload = "";
  const status = (): string =>
    failedReload +
    proxy
      .status()
      .pools.map((pool) => `${pool.id}: ${pool.state}`)
      .join(", ");
  const manager = new SystemdNotifier({ env: process.env, pid: process.pid, clock: systemClock, log, status });
  // The status line belongs to a predecessor as long as it serves.
  const wait = { clock: systemClock, log, onFileWait: predecessor === null ? manager.onFileWait : undefined };
  const keys = await waitForFiles(() => readSecret(config.secret, process.env), wait);
  const secret = new KeyRing(keys, systemClock);
  const { cluster } = config;
  const listeners = new PassedListeners(claimedSockets, predecessor?.listeners ?? {});
  const networks = await Networks.open(TLS_SECTIONS, { tls: config.tls, under: listeners, waits: true, ...wait });
  const { sockets } = networks;
  const identity = networks.identity("public");
  warnOfOpenListeners(config, id, log);
  const own = config.proxies.find((proxy) => proxy.id === id);
  // Before any client meets this process, which could not keep it.
  if (predecessor !== null && own !== undefined) await requireFreePorts(listeners, own);
  await loadLibraries(config);
  if (identity instanceof IssuedIdentity) await prepareOrders();
  const decided = new DecisionApplier({ file: config.file, env: process.env, clock: systemClock, log });
  const members = watchMembers(config.vault.directory, { clock: systemClock, random: systemRandom });
  let { hosts } = config;
  const trials = (["data", "control"] as const)
    .filter((section) => networks.identity(section) !== null)
    .map(
      (section) => new HandshakeTrials({ section, hosts: () => hosts, sockets: sockets[section], clock: systemClock }),
    );
  const proxy = await startProxy({
    members: members.states,
    onDecided: decided.onDecisions,
    actions,
    config,
    id,
    log,
    clock: systemClock,
    random: systemRandom,
    sockets,
    ...(predecessor && { predecessor }),
    keyIds: () => secret.keyIds(),
    certificates: () => [...reportedConcerns(networks.identities), ...trials.flatMap(({ concerns }) => concerns)],
    eventFile: join(logsFolder(config, process.env), `${id}.events`),
    openFiles: openFilesLimit(),
    openSpoolFile: temporarySpoolFiles({
      env: process.env,
      random: systemRandom,
      onFailure: (reason) => logNoTemporaryFile(log, reason),
    }),
    traffic: chooseTraffic(config, id, log, listeners),
    addresses: {
      datagrams: systemDatagrams,
      keys: secret,
      env: process.env,
      dialHelper: () => dialPath(addressHelperPath(process.env, id)),
      hasConnections,
      hardwareOf,
      isOverloaded,
    },
    ...(identity instanceof IssuedIdentity && {
      certificateParts: { secret, identity, readCa: (file) => readFile(file, "utf8"), order: orderCertificate },
    }),
    people: {
      isOriginal,
      send: noticeSender(systemClock),
      callHeartbeat: heartbeatCaller(systemClock),
      startCommand: actions.startCommand,
    },
    registers: [ownMetrics(systemClock), tlsMetrics(networks.identities)],
    connect: (parts) =>
      new MessageClient({
        self: id,
        cluster,
        secret,
        clock: systemClock,
        random: systemRandom,
        sockets: sockets.control,
        ...vaultMarkOf(config.vault),
        ...parts,
      }),
    openMessages: (parts) =>
      new MessageServer({ self: id, cluster, secret, clock: systemClock, ...vaultMarkOf(config.vault), ...parts }),
  });
  growV8YoungGeneration();
  const drills = new DrillTimer({ clock: systemClock, log, make: makeDrill, onEnd: proxy.publish });
  drills.configure(config.drills);
  const reloader = new ConfigReloader({
    config,
    owner: { kind: "proxy", id },
    env: process.env,
    clock: systemClock,
    log,
    effective: decided.effective,
    onChangeSeen: proxy.expectPause,
    apply: (status) => {
      proxy.configure(status);
      ({ hosts } = status.config);
      drills.configure(status.config.drills);
    },
  });
  decided.attach(reloader);
  reloader.start();
  const onLook = (problem: string | null): void => reloader.secretRead(problem);
  const unwatchSecret = watchSecret({ source: config.secret, keys: secret, clock: systemClock, log, onLook });
  const unwatchTls = watchNetworks(networks, own && { admin: own.admin, control: own.gossip }, proxy.expectPause);
  const successor = new Successor({
    clock: systemClock,
    log,
    obstacle: () => obstacleOf(process, process.env, own?.workers) ?? lossAtStart(networks.identities),
    listeners: async () => {
      const lent = await proxy.lend();
      const ofWorkers = [...Map.groupBy(lent, ({ name }) => name)].map(
        ([name, own]) => [name, own.map(({ handle }) => handle)] as const,
      );
      return { handles: new Map([...ofWorkers, ...listeners.open()]), copies: lent.map(({ handle }) => handle) };
    },
    setReloading: proxy.setReloading,
    withdraw: proxy.withdraw,
    resume: proxy.resume,
    onStay: (reason) => {
      failedReload = `the last reload failed, and the old process goes on (${reason}). `;
      manager.refresh();
    },
    // Only the parent hears of that end. systemd restarts the proxy when the unit has no process left.
    onEnd: () => void (process.env["NOTIFY_SOCKET"] !== undefined && process.exit(1)),
    start: startProgram,
  });
  const stopSignal = nextStopSignal();
  process.on("SIGUSR2", () => {
    // Where no new process can serve, this one applies what it can.
    reloader.reload();
    void successor.start();
  });
  onReloadSignal(() => reloader.reload());
  // Only now: a script may answer this line with a signal at once.
  const where = { listen: formatAddress(proxy.addresses.listen), admin: formatAddress(proxy.addresses.admin) };
  log.info({ event: "listening", ...where, pid: process.pid }, "the proxy listens");
  if (predecessor === null) manager.ready();
  else if (await manager.readyInPlace()) await predecessor.dismiss();
  else throw new HotspareError("HS_INTERNAL", { what: "systemd was not told of the new process" });
  listeners.closeUnused();
  const signal = await Promise.race([stopSignal, successor.serving]);
  const isReplaced = signal === "replaced";
  log.info({ event: "stopping", signal }, isReplaced ? "the proxy ends its last requests" : "the proxy stops");
  // Ctrl-C reaches both processes, and the first one means the new process.
  const last = isReplaced ? stopSignal.then(() => nextStopSignal()) : nextStopSignal();
  void last.then(() => process.exit(1));
  if (!isReplaced) successor.cancel();
  const told = isReplaced ? manager.silence() : manager.stopping();
  await Promise.all([told, reloader.stop(), decided.stop(), unwatchSecret(), unwatchTls()]);
  members.stop();
  drills.stop();
  for (const trial of trials) trial.stop();
  await proxy.stop(isReplaced ? successor.sendAddresses : undefined);
  log.info({ event: "stopped" }, "the proxy has stopped");
  process.exit(0);
}

/** Messages of other proxies arrive on the admin listener, unless they have an address of their own. */
async function requireFreePorts(listeners: PassedListeners, { admin, gossip }: ProxyConfig): Promise<void> {
  await listeners.requireFree(admin, "admin");
  if (formatAddress(gossip) !== formatAddress(admin)) await listeners.requireFree(gossip, "gossip");
}

/** Also if only the new process would have them. There the system lets processes share one listener at most. */
const WORKERS = "with workers this needs Linux. Stop the proxy and start it";

/** Tells why a new process cannot take the place of this one. `null`: it can. @param workers of the proxy. */
function obstacleOf({ pid, platform }: Pick<NodeJS.Process, "pid" | "platform">, env: Env, workers = 1): string | null {
  if (platform === "win32") return "Windows has no such signal";
  if (platform !== "linux" && workers > 1) return WORKERS;
  if (pid === 1) return "a container ends with its first process. Start a new container instead";
  if (env["HOTSPARE_PARENT_PIPE"] === "1") return "`hotspare up` started it, and would take its end for a failure";
  return null;
}

/** systemd names the folders of `LogsDirectory=`, with colons between them. */
const logsFolder = ({ file }: Config, env: Env): string =>
  env["LOGS_DIRECTORY"]?.split(":")[0] || usualFolder(file, "logs");
