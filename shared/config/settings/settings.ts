/**
 * Every key of `hotspare.yaml` with its accepted values, unit, default and description. Reading, checking, `config
 * show` and `docs/configuration.md` all use this table. `[]` stands for each entry of a list.
 */
import {
  address,
  application,
  clusterName,
  count,
  duration,
  flag,
  filePath,
  nodeId,
  networks,
  nodeIds,
  oneOf,
  oneOfAliased,
  poolId,
  routeHost,
  routePath,
  variable,
  vaultPath,
  type Check,
  shellCommand,
} from "./checks.ts";
import { TLS_SETTINGS } from "./tls-settings.ts";
import { ACME_SETTINGS } from "./acme-settings.ts";
import { ADDRESS_SETTINGS, POOL_ADDRESS_SETTINGS } from "./address-settings.ts";
import { BACKUP_SETTINGS } from "./backup-settings.ts";
import { DRILL_SETTINGS } from "./drill-settings.ts";
import { HOOK_SETTINGS } from "./hook-settings.ts";
import { NOTIFY_SETTINGS } from "./notify-settings.ts";
import { OPERATOR_SETTINGS } from "./operator-settings.ts";
import { POOL_SETTINGS } from "./pool-settings.ts";
import { computed, required, sameAs, withDefault, type DefaultValue, type Setting } from "./setting.ts";
import { SCHEDULE_SETTINGS } from "./schedule-settings.ts";
import { TOKEN_SETTINGS } from "./token-settings.ts";
import { VAULT_SETTINGS } from "./vault-settings.ts";
import { WORKER_SETTINGS } from "./worker-settings.ts";

type PoolOverrides = {
  readonly [Key in keyof typeof POOL_SETTINGS as `pools[].${Key}`]: (typeof POOL_SETTINGS)[Key] extends Setting<
    infer T,
    infer _,
    infer K
  >
    ? Setting<T, Extract<DefaultValue, { type: "same" }>, K>
    : never;
};

export const SETTINGS = {
  cluster: required(clusterName, {
    text: "Name of the cluster, in every message and in the vault. Keep it once the vault exists.",
    reload: "restart",
  }),
  copyOf: computed(clusterName, "none", {
    text: "The cluster of which this one is [a copy for tests](backup.md#a-copy-for-tests). While it is there, jobs, schedules, workers, hooks, notifications, orders of certificates and floating addresses rest. `hotspare adopt` writes it, and `hotspare resume` removes it.",
    since: "0.3.0",
  }),
  "secret.file": computed(filePath, "`cluster.key`, unless `secret.env` is given", {
    text: "File with the cluster's secret, readable by its owner only: up to 8 keys, each of at least 32 bytes in hex or base64. The first signs, all are accepted. Nodes apply a change at once.",
    reload: "restart",
  }),
  "secret.env": computed(variable, "none", {
    text: "Environment variable with the secret, instead of a file; keys are separated by white space.",
    reload: "restart",
  }),
  ...VAULT_SETTINGS,
  "proxies[].id": required(nodeId, { text: "Name of the proxy, unique in the cluster.", reload: "own" }),
  "proxies[].listen": required(address, { text: "Where clients connect: the address to bind to.", reload: "own" }),
  "proxies[].admin": required(address, {
    text: "Admin listener; keep it on loopback or a private network.",
    reload: "own",
  }),
  "proxies[].advertise": sameAs(address, "proxies[].listen", {
    text: "Where clients reach the proxy, if not at `listen`.",
  }),
  "proxies[].gossip": sameAs(address, "proxies[].admin", {
    text: "Where other proxies reach this one.",
    reload: "own",
  }),
  "proxies[].member": computed(address, "port 7300 of `gossip`", {
    text: "With this proxy in `vault.members`: where its machine's member of the vault listens.",
    reload: "restart",
    since: "0.3.0",
  }),
  "proxies[].http": computed(address, "with `tls.public.acme`: port 80 of `listen`", {
    text: "With `tls.public.acme`: where clients connect without TLS. The proxy answers the authority there, and sends everybody else to HTTPS.",
    reload: "own",
    since: "0.3.0",
  }),
  "proxies[].workers": withDefault(count(1, 64), 1, {
    text: "Processes that carry requests; 1: only the proxy's own process.",
    reload: "own",
  }),
  "proxies[].trust": computed(networks, "nobody", {
    text: "Your own proxies and balancers in front of this one. This proxy believes what they say about the client (`Forwarded`, `X-Forwarded-*`, PROXY protocol).",
  }),
  "proxies[].accessLog": withDefault(flag, false, { text: "Whether the proxy logs each request." }),
  ...ADDRESS_SETTINGS,
  "hosts[].id": required(nodeId, { text: "Name of the host, unique in the cluster.", reload: "own" }),
  "hosts[].listen": required(address, { text: "Address for the application's requests.", reload: "own" }),
  "hosts[].control": required(address, { text: "Address for heartbeats, orders and probes.", reload: "own" }),
  "hosts[].member": computed(address, "port 7300 of `control`", {
    text: "With this host in `vault.members`: where its machine's member of the vault listens.",
    reload: "restart",
    since: "0.3.0",
  }),
  "hosts[].advertise": sameAs(address, "hosts[].listen", {
    text: "Where proxies reach the application, if not at `listen`.",
  }),
  "hosts[].data": required(filePath, {
    text: "Data folder of the host, on a local disk, never inside the vault.",
    reload: "own",
    local: true,
  }),
  "hosts[].mode": withDefault(
    oneOfAliased({ standby: "restore", secondary: "restore" }, "primary", "restore"),
    "restore",
    { text: "Role in a vault without history; ignored afterwards." },
  ),
  "hosts[].candidate": withDefault(flag, true, { text: "Whether the host may ever take over." }),
  "hosts[].threads": withDefault(count(0, 256), 16, {
    text: "Largest number of threads for the pools, if there are several; pools share them. Without this key a small machine with more than 32 pools [uses fewer](pools.md#what-they-share-and-cost). 0: all pools run on the main thread.",
    reload: "own",
    local: true,
  }),
  "hosts[].vault": computed(vaultPath, "as `vault.directory`", {
    text: "Mount point of the vault on this host, if it differs.",
    reload: "own",
    local: true,
  }),
  "pools[].id": required(poolId, { text: "Name of the pool, unique in the cluster." }),
  "pools[].app": withDefault(application, "spaces", { text: "The application.", reload: "hosts" }),
  "pools[].run": computed(shellCommand, "none", {
    text: "In place of `app`: the command of an existing server, which answers HTTP on `$PORT`.",
    reload: "hosts",
    since: "0.3.0",
  }),
  "pools[].data": computed(filePath, "none", {
    text: "With `run`: the folder in which the server keeps its data, on each host.",
    reload: "hosts",
    local: true,
    since: "0.3.0",
  }),
  ...SCHEDULE_SETTINGS,
  "pools[].start": withDefault(oneOf("takeover", "early", "loaded"), "takeover", {
    text: "With `run`: when the server starts. With `early` standbys run it, too, on a copy of its data. With `loaded` they load a Node.js server, which then waits ([what that means](servers.md#starting-in-advance)).",
    reload: "hosts",
    since: "0.3.0",
  }),
  "pools[].routes[].host": computed(routeHost, "any", { text: "Host name of the requests that the pool serves." }),
  "pools[].routes[].path": withDefault(routePath, "/", {
    text: "Path prefix of the requests that the pool serves, in whole segments; the longest match wins.",
  }),
  ...POOL_ADDRESS_SETTINGS,
  "pools[].preferred": computed(
    nodeIds,
    "all candidates, those with `mode: primary` first; each pool begins with another one",
    { text: "Hosts in order of preference for serving the pool." },
  ),
  ...WORKER_SETTINGS,
  "health.interval": withDefault(duration("10ms", "1m"), "250ms", { text: "Time between two heartbeats." }),
  "health.timeout": withDefault(duration("10ms", "1m"), "250ms", {
    text: "A heartbeat without a response in this time is missed.",
  }),
  "health.failures": withDefault(count(1, 100), 3, {
    text: "Missed heartbeats in a row after which a proxy suspects that a host is down.",
  }),
  "health.hang": withDefault(duration("100ms", "1h"), "10s", {
    text: "A host is down if its main thread has not ticked for this long. It is down for one pool if that pool's thread has not.",
  }),
  "health.grace": withDefault(duration("0", "10m"), "0", {
    text: "How long proxies ignore a refused connection, so that a supervisor can restart the host in place.",
  }),
  "health.storage": withDefault(duration("100ms", "1h"), "10s", {
    text: "Proxies replace a primary that could not write to the vault for this long, if another host can.",
  }),
  "health.stable": withDefault(duration("0", "1h"), "2s", {
    text: "How long a recovered host must be healthy before it becomes a candidate.",
  }),
  "health.damp": withDefault(duration("0", "1h"), "10s", {
    text: "After several takeovers in a short time, the longest that a cause must last before the next one. A dead process is exempt.",
  }),
  "gossip.interval": withDefault(duration("20ms", "1m"), "500ms", { text: "Time between two rounds of gossip." }),
  "gossip.fanout": withDefault(count(1, 16), 2, { text: "Number of proxies to contact in each round of gossip." }),
  "gossip.forget": withDefault(duration("1s", "30d"), "1h", {
    text: "How long proxies remember the reports of a dead proxy.",
  }),
  "clock.offset": withDefault(duration("10ms", "1h"), "500ms", {
    text: "A node quarantines itself if its clock is certainly further than this from the median of at least three nodes.",
  }),
  "takeover.timeout": withDefault(duration("100ms", "1h"), "10s", {
    text: "A host that takes over and does not serve within this time is down, unless it reports work that goes on. So is one that answers no proxy for as long: nobody can tell whether it works or hangs.",
  }),
  "takeover.finish": withDefault(duration("0", "1h"), "30s", {
    text: "How long responses and uploads that have begun may take to end when their host hands over or stops.",
    since: "0.1.0 (second)",
  }),
  cleanDelay: withDefault(duration("1s", "30d"), "10m", {
    text: "How long a node that slept may still believe that deleted names do not exist. Must be well above the cache time of the share (1h on a network file system).",
  }),
  rejoin: withDefault(oneOf("auto", "manual"), "auto", {
    text: "Whether a deposed host becomes a standby by itself. Otherwise it waits, even across restarts, until you run `hotspare reenrol` for it.",
  }),
  failback: withDefault(oneOf("auto", "manual"), "manual", {
    text: "Whether a primary hands its pool over to a host that is preferred to it (`pools[].preferred`) once that host is healthy again.",
    reload: "hosts",
  }),
  failbackStable: withDefault(duration("1s", "7d"), "5m", {
    text: "With `failback: auto` or `balance: auto`: how long the other host must be healthy without a break, and the primary must have served.",
    reload: "hosts",
  }),
  balance: withDefault(oneOf("auto", "manual"), "manual", {
    text: "Whether hosts hand pools over to one another until all serve the same number. A pool with its own `preferred` belongs to the first healthy host in that list.",
  }),
  ...BACKUP_SETTINGS,
  ...HOOK_SETTINGS,
  ...NOTIFY_SETTINGS,
  ...DRILL_SETTINGS,
  ...TOKEN_SETTINGS,
  ...OPERATOR_SETTINGS,
  ...TLS_SETTINGS,
  ...ACME_SETTINGS,
  ...POOL_SETTINGS,
  ...poolOverrides(),
} as const;

export type SettingKey = keyof typeof SETTINGS;
/** The type of a key's value; `null` only for a derived default. */
export type SettingValue<Key extends SettingKey> =
  (typeof SETTINGS)[Key] extends Setting<infer T, infer F, infer _>
    ? F["type"] extends "derived"
      ? T | null
      : T
    : never;

export const isSetting = (key: string): key is SettingKey => Object.hasOwn(SETTINGS, key);

/** Returns the key of a path with ids or indexes, such as `hosts[host-a].listen`; `null`: there is none. */
export function keyOf(path: string): SettingKey | null {
  const key = path.replaceAll(/\[[^\]]*\]/g, "[]");
  return isSetting(key) ? key : null;
}

function poolOverrides(): PoolOverrides {
  const rows = Object.entries(POOL_SETTINGS).map(([key, setting]) => [
    `pools[].${key}`,
    sameAs(setting.check as Check<unknown>, key, setting),
  ]);
  return Object.fromEntries(rows) as PoolOverrides;
}
