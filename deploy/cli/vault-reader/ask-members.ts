/** Connects a command to the members of the vault. */
import { sleep } from "../../../shared/clock.ts";
import type { Config } from "../../../shared/config/settings/config.ts";
import type { NodeId } from "../../../shared/ids.ts";
import { membersRemark, memberStates, type MemberState } from "../../../shared/vault/members/member-states.ts";
import type { MemberLink } from "../../../shared/vault/members/member-link.ts";
import { connectMembers } from "../../../shared/vault/members/open-members.ts";
import { askFree } from "../../../shared/vault/members/watch-members.ts";
import { parseMembersPlace } from "../../../shared/vault/members-place.ts";
import type { Space } from "../../../shared/vault/vault.ts";
import type { CommandContext } from "../terminal/command.ts";

/** Waits until each member has answered or failed. */
export async function withMembers<T>(
  { vault }: Pick<Config, "vault">,
  context: Pick<CommandContext, "clock" | "random">,
  use: (members: readonly MemberLink[]) => T | Promise<T>,
): Promise<T> {
  const members = connectMembers(parseMembersPlace(vault.directory), context);
  try {
    await Promise.all(members.map(({ tried }) => tried));
    return await use(members);
  } finally {
    for (const member of members) member.close();
  }
}

/** A member that hangs keeps its connection. */
const ANSWER_MS = 1000;

/** Returns none if the vault is in a folder or bucket. */
export const askMembers = async (
  config: Pick<Config, "vault">,
  context: Pick<CommandContext, "clock" | "random">,
): Promise<readonly MemberState[]> =>
  config.vault.members.length === 0
    ? []
    : await withMembers(config, context, async (members) => {
        const spaces = new Map<NodeId, Space>();
        const asked = Promise.all(members.map((member) => askFree(member, spaces)));
        await Promise.race([asked, sleep(context.clock, ANSWER_MS)]);
        return memberStates(members, spaces);
      });

/** Returns why the vault could not spare a member now, and what to do; `null`: it could, or it has none. */
export function membersTrouble(members: readonly MemberState[]): string | null {
  if (members.length === 0) return null;
  const { isBad, text, mend } = membersRemark(members);
  return isBad ? `${text}. To do: ${mend}` : null;
}
