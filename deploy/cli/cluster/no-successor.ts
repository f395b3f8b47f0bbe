/** Says why no other host could take a pool over now, from what the proxies report. Pure. */
import type { Config } from "../../../shared/config/settings/config.ts";
import { isDataRejected } from "../../../shared/tls/reported-concerns.ts";
import { causeText } from "../../../proxy/status/cause-text.ts";
import type { HostStatus, PoolStatus, ProxyNodeStatus } from "../../../proxy/status/status-view.ts";

/**
 * Returns the reason of each other host; `null`: one is able, the pool moves, waits for its last primary or should not
 * fail over, or it is unknown, because no proxy answers or because it is older.
 */
export function noSuccessorText(
  { id, state, primary, able, awaits = null, exported = null, alone = null }: PoolStatus,
  hosts: readonly HostStatus[],
  config: Pick<Config, "hosts">,
  proxies: readonly (Pick<ProxyNodeStatus, "id" | "certificates"> & Restarting)[],
): string | null {
  if (able === undefined || able.length > 0 || exported !== null || alone !== null) return null;
  // A host that is awaited may still return, and the others may still start.
  if (primary === null && (state !== "waiting" || awaits !== null)) return null;
  const idle = new Set<string>(config.hosts.flatMap((host) => (host.candidate ? [] : [host.id])));
  const others = hosts.filter((host) => host.id !== primary && !idle.has(host.id));
  if (others.length === 0) return null;
  const sure = primary === null ? "no host can take it over now" : "no failover is possible now";
  // A proxy that all standbys reject says nothing about what the other proxies can order.
  const [shutOut, ...more] = proxies.filter(({ certificates = [] }) =>
    others.every((host) => isDataRejected(certificates, host.id)),
  );
  const isOneView = shutOut !== undefined && more.length === 0 && proxies.length > 1;
  const what = isOneView ? `${shutOut.id} cannot order a failover now, but other proxies may` : sure;
  // A host with an alarm of its own could not serve after a restart of the proxies either.
  const stale = others.every(({ alarms }) => alarms.length > 0) ? null : oldVaultText({ hosts, proxies });
  if (stale !== null) return `${what} (${stale})`;
  const why = (host: HostStatus): string => {
    const blind = proxies.filter(({ certificates = [] }) => isDataRejected(certificates, host.id));
    if (blind.length === 0) return whyUnable(host, id, hosts.find((one) => one.id === primary)?.configHash ?? null);
    const rejected = `a certificate is rejected between it and ${blind.map((proxy) => proxy.id).join(" and ")}`;
    // A new certificate would not end a problem of the pool.
    const alarm = host.alarms.find((text) => text.startsWith(`${id}: `));
    return alarm === undefined ? rejected : `${alarm.slice(id.length + 2)}; ${rejected}`;
  };
  return `${what} (${others.map((host) => `${host.id}: ${why(host)}`).join(", ")})`;
}

interface Restarting {
  readonly id: string;
  readonly pendingRestart?: readonly string[];
}

/** After a move of the vault, proxies that still run order no host that is on the new one. `null`: there are none. */
export function oldVaultText({ hosts, proxies }: Record<"hosts" | "proxies", readonly Restarting[]>): string | null {
  const isOld = ({ pendingRestart = [] }: Restarting): boolean => pendingRestart.includes("vault.id");
  const old = proxies.filter(isOld).map(({ id }) => id);
  return old.length === 0 || hosts.some(isOld) ? null : `proxies still expect the old vault: restart ${old.join(", ")}`;
}

/** @param configHash of the primary; `null`: unknown. */
function whyUnable(host: HostStatus, pool: string, configHash: string | null): string {
  const { offline = null, health, reason, protocol = null, vault = null, alarms, hanging = [], roles } = host;
  if (offline !== null) return offline;
  if (health !== "up") return reason === null ? `it is ${health}` : `it is ${health}: ${causeText(reason)}`;
  if (protocol !== null) return protocol;
  // A proxy names no problem while the host starts, or after a single late write. Older ones do not say.
  if (vault?.ok === false && vault.problem !== null) return "it cannot write to the vault";
  const role = roles?.[pool] ?? (vault?.ok === false ? "offline" : null);
  const problem = [...alarms, ...hanging].find((text) => text.startsWith(`${pool}: `));
  if (problem !== undefined) return problem.slice(pool.length + 2);
  // Here no operator has taken it out.
  if (role === "offline") return "it is starting";
  // A host with the same configuration only has not opened the pool yet.
  if (roles !== undefined && role === null && configHash !== null && (host.configHash ?? configHash) !== configHash)
    return "it has another configuration than the primary, and has not opened this pool; see hotspare doctor";
  return role === "restoring" ? "it is restoring" : "it is not ready yet; see hotspare doctor";
}
