/** Finds hosts that serve pools although they have lost their own copy of the state. Pure. */
import { respondingHosts, type DoctorFacts } from "./evidence/facts.ts";
import { passingError, type FindingLine } from "../../../../proxy/status/findings/finding-line.ts";

const SUBJECT = "data folders";

/** A standby without its copy cannot take over, which is a finding about its pool. */
export function copyFindings(facts: DoctorFacts): readonly FindingLine[] {
  return respondingHosts(facts).flatMap(({ host, report }) => {
    const served = report.pools.filter(({ serving, alarm }) => serving && alarm !== null);
    const [first] = served;
    if (first === undefined) return [];
    const pools = served.map(({ pool }) => pool);
    return [
      passingError(
        SUBJECT,
        `${host.id} still serves ${pools.join(", ")}, but has lost its copy: ${first.alarm}`,
        `no acknowledged write is lost. Do what the message says, and mend a standby if none can take over. The host then hands over by itself; during maintenance run hotspare switchover --pool ${first.pool}`,
      ),
    ];
  });
}
