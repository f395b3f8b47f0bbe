/** What people should know of a node, in the same words in `hotspare status` and on the page. Pure. */
import { isOfSecret } from "../../shared/live-config/config-status.ts";
import { causeText } from "./cause-text.ts";
import type { HostStatus } from "./status-view.ts";

type Remarked = Partial<Omit<HostStatus, "id" | "health" | "role" | "roles" | "version">>;

export const MOVING_GUIDE = "docs/vault.md, Moving the vault";

/** Returns when a node may restart whose file names another vault: at the wrong moment it finds no data there. */
export const restartCaution = (pendingRestart: readonly string[]): string =>
  pendingRestart.includes("vault.id") ? `, but only at its step of ${MOVING_GUIDE}` : "";

export const nodeRemarks = (node: Remarked): readonly string[] => {
  const { offline = null, reason = null, protocol = null, quarantined = null, configProblem = null } = node;
  const { pendingRestart = [], certificates = [], vault = null, hanging = [], alarms = [] } = node;
  return [
    offline,
    reason && causeText(reason),
    protocol,
    quarantined && `in quarantine: ${quarantined}`,
    pendingRestart.length === 0
      ? null
      : `needs a restart for ${pendingRestart.join(", ")}${restartCaution(pendingRestart)}`,
    isOfSecret(configProblem)
      ? configProblem
      : configProblem && `its configuration file is not valid: ${configProblem}`,
    ...certificates.map((concern) => concern.reason),
    vault?.problem ?? null,
    ...foldPools(hanging),
    ...foldPools(alarms),
  ].filter((remark): remark is string => remark !== null && remark !== "");
};

/** Up to so many pools each get a line of their own for the same trouble. More would hide everything else. */
export const FEW_ALIKE = 3;

const OF_POOL = /^[a-z0-9-]+(?=: )/;

/** Says once what many pools report alike, as when they share an application. */
function foldPools(remarks: readonly string[]): readonly string[] {
  return [...Map.groupBy(remarks, (remark) => remark.replace(OF_POOL, ""))].flatMap(([text, alike]) => {
    const pools = alike.flatMap((remark) => OF_POOL.exec(remark)?.[0] ?? []);
    if (pools.length <= FEW_ALIKE) return alike;
    return [`${pools.slice(0, FEW_ALIKE).join(", ")} and ${pools.length - FEW_ALIKE} more${text}`];
  });
}
