/**
 * The overview of a cluster, as one proxy sees it: what needs attention and what to do, a picture of all nodes, and the
 * pools. It shows everything without a script.
 */
import { exportedText, soleHostText } from "../../../shared/formats/revisions/pool-decisions.ts";
import { jobRemarks } from "../../../shared/wire/job-report.ts";
import { programRemarks } from "../../../shared/wire/program-report.ts";
import type { ProxyStatus } from "../../status/proxy-status.ts";
import type { LoggedEvent } from "../../status/event-log.ts";
import { addressTable } from "./address-table.ts";
import { backupTable } from "./backup-table.ts";
import type { Finding } from "../../status/findings/finding.ts";
import { findings } from "../../status/findings/findings.ts";
import { shownState } from "../../status/findings/pool-findings.ts";
import { asSeen } from "../../status/findings/judged-view.ts";
import { isActive, type Around } from "../../status/findings/judged-view.ts";
import { happenings, type Happening, type PastOperation } from "./happenings.ts";
import { html, type Html } from "./html.ts";
import { livePage, say, TONE_MARKS } from "./live-page.ts";
import { localTime, ZONE } from "./local-time.ts";
import { markOf, type Mark } from "./marks.ts";
import { causeText } from "../../status/cause-text.ts";
import { dayGraphs } from "./day-graphs.ts";
import { issuedTexts } from "../../status/issued-certificates.ts";
import { nodeRemarks } from "../../status/node-remarks.ts";
import { spanText } from "../../../shared/runtime/output/time-text.ts";
import { TAKEOVERS } from "./takeover-page.ts";
import { isKnownLag, type Sample } from "../../status/day-history.ts";
import { picture } from "./picture.ts";
import { table } from "./table.ts";

type Pool = ProxyStatus["pools"][number];

export interface PageParts {
  readonly status: ProxyStatus;
  /** What this proxy has seen since it started, oldest first. */
  readonly events: readonly LoggedEvent[];
  /** What people and programs have done here, oldest first. */
  readonly operations: readonly PastOperation[];
  readonly day: readonly Sample[];
  readonly nowMs: number;
  readonly startCommand: Around["startCommand"];
  /** The pages of the other proxies. */
  readonly pages: readonly { readonly id: string; readonly url: string }[];
  /** Path of the operations; `null`: the page offers none. */
  readonly actions: string | null;
}

export function overviewPage({
  status,
  events,
  operations,
  day,
  nowMs,
  pages,
  actions,
  startCommand,
}: PageParts): string {
  const waitingMs = (pool: string): number | null => unservedMs(pool, { events, nowMs });
  const [first, ...others] = findings(status, { waitingMs, startCommand }) as readonly [Finding, ...Finding[]];
  const worst = first.tone === "bad" ? { ...first, headline: asSeen(first.headline, status) } : first;
  const past = happenings(events, operations);
  return livePage({
    tone: worst.tone,
    headline: worst.headline,
    cluster: status.cluster,
    source: html`as <b>${status.self}</b> sees it`,
    server: status.self,
    pages,
    content: html`${sentence(worst, worst.tone === "moving" ? waitingFor({ events, nowMs }) : null, actions, calmText(status))}
      ${
        others.length === 0
          ? null
          : html`<section aria-labelledby="h-more">
              <h2 id="h-more">Also</h2>
              ${others.map((finding) => further(finding, actions))}
            </section>`
      }
      <section aria-labelledby="h-picture">
        <div class="head">
          <h2 id="h-picture">Who serves</h2>
          <span class="soft">Each line is what one proxy sees of one host.</span>
          ${actions === null ? null : clusterLinks(status, actions)}
        </div>
        ${picture(status, actions, (host) => downFor(host, { events, nowMs }))}
      </section>
      ${poolTable({ status, events, nowMs }, actions)} ${inactivePools(status, actions)} ${addressTable(status)}
      ${backupTable(status)} ${dayGraphs(day, nowMs, past)} ${happened(past, status, actions)} ${nodeTable(status)}`,
  });
}

type Past = Pick<PageParts, "events" | "nowMs">;

function downFor(host: string, { events, nowMs }: Past): string | null {
  const last = events.findLast(({ event }) => event.type === "verdict" && event.host === host);
  return last?.event.type === "verdict" && last.event.verdict.type === "down" ? spanText(nowMs - last.atMs) : null;
}

function unservedMs(pool: string, { events, nowMs }: Past): number | null {
  const last = events.findLast(({ event }) => event.type === "pool" && event.pool === pool && event.from === "serving");
  return last === undefined ? null : Math.max(0, nowMs - last.atMs);
}

/** Since the takeover in progress began. */
function waitingFor({ events, nowMs }: Past): string | null {
  const last = events.findLast(({ event }) => event.type === "pool" && event.from === "serving");
  return last === undefined ? null : spanText(Math.max(0, nowMs - last.atMs));
}

/** Failed jobs are no fault of the cluster, but they stay until a person decides. */
function calmText({ pools }: Pick<ProxyStatus, "pools">): string {
  if (pools.some(({ jobs }) => (jobs?.failed ?? 0) > 0))
    return "Some jobs have failed: run them again, or delete them.";
  const entering = pools.find(({ standbys }) => standbys.some(({ entriesMs }) => entriesMs !== undefined));
  if (entering !== undefined)
    return `New schema entries wait for a takeover of ${entering.id}: run hotspare doctor before you switch over.`;
  const noted = pools.find(({ program }) => program?.notice !== undefined);
  return noted === undefined ? "Nothing for you to do." : `Read the remark on ${noted.id} below.`;
}

/** `clock`: how long requests have waited. `ifCalm`: what follows a finding that all is well. */
function sentence(finding: Finding, clock: string | null, actions: string | null, ifCalm: string): Html {
  const { tone, headline, detail, steps } = finding;
  const calm = tone === "ok" ? html`<p><b>${ifCalm}</b></p>` : null;
  const more = html`<p>${detail}</p>
    ${calm} ${clock === null ? null : html`<p class="clock">${clock}</p>`}`;
  return html`${say(tone, headline, more)}
  ${
    steps.length === 0
      ? null
      : html`<div class="do">
          <h2>What to do, the fastest first</h2>
          ${stepList(finding, actions)}
        </div>`
  }`;
}

const further = (finding: Finding, actions: string | null): Html =>
  html`<details class="more">
    <summary>${markOf(TONE_MARKS[finding.tone])} ${finding.headline}</summary>
    <p>${finding.detail}</p>
    ${stepList(finding, actions)}
  </details>`;

const stepList = ({ steps }: Finding, actions: string | null): Html =>
  html`<ol class="todo">
    ${steps.map(
      ({ order, because, command, jobsOf }) =>
        html`<li>
          <p>
            <b>${order}</b> ${because}
            ${jobsOf === undefined || actions === null ? null : html`<a href="${actions}jobs?pool=${jobsOf}">Jobs of ${jobsOf}</a>`}
          </p>
          ${command === null ? null : html`<div class="cmd"><code>${command}</code></div>`}
        </li>`,
    )}
  </ol>`;

const STATES: Readonly<Record<string, Mark>> = {
  serving: "ok",
  "taking-over": "moving",
  starting: "moving",
  waiting: "bad",
  "vault-unavailable": "bad",
  "read-only": "bad",
  failing: "bad",
};

const clusterLinks = ({ maintenance }: ProxyStatus, actions: string): Html =>
  html`<a class="btn" href="${actions}drills">Drills</a> <a class="btn" href="${actions}invite">+ Join a machine…</a> ${
      maintenance === null
        ? html`<a class="btn" href="${actions}maintenance/on">Maintenance…</a>`
        : html`<a class="btn" href="${actions}maintenance/off">End maintenance…</a>`
    }`;

/** `pool-2` comes before `pool-10`. */
const BY_NAME = new Intl.Collator("en", { numeric: true });

type Served = Pick<PageParts, "status" | "events" | "nowMs">;

/** For how long this proxy has seen the present term. The first one that it knows may be older than the proxy. */
function servedFor({ id, primary, epoch }: Pool, { events, nowMs }: Served): string | null {
  const terms = events.flatMap(({ event, atMs }) =>
    event.type === "served" && event.pool === id ? [{ ...event, atMs }] : [],
  );
  const present = terms.find((term) => term.host === primary && term.epoch === epoch);
  if (present === undefined) return null;
  return `${present === terms[0] ? "at least " : ""}${spanText(Math.max(0, nowMs - present.atMs))}`;
}

/** A proxy begins its remark with the cause as one word. */
function troubleText(trouble: string): string {
  const [cause = "", ...rest] = trouble.split(": ");
  return causeText(cause) === cause ? trouble : `${causeText(cause, "the primary")} (${rest.join(": ")})`;
}

/** Whether no host serves two pools more than another one that could. */
function isEven(pools: readonly Pool[], { hosts }: ProxyStatus): boolean {
  const able = hosts.filter(({ health, offline }) => health === "up" && offline === null);
  const loads = able.map(({ id }) => pools.filter(({ primary }) => primary === id).length);
  return Math.max(...loads, 0) - Math.min(...loads, Number.POSITIVE_INFINITY) < 2;
}

/** The script shows so many pools, and all that need a look. */
const UNFOLDED = 12;
const WELL = 2;

/** Unserved pools come first, then those with a remark or without a successor. */
function rankOf({ state, trouble, next, alone, jobs, program, primary }: Pool): number {
  if (state !== "serving") return 0;
  const hasRemarks = trouble !== null || [...programRemarks(program, primary), ...jobRemarks(jobs)].length > 0;
  return hasRemarks || (next === null && alone === null) ? 1 : WELL;
}

function poolTable(served: Served, actions: string | null): Html {
  const { pools } = served.status;
  const active = pools.filter(isActive).toSorted((a, b) => rankOf(a) - rankOf(b) || BY_NAME.compare(a.id, b.id));
  const isMany = active.length > UNFOLDED;
  const rows = active.map((pool, at) => {
    const { id, primary, next, preferred, standbys, parked, epoch, trouble, alone, jobs, program } = pool;
    const state = shownState(pool);
    const since = servedFor(pool, served);
    const lags = standbys.map(({ lagMs }) => lagMs).filter(isKnownLag);
    const remarks = [
      ...(trouble === null ? [] : [troubleText(trouble)]),
      ...(alone === null ? [] : [soleHostText(alone)]),
      ...programRemarks(program, primary, trouble),
      ...jobRemarks(jobs).map((text) =>
        actions === null ? text : html`<a href="${actions}jobs?pool=${id}">${text}</a>`,
      ),
    ];
    const isFolded = at >= UNFOLDED && rankOf(pool) === WELL;
    return html`<tr id="pool-${id}" class="${isFolded ? "folded" : ""}" data-find="${id} ${primary}">
      <th scope="row"><bdi>${id}</bdi></th>
      <td>${markOf(STATES[state] ?? "unknown")} ${state}</td>
      <td class="name">
        <b>${primary ?? "–"}</b>
        ${since === null ? null : html`<span class="soft few">for ${since}</span>`}
        ${preferred === null || preferred === primary ? null : html`<span class="soft">(prefers ${preferred})</span>`}
      </td>
      <td class="few name">${next ?? "nobody"}</td>
      <td class="num few">${lags.length === 0 ? "–" : spanText(Math.max(...lags))}</td>
      <td class="num waits">${parked === 0 ? "0" : html`<b class="hot">${parked}</b>`}</td>
      <td class="num few">${epoch}</td>
      <td class="few remarks">${remarks.map((remark, at) => [at === 0 ? "" : "; ", remark])}</td>
      <td class="num">${actions === null ? null : poolActions(pool, actions)}</td>
    </tr>`;
  });
  return html`<section aria-labelledby="h-pools">
    <div class="head">
      <h2 id="h-pools">Pools</h2>
      <span class="soft">${isMany ? `${active.length}, first those that need a look.` : null}</span>
      ${isMany ? html`<input id="find" type="search" aria-label="Find a pool" placeholder="Find a pool, or its primary" hidden />` : null}
      ${
        actions === null
          ? null
          : html`${isEven(active, served.status) ? null : html`<a class="btn" href="${actions}pool/rebalance">Spread evenly…</a>`}
              <a class="btn" href="${actions}pool/add">+ Add a pool…</a>`
      }
    </div>
    ${table({ pool: "", state: "", primary: "", next: "few", lag: "num few", "waiting here": "num", epoch: "num few", remarks: "few", "": "" }, rows, "pools")}
    ${isMany ? html`<p class="fold"><button id="fold" hidden></button><span id="found" role="status"></span></p>` : null}
  </section>`;
}

/** A forced takeover is offered only while no host serves the pool. */
function poolActions({ id, state, next, alone, jobs }: Pool, actions: string): Html | null {
  const leave = html`<a href="${actions}pool/export?pool=${id}">Export…</a>`;
  if (state === "waiting") return html`<a href="${actions}failover?pool=${id}">Force a takeover…</a> ${leave}`;
  if (state !== "serving" && state !== "read-only" && state !== "failing") return null;
  const move = next === null ? null : html`<a href="${actions}switchover?pool=${id}">Switch over…</a>`;
  const failover =
    alone === null
      ? html`<a href="${actions}pool/remove?pool=${id}">Take out of failover…</a>`
      : html`<a href="${actions}pool/add?pool=${id}">Let it fail over again…</a>`;
  return html`${move}
    <details class="menu">
      <summary aria-label="More for ${id}">more</summary>
      ${failover} ${jobs === null ? null : html`<a href="${actions}jobs?pool=${id}">Jobs</a>`}
      <a href="${actions}checkpoint?pool=${id}">Take a checkpoint…</a>
      <a href="${actions}restore?pool=${id}">Download a copy…</a>
      ${leave}
    </details>`;
}

function inactivePools({ pools }: ProxyStatus, actions: string | null): Html | null {
  const inactive = pools.flatMap(({ id, exported }) => (exported === null ? [] : [{ id, exported }]));
  if (inactive.length === 0) return null;
  return html`<section aria-labelledby="h-inactive">
    <div class="head">
      <h2 id="h-inactive">Inactive pools</h2>
      <span class="soft">No host serves them. Their data is in the vault.</span>
    </div>
    <ul class="log">
      ${inactive.map(
        ({ id, exported }) =>
          html`<li>
            <b><bdi>${id}</bdi></b> <span>${exportedText(exported)}</span>
            ${
              actions === null
                ? null
                : html`<a href="${actions}pool/attach?pool=${id}">Attach…</a>
                    <a href="${actions}pool/forget?pool=${id}">Forget…</a>`
            }
          </li>`,
      )}
    </ul>
  </section>`;
}

/** So many are shown at once. */
const NEWEST = 12;

function happened(all: readonly Happening[], status: ProxyStatus, actions: string | null): Html | null {
  if (all.length === 0) return null;
  const list = (some: readonly Happening[]): Html =>
    html`<ol class="log">
      ${some.map(
        ({ id, atMs, mark, text, takeover }) =>
          html`<li id="${id}">
            ${localTime(atMs)} ${markOf(mark)}
            ${takeover === null ? html`<span>${text}</span>` : html`<a href="${TAKEOVERS}${takeover}">${text}</a>`}
          </li>`,
      )}
    </ol>`;
  return html`<section aria-labelledby="h-events">
    <div class="head">
      <h2 id="h-events">What has happened</h2>
      <span class="soft">As ${status.self} saw it since it started. ${ZONE}</span>
    </div>
    ${list(all.slice(0, NEWEST))}
    ${
      all.length <= NEWEST
        ? null
        : html`<details>
            <summary>${all.length - NEWEST} earlier</summary>
            ${list(all.slice(NEWEST))}
          </details>`
    }
    <p class="soft">
      Everything, from all sources, also from before:
      ${actions === null ? html`<code>hotspare events</code>` : html`<a href="${actions}events">search all events</a>`}
    </p>
  </section>`;
}

function nodeTable({ hosts, proxies }: ProxyStatus): Html {
  const rows = [...proxies, ...hosts].map((node) => {
    const { id, version, clockOffsetMs, clockErrorMs, pendingRestart, offline } = node;
    const issued = "issued" in node ? issuedTexts(node.issued) : [];
    const clock = clockOffsetMs === null ? "–" : `${clockOffsetMs.toFixed(0)} ± ${(clockErrorMs ?? 0).toFixed(0)} ms`;
    return html`<tr>
      <th scope="row">${id}</th>
      <td>${version ?? "–"}</td>
      <td class="num">${clock}</td>
      <td>${[...nodeRemarks({ offline, pendingRestart }), ...issued].join("; ")}</td>
    </tr>`;
  });
  return html`<section aria-labelledby="h-nodes">
    <details>
      <summary><h2 id="h-nodes">Versions and clocks</h2></summary>
      ${table({ node: "", version: "", "clock, ahead of this one": "num", remarks: "" }, rows)}
    </details>
  </section>`;
}
