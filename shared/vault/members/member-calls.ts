/**
 * What vaults and other members ask a member. A request consists of a head in JSON and some bytes; so does its answer.
 * `readRequest` checks the heads, because a node of another version may have sent them.
 */
import { HotspareError } from "../../errors.ts";
import { parseNodeId, type NodeId } from "../../ids.ts";
import type { Space } from "../vault.ts";
import { vaultPath } from "../vault-path.ts";
import type { Part } from "./value-files.ts";
import type { Accepted, Ballot } from "./register.ts";

/** Which disks vote. It changes when a new disk takes the place of a lost one. */
export interface Configuration {
  readonly number: number;
  readonly disks: readonly MemberDisk[];
}

export interface MemberDisk {
  readonly member: NodeId;
  /** Random, made with the disk's folder. A member that has lost its memory has another one. */
  readonly disk: string;
}

/** A member's vote for a name, as it tells it. */
export interface ToldVote {
  /** `false`: the member has promised a higher ballot, or knows that another value is decided. */
  readonly isOk: boolean;
  readonly promised: Ballot;
  readonly accepted: Accepted | null;
  readonly isDecided: boolean;
  /** Bytes of the value. They come with the answer unless the value is large. */
  readonly size: number;
}

interface Named {
  readonly name: string;
}

/** A value that is proposed; a small one comes with its bytes. */
export interface Proposal extends Named, Accepted {
  readonly size: number;
}

/** A value that a member knows to be decided. */
export interface Decision extends Named {
  /** Counts the decisions of that member. */
  readonly number: number;
  readonly accepted: Accepted;
  readonly size: number;
}

/** The names that a member has in one folder. */
export interface Leaves {
  readonly sure: readonly string[];
  /** Names whose value may not be decided. */
  readonly open: readonly string[];
}

export interface MemberCalls {
  /** Phase 1. */
  promise: { readonly asked: Named & { readonly ballot: Ballot }; readonly told: ToldVote };
  /** Phase 2. */
  accept: { readonly asked: Proposal; readonly told: ToldVote };
  /** Says that a majority has accepted the value. */
  decide: { readonly asked: Named & { readonly value: string }; readonly told: Done };
  read: { readonly asked: Named; readonly told: ToldVote };
  /** A member may list only the first folders, if they have many names. `from` has for each the first name that counts. */
  list: {
    readonly asked: { readonly folders: readonly string[]; readonly from?: readonly string[] };
    readonly told: { readonly listed: readonly Leaves[] };
  };
  remove: { readonly asked: Named; readonly told: Done };
  /** Replaces what the name had if that was older. */
  keep: { readonly asked: Named & { readonly version: number }; readonly told: { readonly version: number } };
  kept: { readonly asked: Named; readonly told: { readonly version: number } };
  space: { readonly asked: Nothing; readonly told: Space };
  writePart: { readonly asked: Part & { readonly isLast: boolean }; readonly told: Done };
  readPart: { readonly asked: Part; readonly told: Done };
  sweep: { readonly asked: { readonly olderThanMs: number }; readonly told: { readonly count: number } };
  decisions: {
    readonly asked: { readonly after: number };
    readonly told: { readonly last: number; readonly news: readonly Decision[] };
  };
  /** Makes a new disk one of a new vault. */
  form: { readonly asked: { readonly configuration: Configuration }; readonly told: Done };
  /** Ends the present configuration at this member. Tells for which names votes may be open. */
  close: {
    readonly asked: { readonly configuration: Configuration };
    readonly told: { readonly last: number; readonly open: readonly string[] };
  };
  /** Tells up to which of its decisions a member follows the other disk. */
  following: { readonly asked: { readonly disk: string }; readonly told: { readonly after: number } };
  /** Gives a new disk a vote that was open when the configuration ended. */
  install: { readonly asked: Proposal; readonly told: Done };
  /** From now on the new disk votes. */
  admit: { readonly asked: { readonly configuration: Configuration }; readonly told: Done };
}

type Nothing = Readonly<Record<never, never>>;
interface Done {
  readonly isOk: boolean;
}

export type MemberCall = keyof MemberCalls;
export type Asked<Call extends MemberCall> = MemberCalls[Call]["asked"];
export type Told<Call extends MemberCall> = MemberCalls[Call]["told"];

export type MemberRequest = {
  [Call in MemberCall]: {
    readonly call: Call;
    /** The number of the sender's configuration; `null`: the call needs none. */
    readonly configuration: number | null;
    readonly asked: Asked<Call>;
  };
}[MemberCall];

/** The member does not do it: the sender has another configuration, or the member cannot at the moment. */
export type Refusal =
  | { readonly refused: "configuration"; readonly configuration: Configuration }
  | { readonly refused: "full" | "damaged" | "new"; readonly reason: string };

export type Answer<Call extends MemberCall = MemberCall> = Told<Call> | Refusal;

/** These need the sender's configuration, because they count for a majority. */
export const COUNTED: ReadonlySet<MemberCall> = new Set([
  "promise",
  "accept",
  "read",
  "list",
  "remove",
  "keep",
  "kept",
]);

const VALUE = /^[0-9a-f]{16,64}$/;
const BALLOT = /^(\d{10}-[0-9a-f]{16})?$/;
const MAX_PARTS = 2 ** 24;

/** @throws {HotspareError} HS_MESSAGE_INVALID, HS_ID_INVALID */
export function readRequest(head: unknown): MemberRequest {
  const { call, configuration = null, asked } = recordOf(head, "request");
  const read = READERS[call as MemberCall] as ((asked: Fields) => unknown) | undefined;
  if (typeof call !== "string" || !Object.hasOwn(READERS, call) || read === undefined)
    throw invalid("call", call, "a known one");
  const number = configuration === null ? null : wholeOf(configuration, "configuration");
  return { call, configuration: number, asked: read(recordOf(asked, "asked")) } as MemberRequest;
}

type Fields = Readonly<Record<string, unknown>>;

const nameIn = ({ name }: Fields): Named => {
  const text = textOf(name, "name", /^/);
  vaultPath(text);
  return { name: text };
};
const valueIn = ({ value }: Fields): string => textOf(value, "value", VALUE);
const ballotIn = ({ ballot }: Fields): Ballot => textOf(ballot, "ballot", BALLOT);
const proposalIn = (asked: Fields): Proposal => ({
  ...nameIn(asked),
  ballot: ballotIn(asked),
  value: valueIn(asked),
  size: wholeOf(asked["size"], "size"),
});
const partIn = (asked: Fields): Part => ({
  value: valueIn(asked),
  index: Math.min(wholeOf(asked["index"], "index"), MAX_PARTS),
});

const READERS: { readonly [Call in MemberCall]: (asked: Fields) => Asked<Call> } = {
  promise: (asked) => ({ ...nameIn(asked), ballot: ballotIn(asked) }),
  accept: proposalIn,
  decide: (asked) => ({ ...nameIn(asked), value: valueIn(asked) }),
  read: nameIn,
  list: ({ folders, from = [] }) => ({
    folders: listOf(folders, "folders").map((name) => nameIn({ name }).name),
    from: listOf(from, "from").map((leaf) => textOf(leaf, "from", /^/)),
  }),
  remove: nameIn,
  keep: (asked) => ({ ...nameIn(asked), version: wholeOf(asked["version"], "version") }),
  kept: nameIn,
  space: () => ({}),
  writePart: (asked) => ({ ...partIn(asked), isLast: asked["isLast"] === true }),
  readPart: partIn,
  sweep: ({ olderThanMs }) => ({ olderThanMs: wholeOf(olderThanMs, "olderThanMs") }),
  decisions: ({ after }) => ({ after: wholeOf(after, "after") }),
  form: (asked) => ({ configuration: readConfiguration(asked["configuration"]) }),
  close: (asked) => ({ configuration: readConfiguration(asked["configuration"]) }),
  following: ({ disk }) => ({ disk: textOf(disk, "disk", VALUE) }),
  install: proposalIn,
  admit: (asked) => ({ configuration: readConfiguration(asked["configuration"]) }),
};

/** @throws {HotspareError} HS_MESSAGE_INVALID, HS_ID_INVALID */
export function readConfiguration(found: unknown): Configuration {
  const { number, disks } = recordOf(found, "configuration");
  return {
    number: wholeOf(number, "number"),
    disks: listOf(disks, "disks").map((entry) => {
      const { member, disk } = recordOf(entry, "disk");
      return { member: parseNodeId(textOf(member, "member", /^/)), disk: textOf(disk, "disk", VALUE) };
    }),
  };
}

function recordOf(found: unknown, field: string): Fields {
  if (typeof found !== "object" || found === null || Array.isArray(found)) throw invalid(field, found, "an object");
  return found as Fields;
}

function listOf(found: unknown, field: string): readonly unknown[] {
  if (Array.isArray(found)) return found;
  throw invalid(field, found, "a list");
}

function textOf(found: unknown, field: string, form: RegExp): string {
  if (typeof found === "string" && form.test(found)) return found;
  throw invalid(field, found, `text such as ${form.source}`);
}

function wholeOf(found: unknown, field: string): number {
  if (typeof found === "number" && Number.isSafeInteger(found) && found >= 0) return found;
  throw invalid(field, found, "a whole number");
}

const invalid = (field: string, found: unknown, accepted: string): HotspareError =>
  new HotspareError("HS_MESSAGE_INVALID", { field, found: JSON.stringify(found ?? null).slice(0, 80), accepted });
