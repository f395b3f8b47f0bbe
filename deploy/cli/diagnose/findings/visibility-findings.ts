/** Checks whether all hosts use the same vault, and how soon this machine sees the writes of each. Pure. */
import { isTooBusyToWrite } from "../../../../shared/wire/eligibility.ts";
import { CURE } from "../../../../shared/vault/access-problem.ts";
import { respondingHosts, type DoctorFacts, type StatusFileFacts } from "./evidence/facts.ts";
import {
  passingError,
  ok,
  trouble,
  underOne,
  warning,
  lastingError,
  type FindingLine,
} from "../../../../proxy/status/findings/finding-line.ts";
import { STALLED_MS } from "./pool-findings.ts";
import { vaultCure } from "./vault-findings.ts";
import { isOnlyStarting } from "../../../../shared/wire/vault-outage.ts";

const SUBJECT = "hosts and vault";
/** Hosts write their status files every second. A share that shows them later also shows records later. */
const LATE_MS = 2000;
const SLOW_MS = 250;

export function visibilityFindings(facts: DoctorFacts): readonly FindingLine[] {
  const starting = respondingHosts(facts).filter(({ report }) => isOnlyStarting(report.probe));
  // A host that stops writes nothing any more, and has a finding of the listeners.
  const hosts = respondingHosts(facts).filter(({ report }) => !isOnlyStarting(report.probe) && !report.isStopping);
  const [away, others] = [hosts.filter(isAway(facts)), hosts.filter((host) => !isAway(facts)(host))];
  return [
    ...starting.map(({ host: { id }, report: { probe } }) =>
      passingError(
        SUBJECT,
        `${id} is starting`,
        `wait${probe.reason === undefined ? " some seconds" : `: ${probe.reason}`}. If it starts again and again, read the log of ${id}`,
        { states: [trouble.unwritable(id)], follows: [[trouble.unstarted(id)]] },
      ),
    ),
    ...withoutVault(away, others.length === 0, facts),
    ...others.flatMap((host) => [...ownReport(host, facts), ...visibleFromHere(host, facts)]),
    ...hosts.flatMap(duplicateOf),
  ];
}

type Responding = ReturnType<typeof respondingHosts>[number];

const isAway =
  ({ config }: DoctorFacts) =>
  ({ report, report: { probe, vaultId } }: Responding): boolean =>
    (config.vault.id === null || vaultId === config.vault.id) &&
    (!probe.ok || (probe.ageMs > config.health.storageMs && !isTooBusyToWrite(report)));

/** One finding for all hosts that cannot write: they share the vault. */
function withoutVault(away: readonly Responding[], isEach: boolean, facts: DoctorFacts): readonly FindingLine[] {
  const findings = away.map(({ host: { id }, report: { probe } }) =>
    passingError(
      SUBJECT,
      `${id} has not written to the vault for ${Math.round(probe.ageMs)} ms`,
      vaultCure(facts, "check the share on its machine"),
      { states: [trouble.unwritable(id)], follows: [[trouble.vault, trouble.unmounted(id)]] },
    ),
  );
  const names = away.map(({ host }) => host.id).join(", ");
  const [reason, command] = away.flatMap(({ report }) => report.probe.reason ?? [])[0]?.split(CURE) ?? [];
  const text = `${names} cannot write to the vault${reason === undefined ? "" : `: ${reason}`}`;
  const ofShare = "check the share, and whether it is mounted on their machines";
  const cure = command === undefined ? vaultCure(facts, ofShare) : `run ${command}`;
  const advice = `${cure}; they go on by themselves then`;
  return underOne(passingError(SUBJECT, text, advice, isEach ? { states: [trouble.vault] } : {}), findings);
}

const duplicateOf = ({ report: { duplicate = null } }: Responding): readonly FindingLine[] =>
  duplicate === null
    ? []
    : [
        passingError(
          SUBJECT,
          duplicate,
          "stop one of the two, or add it under an id of its own (hotspare invite). This error stays for a minute after that",
        ),
      ];

function ownReport({ host, report }: Responding, { config }: DoctorFacts): readonly FindingLine[] {
  const { id } = host;
  const { latencyMs } = report.probe;
  if (config.vault.id !== null && report.vaultId !== config.vault.id)
    return [
      lastingError(
        SUBJECT,
        `${id} is on the vault ${report.vaultId}, not on ${config.vault.id}`,
        `mount the right share on its machine`,
        { states: [trouble.unwritable(id)], follows: [[trouble.unmounted(id)]] },
      ),
    ];
  const text = `${id} writes to the vault in ${latencyMs.toFixed(1)} ms`;
  return latencyMs > SLOW_MS
    ? [warning(SUBJECT, text, "each commit waits for that: check the disks of the vault and the network to them")]
    : [ok(SUBJECT, text)];
}

/** A host that cannot write at all has its own finding, and so has one that stops, or whose main thread stands still. */
function visibleFromHere({ host, report }: Responding, { vault, isVaultMoving }: DoctorFacts): readonly FindingLine[] {
  if (!vault.seen || isVaultMoving || !report.probe.ok || report.mainTickAgeMs > STALLED_MS) return [];
  if (report.isStopping === true) return [];
  return hintFindings(
    host.id,
    vault.hints.find((hint) => hint.host === host.id),
  );
}

function hintFindings(id: string, hint: StatusFileFacts | undefined): readonly FindingLine[] {
  if (hint?.moves === false && hint.isPresent === true) {
    const text = `${id} has written to this vault before, but no write has appeared for some seconds`;
    const mend = `look for a full disk and a high load on the machine of ${id}; on a share also for a cache that is never refreshed`;
    return [passingError(SUBJECT, text, mend, { follows: [[trouble.full, trouble.disk(id), trouble.vault]] })];
  }
  if (!hint?.moves) {
    const text = `${id} writes to a vault, but its writes do not appear in this one`;
    return [
      passingError(SUBJECT, text, "mount the same folder on both machines; look for a cache that is never refreshed"),
    ];
  }
  if (hint.lateMs === null) return [];
  const text = `writes of ${id} appear here after ${Math.max(0, Math.round(hint.lateMs))} ms`;
  return hint.lateMs > LATE_MS
    ? [warning(SUBJECT, text, "NFS: mount with lookupcache=positive and a small actimeo; SMB: cache=strict")]
    : [ok(SUBJECT, text)];
}
