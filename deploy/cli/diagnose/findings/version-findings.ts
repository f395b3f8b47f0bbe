/** Checks whether all nodes run the same versions of Hotspare and Node.js. Pure. */
import { respondingHosts, type DoctorFacts } from "./evidence/facts.ts";
import { orOk, warning, type FindingLine } from "../../../../proxy/status/findings/finding-line.ts";
import { nodeJsProblemOf, releaseOf } from "../../../../shared/wire/release-name.ts";
import { viewLines } from "./view-lines.ts";

interface KnownVersion {
  readonly id: string;
  readonly version: string;
}

export function versionFindings(facts: DoctorFacts): readonly FindingLine[] {
  const { status, version, runtime } = facts;
  const hosts = respondingHosts(facts);
  const programs = [
    ...hosts.map(({ host, report }) => ({ id: host.id, version: releaseOf(report) })),
    ...status.proxies.flatMap(({ id, version: told, release }) =>
      told === null ? [] : [{ id, version: release ?? told }],
    ),
  ];
  const runtimes = hosts.flatMap(({ host, report }) =>
    report.node === undefined ? [] : [{ id: host.id, version: report.node }],
  );
  const misfits = hosts.flatMap(({ host, report: { version: program, node = null } }) => {
    const mend = nodeJsProblemOf(program, node);
    return mend === null ? [] : [warning("versions", `${host.id} runs hotspare ${program} on Node.js ${node}`, mend)];
  });
  const isUpgrading = programs.some((one) => one.version !== version);
  const sameNode = isUpgrading
    ? "replace it on each machine together with the program"
    : "use the same one on all hosts";
  return orOk(
    [
      ...misfits,
      ...viewLines(facts, "versions"),
      ...differing("hotspare", { id: "this command", version }, programs, "finish the upgrade, node by node"),
      ...differing("Node.js", { id: "this command", version: runtime }, runtimes, sameNode),
    ],
    "versions",
    `hotspare ${version}, Node.js ${runtime}`,
  );
}

function differing(
  what: string,
  own: KnownVersion,
  known: readonly KnownVersion[],
  mend: string,
): readonly FindingLine[] {
  const all = [...known, own];
  const versions = [...new Set(all.map(({ version }) => version))].toSorted();
  if (versions.length === 1) return [];
  const shares = versions.map((version) => {
    const ids = all.filter((one) => one.version === version).map(({ id }) => id);
    return `${version} on ${ids.join(", ")}`;
  });
  return [warning("versions", `different versions of ${what}: ${shares.join("; ")}`, mend)];
}
