/** Runs all checks, in the order in which people want to read the results. Pure. */
import { knownVaultText } from "../../../../proxy/status/known-vault.ts";
import { addressFindings } from "./address-findings.ts";
import { backupFindings } from "./backup-findings.ts";
import { certificateFindings } from "./certificate-findings.ts";
import { clockFindings } from "./clock-findings.ts";
import { configurationFindings } from "./configuration-findings.ts";
import { copyFindings } from "./copy-findings.ts";
import { diskFindings } from "./disk-findings.ts";
import { explainedFindings, type ExplainedFinding } from "./explained-findings.ts";
import type { VaultId } from "../../../../shared/ids.ts";
import { respondingHosts, type DoctorFacts } from "./facts.ts";
import { warning, type FindingLine } from "../../../../proxy/status/findings/finding-line.ts";
import { listenerFindings } from "./listener-findings.ts";
import { poolFindings } from "./pool-findings.ts";
import { portFindings } from "./port-findings.ts";
import { secretFindings } from "./secret-findings.ts";
import { serviceFindings } from "./service-findings.ts";
import { isUnheard } from "./trust.ts";
import { memberFindings, vaultFindings } from "./vault-findings.ts";
import { versionFindings } from "./version-findings.ts";
import { visibilityFindings } from "./visibility-findings.ts";
import { otherViewLines } from "./view-lines.ts";

/** Checks that need answers to signed messages. If nodes do not believe this machine, they would blame every node. */
const SIGNED: ReadonlySet<(facts: DoctorFacts) => readonly FindingLine[]> = new Set([
  listenerFindings,
  copyFindings,
  serviceFindings,
  poolFindings,
]);

const CHECKS = [
  configurationFindings,
  secretFindings,
  certificateFindings,
  versionFindings,
  listenerFindings,
  portFindings,
  addressFindings,
  clockFindings,
  memberFindings,
  vaultFindings,
  diskFindings,
  visibilityFindings,
  backupFindings,
  otherViewLines,
  copyFindings,
  serviceFindings,
  poolFindings,
] as const;

/** Checks of the vault that this configuration names. */
const OF_VAULT: ReadonlySet<(facts: DoctorFacts) => readonly FindingLine[]> = new Set([memberFindings, vaultFindings]);

/** Returns errors first, and each cause before its consequences. */
export function diagnose(facts: DoctorFacts): readonly ExplainedFinding[] {
  const used = otherVault(facts);
  const found = used === null ? checked(facts, CHECKS) : [...moving(facts, used), ...checkedElsewhere(facts, used)];
  const hasVault = facts.config.vault.id !== null;
  return explainedFindings(hasVault ? found.map((one) => ({ ...one, text: knownVaultText(one.text) })) : found);
}

function checked(
  facts: DoctorFacts,
  all: readonly ((facts: DoctorFacts) => readonly FindingLine[])[],
): readonly FindingLine[] {
  const checks = isUnheard(facts) ? [...all.filter((check) => !SIGNED.has(check)), unasked] : all;
  return checks.flatMap((check) => check(facts));
}

/** Returns the vault with which all hosts run if this configuration names another one, as while it is moved; otherwise `null`. */
function otherVault(facts: DoctorFacts): VaultId | null {
  const [used, ...others] = new Set(respondingHosts(facts).map(({ report }) => report.vaultId));
  // A move never puts another vault's name on the folder of this one.
  if (!facts.vault.seen && facts.vault.code === "HS_VAULT_FOREIGN") return null;
  const { id } = facts.config.vault;
  const isServed = facts.status.pools.some(({ state }) => state === "serving");
  return used === undefined || used === null || others.length > 0 || id === null || used === id || !isServed
    ? null
    : (used as VaultId);
}

/** They need nothing from the new vault yet, so that its state is no trouble of theirs. */
function checkedElsewhere(facts: DoctorFacts, used: VaultId): readonly FindingLine[] {
  const { config } = facts;
  const ofHosts = { ...facts, config: { ...config, vault: { ...config.vault, id: used } } };
  return checked(
    ofHosts,
    CHECKS.filter((check) => !OF_VAULT.has(check)),
  );
}

const moving = ({ config }: DoctorFacts, used: VaultId): readonly FindingLine[] => [
  warning(
    "vault",
    `all hosts run with the vault ${used}, and ${config.file} names another one, ${config.vault.id}`,
    "if you are moving the vault, go on with the next step in docs/vault.md, Moving the vault. Otherwise copy hotspare.yaml from the machine of a host",
  ),
];

const unasked = (): readonly FindingLine[] => [
  warning(
    "listeners",
    "nodes and pools were not checked, because nodes accept no messages of this machine",
    "repair the error above, then run hotspare doctor again",
  ),
];
