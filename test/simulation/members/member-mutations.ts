/**
 * Dropped rules of a vault on the disks of members. That a replacement must end the configuration before it is too rare for
 * seeds: `test/model/member-register.test.ts` searches all states.
 */
import type { Mutation } from "../mutation.ts";
import type { MembersSwarm } from "./members-world.ts";

const REGISTER = "shared/vault/members/register.ts";
const VAULT = "shared/vault/members/members-vault.ts";
const MEMBER = "shared/vault/members/member.ts";

/** Many writers, of whom some end in the middle, and members that are away. */
const disturbed = (swarm: MembersSwarm): MembersSwarm => ({
  ...swarm,
  writers: 3,
  readers: 3,
  thinkMs: 5,
  delayMs: 3,
  killMs: 400,
  writerMs: 200,
  partitionMs: 200,
  reset: 0.05,
  loseDiskMs: null,
  cloneMs: null,
});

const withLostDisks = (swarm: MembersSwarm): MembersSwarm => ({ ...disturbed(swarm), loseDiskMs: 700 });

export const MEMBER_MUTATIONS: readonly Mutation[] = [
  {
    name: "members: a proposer keeps its own value",
    by: "members",
    membersFocus: disturbed,
    edits: [
      {
        file: VAULT,
        find: "const proposed = found === undefined ? own : valueOf(found);",
        replace: "const proposed = found === undefined ? own : (own ?? valueOf(found));",
      },
    ],
  },
  {
    name: "members: a proposer adopts the value of the lowest ballot",
    by: "members",
    membersFocus: disturbed,
    edits: [
      {
        file: REGISTER,
        find: "const highest = accepted.reduce((top, { ballot }) => (ballot > top ? ballot : top), FAST);",
        replace: "const highest = accepted.map(({ ballot }) => ballot).toSorted()[0] ?? FAST;",
      },
    ],
  },
  {
    name: "members: every writer uses the fast ballot",
    by: "members",
    membersFocus: disturbed,
    edits: [
      { file: VAULT, find: "if (isSole && (await this.#accept(", replace: "if (name !== '' && (await this.#accept(" },
    ],
  },
  {
    name: "members: a promise is forgotten",
    by: "members",
    membersFocus: disturbed,
    edits: [{ file: REGISTER, find: "  if (proposed.ballot < vote.promised) return null;\n", replace: "" }],
  },
  {
    name: "members: a member answers before it syncs",
    by: "members",
    membersFocus: (swarm) => ({ ...disturbed(swarm), powerCutMs: 150, killMs: null }),
    edits: [{ file: MEMBER, find: "!LASTING.has(request.call)", replace: 'request.call === "close"' }],
  },
  {
    name: "members: one member is enough",
    by: "members",
    membersFocus: disturbed,
    edits: [
      {
        file: VAULT,
        find: "all.filter(isAccepted).length >= MAJORITY;",
        replace: "all.filter(isAccepted).length >= MAJORITY - 1;",
      },
    ],
  },
  {
    name: "members: two values of one ballot are not counted",
    by: "members",
    membersFocus: (swarm) => ({ ...disturbed(swarm), cloneMs: 100, writerMs: null }),
    edits: [
      {
        file: REGISTER,
        find: '  if (possible.length > 1) return { type: "wait" };\n',
        replace: '  if (possible.length > 1) return { type: "adopt", value: first };\n',
      },
    ],
  },
  {
    name: "members: taken is reported before the other value is decided",
    by: "members",
    membersFocus: disturbed,
    edits: [
      {
        file: VAULT,
        find: "        const isOwn = proposed.value === own?.value;\n",
        replace: "        const isOwn = proposed.value === own?.value;\n        if (!isOwn) return proposed;\n",
      },
    ],
  },
  {
    name: "members: one member's silence about a name is enough",
    by: "members",
    membersFocus: disturbed,
    edits: [
      {
        file: VAULT,
        find: "return votes.filter((vote) => vote === null).length >= MAJORITY ? null",
        replace: "return votes.filter((vote) => vote === null).length >= MAJORITY - 1 ? null",
      },
    ],
  },
  {
    name: "members: a read believes one member",
    by: "members",
    membersFocus: disturbed,
    edits: [
      {
        file: VAULT,
        find: "if (near?.told.isDecided === true)",
        replace: "if ((near?.told.accepted ?? null) !== null && near !== undefined)",
      },
    ],
  },
  {
    name: "members: an empty disk votes",
    by: "members",
    membersFocus: withLostDisks,
    edits: [
      {
        file: MEMBER,
        find: '    if (own === null) return { refused: "new", reason: "it has a new disk, which does not vote yet" };\n',
        replace: "    if (own === null) return null;\n",
      },
      {
        file: "shared/vault/members/quorum.ts",
        find: 'if (member.welcome.disk !== disk) return refused("it has another disk, which does not vote");',
        replace: 'if (disk === undefined) return refused("it has another disk, which does not vote");',
      },
    ],
  },
];
