/** Draws clients, proxies, hosts and vault from top to bottom, with a line for each pair that one node sees. */
import type { ProxyStatus } from "../../status/proxy-status.ts";
import { causeText } from "../../status/cause-text.ts";
import { nodeRemarks } from "../../status/node-remarks.ts";
import { perSecond } from "./day-graphs.ts";
import { isActive, isSilent } from "../../status/findings/judged-view.ts";
import { html, type Html } from "./html.ts";
import { markOf, type Mark } from "./marks.ts";

type Host = ProxyStatus["hosts"][number];
type Proxy = ProxyStatus["proxies"][number];
type Line = "ok" | "warn" | "bad" | "unknown";

const WIDTH = 600;
const HEIGHT = 60;

/** @param downFor how long a host has been down; `null`: not known. */
export function picture(status: ProxyStatus, actions: string | null, downFor: (host: string) => string | null): Html {
  const { pools, proxies, hosts } = status;
  const waiting = pools.reduce((sum, { parked }) => sum + parked, 0);
  // Proxies tell each other their load, but not what waits.
  const here = proxies.length > 1 ? " at this proxy" : "";
  const clients = proxies.map((proxy, at) => ({ from: at, to: at, line: lineOfProxy(proxy) }));
  const seen = proxies.flatMap(({ sees }, from) =>
    hosts.map(({ id }, to) => ({ from, to, line: LINES[sees?.[id] ?? ""] ?? "unknown" })),
  );
  const writes = hosts.map((host, at) => ({ from: at, to: at, line: lineOfVault(host) }));
  return html`<div class="pic">
    <div class="bar">
      <b>clients</b>${load(allRequests(status))}<span
        >${waiting === 0 ? "none waits" : html`<b class="hot">${waiting} wait</b>`}${here}</span
      >
    </div>
    ${lines(clients, proxies.length, proxies.length)}
    <div class="row n${proxies.length}">${proxies.map((proxy) => proxyBox(proxy, status))}</div>
    ${lines(seen, proxies.length, hosts.length)}
    <div class="row n${hosts.length}">${hosts.map((host) => hostBox(host, { status, actions, downFor }))}</div>
    ${lines(writes, hosts.length, hosts.length)}
    <div class="bar"><b>vault</b><span>${vaultText(status)}</span></div>
  </div>`;
}

interface Link {
  /** Column above and column below. */
  readonly from: number;
  readonly to: number;
  readonly line: Line;
}

function lines(links: readonly Link[], above: number, below: number): Html {
  const middle = (at: number, count: number): number => Math.round(((at + 0.5) * WIDTH) / count);
  const paths = (["unknown", "ok", "warn", "bad"] as const).map((line) => {
    const own = links.filter((link) => link.line === line);
    const path = own.map(({ from, to }) => `M${middle(from, above)} 0L${middle(to, below)} ${HEIGHT}`).join("");
    return path === "" ? null : html`<path class="${line}" d="${path}" />`;
  });
  const tall = links.some(({ from, to }) => from !== to) ? "tall" : "";
  return html`<svg class="links ${tall}" viewBox="0 0 ${WIDTH} ${HEIGHT}" preserveAspectRatio="none" aria-hidden="true">
    ${paths}
  </svg>`;
}

const LINES: Readonly<Record<string, Line>> = { up: "ok", down: "bad", suspect: "warn" };

const lineOfProxy = ({ health }: Proxy): Line => LINES[health] ?? "unknown";

const lineOfVault = ({ health, vault }: Host): Line => {
  if (health === "down" || health === "unknown" || vault === null) return "unknown";
  if (vault.ok) return "ok";
  return vault.problem === null ? "unknown" : "bad";
};

function vaultText({ hosts }: ProxyStatus): string {
  const times = hosts.flatMap(({ vault, health }) => (vault?.ok && health === "up" ? (vault.latencyMs ?? []) : []));
  if (times.length > 0) return `a write takes ${Math.max(...times).toFixed(1)} ms`;
  return hosts.some(({ health }) => health === "up") ? "no host can write to it" : "no host says how it is";
}

const load = (requests: number | null): Html | null =>
  requests === null ? null : html`<span>${perSecond(requests)} requests/s</span>`;

/** `null`: a proxy that may have clients does not say how many. */
function allRequests({ proxies }: ProxyStatus): number | null {
  const loads = proxies.filter(({ health }) => health !== "down").map(({ requestsPerSecond }) => requestsPerSecond);
  return loads.every((one) => one !== null) ? loads.reduce((sum, one) => sum + one, 0) : null;
}

function proxyBox(proxy: Proxy, { self }: ProxyStatus): Html {
  const { id, health, offline, reason, requestsPerSecond } = proxy;
  const mark: Mark = offline !== null ? "off" : health === "up" ? "ok" : health === "unknown" ? "unknown" : "bad";
  const tone = mark === "bad" ? "bad" : "";
  const text = offline ?? reason ?? (health === "up" ? "" : health);
  return html`<div class="proxy ${tone}">
    ${markOf(mark)}<b>${id}</b>${id === self ? html`<span class="here">this node</span>` : null}${load(requestsPerSecond)}<span
      >${text}</span
    >
  </div>`;
}

interface Around {
  readonly status: ProxyStatus;
  readonly actions: string | null;
  readonly downFor: (host: string) => string | null;
}

function hostBox(host: Host, { status: { pools }, actions, downFor }: Around): Html {
  const { id, health, offline, alarms, hanging, vault, certificates, quarantined } = host;
  const active = pools.filter(isActive);
  const serves = active.filter(({ primary }) => primary === id);
  const next = active.filter((pool) => pool.next === id);
  const follows = active.filter((pool) => pool.standbys.some((standby) => standby.host === id) && pool.next !== id);
  const remarks = nodeRemarks({ alarms, hanging, certificates, vault, quarantined });
  const troubled = remarks.length > 0 || health === "suspect";
  const mark: Mark =
    offline !== null ? "off" : isSilent(host) ? "bad" : health === "unknown" ? "unknown" : troubled ? "warn" : "ok";
  const tone = { off: "out", bad: "bad", warn: "warn" }[mark as string] ?? "";
  const why =
    offline ??
    (health === "up" ? null : health === "unknown" ? "Nothing is known of it yet." : troubleText(host, downFor(id)));
  return html`<article class="host ${tone}">
    <header>
      ${markOf(mark)}<span><b>${id}</b></span
      >${actions === null ? null : actionLink(host, actions)}
    </header>
    ${why === null ? null : html`<p class="why ${tone}">${why}</p>`}
    <dl>${chips("serves", serves, "on")}${chips("next for", next, "next")}${chips("follows", follows, "")}</dl>
  </article>`;
}

function troubleText({ health, reason }: Host, since: string | null): string {
  const span = since === null ? "" : ` for ${since}`;
  return `${health === "down" ? "Down" : "Late"}${span}: ${causeText(reason ?? "")}.`;
}

const actionLink = ({ id, offline }: Host, actions: string): Html =>
  offline === null
    ? html`<a class="soft" href="${actions}node/offline?node=${id}">Take offline…</a>`
    : html`<a class="soft" href="${actions}node/online?node=${id}">Bring online…</a>
        <a class="soft" href="${actions}node/remove?node=${id}">Remove…</a>`;

/** With more pools their names would hide the hosts; the table has them all. */
const MAX_CHIPS = 8;

const chips = (title: string, pools: readonly { readonly id: string }[], kind: string): Html | null =>
  pools.length === 0
    ? null
    : pools.length > MAX_CHIPS
      ? html`<dt>${title}</dt>
          <dd><a class="pool ${kind}" href="#h-pools">${pools.length} pools</a></dd>`
      : html`<dt>${title}</dt>
          <dd>${pools.map(({ id }) => html`<a class="pool ${kind}" href="#pool-${id}"><bdi>${id}</bdi></a>`)}</dd>`;
