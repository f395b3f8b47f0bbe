/** What people should know of a node, in the same words in `hotspare status` and on the page. Pure. */
import { isOfSecret } from "../../shared/live-config/config-status.ts";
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
    reason,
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
    ...hanging,
    ...alarms,
  ].filter((remark): remark is string => remark !== null && remark !== "");
};
