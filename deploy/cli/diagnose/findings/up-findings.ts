/** Why the nodes of a cluster of `hotspare up` do not run. The cures of an installed cluster would not fit. Pure. */
import { passingError, trouble, type FindingLine } from "../../../../proxy/status/findings/finding-line.ts";
import { exclusionReason } from "../../../../shared/formats/revisions/decisions.ts";
import { isOnlyStarting } from "../../../../shared/wire/vault-outage.ts";
import type { DoctorFacts, Refusal } from "./evidence/facts.ts";

const SUBJECT = "up";

export function upFindings({ up, own, hosts, proxies, decisions }: DoctorFacts): readonly FindingLine[] {
  if (up === undefined) return [];
  const here = [
    ...hosts.map(({ host, refusal }) => ({ id: host.id, refusal })),
    ...proxies.map(({ proxy, refusal }) => ({ id: proxy.id, refusal })),
  ].filter(({ id }) => own.has(id));
  // Errors in the logs may have been corrected since `up` was stopped.
  if (here.length > 0 && here.every(({ refusal }) => hasEnded(refusal))) {
    const states = here.map(({ id }) => trouble.unstarted(id));
    return [passingError(SUBJECT, "no node of this cluster runs on this machine", `run ${up.command}`, { states })];
  }
  const ended = hosts.filter(
    ({ host: { id }, refusal, report }) =>
      up.lastErrors.has(id) &&
      (report === null ? hasEnded(refusal) : isOnlyStarting(report.probe)) &&
      exclusionReason(decisions, id) === null,
  );
  const ids = ended.map(({ host }) => host.id);
  return [...Map.groupBy(ids, (id) => up.lastErrors.get(id))].map(([error, same]) =>
    passingError(
      SUBJECT,
      `${same.join(", ")} ended with an error: ${error}`,
      "correct that. hotspare up starts each host again within half a minute, and with --watch at once",
      { states: same.map((id) => trouble.unstarted(id)) },
    ),
  );
}

const hasEnded = (refusal: Refusal | null): boolean =>
  refusal?.cause === "silent" && refusal.reason.includes("ECONNREFUSED");
