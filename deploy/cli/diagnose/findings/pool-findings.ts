/** Checks what runs in each pool, such as its program and its jobs, and finds forgotten operators' decisions. Pure. */
import { hangProblemOf, STILL_TRIES } from "../../../../shared/wire/eligibility.ts";
import { maintenanceAt } from "../../../../shared/formats/revisions/decisions.ts";
import { jobsCommand, slowJobs, sumText } from "../../../../shared/wire/job-report.ts";
import {
  failureText,
  longStart,
  NOT_IN_ADVANCE,
  NOT_INSTALLED,
  NOT_LOADED,
  programRemarks,
  slowStart,
} from "../../../../shared/wire/program-report.ts";
import type { PoolReport } from "../../../../shared/wire/reports.ts";
import { formatTime } from "../../../../shared/runtime/output/time-text.ts";
import { reportedPools, respondingHosts, type DoctorFacts } from "./evidence/facts.ts";
import {
  lastingError,
  ok,
  passingError,
  setClockOf,
  trouble,
  warning,
  type FindingLine,
} from "../../../../proxy/status/findings/finding-line.ts";
import { PROGRAM_STARTS } from "../../../../proxy/status/findings/pool-findings.ts";
import { viewLines } from "./view-lines.ts";
import { lateEntries } from "../../takeover/late-entries.ts";

const SUBJECT = "pools";
export const STALLED_MS = 1000;
const LONG_MS = 24 * 3_600_000;

export function poolFindings(facts: DoctorFacts): readonly FindingLine[] {
  return [
    ...stalled(facts),
    ...failingWorkers(facts),
    ...failedPrograms(facts),
    ...programs(facts),
    ...jobs(facts),
    ...leftAlone(facts),
    ...longEntries(facts),
    ...runningTrials(facts),
  ];
}

/** One line for each host, because a hundred pools may share the application. */
function runningTrials(facts: DoctorFacts): readonly FindingLine[] {
  const reported = reportedPools(facts);
  const trying = reported.filter(({ untried }) => untried?.startsWith(STILL_TRIES));
  // After a restore from an older checkpoint a host lacks entries that the primary has run with the same code.
  const isBehind = ({ pool, code }: (typeof trying)[number]): boolean =>
    code !== undefined && reported.some((one) => one.pool === pool && one.serving && one.code === code);
  return [...Map.groupBy(trying, ({ host }) => host)].map(([host, entries]) => {
    const [first, ...others] = entries;
    const what = `pool ${first?.pool}${others.length > 0 ? ` and ${others.length} more` : ""}: ${first?.untried}`;
    return entries.every(isBehind)
      ? warning(SUBJECT, `${host} is behind in ${what}`, "wait until it has that entry from the journal")
      : warning(
          SUBJECT,
          `${host} has a new application for ${what}`,
          "wait until that has ended, and keep a host with the old application running meanwhile",
        );
  });
}

const longEntries = (facts: DoctorFacts): readonly FindingLine[] =>
  reportedPools(facts).flatMap((entry) => {
    const text = lateEntries(facts, entry.host, entry);
    return text === null
      ? []
      : [warning(SUBJECT, text, "raise park.wait before the switchover, or choose a quiet hour for it")];
  });

function failingWorkers(facts: DoctorFacts): readonly FindingLine[] {
  return reportedPools(facts).flatMap(({ host, pool, workerProblem, program }) => {
    // What keeps a pool from being served comes first, and once.
    if (workerProblem === undefined || facts.status.pools.some(({ id, state }) => id === pool && state === "failing"))
      return [];
    const text = `pool ${pool} at ${host}: ${workerProblem}`;
    if (workerProblem.startsWith(NOT_IN_ADVANCE))
      return [
        warning(
          SUBJECT,
          text,
          "remove start: early, or use a Unix socket with $PORT in its name. Until then the program starts at the takeover",
        ),
      ];
    if (workerProblem.startsWith(NOT_INSTALLED))
      return [
        lastingError(
          SUBJECT,
          text,
          `copy the program to the machine of ${host}, where the user of the host can read it`,
        ),
      ];
    if (/ needs the package \S+, which is missing/.test(workerProblem))
      return [
        lastingError(
          SUBJECT,
          text,
          `install the packages of the application on the machine of ${host}, as on the others`,
        ),
      ];
    if (/ needs the file .+, which is missing/.test(workerProblem))
      return [lastingError(SUBJECT, text, `copy all files of the application to the machine of ${host}`)];
    if (workerProblem.startsWith(NOT_LOADED))
      return [warning(SUBJECT, text, "let `run` start Node.js directly, or remove start: loaded")];
    // A worker calls the primary, which rejects a message of another time.
    if (workerProblem.includes("outside the time window")) {
      const follows = [[host, ...facts.config.hosts.map(({ id }) => id)].map((id) => trouble.clock(id))];
      return [passingError(SUBJECT, text, setClockOf("the machine on which it is wrong"), { follows })];
    }
    const mend =
      program === undefined
        ? `correct that file; the worker then starts by itself. The log of ${host} has the whole error`
        : `${program.state === "answers" ? `correct that, and start the program anew with hotspare switchover --pool ${pool}` : PROGRAM_STARTS}. The log of ${host} has its output`;
    return [lastingError(SUBJECT, text, mend)];
  });
}

/** It has failed there before, and other hosts come first until it works again. */
function failedPrograms(facts: DoctorFacts): readonly FindingLine[] {
  return reportedPools(facts).flatMap((entry) => {
    const { host, pool } = entry;
    const failure = failureText(entry, "there");
    // Another finding has the present error.
    if (failure === null || entry.serving || entry.workerProblem !== undefined) return [];
    const mend = `repair it on ${host}, and restart that host, or try it with hotspare switchover --pool ${pool} --to ${host}`;
    return [warning(SUBJECT, `pool ${pool}: ${host} is the last to take it over: ${failure}`, mend)];
  });
}

const FOLLOW_NOTICE = "do what the notice says, if it applies. It ends by itself";

/** What a server in another language does, and whether requests wait for its start. */
function programs(facts: DoctorFacts): readonly FindingLine[] {
  return undeposed(reportedPools(facts)).flatMap(({ host, pool, serving, program, workerProblem }) => {
    if (!serving && program?.notice !== undefined)
      return [warning(SUBJECT, `pool ${pool} at ${host}: ${program.notice}`, FOLLOW_NOTICE)];
    // Another finding says why it does not run.
    if (!serving || program === undefined || (program.state !== "answers" && workerProblem !== undefined)) return [];
    if (longStart({ program }) !== null) return [];
    const waitMs = facts.config.pools.find(({ id }) => id === pool)?.park.waitMs;
    const slow = waitMs === undefined ? null : slowStart(program, waitMs);
    const text = `pool ${pool}: ${programRemarks(program, host).join("; ")}`;
    const advice = `clients wait meanwhile. The log of ${host} has its output`;
    return [
      program.state === "answers" && program.keepsNothing !== true
        ? program.notice === undefined
          ? ok(SUBJECT, text)
          : warning(SUBJECT, text, FOLLOW_NOTICE)
        : warning(SUBJECT, text, program.keepsNothing ? "see docs/servers.md, What runs" : advice),
      ...(slow === null ? [] : [warning(SUBJECT, `pool ${pool}: ${slow.problem}`, slow.solution)]),
    ];
  });
}

/** A primary whose thread hangs goes on reporting its last term, after another host has taken over. */
const undeposed = <Entry extends PoolReport>(entries: readonly Entry[]): readonly Entry[] =>
  entries.filter((own) => !entries.some((one) => one.pool === own.pool && one.serving && epochOf(one) > epochOf(own)));

const epochOf = ({ fence }: PoolReport): number => fence?.epoch ?? 0;

/** The findings of the view name jobs that wait. */
function jobs(facts: DoctorFacts): readonly FindingLine[] {
  // A host that hangs still reports the jobs of its last term.
  const hosts = facts.hosts.filter(({ report }) => (report?.mainTickAgeMs ?? 0) <= STALLED_MS);
  return undeposed(reportedPools({ hosts })).flatMap(({ pool, jobs: report }) => {
    if (report === undefined) return [];
    const { failed, paused } = report;
    const failures = failed === 0 ? [] : [`${sumText(failed)} ${failed === 1 ? "job has" : "jobs have"} failed`];
    const command = jobsCommand(pool);
    const stop = `look at it with ${command} --list <name>, and stop it with --cancel <id> if it hangs`;
    const retry = `${command} shows the last error of each name. Remove the cause, then run them with ${command} --retry <name>, or delete them with --cancel-failed <name>`;
    const resume = `run ${command} --resume <name> when they may begin again`;
    const found = [
      ...slowJobs(report).map((text) => [text, stop] as const),
      ...failures.map((text) => [text, retry] as const),
      // A pause has no end of its own.
      ...paused.map((name) => [`jobs named ${name} are paused`, resume] as const),
    ];
    return found.map(([text, mend]) => warning(SUBJECT, `pool ${pool}: ${text}`, mend));
  });
}

/** A thread waits for each write to its copy of the state. */
function stallCure(host: string, pools: readonly PoolReport[]): string {
  const ofApplication = `find long statements or loops in the application. The log of ${host} names the route and line of a loop that lasts, and says if another program locks the state`;
  return pools.length > 1 && pools.every((entry) => hangProblemOf(entry, STALLED_MS) !== null)
    ? `see in dmesg whether the disk of that machine hangs, because all its pools stand still. If it does not, ${ofApplication}`
    : `${ofApplication}. If it names none, the disk of that machine may hang: see dmesg`;
}

function stalled(facts: DoctorFacts): readonly FindingLine[] {
  return respondingHosts(facts).flatMap(({ host, report }) => {
    const ageMs = report.mainTickAgeMs;
    // If the main thread hangs, its report on the other threads is as old as its last tick.
    const isStarting =
      report.pools.length === 0 ||
      (report.opening ?? []).length > 0 ||
      report.pools.some(({ role }) => role === "offline" || role === "restoring");
    const advice = `${isStarting ? "wait: the host is starting. If this lasts, " : ""}${stallCure(host.id, report.pools)}`;
    if (ageMs <= STALLED_MS) return report.pools.flatMap((entry) => poolStalled(host.id, entry, advice));
    const states = report.pools.map(({ pool }) => trouble.hung(host.id, pool));
    const text = `the main thread of ${host.id} has not ticked for ${Math.round(ageMs)} ms`;
    return [warning(SUBJECT, text, advice, { states, follows: [[trouble.hungDisk(host.id)]] })];
  });
}

function poolStalled(host: string, entry: PoolReport, advice: string): readonly FindingLine[] {
  const hang = hangProblemOf(entry, STALLED_MS);
  if (hang === null) return [];
  const states = [trouble.hung(host, entry.pool)];
  return [
    warning(SUBJECT, `pool ${entry.pool} on ${host}: ${hang}`, advice, { states, follows: [[trouble.hungDisk(host)]] }),
  ];
}

function leftAlone(facts: DoctorFacts): readonly FindingLine[] {
  const { decisions, wallMs, config, status } = facts;
  const maintenance = maintenanceAt(decisions, wallMs);
  const isInTheWay = status.pools.some(({ state }) => state === "waiting");
  const known = new Set([...config.hosts, ...config.proxies].map(({ id }) => id as string));
  const found = decisions.offline
    .filter(({ node, atMs }) => known.has(node) && wallMs - atMs > LONG_MS)
    .map(({ node, atMs, by }) =>
      warning("operations", `${node} is offline since ${formatTime(atMs)}, by ${by}`, "bring it back, or remove it"),
    );
  const isTold = maintenance !== null && (isInTheWay || wallMs - maintenance.atMs > LONG_MS);
  const seen = viewLines(facts, "operations").filter(({ states }) => isTold || !states?.includes(trouble.maintenance));
  return [...seen, ...found];
}
