/** What is wrong with the vault: pools that no configuration names, members that do not vote, hosts that cannot write. Pure. */
import { lostPoolsName } from "../lost-pools.ts";
import { membersRemark, strangersHere, fullMembers } from "../../../shared/vault/members/member-states.ts";
import { MAJORITY, MEMBERS } from "../../../shared/vault/members/register.ts";
import { sentence, step, warn, type Finding } from "./finding.ts";
import { passingError, trouble, warning } from "./finding-line.ts";
import type { JudgedView } from "./judged-view.ts";
import { vaultAway } from "./pool-findings.ts";

/** Of pools in a headline. */
const MAX_NAMES = 5;

/** After a rename in all copies of the configuration everything is served, and yet clients miss their data. */
export function lostFindings({ lostPools = [] }: JudgedView): readonly Finding[] {
  const because = "The doctor knows how much there is, and whether another pool has taken its place.";
  if (lostPools.length === 0) return [];
  const more = lostPools.length > MAX_NAMES ? " and others" : "";
  return [
    warn(
      `The vault still holds ${lostPoolsName(lostPools.slice(0, MAX_NAMES))}${more}, which no configuration names.`,
      "Nobody serves that data. If a pool was renamed, clients find an empty one instead.",
      step("See how to get the data.", because, "hotspare doctor"),
    ),
  ];
}

/** Without one member everything works, and without two nobody can write. */
export function memberFindings({ members, self }: JudgedView): readonly Finding[] {
  if (members.length === 0) return [];
  const here = self === undefined ? "this machine" : `the machine of ${self}`;
  const { text, mend } = membersRemark(members, here);
  if (mend === null) return [];
  const votes = members.filter(({ state }) => state === "votes").length;
  const [, order = "", command = null] =
    /(?:^|If it is lost, )(start|run) (hotspare .*?)(?:(?:;| and ).*)?$/.exec(mend) ?? [];
  const [count = "", ...reasons] = text.split(": ");
  // If all vote, that is not what is wrong.
  const [headline = "", ...detail] = votes === MEMBERS ? reasons.join(": ").split(". ") : [count, reasons.join(": ")];
  const isUnknown = strangersHere(members).length > 0;
  const cure = CURES[order] ?? (isUnknown ? `Repair ${here}.` : "Repair its machine.");
  const finding = warn(sentence(headline), `${detail.join(". ")}.`, step(cure, mend, command));
  const troubled = members.filter(({ id, state }) => state !== "votes" || fullMembers(members).includes(id));
  const follows = isUnknown
    ? [[trouble.tlsSwitch, trouble.stranger, trouble.network]]
    : troubled.map(({ id }) => [trouble.network, trouble.memberFolder, trouble.hungDisk(id)]);
  if (votes >= MAJORITY)
    return [
      {
        ...finding,
        lines: [warning("members", text, mend, { follows, states: fullMembers(members).map(trouble.disk) })],
      },
    ];
  // A second member that votes is enough.
  const links = { follows, endsWithOne: true, states: isUnknown ? [] : [trouble.vault] };
  const line = passingError("members", text, mend, links);
  return [{ ...finding, tone: "bad", lines: [line] }];
}

const CURES: Readonly<Record<string, string>> = {
  start: "Start the member on its machine.",
  run: "Bring the old disk back, or give the new one its vote.",
};

/** Hosts that cannot write to the vault while others can. */
export function withoutVault(status: JudgedView): readonly Finding[] {
  if (vaultAway(status).length > 0) return [];
  const because = "The host can take over again as soon as it can write.";
  return status.hosts.flatMap(({ id, vault }) => {
    const problem = vault?.problem ?? null;
    if (problem === null) return [];
    const look = step(`Look at how the machine of ${id} reaches the vault.`, because, "hotspare doctor");
    return [warn(`${id} cannot write to the vault.`, `${problem}.`, look)];
  });
}
