/** Predicts whether enough members of the vault would be left if some machines died now. Pure. */
import type { Config } from "../../../shared/config/settings/config.ts";
import type { NodeId } from "../../../shared/ids.ts";
import {
  fullMembers,
  membersRemark,
  strangersHere,
  type MemberState,
} from "../../../shared/vault/members/member-states.ts";
import { MAJORITY, MEMBERS } from "../../../shared/vault/members/register.ts";
import type { Pause } from "./pause-forecast.ts";

export interface MembersForecast {
  /** Members that would still vote without those machines. */
  readonly left: readonly NodeId[];
  /** The failures after which nobody could write. A process that is killed leaves the member beside it. */
  readonly stops: readonly Pause["when"][];
  /** `null`: there is nothing to say. */
  readonly text: string | null;
}

/** @param members none if the vault is in a folder or bucket */
export function forecastMembers(
  config: Pick<Config, "hosts" | "proxies" | "vault">,
  members: readonly MemberState[],
  killed: ReadonlySet<string>,
): MembersForecast {
  const dying = membersOn(config, killed);
  const votes = members.filter(({ state }) => state === "votes").map(({ id }) => id);
  const left = votes.filter((id) => !dying.has(id));
  // A machine with another secret than the members learns nothing from their silence.
  if (strangersHere(members).length > 0) return { left, stops: [], text: membersRemark(members).text };
  if (members.length === 0 || left.length === MEMBERS) return { left, stops: [], text: null };
  if (votes.length < MAJORITY)
    return {
      left,
      stops: ["process", "machine"],
      text: membersRemark(members).text,
    };
  const names = left.length === 0 ? "" : ` (${left.join(", ")})`;
  const text = `${left.length} of ${MEMBERS} members of the vault would be left${names}`;
  const full = fullMembers(members).filter((id) => left.includes(id));
  if (left.length >= MAJORITY && left.length - full.length < MAJORITY)
    return {
      left,
      stops: ["machine"],
      text: `if the machines disappear silently, writes are refused until one is back: ${text}, but the disk of ${full.join(" and ")} is nearly full`,
    };
  return left.length < MAJORITY
    ? {
        left,
        stops: ["machine"],
        text: `if the machines disappear silently, writes stop until one is back: ${text}, and ${MAJORITY} must vote`,
      }
    : { left, stops: [], text: `if the machines disappear silently, ${text}: after one more loss writes would wait` };
}

/** Returns the members on the machines of these nodes, which may be those of other nodes there. */
function membersOn({ hosts, proxies, vault }: Pick<Config, "hosts" | "proxies" | "vault">, nodes: ReadonlySet<string>) {
  const places = new Set(vault.members.map(({ address }) => address.host));
  const addresses = [
    ...hosts.map(({ id, control }) => ({ id, host: control.host })),
    ...proxies.map(({ id, gossip }) => ({ id, host: gossip.host })),
  ];
  // In a trial all nodes are on one machine, and each stands for a machine of its own.
  const machines = new Set(
    places.size === 1 ? [] : addresses.filter(({ id }) => nodes.has(id)).map(({ host }) => host),
  );
  const dying = vault.members.filter(({ id, address }) => nodes.has(id) || machines.has(address.host));
  return new Set(dying.map(({ id }) => id));
}
