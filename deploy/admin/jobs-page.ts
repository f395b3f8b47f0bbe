/** The page of a pool's jobs: how long they wait, how many end, what went wrong, and what to do about it. Pure. */
import { isSlow } from "../../host/app/jobs/job-counts.ts";
import { bad, warn, type Finding } from "../../proxy/status/findings/finding.ts";
import { html, type Html } from "../../proxy/admin/page/html.ts";
import { livePage, say } from "../../proxy/admin/page/live-page.ts";
import { localTime } from "../../proxy/admin/page/local-time.ts";
import { markOf, type Mark } from "../../proxy/admin/page/marks.ts";
import { table } from "../../proxy/admin/page/table.ts";
import { spanText, timeText } from "../../shared/runtime/output/time-text.ts";
import type { PoolId } from "../../shared/ids.ts";
import { behindText, jobsCommand, MOST_COUNTED } from "../../shared/wire/job-report.ts";
import { countText, laterText } from "../cli/jobs/count-text.ts";
import { aloneNames, heldBy, runningText, type HeldBy } from "../cli/jobs/job-problems.ts";
import type { FailedJob, NamedJobs, PoolJobs } from "../cli/jobs/pool-jobs.ts";
import { CHECK_FIRST } from "../../proxy/status/busy-workers.ts";

export interface ShownJobs extends PoolJobs {
  /** Some of those that were set aside. Absent: none. */
  readonly failed?: readonly FailedJob[];
}

export interface JobsPageParts {
  readonly cluster: string;
  readonly pool: PoolId;
  /** Why nobody knows the jobs now, if no host could say. */
  readonly found: ShownJobs | string;
  /** Path of the operations; `null`: the person may only look. */
  readonly actions: string | null;
}

export function jobsPage({ cluster, pool, found, actions }: JobsPageParts): string {
  const { tone, headline, detail } = sentenceOn(pool, found);
  const isKnown = typeof found !== "string";
  return livePage({
    tone,
    headline,
    cluster,
    source: isKnown ? html`as <b>${found.primary}</b> counts them` : html`asked`,
    server: "This proxy",
    pages: [],
    content: html`${say(tone, headline, html`<p>${detail}</p>`)}
      ${isKnown ? [places(found), jobTable(found, actions), failedTable(found, actions)] : null}
      <section><a class="btn" href="/">Back to the overview</a></section>`,
  });
}

const MOST_NAMED = 5;

/** Whether there is nothing but a schedule. */
const isIdle = ({ waiting, later, running, donePerMinute, paused }: NamedJobs): boolean =>
  waiting + later + running + donePerMinute === 0 && !paused;

function sentenceOn(pool: PoolId, found: PoolJobs | string): Finding {
  if (typeof found === "string") return bad(`Nobody knows the jobs of ${pool} now.`, found);
  const { jobs, problems = [] } = found;
  if (problems.length > 0) return bad(`The jobs of ${pool} are held up.`, `${problems.join(". ")}.`);
  const unclaimed = jobs.filter((one) => heldBy(one, found) === "unknown");
  if (unclaimed.length > 0)
    return warn(
      "Jobs wait, and no worker runs them.",
      `They are named ${namesOf(unclaimed)}. The application that runs now has no job of that name. Run a version that has it, or delete them in the menu more.`,
    );
  const failed = jobs.reduce((sum, one) => sum + one.failed, 0);
  if (failed > 0)
    return warn(
      `${failed === 1 ? "1 job has" : `${sumText(failed, jobs)} jobs have`} failed.`,
      `They are named ${namesOf(jobs.filter((one) => one.failed > 0))}. Remove the cause, then run them again.`,
    );
  const behind = jobs.filter((one) => heldBy(one, found) === "alone");
  if (behind.length > 0)
    return warn(
      "Jobs wait while another one runs alone.",
      `The ${behindText(namesOf(behind), aloneNames(jobs))}. Cancel that one if the others are urgent.`,
    );
  const busy = jobs.filter((one) => heldBy(one, found) === "busy");
  if (busy.length > 0)
    return warn(
      "Jobs wait for a busy worker.",
      `They are named ${namesOf(busy)}. The workers run ${runningText(jobs)}. ${CHECK_FIRST}. Cancel what runs if it hangs.`,
    );
  const slow = jobs.filter(isSlow);
  if (slow.length > 0)
    return warn(
      "A job takes much longer than others of its name.",
      `Look at ${namesOf(slow)}. If it hangs, cancel it in the menu more. ${jobsCommand(pool)} --list shows its id, to cancel only that one.`,
    );
  return {
    tone: "ok",
    headline: jobs.every(isIdle) ? `No job of ${pool} waits.` : `The jobs of ${pool} run.`,
    detail: [againText(jobs), ...pausedText(jobs.filter((one) => one.paused))].join(" "),
    steps: [],
  };
}

function againText(jobs: readonly NamedJobs[]): string {
  const again = jobs.filter(({ retrying }) => retrying > 0);
  return again.length === 0
    ? "None has failed."
    : `Some named ${namesOf(again)} have failed, and run again by themselves.`;
}

const pausedText = (paused: readonly NamedJobs[]): readonly string[] =>
  paused.length === 0 ? [] : [`Somebody has paused ${namesOf(paused)}.`];

/** If one count ended at its limit, so did the sum. */
const sumText = (sum: number, jobs: readonly NamedJobs[]): string =>
  jobs.some(({ failed }) => failed >= MOST_COUNTED) ? `${sum} or more` : String(sum);

function namesOf(jobs: readonly NamedJobs[]): string {
  const names = jobs.slice(0, MOST_NAMED).map(({ name }) => name);
  return jobs.length > MOST_NAMED ? `${names.join(", ")} and ${jobs.length - MOST_NAMED} more` : names.join(", ");
}

const places = ({ primary, preferred, donePerMinute }: PoolJobs): Html =>
  html`<dl class="facts">
    <dt>Primary</dt>
    <dd>${primary}</dd>
    <dt>Preferred primary</dt>
    <dd>${preferred ?? "any host"}</dd>
    <dt>Ended per minute</dt>
    <dd>${donePerMinute}</dd>
  </dl>`;

function jobTable(found: PoolJobs, actions: string | null): Html | null {
  const { pool, jobs } = found;
  if (jobs.length === 0) return null;
  return html`<section aria-labelledby="h-jobs">
    <div class="head">
      <h2 id="h-jobs">Jobs by name</h2>
      <span class="soft"></span>
      ${actions === null ? null : html`<a class="btn" href="${actions}jobs/cancel?pool=${pool}">Cancel a job…</a>`}
    </div>
    ${table(
      {
        name: "",
        state: "",
        waiting: "num",
        oldest: "num",
        later: "num",
        running: "num",
        "ended/min": "num",
        failed: "num",
        "": "",
      },
      jobs.map((one) => row(one, heldBy(one, found), actions === null ? null : links(one, pool, actions))),
      "pools queues",
    )}
  </section>`;
}

function failedTable({ pool, jobs, failed = [] }: ShownJobs, actions: string | null): Html | null {
  if (failed.length === 0) return null;
  const rows = failed.map(({ id, failures, endedMs, error }) => {
    const query = new URLSearchParams({ pool, id }).toString();
    const link = (word: string, text: string): Html | null =>
      actions === null ? null : html`<a href="${actions}jobs/${word}?${query}">${text}</a>`;
    return html`<tr>
      <th scope="row"><bdi>${id}</bdi></th>
      <td class="remarks">${error === null ? null : errorText(error, `job ${id}`)}</td>
      <td class="num" data-label="attempts">${failures}</td>
      <td class="num">${minuteOf(endedMs)}</td>
      <td class="num">${link("cancel", "Delete…")} ${link("retry-job", "Retry…")}</td>
    </tr>`;
  });
  const hasMore = jobs.reduce((sum, one) => sum + one.failed, 0) > failed.length;
  return html`<section aria-labelledby="h-failed">
    <div class="head">
      <h2 id="h-failed">Failed jobs</h2>
      ${hasMore ? html`<span class="soft">Only the newest. <code>${jobsCommand(pool)} --list</code> shows more.</span>` : null}
    </div>
    ${table({ job: "", error: "", attempts: "num", "failed at": "num", "": "" }, rows, "pools queues")}
  </section>`;
}

const row = (one: NamedJobs, held: HeldBy | null, own: Html | null): Html =>
  html`<tr>
    <th scope="row">${nameText(one.name)}</th>
    <td class="remarks">
      ${stateOf(one, held)} ${timesText(one)}
      ${one.lastError === null ? null : errorText(one.lastError, `name ${one.name}`)}
    </td>
    <td class="num" data-label="waiting">${countText(one.waiting)}</td>
    <td class="num" data-label="oldest">${one.waitMs === null ? "–" : spanText(one.waitMs)}</td>
    <td class="num" data-label="later">${laterText(one)}</td>
    <td class="num" data-label="running">${countText(one.running)}</td>
    <td class="num" data-label="ended/min">${one.donePerMinute}</td>
    <td class="num" data-label="failed">
      ${one.failed === 0 ? "0" : html`<b class="hot">${countText(one.failed)}</b>`}
    </td>
    <td class="num">${own}</td>
  </tr>`;

const HELD: Readonly<Record<HeldBy, readonly [Mark, string]>> = {
  trouble: ["warn", "cannot begin"],
  turn: ["moving", "run one at a time after their process has ended"],
  rate: ["ok", "wait because of their rate"],
  alone: ["moving", "wait while another job runs alone"],
  busy: ["warn", "wait for a busy worker"],
  unknown: ["warn", "no worker runs them"],
};

function stateOf(one: NamedJobs, held: HeldBy | null): Html {
  const [mark, text]: readonly [Mark, string] = one.paused
    ? ["off", "paused"]
    : one.failed > 0
      ? ["warn", "failed"]
      : held !== null
        ? HELD[held]
        : isSlow(one)
          ? ["warn", `one runs for ${spanText(one.runMs ?? 0)}, ${usualText(one.usualMs ?? 0)}`]
          : one.retrying > 0
            ? ["moving", "run again after an error"]
            : ["ok", "well"];
  return html`${markOf(mark)} ${text}`;
}

const MINUTE_MS = 60_000;

function timesText(one: NamedJobs): Html {
  const isLong = (one.runMs ?? 0) > MINUTE_MS && !isSlow(one);
  const { nextRunMs } = one;
  const texts = [
    ...(isLong ? [`one runs for ${spanText(one.runMs ?? 0)}`] : []),
    ...(nextRunMs === null ? [] : [["next run ", minuteOf(nextRunMs)]]),
  ];
  return html`<span class="soft">${texts.map((text, at) => [at === 0 ? "" : ", ", text])}</span>`;
}

const minuteOf = (atMs: number): Html => localTime(atMs, `${timeText(atMs).slice(0, -3)} UTC`);

const MAX_NAME_LETTERS = 60;

/** The whole name appears when somebody points at it. */
const nameText = (name: string): Html =>
  name.length <= MAX_NAME_LETTERS
    ? html`<bdi>${name}</bdi>`
    : html`<bdi title="${name}">${name.slice(0, MAX_NAME_LETTERS)}…</bdi>`;

const SHORT = 100;
const LONGEST = 2000;

/** A long one opens, so that the rows stay readable. `owner` tells the script which of several equal ones is open. */
function errorText(error: string, owner: string): Html {
  if (error.length <= SHORT) return html`<code class="error"><bdi>${error}</bdi></code>`;
  return html`<details class="error">
    <summary data-name="${owner}">
      <code><bdi>${error.slice(0, SHORT)}…</bdi></code>
    </summary>
    <code><bdi>${error.slice(0, LONGEST)}</bdi></code>
  </details>`;
}

function links(one: NamedJobs, pool: PoolId, actions: string): Html {
  const query = new URLSearchParams({ pool, name: one.name }).toString();
  const link = (word: string, text: string): Html => html`<a href="${actions}jobs/${word}?${query}">${text}</a>`;
  const deletions = [
    ...(one.failed === 0 ? [] : [link("cancel-failed", "Delete failed…")]),
    ...(one.running === 0 ? [] : [link("cancel-running", "Cancel running…")]),
    ...(one.waiting + one.later === 0 ? [] : [link("cancel-waiting", "Delete waiting…")]),
  ];
  return html`${one.failed === 0 ? null : link("retry", "Run again…")}
  ${one.paused ? link("resume", "Resume…") : link("pause", "Pause…")}
  ${
    deletions.length === 0
      ? null
      : html`<details class="menu">
          <summary aria-label="More for ${one.name}">more</summary>
          ${deletions}
        </details>`
  }`;
}

/** @param usualMs 0: none has ended yet. */
const usualText = (usualMs: number): string =>
  usualMs === 0 ? "more than half of its time limit" : `others took ${spanText(usualMs)}`;
