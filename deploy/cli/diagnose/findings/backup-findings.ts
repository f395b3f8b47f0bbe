/**
 * Whether the backups are as new as the configuration wants them, and whether everything that is encrypted can be read when all
 * machines are lost. Pure.
 */
import { backupText } from "../../../../proxy/status/backup-status.ts";
import type { DoctorFacts, KeyFacts } from "./evidence/facts.ts";
import { ok, warning, type FindingLine } from "../../../../proxy/status/findings/finding-line.ts";

const SUBJECT = "backup";

export const backupFindings = ({ status, keys }: DoctorFacts): readonly FindingLine[] => [
  // A finding of the view names the late ones.
  ...(status.backups ?? []).flatMap((backup) => (backup.isLate ? [] : [ok(SUBJECT, backupText(backup))])),
  ...keys.map(keyFinding),
];

function keyFinding({ file, of, copy }: KeyFacts): FindingLine {
  if (copy !== null) return ok(of, `${file}: another copy of this key is there: ${copy}`);
  const text = `${file}: nobody has confirmed that a copy of each key in this file is away from the machines, without which ${of === "vault" ? "the vault is" : "all backups are"} lost with them`;
  return warning(of, text, `store a copy elsewhere, then run: hotspare ${of} key ${file} --stored "where it is"`);
}
