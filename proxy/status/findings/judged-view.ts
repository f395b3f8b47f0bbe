/** What findings are made from: the status of one proxy, or what a command has merged from several. */
import type { MemberState } from "../../../shared/vault/members/member-states.ts";
import type { ClusterAddress } from "../address-view.ts";
import type { HostStatus, PoolStatus, ProxyNodeStatus, View } from "../status-view.ts";

export interface JudgedView extends Omit<View, "pools" | "hosts" | "proxies" | "addresses" | "members"> {
  readonly pools: readonly PoolStatus[];
  readonly hosts: readonly HostStatus[];
  readonly proxies: readonly ProxyNodeStatus[];
  readonly addresses: readonly ClusterAddress[];
  readonly members: readonly MemberState[];
}

/** What the view alone does not say. */
export interface Around {
  /** How long a pool has not been served; `null`: not known. */
  readonly waitingMs: (pool: string) => number | null;
  /** The command that starts a node, or starts it again. */
  readonly startCommand: (kind: "host" | "proxy", id: string) => string;
  /** Names the machine of a node. Default: by the node. */
  readonly machineOf?: (node: string) => string;
  /** With which jobs the workers of a pool are busy, if a command has asked its host. */
  readonly busy?: ReadonlyMap<string, string>;
}

export const UNDER_SYSTEMD: Around = {
  waitingMs: () => null,
  startCommand: (kind, id) => `systemctl restart hotspare-${kind}@${id}`,
};

export const isActive = ({ exported = null }: PoolStatus): boolean => exported === null;

export const isSilent = ({ health, offline = null }: HostStatus): boolean => health === "down" && offline === null;

interface Viewer {
  readonly self?: string | null;
  readonly proxies: readonly Pick<ProxyNodeStatus, "id" | "health" | "reason">[];
}

/** Several proxies seldom fail at once. The others may serve, and know nothing of what this one sees. */
export function mayBeCutOff({ proxies }: Pick<Viewer, "proxies">): boolean {
  const down = proxies.filter(({ health }) => health === "down").length;
  return down > 1 && down === proxies.length - 1;
}

/** Returns a headline with that reservation, if it is needed. */
export function asSeen(headline: string, viewer: Viewer): string {
  if (!mayBeCutOff(viewer)) return headline;
  const isRefused = viewer.proxies.some(({ reason }) => reason);
  return `${viewer.self} ${isRefused ? "exchanges no messages with" : "may be cut off from"} the others, and sees: ${headline}`;
}
