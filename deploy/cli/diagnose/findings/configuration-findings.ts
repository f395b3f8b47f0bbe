/** Checks whether all nodes have the same configuration, and finds settings that are valid but risky. Pure. */
import { LACKS_HOTSPARE } from "../../init/chosen-app.ts";
import type { Config } from "../../../../shared/config/settings/config.ts";
import { formatDuration } from "../../../../shared/config/settings/duration.ts";
import { startObstacles } from "../../../../shared/live-config/start-obstacles.ts";
import { isLoopback, isWildcard } from "../../../../shared/net/address.ts";
import { vaultWaitOf } from "../../../../shared/wire/eligibility.ts";
import { lacksNewKeys } from "../../../../shared/wire/release-name.ts";
import { hasOtherPools } from "../../cluster/cluster-status.ts";
import { silentHostsFirst } from "../../cluster/copies/restart-advice.ts";
import { respondingHosts, type DoctorFacts } from "./evidence/facts.ts";
import {
  ok,
  trouble,
  warning,
  lastingError,
  type FindingLine,
} from "../../../../proxy/status/findings/finding-line.ts";
import { oddCopy, writesOf } from "./evidence/odd-copy.ts";
import { ONLY_ONE_HAS_TLS, refusingBy } from "./evidence/trust.ts";
import { isStartedBeforeCopy } from "./evidence/vault-move.ts";
import { doctorView, viewLines } from "./view-lines.ts";
import type { JudgedView } from "../../../../proxy/status/findings/judged-view.ts";

const SUBJECT = "configuration";
const NOT_YET = "first repair what hotspare config check names, or the node may not start again. Only then: ";
const AT_ONCE =
  "if tls.data was turned on or off, reload all proxies, and then restart all hosts at once; see docs/tls.md. Otherwise ";

export function configurationFindings(facts: DoctorFacts): readonly FindingLine[] {
  const { config } = facts;
  const view = doctorView(facts);
  // Such nodes cannot be asked for their configuration, so that no copy can be called the odd one.
  const switching = switchOfTls(facts, view);
  const obstacles = startObstacles(config).map(({ message }) =>
    lastingError(SUBJECT, `a node could not start: ${message}`, "correct the file on each machine, before any restart"),
  );
  const mayStart = obstacles.length === 0 && facts.tls.every((one) => one.trouble === null) && apps(facts).length === 0;
  const caution = mayStart ? "" : NOT_YET;
  const isOfData = [...view.hosts, ...view.proxies].some(({ pendingRestart = [] }) =>
    pendingRestart.some((key) => key.startsWith("tls.data")),
  );
  const silent = facts.hosts.flatMap(({ host, refusal }) => (refusal?.cause === "silent" ? [host.id] : []));
  const before = caution || silentHostsFirst(silent, facts.decisions);
  const careful = (line: FindingLine): FindingLine =>
    line.mend?.startsWith("restart ") ? { ...line, mend: `${before}${isOfData ? AT_ONCE : ""}${line.mend}` } : line;
  // While the vault is moved the copies differ on purpose, and nodes restart in an order of their own.
  const mayRestart = switching === null && !facts.isVaultMoving && !isStartedBeforeCopy(facts);
  return [
    ...obstacles,
    ...(switching === null ? [] : [{ ...switching, mend: `${caution}${switching.mend}` }]),
    ...(mayRestart ? copies(facts).map(careful) : []).filter(({ level }) => level !== "ok" || obstacles.length === 0),
    ...unwrittenLists(facts),
    ...undeletedNodes(facts),
    ...forgottenPools(facts),
    ...viewLines(facts, SUBJECT),
    ...(mayRestart ? restarts(view).map(careful) : []),
    ...machines(config),
    ...candidates(config),
    ...proxies(config),
    ...parking(config),
    ...told(facts),
    ...apps(facts),
    ...hooks(facts),
  ];
}

const apps = ({ missingApps = [] }: DoctorFacts): readonly FindingLine[] =>
  missingApps.map((text) =>
    warning(
      SUBJECT,
      text,
      text.includes(LACKS_HOTSPARE)
        ? "on each machine copy the application into the folder in which Hotspare is installed (/opt/hotspare in docs/install.md), write its new path into `app`, and restart the host"
        : "copy the application here, let the user of the host read it, and start the host if it does not run",
    ),
  );

const hooks = ({ missingHooks = [] }: DoctorFacts): readonly FindingLine[] =>
  missingHooks.map((hook) =>
    "keyProblem" in hook
      ? warning(
          SUBJECT,
          `${hook.name} would fail on this machine: it ${hook.keyProblem}`,
          "correct that file, which only the user of the hosts may read; see docs/hooks.md. No host needs a restart",
        )
      : warning(
          SUBJECT,
          `${hook.name} would fail on this machine: ${hook.program} is missing, or not executable`,
          "install the program here and make it executable, or correct the command of the hook",
        ),
  );

/** The shipped units give nodes no right to write their file. */
const unwrittenLists = ({ config, unwritten }: DoctorFacts): readonly FindingLine[] =>
  Object.entries(unwritten ?? {}).flatMap(([list, entries]) =>
    entries.length === 0
      ? []
      : warning(
          SUBJECT,
          `${config.file} lacks ${list} that a command has added, so their settings would be lost with the vault${list === "pools" ? "" : ", and they cannot start with a copy of this file"}`,
          `add to ${list} in the file of each machine, each entry on a line of its own after "- ": ${entries.map((entry) => JSON.stringify(entry)).join(", ")}`,
        ),
  );

const undeletedNodes = ({ config, undeleted = [] }: DoctorFacts): readonly FindingLine[] =>
  undeleted.length === 0
    ? []
    : [
        warning(
          SUBJECT,
          `${config.file} still has ${undeleted.join(", ")}, which a command has removed. A new node of that name would get the old addresses`,
          `delete ${undeleted.join(", ")} from the file of each machine`,
        ),
      ];

const forgottenPools = ({ config, forgotten = [] }: DoctorFacts): readonly FindingLine[] =>
  forgotten.map((pool) =>
    warning(
      SUBJECT,
      `${config.file} has pool ${pool}, but no host serves that entry, because hotspare pool forget has taken this id out`,
      `to serve it with its former data, run hotspare pool add ${pool}. Otherwise delete it from the file of each machine, or give it another id there for a new pool`,
    ),
  );

function copies(facts: DoctorFacts): readonly FindingLine[] {
  const { config, status, vault } = facts;
  // A host that waits for its vault does not know what commands have added. Only another vault in its file says something.
  const hosts = respondingHosts(facts).filter(
    ({ host, report }) =>
      vaultWaitOf(report) === null || facts.differences.get(host.id)?.some(({ key }) => key.includes("vault")),
  );
  const known = [
    ...hosts.map(({ host: { id }, report: { configHash, pendingRestart } }) => ({ id, configHash, pendingRestart })),
    ...status.proxies,
  ].flatMap(({ id: node, configHash: hash, pendingRestart = [] }) =>
    hash === null ? [] : [{ node, hash, pendingRestart, differences: facts.differences.get(node) ?? null }],
  );
  const others = known.filter(({ hash }) => hash !== config.hash).map(({ node }) => node);
  if (others.length > 0 && hosts.length === 0 && hasOtherPools(config, status))
    return [ok(SUBJECT, `${config.file} is valid. No host says what commands have added, so it is not compared`)];
  if (others.length === 0)
    return [
      ok(SUBJECT, `${config.file} is valid${known.length > 0 ? `, and so is that of ${known.length} nodes` : ""}`),
    ];
  const writes = writesOf(hosts.map(({ report }) => report));
  for (const lost of vault.seen ? vault.unconfigured : []) writes.set(lost.pool, lost.writes ?? lost.records);
  // An import counts as a write, also before a host reports its pool.
  for (const { pool, isImported } of vault.seen ? vault.pools : [])
    if (isImported) writes.set(pool, Math.max(1, writes.get(pool) ?? 0));
  const odd = oddCopy({ ...config, unwritten: facts.unwritten }, known, writes);
  const text = `${others.join(", ")} run with another configuration than ${config.file}`;
  const links = { states: [trouble.configuration] };
  if (odd === null)
    return [
      lastingError(
        SUBJECT,
        text,
        `restart ${others.join(", ")}${others.length > 1 ? ", one after the other" : ""}`,
        links,
      ),
    ];
  return [lastingError(SUBJECT, `${text}; ${odd.reason}`, odd.mend, links)];
}

function told({ config: { notify, heartbeat, copyOf, file }, status }: DoctorFacts): readonly FindingLine[] {
  if (notify.length > 0 || heartbeat !== null || copyOf !== null) return [];
  const text = "nobody would be told if something needed a person";
  const hasOld = [...status.hosts, ...status.proxies].some(({ version }) => lacksNewKeys(version));
  const before = hasOld ? "wait until no node has 0.1.0, which does not start with this key. Only then " : "";
  return [warning(SUBJECT, text, `${before}add notify to ${file}; see docs/notifications.md`)];
}

/** Commands use `tls.control` of the file at once, and nodes only from their next start on. */
function switchOfTls(facts: DoctorFacts, { proxies }: JudgedView): FindingLine | null {
  const { config, status } = facts;
  const told = [...status.hosts, ...proxies].filter(({ pendingRestart = [] }) =>
    pendingRestart.some((key) => key === "tls" || key.startsWith("tls.control")),
  );
  // If `tls.admin` has changed, too, no node can tell this command what it waits for.
  const others = refusingBy(facts, "certificate").filter(({ reason }) => ONLY_ONE_HAS_TLS.test(reason));
  const isAlone = others.length > 1 && [...facts.hosts, ...facts.proxies].every(({ refusal }) => refusal !== null);
  const names = (told.length > 0 || !isAlone ? told : others).map(({ id }) => id);
  if (names.length === 0) return null;
  const text =
    told.length > 0
      ? `tls.control was changed in the file, and these still run without that change: ${names.join(", ")}`
      : `tls.control is ${config.tls.control === null ? "off" : "on"} in this file, and not in the nodes that run: ${names.join(", ")}`;
  const rest =
    config.vault.members.length === 0
      ? "and then restart all hosts at once"
      : "stop all hosts, restart all members of the vault, and start the hosts";
  const mend = `if that is meant, give the file of each machine the same change, reload all proxies, ${rest}; see docs/tls.md. A node that restarts alone is shut out. Otherwise correct this file`;
  return lastingError(SUBJECT, text, mend, { states: [trouble.configuration, trouble.tlsSwitch] });
}

/** A change that waits for a restart needs no person at once, so only the doctor names it. */
const restarts = ({ hosts, proxies }: JudgedView): readonly FindingLine[] =>
  [...hosts, ...proxies].flatMap(({ id, pendingRestart: keys = [] }) =>
    keys.length === 0
      ? []
      : [
          warning(
            SUBJECT,
            `${id} needs a restart for ${keys.join(", ")}`,
            `restart ${id}, once hotspare simulate --kill ${id} shows that each pool that serves now would be served`,
          ),
        ],
  );

/** All loopback names mean the same machine. */
const machineOf = (name: string): string => (isLoopback(name) ? "loopback" : name);

function machines({ hosts, proxies }: Config): readonly FindingLine[] {
  const ofHosts = new Set(hosts.filter(({ candidate }) => candidate).map(({ control }) => machineOf(control.host)));
  const reached = proxies.map(({ gossip, advertise }) => (isWildcard(advertise) ? gossip : advertise));
  const ofProxies = new Set(reached.map(({ host }) => machineOf(host)));
  const mend = "use a separate machine for each, if that matters to you";
  return [
    ...(hosts.length > 1 && ofHosts.size === 1
      ? [warning(SUBJECT, "all candidates are on one machine: if it dies, no host can take over", mend)]
      : []),
    ...(proxies.length > 1 && ofProxies.size === 1
      ? [warning(SUBJECT, "all proxies are on one machine: if it dies, clients cannot connect", mend)]
      : []),
  ];
}

function candidates({ hosts }: Config): readonly FindingLine[] {
  const able = hosts.filter(({ candidate }) => candidate).map(({ id }) => id);
  if (able.length > 1) return [];
  const mend = "add a host, or take candidate: false from one";
  return [warning(SUBJECT, `only ${able.join()} may serve: no other host can take over`, mend)];
}

function proxies({ proxies: all }: Config): readonly FindingLine[] {
  if (all.length > 1) return [];
  const text =
    all.length === 0 ? "there is no proxy" : "there is one proxy: clients have no other entry, and it decides alone";
  return [warning(SUBJECT, text, "run three on three machines; see docs/install.md")];
}

function parking({ pools, takeover }: Config): readonly FindingLine[] {
  const short = pools.filter(({ park }) => park.waitMs < takeover.timeoutMs);
  return short.map(({ id, park }) => {
    const [wait, timeout] = [formatDuration(park.waitMs), formatDuration(takeover.timeoutMs)];
    const text = `pool ${id}: requests wait ${wait} (park.wait), but a takeover may take ${timeout} (takeover.timeout)`;
    return warning(SUBJECT, text, "set park.wait to more than takeover.timeout");
  });
}
