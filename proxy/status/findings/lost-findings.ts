/** What is wrong with the data in the vault: pools that no configuration names, and members that do not vote. Pure. */
import { lostPoolsName } from "../lost-pools.ts";
import type { ProxyStatus } from "../proxy-status.ts";
import { membersRemark, strangersHere } from "../../../shared/vault/members/member-states.ts";
import { MAJORITY, MEMBERS } from "../../../shared/vault/members/register.ts";
import { bad, sentence, step, warn, type Finding } from "./finding.ts";

/** After a rename in all copies of the configuration everything is served, and yet clients miss their data. */
export function lostFindings({ lostPools }: ProxyStatus): readonly Finding[] {
  const because = "The doctor knows how much there is, and whether another pool has taken its place.";
  if (lostPools.length === 0) return [];
  return [
    warn(
      `The vault still holds ${lostPoolsName(lostPools)}, which no configuration names.`,
      "Nobody serves that data. If a pool was renamed, clients find an empty one instead.",
      step("See how to get the data.", because, "hotspare doctor"),
    ),
  ];
}

/** Without one member everything works, and without two nobody can write. */
export function memberFindings({ members, self }: ProxyStatus): readonly Finding[] {
  if (members.length === 0) return [];
  const here = `the machine of ${self}`;
  const { isBad, text, mend } = membersRemark(members, here);
  if (!isBad) return [];
  const votes = members.filter(({ state }) => state === "votes").length;
  const [, order = "", command = null] =
    /(?:^|If it is lost, )(start|run) (hotspare .*?)(?:(?:;| and ).*)?$/.exec(mend ?? "") ?? [];
  const [count = "", ...reasons] = text.split(": ");
  // If all vote, that is not what is wrong.
  const [headline = "", ...detail] = votes === MEMBERS ? reasons.join(": ").split(". ") : [count, reasons.join(": ")];
  const cure = CURES[order] ?? (strangersHere(members).length > 0 ? `Repair ${here}.` : "Repair its machine.");
  const finding = votes < MAJORITY ? bad : warn;
  return [finding(sentence(headline), `${detail.join(". ")}.`, step(cure, mend ?? "", command))];
}

const CURES: Readonly<Record<string, string>> = {
  start: "Start the member on its machine.",
  run: "Bring the old disk back, or give the new one its vote.",
};
