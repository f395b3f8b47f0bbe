/** Checks the cluster's secret, in this machine's file and in the nodes. Pure. */
import { respondingHosts, type DoctorFacts, type SecretFacts } from "./evidence/facts.ts";
import {
  ok,
  trouble,
  warning,
  lastingError,
  type FindingLine,
} from "../../../../proxy/status/findings/finding-line.ts";
import { commandLine } from "../../terminal/command-line.ts";
import { refusingBy, secretHolder } from "./evidence/trust.ts";

const SUBJECT = "secret";

export const secretFindings = (facts: DoctorFacts): readonly FindingLine[] => [
  ...denied(facts.secret),
  ...keyFindings(facts),
];

/** Only a warning, because the nodes may run as root. */
function denied({ source, deniedUser }: SecretFacts): readonly FindingLine[] {
  if (deniedUser === undefined) return [];
  const text = `user ${deniedUser} owns the folder of ${source}, and cannot read that file. Nodes of that user wait for it when they start`;
  return [warning(SUBJECT, text, `run ${commandLine("chown", String(deniedUser), source)}`)];
}

function keyFindings(facts: DoctorFacts): readonly FindingLine[] {
  const { source, trouble: reason, keys: count } = facts.secret;
  if (reason !== null) return [lastingError(SUBJECT, reason, mendOf(facts.secret), { states: [trouble.stranger] })];
  const others = refusingBy(facts, "secret").map(({ id }) => id);
  if (others.length > 0)
    return [{ ...differing(facts, others.join(", ")), states: [...others.map(trouble.node), trouble.stranger] }];
  if (count > 1)
    return [warning(SUBJECT, `${source} has ${count} keys: a rotation is not finished`, "hotspare secret rotate")];
  const rotating = respondingHosts(facts).filter(({ report }) => (report.keys?.length ?? 0) > 1);
  if (rotating.length === 0) return [ok(SUBJECT, `${source} has one key, and only its owner can read it`)];
  const names = rotating.map(({ host }) => host.id).join(", ");
  return [
    warning(
      SUBJECT,
      `${names} accept${rotating.length === 1 ? "s" : ""} more than one key: a rotation is not finished`,
      // On this machine the command could begin another rotation.
      `if you have finished it on this machine, copy ${source} to the machine of ${names}; otherwise run hotspare secret rotate where you began it`,
    ),
  ];
}

function differing(facts: DoctorFacts, others: string): FindingLine {
  const { source, isFile } = facts.secret;
  const holder = secretHolder(facts);
  const text = `this machine has another secret than ${others}`;
  if (holder === "unknown") {
    const mend = `find out which is right before you replace one: run hotspare secret show on each machine, and compare the keys in its first column`;
    return lastingError(SUBJECT, text, mend);
  }
  if (holder === "here") {
    const mend = `copy the secret of this machine (${source}) to the machine of ${others}: nodes apply it within seconds`;
    return lastingError(SUBJECT, `${others}: the secret is another one than on this machine, which is right`, mend);
  }
  const mend = isFile
    ? `copy the secret from the machine of ${holder.id} to ${source}: nodes apply it within seconds`
    : `set the variable ${source} to the secret of ${holder.id}, and restart the nodes of this machine`;
  return lastingError(SUBJECT, text, mend);
}

function mendOf({ source, isFile, isKeyInvalid }: SecretFacts): string {
  if (!isFile) return `set the variable ${source} to the key of the other machines: 32 bytes or more, in hex or base64`;
  return isKeyInvalid
    ? `copy ${source} from another machine; if none has a valid one, delete it, and run hotspare init for a new one`
    : `give ${source} to the user of the nodes with chown, and run chmod 600 on it; if it is missing, copy it from another machine`;
}
