/**
 * A name that is created once, agreed on by three members: a single-decree Paxos register. Pure: members, vaults and the
 * model use the same functions.
 *
 * A ballot is a text that sorts. `FAST` is the lowest one. It needs no first phase, because only one process may use it
 * for a name, and only for one value. All other ballots contain random digits, so that nobody uses one twice.
 */

export type Ballot = string;
export const FAST: Ballot = "";

export interface Accepted {
  readonly ballot: Ballot;
  /** Names the value: the hash of a record, or a random number of the call that proposes it. */
  readonly value: string;
}

/** What a member has promised and accepted for one name. It syncs this before it answers. */
export interface Vote {
  readonly promised: Ballot;
  readonly accepted: Accepted | null;
}

export const NO_VOTE: Vote = { promised: FAST, accepted: null };

export const MEMBERS = 3;
export const MAJORITY = 2;

const ROUND_DIGITS = 10;

/** Returns a ballot above all with a lower `round`. `unique`: random digits. */
export const makeBallot = (round: number, unique: string): Ballot =>
  `${String(round).padStart(ROUND_DIGITS, "0")}-${unique}`;

export const roundOf = (ballot: Ballot): number => (ballot === FAST ? 0 : Number(ballot.slice(0, ROUND_DIGITS)));

/** Phase 1 at a member: it will accept nothing lower. `null`: it has promised this ballot or a higher one. */
export const promise = (vote: Vote, ballot: Ballot): Vote | null =>
  ballot > vote.promised ? { ...vote, promised: ballot } : null;

/** Phase 2 at a member. `null`: refused. The first value of a ballot stays, also if a cloned machine sends another one. */
export function accept(vote: Vote, proposed: Accepted): Vote | null {
  if (proposed.ballot < vote.promised) return null;
  if (vote.accepted?.ballot === proposed.ballot && vote.accepted.value !== proposed.value) return null;
  return { promised: proposed.ballot, accepted: proposed };
}

/** `free`: propose any value. `wait`: only a further member can tell. */
export type Choice = { readonly type: "free" | "wait" } | { readonly type: "adopt"; readonly value: string };

/**
 * Returns what to propose after a majority has promised: the value that may be decided already, if there is one. Two
 * values in one ballot exist only in the fast one, after a machine was cloned. Then it counts which of them can have a
 * majority.
 */
export function choose(votes: readonly (Accepted | null)[]): Choice {
  const accepted = votes.filter((vote) => vote !== null);
  const highest = accepted.reduce((top, { ballot }) => (ballot > top ? ballot : top), FAST);
  const values = accepted.filter(({ ballot }) => ballot === highest).map(({ value }) => value);
  const [first, ...others] = new Set(values);
  if (first === undefined) return { type: "free" };
  if (others.length === 0) return { type: "adopt", value: first };
  const silent = MEMBERS - votes.length;
  const possible = [first, ...others].filter(
    (value) => values.filter((each) => each === value).length + silent >= MAJORITY,
  );
  if (possible.length > 1) return { type: "wait" };
  return possible[0] === undefined ? { type: "free" } : { type: "adopt", value: possible[0] };
}

/** Returns the value that a majority accepted in one ballot: it is decided for ever. `null`: these votes show none. */
export function decidedValue(votes: readonly (Accepted | null)[]): string | null {
  const accepted = votes.filter((vote) => vote !== null);
  const same = (one: Accepted): number =>
    accepted.filter(({ ballot, value }) => ballot === one.ballot && value === one.value).length;
  return accepted.find((vote) => same(vote) >= MAJORITY)?.value ?? null;
}

export const isSameVote = (one: Vote, other: Vote): boolean =>
  one.promised === other.promised &&
  one.accepted?.ballot === other.accepted?.ballot &&
  one.accepted?.value === other.accepted?.value;
