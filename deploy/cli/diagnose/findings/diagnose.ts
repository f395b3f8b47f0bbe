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
import type { DoctorFacts } from "./evidence/facts.ts";
import { warning, type FindingLine } from "../../../../proxy/status/findings/finding-line.ts";
import { listenerFindings } from "./listener-findings.ts";
import { poolFindings } from "./pool-findings.ts";
import { portFindings } from "./port-findings.ts";
import { secretFindings } from "./secret-findings.ts";
import { serviceFindings } from "./service-findings.ts";
import { unitFindings } from "./unit-findings.ts";
import { upFindings } from "./up-findings.ts";
import { isUnheard } from "./evidence/trust.ts";
import { memberFindings, vaultFindings } from "./vault-findings.ts";
import { beforeMove, moveFinding, otherVault } from "./evidence/vault-move.ts";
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
  unitFindings,
  upFindings,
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
  const others = CHECKS.filter((check) => !OF_VAULT.has(check));
  const found =
    used === null ? checked(facts, CHECKS) : [moveFinding(facts, used), ...checked(beforeMove(facts, used), others)];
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

const unasked = (): readonly FindingLine[] => [
  warning(
    "listeners",
    "nodes and pools were not checked, because nodes accept no messages of this machine",
    "repair the error above, then run hotspare doctor again",
  ),
];
