/** Whether the units of this machine have started, and come back after a reboot. Pure. */
import { lastingError, trouble, warning, type FindingLine } from "../../../../proxy/status/findings/finding-line.ts";
import { exclusionReason } from "../../../../shared/formats/revisions/decisions.ts";
import { isOnlyStarting } from "../../../../shared/wire/vault-outage.ts";
import { INSTALLED } from "../../terminal/command.ts";
import type { DoctorFacts } from "./evidence/facts.ts";

const SUBJECT = "units";

export const unitFindings = (facts: DoctorFacts): readonly FindingLine[] => [
  ...misplaced(facts),
  ...unstarted(facts),
  ...disabled(facts),
];

/** systemd keeps the last status of a unit. The doctor names it only if the host should run, and is silent or was just starting. */
function unstarted({ hosts, startFailures, decisions, config }: DoctorFacts): readonly FindingLine[] {
  // The units run the installed cluster. Another one on this machine may have hosts with the same ids.
  if (config.file !== INSTALLED) return [];
  return hosts.flatMap(({ host: { id }, refusal, report }) => {
    const unit = `hotspare-host@${id}`;
    const reason = startFailures?.get(unit);
    const isDown = report === null ? refusal?.cause === "silent" : isOnlyStarting(report.probe);
    if (reason === undefined || !isDown || exclusionReason(decisions, id) !== null) return [];
    const links = { states: [trouble.unstarted(id)], follows: [[trouble.disk(id), trouble.vault]] };
    const mend = `correct that, then run as root: systemctl restart ${unit}`;
    return [lastingError(SUBJECT, `the last start of ${id} failed: ${reason}`, mend, links)];
  });
}

/** People paste the command of one machine on another. */
function misplaced({ loopingUnits = [], config, own }: DoctorFacts): readonly FindingLine[] {
  if (config.file !== INSTALLED) return [];
  const others = [...config.hosts, ...config.proxies].map(({ id }) => id).filter((id) => !own.has(id));
  const units = loopingUnits.filter((unit) => others.some((id) => unit.endsWith(`@${id}`)));
  if (units.length === 0) return [];
  const text = `this machine tries to start ${units.join(", ")}, whose addresses belong to another machine`;
  const here = own.size === 0 ? "" : `. The nodes of this machine are ${[...own].join(", ")}`;
  return [warning(SUBJECT, text, `run as root: systemctl disable --now ${units.join(" ")}${here}`)];
}

function disabled({ disabledUnits: units = [] }: DoctorFacts): readonly FindingLine[] {
  if (units.length === 0) return [];
  const text = `this machine would not start ${units.join(", ")} after a reboot`;
  return [warning(SUBJECT, text, `run as root: systemctl enable ${units.join(" ")}`)];
}
