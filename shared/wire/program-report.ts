/** A host's report on the program of a pool with `run`: whether it answers, and how long its starts take. */
import { Type, type Static } from "typebox";
import { Count, Id, Millis, Text } from "./message-fields.ts";

export const ProgramStart = Type.Object({ host: Id, ms: Millis });
export type ProgramStart = Static<typeof ProgramStart>;

const ProgramFailures = Type.Object({
  times: Count,
  /** By the clock of that host. */
  atMs: Count,
  /** Of the last one. */
  reason: Text,
});
export type ProgramFailures = Static<typeof ProgramFailures>;

export const ProgramReport = Type.Object({
  state: Type.Union([Type.Literal("starts"), Type.Literal("answers"), Type.Literal("fails")]),
  /** How long it has been starting, in whole seconds. */
  forMs: Type.Optional(Millis),
  /** The last line of its output. Absent while it answers, because the line may tell who asks for what. */
  output: Type.Optional(Text),
  /** It has answered many requests that may write, and nothing in its data folder has changed. */
  keepsNothing: Type.Optional(Type.Literal(true)),
  /** It speaks HTTP and has requests of clients, but its own code has answered nobody yet. */
  owesFirstAnswer: Type.Optional(Type.Literal(true)),
  /** So much of a large change, such as the first copy of its data, is in the journal. Its requests wait for the rest. */
  stored: Type.Optional(Type.Object({ bytes: Count, mostBytes: Count })),
  /** What somebody has done to its data past the pool, and the way back. */
  notice: Type.Optional(Text),
  /** It has failed again and again on this host, and has not worked there since. Absent: it has, or an older host. */
  failed: Type.Optional(ProgramFailures),
  /** From a primary: the last start on each host, the longest first. */
  starts: Type.Optional(Type.Array(ProgramStart, { maxItems: 16 })),
});
export type ProgramReport = Static<typeof ProgramReport>;

/** The last start on that host, or else the longest on any. `null`: nobody has measured one. */
export const likelyStart = (primary: ProgramReport | null, host: string): ProgramStart | null =>
  primary?.starts?.find((start) => start.host === host) ?? primary?.starts?.[0] ?? null;

/**
 * Ranks hosts that could take a pool over: clients wait least where the program answers already, then where it starts. Equal
 * for pools whose program starts at the takeover, and for hosts of older versions, which do not say.
 */
export function programRank(report: Running | null): number {
  if (missingProgram(report) !== null) return 3;
  const state = report?.program?.state;
  return state === "answers" ? 0 : state === "starts" ? 1 : 2;
}

/**
 * Whether the program fails again and again on a host. Then that host is the last candidate, whatever speaks for it. It stays
 * one, because somebody may have repaired the program, and another try is better than none.
 */
export const hasFailed = (report: Reporting | null): boolean => failureCount(report) > 0;

/** The host with the fewest failures comes first. So each host gets its turn, also one whose program somebody has repaired. */
export const failureCount = (report: Reporting | null): number =>
  report?.program?.failed?.times ?? Number(report?.failedWrites === true);

interface Reporting {
  readonly program?: ProgramReport | undefined;
  readonly failedWrites?: true | undefined;
}

/** `its program failed 3 times there, last at 2026-05-17T10:42:00.000Z: …`; `null`: it did not. */
export function failureText(report: Reporting | null, where: "here" | "there"): string | null {
  const failed = report?.program?.failed;
  if (failed === undefined)
    return report?.failedWrites ? `its application failed its writes when it last served ${where}` : null;
  const { times, atMs, reason } = failed;
  return `its program failed ${times} times ${where}, last at ${new Date(atMs).toISOString()}: ${reason}`;
}

/** How a host begins to say it. The program has answered, and has not ended, so its state does not show it. */
export const HANGS = "the program hangs";

/** The same for a program or an application that answers, but only with errors. */
export const FAILS_WRITES = "the program fails its writes";

/** How a standby begins to say that it could not start the program. The reason and the cure follow. */
export const UNUSABLE_FOLDER = "it cannot write to the data folder of the program,";

/** How a standby begins to say it. The program starts at the takeover instead. */
export const NOT_IN_ADVANCE = "the program cannot start in advance beside other hosts of this machine";

/** How a standby begins to say it. */
export const NOT_INSTALLED = "the program is missing on this machine";

/** Returns what the machine lacks; `null`: nothing. Only proxies still try such a host, as the last one. */
export const missingProgram = (report: Running | null): string | null =>
  report?.workerProblem?.startsWith(NOT_INSTALLED) === true ? report.workerProblem : null;

/** How a primary begins to say it. */
export const OPEN_TRANSACTION = "the program keeps a transaction open";

/** Returns what the primary says of it; `null`: it has seen none. Each takeover loses what the program has answered there. */
export const openTransaction = (report: Running | null): string | null =>
  report?.workerProblem?.includes(OPEN_TRANSACTION) === true ? report.workerProblem : null;

export const NOT_LOADED = "the program starts only at a takeover: start: loaded is only for Node.js";

export const KEEPS_NOTHING =
  "the program writes nothing to its data folder. If its requests should write, a commit is missing, or it keeps data outside $DATA, which a takeover loses";

const GIB = 1024 ** 3;
const MIB = 1024 ** 2;

const storedText = ({ bytes, mostBytes }: NonNullable<ProgramReport["stored"]>): string =>
  `its requests wait until its data is in the journal: ${sizesText(bytes, mostBytes)}`;

const sizesText = (bytes: number, mostBytes: number): string =>
  mostBytes < GIB
    ? `${Math.round(bytes / MIB)} of at most ${Math.round(mostBytes / MIB)} MiB`
    : `${(bytes / GIB).toFixed(1)} of at most ${(mostBytes / GIB).toFixed(1)} GiB`;

const secondsText = (ms: number): string => `${(ms / 1000).toFixed(ms < 10_000 ? 1 : 0)} s`;

/** `its last start on host-b took 39 s` */
export const startText = ({ host, ms }: ProgramStart): string => `its last start on ${host} took ${secondsText(ms)}`;

/** Returns a remark on a pool that `host` serves; none if it runs no program, its host does not say, or `trouble` knows better. */
export function programRemarks(
  program: ProgramReport | null,
  host: string | null,
  trouble: string | null = null,
): readonly string[] {
  if (program === null || [HANGS, FAILS_WRITES, STARTS_LONG].some((words) => trouble?.includes(words))) return [];
  return [...stateRemarks(program, host), ...(program.notice === undefined ? [] : [program.notice])];
}

function stateRemarks(program: ProgramReport, host: string | null): readonly string[] {
  const { state, forMs = 0, output, starts = [], keepsNothing, stored } = program;
  // Reports of other hosts say nothing about the program that answers.
  const own = starts.find((start) => start.host === host);
  const said = output === undefined ? "" : `; its last output: ${output}`;
  switch (state) {
    case "starts":
      return [`${STARTS_LONG} ${Math.round(forMs / 1000)} s${said}`];
    case "fails":
      return [`its program does not run${said}`];
    case "answers":
      if (program.owesFirstAnswer) return ["its program listens, but has answered no request yet"];
      if (keepsNothing) return [KEEPS_NOTHING];
      if (stored !== undefined) return [storedText(stored)];
      return [own === undefined ? "its program answers" : `its program answers; ${startText(own)}`];
  }
}

/**
 * Returns why the program of a primary cannot answer, so that its pool is not served; `null`: it answers, or starts and
 * nothing is known to be wrong.
 */
export function brokenProgram({ program, workerProblem }: Running): string | null {
  const isUseless = [HANGS, FAILS_WRITES].some((words) => workerProblem?.startsWith(words));
  if (!isUseless && (program === undefined || program.state === "answers")) return null;
  if (workerProblem !== undefined) return workerProblem;
  return program?.state === "fails" ? programRemarks(program, null).join("; ") : null;
}

/** How a proxy begins to say it. */
export const STARTS_LONG = "its program has been starting for";
/** By then most clients have given up. */
const LONG_START_MS = 30_000;

/** Returns a remark if requests have waited for long for the start of the program; `null`: they have not. */
export const longStart = ({ program }: Reporting): string | null =>
  program?.state === "starts" && (program.forMs ?? 0) >= LONG_START_MS ? stateRemarks(program, null).join("; ") : null;

/**
 * Returns why a start gives no hope: hosts take turns with a program that fails on all of them, and each start would hide that
 * for some seconds. `null`: it has not failed here, or another host may do better.
 */
export function hopelessStart(own: Reporting, standbys: readonly Reporting[]): string | null {
  if (own.program?.state !== "starts" || !standbys.every(hasFailed)) return null;
  return failureText(own, "here");
}

interface Running extends Reporting {
  readonly workerProblem?: string | undefined;
}

/**
 * Returns what to change if clients wait longer for the program than they shall wait for a primary; `null`: they do not. No
 * request fails for that, because it waits at the new primary until the program answers, but clients have limits of their own.
 */
export function slowStart(
  { starts: [longest] = [] }: ProgramReport,
  waitMs: number,
): { readonly problem: string; readonly solution: string } | null {
  if (longest === undefined || longest.ms < waitMs) return null;
  return {
    problem: `the program starts slowly: ${startText(longest)}. Requests wait for it, but clients may give up`,
    solution: "let standbys start it in advance; see docs/servers.md, Starting in advance",
  };
}
