/** Says which members of the vault vote, and what happens if another one is lost. Pure. */
import type { NodeId } from "../../ids.ts";
import { MIN_FREE, type Space } from "../vault.ts";
import type { Configuration } from "./member-calls.ts";
import type { MemberAccess } from "./member-link.ts";
import { MAJORITY, MEMBERS } from "./register.ts";
import { UNASKED } from "./strange-answer.ts";

export interface MemberState {
  readonly id: NodeId;
  /**
   * `new`: its disk has never voted; `replaced`: it has, but another one has its vote now; `behind`: it was put back to an
   * earlier state, and has not caught up yet.
   */
  readonly state: "votes" | "new" | "replaced" | "behind" | "silent";
  /** Why it is silent; `null`: it is not. */
  readonly problem: string | null;
  /** Free space on its disk; `null`: unknown. */
  readonly freeBytes: number | null;
  /** So many more files fit on its disk. Absent: there are enough, or it is unknown. */
  readonly fewInodes?: number;
  /** It is `new`, because it has found its files damaged. */
  readonly wasDamaged?: true;
  /** Its version of Hotspare. Absent: it is silent. */
  readonly program?: string;
}

export const PUT_BACK = "its disk was put back to an earlier state";

/** The newest one that a member knows; `undefined`: all that answer are new. */
export const presentConfiguration = (members: readonly Pick<MemberAccess, "welcome">[]): Configuration | undefined =>
  members.flatMap(({ welcome }) => welcome?.configuration ?? []).toSorted((one, other) => other.number - one.number)[0];

export function memberStates(
  members: readonly Pick<MemberAccess, "member" | "welcome" | "problem">[],
  spaces: ReadonlyMap<NodeId, Space> = new Map(),
): readonly MemberState[] {
  const present = presentConfiguration(members);
  return members
    .map(({ member: id, welcome, problem }) => {
      if (welcome === null)
        return { id, state: "silent", problem: problem ?? "it does not answer", freeBytes: null } as const;
      const votes = present?.disks.some(({ disk }) => disk === welcome.disk) ?? false;
      const named = welcome.isBehind === true ? "behind" : "votes";
      const state = votes ? named : welcome.configuration === null ? "new" : "replaced";
      const { program } = welcome;
      const { freeBytes = null, freeInodes = Number.POSITIVE_INFINITY } = spaces.get(id) ?? {};
      const inodes = freeInodes < MIN_FREE.freeInodes && { fewInodes: freeInodes };
      const damage = state === "new" && welcome.wasDamaged === true && ({ wasDamaged: true } as const);
      return { id, state, problem: null, freeBytes, ...inodes, ...damage, ...(program && { program }) } as const;
    })
    .toSorted((one, other) => (one.id < other.id ? -1 : 1));
}

/** Returns those that vote, and soon cannot store anything. If no majority has room, hosts refuse writes. */
export const fullMembers = (members: readonly MemberState[]): readonly NodeId[] =>
  members.flatMap(({ id, state, freeBytes, fewInodes }) =>
    state === "votes" && ((freeBytes ?? Infinity) < MIN_FREE.freeBytes || fewInodes !== undefined) ? [id] : [],
  );

export interface MembersRemark {
  readonly isBad: boolean;
  readonly text: string;
  /** What to do; `null`: nothing. */
  readonly mend: string | null;
}

/**
 * Returns one remark on all of them.
 *
 * @param here names the machine that has asked them
 */
export function membersRemark(members: readonly MemberState[], here = "this machine"): MembersRemark {
  const strangers = strangersHere(members);
  if (strangers.length > 0) return strangerRemark(strangers, here);
  const named = (state: MemberState["state"]): readonly string[] =>
    members.flatMap((member) => (member.state === state ? [member.id] : []));
  const [votes, fresh, replaced, behind] = [named("votes"), named("new"), named("replaced"), named("behind")];
  const silent = members.filter(({ state }) => state === "silent");
  const damaged = members.flatMap(({ id, wasDamaged }): string[] => (wasDamaged ? [id] : []));
  const full = fullMembers(members);
  const count = `${votes.length} of ${MEMBERS} members of the vault vote`;
  if (votes.length - full.length === MEMBERS)
    return { isBad: false, text: `${count}: ${votes.join(", ")}`, mend: null };
  if (fresh.length === MEMBERS && damaged.length === 0)
    return { isBad: true, text: `${count}: all have empty disks`, mend: ALL_EMPTY };
  const unheard = `no answer from ${silent.map((one) => `${one.id} (${one.problem})`).join(", ")}`;
  // During an installation the machines start one after the other.
  if (fresh.length > 0 && fresh.length + silent.length === MEMBERS && damaged.length === 0 && !areOutOfReach(silent)) {
    const empty = fresh.map((id) => `${id} has a new, empty disk`).join("; ");
    const text = `${count}: ${unheard}; ${empty}. A new vault needs all three, and one that has served needs two that vote`;
    return { isBad: true, text, mend: `${silent.map(startOf).join(" and ")}. Then, ${ALL_EMPTY}` };
  }
  const reasons = [
    ...(silent.length === 0 ? [] : [unheard]),
    ...fresh.map((id) =>
      damaged.includes(id)
        ? `${id} has found its files damaged, and has put them aside`
        : `${id} has a new, empty disk`,
    ),
    ...replaced.map((id) => `${id} still has a disk that was replaced`),
    ...behind.map((id) => `the disk of ${id} was put back to an earlier state, as from a snapshot`),
    ...members.filter(({ id }) => full.includes(id)).map(fullText),
  ];
  const room = roomCure(members.filter(({ id }) => full.includes(id)));
  const troubled = { silent, fresh, damaged, replaced, room, isLost: votes.length < MAJORITY };
  // A member whose certificate has expired goes on voting over the connections that are open.
  const mayVote = votes.length < MAJORITY && silent.some(({ problem }) => distrustIn(problem) !== null);
  const harm =
    areOutOfReach(silent) || mayVote
      ? `This is only what ${here} sees. Writes wait unless the primary reaches two that vote`
      : consequence(votes.length, full.length);
  return {
    isBad: true,
    text: `${count}: ${reasons.join("; ")}. ${harm}`,
    mend: behind.length > 0 ? mendOfBehind(behind, troubled) : mendOf(troubled, here),
  };
}

const fullText = ({ id, freeBytes, fewInodes }: MemberState): string =>
  `the disk of ${id} is ${freeBytes === 0 ? "full" : "nearly full"}${fewInodes === undefined ? "" : ` (${fewInodes} inodes are free)`}`;

/** Removing one large file gives a disk without inodes no room. */
export function roomCure(full: readonly MemberState[]): string | null {
  if (full.length === 0) return null;
  const disks = `on the disk of ${full.map(({ id }) => id).join(" and ")}`;
  if (full.every(({ fewInodes }) => fewInodes === undefined)) return `free some space ${disks}`;
  const space = full.some(({ freeBytes }) => (freeBytes ?? Infinity) < MIN_FREE.freeBytes) ? "space and " : "";
  return `free some ${space}inodes ${disks}: delete many files there, but none of the vault`;
}

function mendOfBehind(behind: readonly string[], { silent, fresh, replaced, room }: Troubled): string {
  const waits = `${behind.join(" and ")} can vote only after copying from both other members`;
  const steps = [
    ...silent.map(startOf),
    ...[...fresh, ...replaced].map((id) => `mount the disk with which ${id} voted last`),
  ];
  if (steps.length > 0)
    return `${steps.join(" and ")}; ${waits}. Only if that disk is lost for ever, see docs/vault.md, "When two disks are lost"`;
  if (room !== null) return room;
  return `wait: ${waits}. If it takes long, the log of the member says why`;
}

/**
 * Returns the members that do not talk to this machine because of secrets, certificates or TLS, if they are most of them.
 * Then the cause is probably here, and nobody here knows whether they vote. If this machine could not even ask one, the
 * cause is certainly here.
 */
export function strangersHere(members: readonly MemberState[]): readonly MemberState[] {
  const strangers = members.filter(({ problem }) => distrustIn(problem) !== null);
  return strangers.length < MAJORITY && !strangers.some(isUnasked) ? [] : strangers;
}

const isUnasked = ({ problem }: MemberState): boolean => problem?.startsWith(UNASKED) === true;

function strangerRemark(strangers: readonly MemberState[], here: string): MembersRemark {
  const unasked = strangers.find(isUnasked);
  if (unasked !== undefined) {
    const reason = unasked.problem?.slice(UNASKED.length);
    const text = `${here} cannot ask the members of the vault, so it is not known here whether they vote: ${reason}`;
    return { isBad: true, text, mend: mendHere(distrustIn(unasked.problem), strangers, here) };
  }
  const reasons = strangers.map(({ id, problem }) => `${id} (${problem})`).join(", ");
  const text = `${strangers.length} of ${MEMBERS} members of the vault do not talk to ${here}: ${reasons}. So it is not known here whether they vote`;
  // The others say more than the member of this machine, which has the same files.
  const mends = (["secret", "refused", "certificate", "tls"] as const).filter((kind) =>
    strangers.some(({ problem }) => distrustIn(problem) === kind),
  );
  return { isBad: true, text, mend: mendHere(mends[0], strangers, here) };
}

const OR_ADD_CA = "or, if it is still valid, add its CA to tls.control.ca of the others: nodes apply it within seconds";

function mendHere(kind: Distrust | null | undefined, strangers: readonly MemberState[], here: string): string {
  const [first] = strangers;
  switch (kind) {
    case "unreadable":
      return `give ${here} the secret of the other machines, where its nodes and commands can read it`;
    case "files":
      return `check the files of tls.control on ${here}; see docs/tls.md`;
    case "secret":
      return `copy the secret from the machine of ${first?.id} to ${here}: nodes apply it within seconds`;
    case "refused":
      return `renew the certificate of ${here}, ${OR_ADD_CA}`;
    case "certificate":
      if (strangers.every(({ problem }) => /expired/i.test(problem ?? "")))
        return `renew the files of tls.control for ${strangers.map(({ id }) => id).join(" and ")}. If they are valid, check the clock and the CA of ${here}`;
      if (strangers.every(({ problem }) => lacksAddress(problem))) return strangers.map(startOf).join(", and ");
      return `check the clock, the CA and the certificate of ${here} first, then those of the members`;
    default:
      return `if tls.control was added or removed, follow docs/tls.md: when no host runs without that change, restart the member of the vault on each machine, such as hotspare-member@${first?.id}. Otherwise check that tls.control in the configuration of ${here} is the same as on the other machines`;
  }
}

/**
 * `unreadable`, `files`: this machine cannot use its own secret, or its files for TLS; `refused`: the member does not
 * accept the certificate of this machine; `certificate`: this machine not that of the member.
 */
type Distrust = "unreadable" | "files" | "secret" | "refused" | "certificate" | "tls";

export function distrustIn(problem: string | null): Distrust | null {
  const found = DISTRUST.find(([form]) => form.test(problem ?? ""));
  return found?.[1] ?? null;
}

const DISTRUST: readonly (readonly [RegExp, Distrust])[] = [
  [new RegExp(`^${UNASKED}Cannot read the cluster secret`), "unreadable"],
  [new RegExp(`^${UNASKED}`), "files"],
  [/same secret/, "secret"],
  [/tls\.control/, "tls"],
  [/^it refuses the TLS connection/, "refused"],
  [/certificate|\bCERT_/i, "certificate"],
];

function consequence(votes: number, full: number): string {
  if (votes < MAJORITY) return "Writes wait until two vote";
  if (votes - full < MAJORITY) return "Writes are refused until two have room, and one that has begun may wait";
  return `If another one is lost, writes ${full > 0 ? "are refused" : "wait"}`;
}

interface Troubled {
  readonly silent: readonly MemberState[];
  readonly fresh: readonly string[];
  /** Of the fresh ones. */
  readonly damaged: readonly string[];
  readonly replaced: readonly string[];
  /** The cure for those that are full; `null`: none is. */
  readonly room: string | null;
  /** No majority votes. */
  readonly isLost: boolean;
}

const TWO_LOST = 'docs/vault.md, "When two disks are lost"';
const AFTER_MOUNT = "the member then ends, so start it again unless a supervisor does";

function mendOf({ silent, fresh, damaged, replaced, room, isLost }: Troubled, here: string): string {
  if (room !== null && !isLost) return [room, ...silent.map(startOf)].join(", and ");
  if (silent.length > 0) {
    const start = silent.map(startOf).join(" and ");
    // An empty folder in the place of an intact disk would throw a good copy away.
    const lost = 'Only a disk that is really lost is replaced: see docs/vault.md, "Replacing a disk"';
    const disks = silent.every(isLate) ? "look whether their disks hang (dmesg). If not, " : "";
    if (allSay(silent, CONNECTED)) return `their machines accept connections: ${disks}${start}`;
    if (areOutOfReach(silent))
      return `check the network of ${here} first: none of them can be reached from it. If it works, ${disks}${start}`;
    if (silent.every(({ problem }) => distrustIn(problem) !== null)) return start;
    const units = silent.map(({ id }) => `hotspare-member@${id}`).join(", or ");
    const log = `${start}; ${silent.length === 1 ? "its log says" : "their logs say"} what is wrong, such as a full or read-only disk. Under systemd use systemctl restart ${units}`;
    const cure = silent.some(isLate)
      ? `${log}. A restart does not help while a disk hangs (dmesg), or the network drops large packets (MTU)`
      : log;
    return isLost ? cure : `${cure}. ${lost}`;
  }
  // A member whose disk is not mounted begins anew in the folder below the mount.
  const absent = [...fresh, ...replaced].filter((member) => !damaged.includes(member));
  if (isLost && absent.length === 0) return `check the disks of ${damaged.join(" and ")}, and then follow ${TWO_LOST}`;
  if (isLost)
    return `mount the disk with which ${absent.join(" or ")} voted last, or bring it back: ${AFTER_MOUNT}. Only if both are lost for ever, see ${TWO_LOST}`;
  const [id] = fresh;
  if (id !== undefined && damaged.includes(id))
    return `check the disk of ${id}, and exchange it if it fails. Then run hotspare vault replace ${id}, and afterwards delete the folders *.damaged-* beside its own`;
  return id === undefined
    ? `stop hotspare member --id ${replaced[0]}, empty its folder, start it again, and run hotspare vault replace ${replaced[0]}`
    : `if the old disk of ${id} is only not mounted, mount it: ${AFTER_MOUNT}. If it is lost, run hotspare vault replace ${id}`;
}

const allSay = (silent: readonly MemberState[], ...forms: readonly RegExp[]): boolean =>
  silent.length > 1 && silent.every(({ problem }) => forms.some((form) => form.test(problem ?? "")));

/** One machine without a way to all others is more likely than several that are gone at once. */
const areOutOfReach = (silent: readonly MemberState[]): boolean =>
  allSay(silent, NO_WAY, LATE) && !allSay(silent, CONNECTED);

function startOf({ id, problem }: MemberState): string {
  const command = `hotspare member --id ${id}`;
  const distrust = distrustIn(problem);
  if (distrust === "secret") return `copy the secret from another machine to that of ${id}, and restart ${command}`;
  if (distrust === "tls")
    return `check that tls.control on the machine of ${id} is the same as on the others, and restart ${command}`;
  if (lacksAddress(problem))
    return `issue a certificate for the machine of ${id} that names its address; see docs/tls.md`;
  if (distrust !== null) return `renew the certificate that ${id} or this machine shows (${problem}), ${OR_ADD_CA}`;
  if (NO_WAY.test(problem ?? ""))
    return `check that the machine of ${id} runs, and that no firewall blocks the port of its member. If it has restarted, start ${command}`;
  return LATE.test(problem ?? "") ? `continue or restart ${command}` : `start ${command}`;
}

const lacksAddress = (problem: string | null): boolean => /altnames/.test(problem ?? "");

/** Neither the other machine nor its process has said anything. */
const NO_WAY = /EHOSTUNREACH|ENETUNREACH|EHOSTDOWN|ENETDOWN|EADDRNOTAVAIL|ETIMEDOUT|^no connection to /;

/** The system still accepts connections for a process that was stopped. */
const LATE = /^no (?:welcome|answer) within /;

/** The connection is new, so the network works. An answer may also be missing on one that was cut since. */
const CONNECTED = /^no welcome within /;

export const isLate = ({ problem }: MemberState): boolean => LATE.test(problem ?? "");

const ALL_EMPTY =
  "if the cluster is new, run hotspare init. If it has served, mount their disks, or follow docs/vault.md, When two disks are lost";
