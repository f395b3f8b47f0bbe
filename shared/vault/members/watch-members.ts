/** Knows at any time which members of the vault vote, for the page of a proxy. */
import { rest, type Clock } from "../../clock.ts";
import type { Random } from "../../random.ts";
import type { NodeId } from "../../ids.ts";
import { isOnMembers, parseMembersPlace } from "../members-place.ts";
import type { Space } from "../vault.ts";
import type { MemberAccess } from "./member-link.ts";
import { memberStates, type MemberState } from "./member-states.ts";
import { connectMembers } from "./open-members.ts";

export interface MembersWatch {
  readonly states: () => readonly MemberState[];
  readonly stop: () => void;
}

/** A member that hangs keeps its connection. It is noticed by the questions that it does not answer. */
const ASK_MS = 5000;

/** Notes how much room a member has, if it answers. */
export async function askFree(member: MemberAccess, spaces: Map<NodeId, Space>): Promise<void> {
  const heard = await member.ask("space", {}, { configuration: null });
  if (heard !== null && "freeBytes" in heard.answer) spaces.set(member.member, heard.answer);
}

/** Returns a watch without members if the vault is in a folder or bucket. */
export function watchMembers(place: string, options: { readonly clock: Clock; readonly random: Random }): MembersWatch {
  if (!isOnMembers(place)) return { states: () => [], stop: () => undefined };
  const members = connectMembers(parseMembersPlace(place), options);
  const stopping = new AbortController();
  const spaces = new Map<NodeId, Space>();
  const ask = async (): Promise<void> => {
    while (!stopping.signal.aborted) {
      for (const member of members) void askFree(member, spaces);
      await rest(options.clock, ASK_MS, stopping.signal).catch(() => undefined);
    }
  };
  void ask();
  return {
    states: () => memberStates(members, spaces),
    stop: () => {
      stopping.abort();
      for (const member of members) member.close();
    },
  };
}
