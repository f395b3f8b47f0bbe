/** The primary's report on a host that cannot apply one of its records, while no checkpoint covers that record yet. */
import { Type, type Static } from "typebox";
import { jobProblems, type JobReport } from "./job-report.ts";
import { Count, Id, Text } from "./message-fields.ts";
import { failureText, type ProgramReport } from "./program-report.ts";
import { workText, type Work } from "./work.ts";

export const Stranded = Type.Object({ host: Id, slot: Count });
export type Stranded = Static<typeof Stranded>;

/** Returns what the operator has to do. */
export const strandedText = ({ host, slot }: Stranded): string =>
  `${host} cannot apply record ${slot}: keep this host running until it has made a checkpoint`;

/** Returns the record that a host cannot apply, from its alarm; `null`: no such alarm. */
export function stuckAtOf({ alarm }: Pick<Alarmed, "alarm">): number | null {
  const [, at] = /^HS_POOL_STUCK: slot (\d{1,15}):/.exec(alarm ?? "") ?? [];
  return at === undefined ? null : Number(at);
}

/** Contents of files that the vault lacks or has changed: at least so many, and the name of one. */
export const LostFiles = Type.Object({
  count: Count,
  first: Text,
  /** The host may not read them, and `first` is the error. */
  isDenied: Type.Optional(Type.Boolean()),
});
export type LostFiles = Static<typeof LostFiles>;
export const LOST_FILES = "stored files are missing or damaged in the vault";
export const DENIED_FILES = "it may not read stored files";

/** In the alarm of a standby, before the error of the vault. */
export const UNREADABLE = "it cannot read this record";

/** Whether an alarm says that the vault is older than the data of its host. */
export const isBehind = (alarm: string | null): boolean => /^(?:[^:]+: )?HS_VAULT_BEHIND/.test(alarm ?? "");

interface Alarmed {
  readonly pool: string;
  readonly serving?: boolean | undefined;
  readonly alarm: string | null;
  readonly stranded?: readonly Stranded[] | undefined;
  readonly schemaProblem?: string | undefined;
  readonly workerProblem?: string | undefined;
  readonly failedWrites?: true | undefined;
  readonly program?: ProgramReport | undefined;
  readonly shortage?: string | undefined;
  readonly otherHistory?: string | undefined;
  readonly lostFiles?: LostFiles | undefined;
  readonly work?: Work | undefined;
  readonly untried?: string | undefined;
  readonly jobs?: JobReport | undefined;
}

/** Each takeover has such work. It is worth a note only if people can notice the delay. */
const NOTED_MS = 2000;
const COMES_LAST = "Other hosts come first at a takeover";

/** Before the folder of that copy. */
export const OTHER_HISTORY = "writes that this host had are not in the vault any more. It keeps them in";

function failureOf(pool: string, report: Pick<Alarmed, "program" | "failedWrites">): readonly string[] {
  const text = failureText(report, "here");
  return text === null ? [] : [`${pool}: ${text}. ${COMES_LAST}`];
}

function lostFilesOf(pool: string, lost: LostFiles | undefined): readonly string[] {
  if (lost === undefined) return [];
  const what = lost.isDenied === true ? `${DENIED_FILES}:` : `${LOST_FILES}: ${lost.count} or more, such as`;
  return [`${pool}: ${what} ${lost.first}`];
}

/** Returns all problems that a host reports for its pools, and what delays it. */
export const alarmsOf = (pools: readonly Alarmed[]): string[] =>
  pools.flatMap(
    ({
      pool,
      serving,
      alarm,
      stranded = [],
      schemaProblem,
      workerProblem,
      jobs,
      work,
      untried,
      program,
      failedWrites,
      shortage,
      otherHistory,
      lostFiles,
    }) => [
      ...(work === undefined || work.forMs < NOTED_MS ? [] : [`${pool}: it ${workText(work)}`]),
      ...(untried === undefined ? [] : [`${pool}: ${untried}`]),
      ...(schemaProblem === undefined ? [] : [`${pool}: it cannot take over: ${schemaProblem}`]),
      ...(alarm === null ? [] : [`${pool}: ${alarm}`]),
      // The alarm of a full disk says more.
      ...(shortage === undefined || alarm !== null ? [] : [`${pool}: ${shortage}. ${COMES_LAST}`]),
      ...(otherHistory === undefined ? [] : [`${pool}: ${OTHER_HISTORY} ${otherHistory}`]),
      ...lostFilesOf(pool, lostFiles),
      ...stranded.map((one) => `${pool}: ${strandedText(one)}`),
      ...(workerProblem === undefined ? failureOf(pool, { program, failedWrites }) : [`${pool}: ${workerProblem}`]),
      // That of a primary is a remark on its pool.
      ...(serving === false && program?.notice !== undefined ? [`${pool}: ${program.notice}`] : []),
      // Jobs that no worker runs are no wonder then.
      ...(jobs === undefined || workerProblem !== undefined
        ? []
        : jobProblems(jobs).map((problem) => `${pool}: ${problem}`)),
    ],
  );
