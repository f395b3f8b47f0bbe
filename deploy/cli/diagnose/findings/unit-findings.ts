/** Whether the units that run on this machine come back after a reboot. Pure. */
import { warning, type FindingLine } from "../../../../proxy/status/findings/finding-line.ts";
import type { DoctorFacts } from "./evidence/facts.ts";

export function unitFindings({ disabledUnits: units = [] }: DoctorFacts): readonly FindingLine[] {
  if (units.length === 0) return [];
  const text = `this machine would not start ${units.join(", ")} after a reboot`;
  return [warning("units", text, `run as root: systemctl enable ${units.join(" ")}`)];
}
