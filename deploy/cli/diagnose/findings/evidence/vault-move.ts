/**
 * Recognises a vault that is being moved: hosts serve from the old one, while the file names the new one. A host that restarts
 * now finds an empty vault, so no cure may ask for that. Pure.
 */
import { MOVING_GUIDE } from "../../../../../proxy/status/node-remarks.ts";
import { passingError, trouble, warning, type FindingLine } from "../../../../../proxy/status/findings/finding-line.ts";
import type { VaultId } from "../../../../../shared/ids.ts";
import { isBehind } from "../../../../../shared/wire/stranded.ts";
import { reportedPools, respondingHosts, type DoctorFacts } from "./facts.ts";

/** Returns the vault from which hosts serve if this configuration names another one; otherwise `null`. */
export function otherVault(facts: DoctorFacts): VaultId | null {
  // A move never puts another vault's name on the folder of this one.
  if (!facts.vault.seen && facts.vault.code === "HS_VAULT_FOREIGN") return null;
  const serving = respondingHosts(facts).filter(({ report }) => report.pools.some((pool) => pool.serving));
  const [used = null, ...others] = new Set(serving.map(({ report }) => report.vaultId));
  const { id } = facts.config.vault;
  return used === null || others.length > 0 || id === null || used === id ? null : (used as VaultId);
}

export function moveFinding(facts: DoctorFacts, used: VaultId): FindingLine {
  const { file, vault } = facts.config;
  const early = respondingHosts(facts).flatMap(({ host, report }) => (report.vaultId === vault.id ? [host.id] : []));
  const named = `with the vault ${used}, and ${file} names another one, ${vault.id}`;
  const mend = `restart no node yet. If you are moving the vault, go on with step 2 of ${MOVING_GUIDE}. Otherwise copy hotspare.yaml from the machine of a host that serves`;
  if (early.length === 0) return warning("vault", `all hosts run ${named}`, mend);
  const text = `the pools are served ${named}. ${early.join(", ")} already runs with that one, and cannot take over`;
  return passingError("vault", text, mend, { states: early.map(trouble.node) });
}

/** Returns the facts as they are for the hosts on the old vault. They need nothing from the new one yet. */
export function beforeMove(facts: DoctorFacts, used: VaultId): DoctorFacts {
  const { config, hosts } = facts;
  return {
    ...facts,
    config: { ...config, vault: { ...config.vault, id: used } },
    hosts: hosts.filter(({ report }) => report?.vaultId !== config.vault.id),
    isVaultMoving: true,
  };
}

/** Returns whether hosts have restarted with a new vault that lacks their data. Proxies that still run show that it is new. */
export const isStartedBeforeCopy = (facts: DoctorFacts): boolean =>
  facts.status.proxies.some(({ pendingRestart }) => pendingRestart.includes("vault.id")) &&
  reportedPools(facts).some(({ alarm }) => isBehind(alarm));
