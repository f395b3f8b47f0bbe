/** Checks whether the right node answers at each configured address. Pure. */
import { STILL_WORKS } from "../../../../proxy/status/pool-trouble.ts";
import { LATE } from "../../../../shared/wire/transport/send-failure.ts";
import { exclusionReason } from "../../../../shared/formats/revisions/decisions.ts";
import type { DoctorFacts, HostFacts, MachineFacts, ProxyFacts, Refusal } from "./evidence/facts.ts";
import { INSTALLED } from "../../terminal/command.ts";
import { refusingBy } from "./evidence/trust.ts";
import {
  passingError,
  ok,
  orOk,
  lastingError,
  trouble,
  underOne,
  type FindingLine,
  type Links,
} from "../../../../proxy/status/findings/finding-line.ts";
import { formatAddress, isLoopback, type Address } from "../../../../shared/net/address.ts";
import { isWork } from "../../../../shared/wire/work.ts";

const SUBJECT = "listeners";

export function listenerFindings(facts: DoctorFacts): readonly FindingLine[] {
  const elsewhere = new Set(ELSEWHERE.flatMap((cause) => refusingBy(facts, cause)).map(({ id }) => id));
  const hosts = facts.hosts.map((one) => ({
    id: one.host.id,
    machine: one.host.control.host,
    isSilent: one.refusal?.cause === "silent",
    isLate: isLate(one.host.id, one, facts),
    found: hostFindings(one, facts),
  }));
  const proxies = facts.proxies.map((one) => ({
    id: one.proxy.id,
    machine: one.proxy.gossip.host,
    isSilent: one.refusal?.cause === "silent",
    isLate: isLate(one.proxy.id, one, facts),
    found: proxyFindings(one, facts),
  }));
  const machines = Map.groupBy([...hosts, ...proxies], ({ machine }) => machine);
  return [
    ...cutOff(facts),
    ...[...machines].flatMap(([machine, nodes]) => ofMachine(machine, nodes, { facts, elsewhere })),
  ];
}

/** Whether the node has a process that does not answer. The system accepts connections for it, until its queue is full. */
function isLate(
  id: string,
  { refusal, unreached }: Pick<HostFacts, "refusal" | "unreached">,
  { own, machine }: DoctorFacts,
): boolean {
  if (refusal?.cause !== "silent" || !LATE.test(refusal.reason)) return false;
  const isHeld = own.has(id) && machine.processes.some(({ node, state }) => node === id && isStopped(state));
  return unreached === null || isHeld;
}

const isStopped = (state: string | null): boolean => state === "T" || state === "t";

/** A machine that refuses a connection is there. */
const THERE = /ECONNREFUSED|ECONNRESET/;
/** This machine has not even tried. */
const NO_NETWORK = /ENETUNREACH|ENETDOWN|EADDRNOTAVAIL/;

/**
 * If no other machine answers, all of them are off or this one is cut off. Both look the same from here, unless this machine has
 * no route at all, so the cure names both. With only one other machine, the finding about that machine does so.
 */
function cutOff({ hosts, proxies, own, decisions, status }: DoctorFacts): readonly FindingLine[] {
  const others = [
    ...hosts.map(({ host, ...found }) => ({ id: host.id, machine: host.control.host, ...found })),
    ...proxies.map(({ proxy, ...found }) => ({ id: proxy.id, machine: proxy.gossip.host, ...found })),
  ].filter(({ id }) => !own.has(id) && exclusionReason(decisions, id) === null);
  // Clients may use another network, in which everything is well.
  const isGone = ({ refusal, unreached }: (typeof others)[number]): boolean =>
    refusal?.cause === "silent" &&
    !THERE.test(`${refusal.reason} ${unreached}`) &&
    (unreached !== null || !LATE.test(refusal.reason));
  const isHeard = [...status.hosts, ...status.proxies].some(
    ({ id, health }) => health === "up" && others.some((other) => other.id === id),
  );
  if (own.size === 0 || isHeard || !others.every(isGone)) return [];
  const machines = [...new Set(others.map(({ machine }) => machine))];
  const reason = others[0]?.refusal?.reason ?? "";
  const hasNoRoute = NO_NETWORK.test(reason);
  if (machines.length < 2 && !hasNoRoute) return [];
  const text = `nothing outside this machine answers (${machines.join(", ")}): ${reason}`;
  const first = hasNoRoute ? "" : "start those machines if they are off. If they run, ";
  const mend = `${first}repair the network of this machine: its link, its address, its routes and its firewall. The nodes then go on by themselves`;
  return [passingError("network", text, mend, { states: [trouble.network] })];
}

interface CheckedNode {
  readonly id: string;
  readonly isSilent: boolean;
  readonly isLate: boolean;
  readonly found: readonly FindingLine[];
}

interface Known {
  readonly facts: DoctorFacts;
  /** Nodes that checks of their own name. */
  readonly elsewhere: ReadonlySet<string>;
}

/** A machine that is gone takes all its nodes with it, and is one finding. */
function ofMachine(machine: string, nodes: readonly CheckedNode[], known: Known): readonly FindingLine[] {
  const findings = ofNodes(nodes, known);
  if (!nodes.every(({ isSilent }) => isSilent) || isLoopback(machine)) return findings;
  if (findings.some(({ level }) => level !== "error")) return besideOffline(nodes, findings, known);
  if (nodes.some((node) => node.isLate && known.facts.own.has(node.id))) return findings;
  const names = nodes.map(({ id }) => id).join(" and ");
  const { hosts, proxies, pools } = known.facts.status;
  // Other machines report their health, or a standby sees their work in the vault.
  const reached = [
    ...[...hosts, ...proxies].flatMap(({ id, health }) => (health === "up" ? [id] : [])),
    ...proxies.flatMap(({ stillReached = [] }) => stillReached),
  ];
  const isUp = nodes.some(({ id }) => reached.includes(id));
  if (isUp || nodes.some(({ id }) => pools.some((pool) => pool.trouble === `${id} ${STILL_WORKS}`))) {
    const cut = `this machine does not reach the machine ${machine}, ${isUp ? "and others do" : "which works"}: ${names}`;
    const mend = `repair the network between this machine and ${machine}; ${names} need nothing`;
    return underOne(passingError(SUBJECT, cut, mend), findings);
  }
  // All nodes must accept connections: a proxy may do so in the clients' network while the nodes' network is down.
  if (nodes.every((node) => node.isLate)) return findings;
  if (findings.some(({ text }) => THERE.test(text))) {
    const ended = `the machine ${machine} refuses connections, so it runs, but not its nodes: ${names}`;
    const isHere = nodes.some(({ id }) => known.facts.own.has(id));
    const look = isHere ? "that is this machine: mend what else the doctor names here" : "run hotspare doctor there";
    const mend = `${look}, or look at their logs: they say what they wait for, or why they ended. Start them if nobody has`;
    return underOne(passingError(SUBJECT, ended, mend), findings);
  }
  const text = `nothing answers on the machine ${machine}: ${names}`;
  return underOne(
    passingError(SUBJECT, text, `start that machine or repair its network, then start ${names}`),
    findings,
  );
}

/** An operator who switches a machine off may have taken only its host offline. */
function besideOffline(
  nodes: readonly CheckedNode[],
  findings: readonly FindingLine[],
  { facts }: Known,
): readonly FindingLine[] {
  const offline = nodes.find(({ id }) => exclusionReason(facts.decisions, id) !== null);
  const other = nodes.find(({ id }) => exclusionReason(facts.decisions, id) === null);
  if (offline === undefined || other === undefined) return findings;
  const more = `If its machine is off on purpose, as ${offline.id} is offline, run hotspare node offline ${other.id}`;
  return findings.map((one) => (one.level === "error" ? { ...one, mend: `${one.mend}. ${more}` } : one));
}

function ofNodes(nodes: readonly CheckedNode[], { facts, elsewhere }: Known): readonly FindingLine[] {
  return nodes.flatMap(({ id, found }) => {
    if (elsewhere.has(id)) return [];
    const excluded = exclusionReason(facts.decisions, id);
    // The operator who took it offline may also have stopped it, or its machine.
    if (excluded !== null && found.length > 0)
      return [ok(SUBJECT, `${id} does not answer, which is expected: ${excluded}`)];
    return orOk(found, SUBJECT, `${id} answers`);
  });
}

/** Checks of their own name these, with the machine that needs a change. */
const ELSEWHERE = ["certificate", "clock", "secret"] as const;

function refusalFinding(
  id: string,
  refusal: Refusal,
  { at, key, unreached }: { readonly at: string; readonly key: string; readonly unreached: string | null },
  facts: DoctorFacts,
): FindingLine {
  const { cause, reason } = refusal;
  const { machine, own, config, status } = facts;
  const unit = `hotspare-${key === "control" ? "host" : "proxy"}@${id}`;
  const log =
    config.file === INSTALLED
      ? `. If it ends again, this says why on its machine: sudo journalctl -u ${unit} -n 20`
      : "";
  const links = { states: [trouble.node(id)] };
  switch (cause) {
    case "silent":
      if (isLate(id, { refusal, unreached }, facts)) {
        const isUp = status.hosts.some((host) => host.id === id && host.health === "up");
        return late(
          id,
          { at, unit, isUp, isEntering: runsEntry(id, status), health: config.health },
          own.has(id) ? machine : null,
        );
      }
      return passingError(
        SUBJECT,
        `${id} does not answer at ${at}: ${reason}`,
        `start ${id} and check its log, or ${FIREWALL}. If this address is new in the file, restart ${id}${log}`,
        // Without the vault or its data folder a host ends at its start.
        {
          states: [trouble.node(id)],
          follows: [
            [
              ...(own.has(id) ? [] : [trouble.network]),
              ...(key === "control" ? [trouble.disk(id), trouble.vault] : []),
              trouble.unstarted(id),
            ],
          ],
        },
      );
    case "version":
      return passingError(SUBJECT, `${id}: ${reason}`, "upgrade the older one; see docs/upgrade.md", links);
    case "name":
      return lastingError(
        SUBJECT,
        `${id}: the node at ${at} has another name of the cluster: ${reason}`,
        RENAMED,
        links,
      );
    case "stranger": {
      const mend = `stop the process that listens at ${at}, and start ${id}; or give ${id} another ${key} address`;
      return lastingError(SUBJECT, `${id}: at its ${key} address ${at} ${reason}`, mend, links);
    }
    default:
      return passingError(SUBJECT, `${id} answers with an error: ${reason}`, `look at the log of ${id}`, links);
  }
}

const RENAMED =
  "if you have changed `cluster` in the file, write the old name again, and restart nothing: nodes with different names reject one another. Otherwise another cluster uses this address";

/** Of each processor so many threads may want a turn before a node may answer too late. */
const BUSY = 2;

interface LateNode {
  readonly at: string;
  readonly unit: string;
  /** Whether it is a host that proxies still hear. */
  readonly isUp: boolean;
  readonly isEntering: boolean;
  readonly health: DoctorFacts["config"]["health"];
}

/** A restart would throw that work away. Proxies replace the host by themselves if it makes no progress. */
const runsEntry = (host: string, { pools }: DoctorFacts["status"]): boolean =>
  pools.some(({ trouble: text = null }) => isWork(text) && text.startsWith(`${host} `));

const awaitEntry = (id: string): string =>
  `leave ${id} running, and run hotspare doctor again in a minute. If it makes no progress, proxies replace it, unless a maintenance is on`;

const fewerMoves = ({ intervalMs, timeoutMs }: LateNode["health"]): string =>
  intervalMs >= 1000 && timeoutMs >= 3000
    ? "the machine needs more cores for this work"
    : "write health: { interval: 1s, timeout: 3s } into the configuration of the proxies";

/**
 * Only the node's own machine can tell why its process does not answer.
 *
 * @param machine `null`: the node runs on another one.
 */
function late(id: string, { at, unit, isUp, isEntering, health }: LateNode, machine: MachineFacts | null): FindingLine {
  const found = (what: string, mend: string, ...more: readonly string[]): FindingLine =>
    passingError(SUBJECT, `${id} accepts connections at ${at} and does not answer: ${what}`, mend, {
      states: [trouble.node(id), ...more],
    });
  const { pid = null, state = null, waitsForDisk } = machine?.processes.find(({ node }) => node === id) ?? {};
  const again = `If it still does not answer, restart ${id}`;
  if (isStopped(state)) return found(`its process ${pid} is stopped`, `continue it with kill -CONT ${pid}. ${again}`);
  if (waitsForDisk)
    return found(
      `its process ${pid} waits for a disk or share that hangs, or is very slow`,
      `look at dmesg, and repair that disk or share. A restart does not help before that. Afterwards start ${id} if it has ended`,
      trouble.hungDisk(id),
    );
  // Each process that waits for a disk counts for the load.
  if (state !== "D" && machine !== null && machine.load > BUSY * machine.cores) {
    const load = `${Math.round(machine.load)} on ${machine.cores} ${machine.cores === 1 ? "core" : "cores"}`;
    // A process that this user cannot inspect could be stopped, whatever the load is.
    const ofNode =
      state === null
        ? `Run hotspare doctor as root, which sees whether the process of ${id} is stopped`
        : `${id} needs nothing`;
    return found(
      `this machine is overloaded, with a load of ${load}`,
      `find out what keeps the machine busy (top), and stop or move it. Waiting for a disk that hangs raises the load, too: see dmesg. ${ofNode}. If it is Hotspare itself, and pools keep moving, ${fewerMoves(health)}`,
    );
  }
  if (isEntering) return found("it runs a schema entry, so it is probably busy", awaitEntry(id));
  if (isUp)
    return found(
      "proxies still hear it, so it is probably busy",
      `leave ${id} running, and run hotspare doctor again in a minute. On its machine the doctor also tells whether that is overloaded`,
    );
  if (state !== null)
    return found(
      `its process ${pid} runs, and hangs`,
      `look at the log of ${id}, and at the disks and shares that it uses. ${again}`,
    );
  return found(
    "its process is stopped, hangs or is on an overloaded machine",
    `run hotspare doctor as root on its machine, which tells them apart. If it answers there, the network may drop large packets (MTU). Continue a stopped process with systemctl kill --signal=SIGCONT ${unit}, or kill -CONT with its process id. ${again}`,
  );
}

function hostFindings({ host, report, refusal, unreached }: HostFacts, facts: DoctorFacts): readonly FindingLine[] {
  const { id, control, advertise } = host;
  if (refusal !== null)
    return [refusalFinding(id, refusal, { at: formatAddress(control), key: "control", unreached }, facts)];
  if (report?.isStopping === true) return [stopping(id)];
  // Its main thread accepts no connection, so the system's queue fills up.
  if (unreached !== null && report !== null && report.mainTickAgeMs >= facts.config.health.hangMs)
    return [runsEntry(id, facts.status) ? entering(id) : hung(id, report)];
  // A host listens there as soon as it has its vault.
  return unreached === null || stillListensElsewhere({ ...report, id })
    ? []
    : [blocked(id, advertise, unreached, { follows: [[trouble.vault, trouble.unwritable(id)]] })];
}

/** The node has not opened the address of the file yet. The check of the configuration asks for its restart. */
const stillListensElsewhere = (node: { readonly id: string; readonly pendingRestart?: readonly string[] }): boolean =>
  node.pendingRestart?.some((key) => key.endsWith(`[${node.id}].listen`)) === true;

const entering = (id: string): FindingLine =>
  passingError(SUBJECT, `${id} accepts no connection, because a schema entry keeps it busy`, awaitEntry(id), {
    states: [trouble.node(id)],
  });

const hung = (id: string, { mainTickAgeMs }: NonNullable<HostFacts["report"]>): FindingLine =>
  passingError(
    SUBJECT,
    `${id} accepts no connection, because its main thread has hung for ${Math.round(mainTickAgeMs / 1000)} s`,
    `kill ${id} with SIGKILL and start it again, unless a supervisor does. Its log names the route and line of an endless loop in the application`,
    { states: [trouble.node(id)], follows: [[trouble.hungDisk(id)]] },
  );

const stopping = (id: string): FindingLine =>
  passingError(
    SUBJECT,
    `${id} is stopping, and finishes its last requests`,
    `wait until it has ended, at most for takeover.finish. Then start ${id}, unless a supervisor does`,
    { states: [trouble.node(id)] },
  );

function blockedCure(id: string, { host }: Address, unreached: string): string {
  if (isLoopback(host))
    return `other machines cannot reach a loopback address: if ${id} runs on another one, put the address of that machine into listen. Otherwise ${FIREWALL}`;
  if (unreached === "refused") return FIREWALL;
  return `check with ip address that the machine of ${id} still has ${host}, and ${FIREWALL}`;
}

const blocked = (id: string, advertise: Address, unreached: string, links: Links = {}): FindingLine =>
  passingError(
    SUBJECT,
    `${id}: ${formatAddress(advertise)} (listen) accepts no connection: ${unreached}`,
    blockedCure(id, advertise, unreached),
    links,
  );

const FIREWALL = "check whether something blocks the port between the machines";

function proxyFindings({ proxy, refusal, unreached }: ProxyFacts, facts: DoctorFacts): readonly FindingLine[] {
  const { own, status } = facts;
  const { id, gossip, advertise } = proxy;
  const refused =
    refusal === null
      ? []
      : [refusalFinding(id, refusal, { at: formatAddress(gossip), key: "gossip", unreached }, facts)];
  // Its admin listener is as silent.
  if (refusal?.cause === "silent" && (unreached !== null || LATE.test(refusal.reason))) return refused;
  const seen = status.proxies.find((one) => one.id === id);
  const admin = own.has(id) ? (seen?.reason ?? null) : null;
  // A firewall may refuse connections, too, but not those to the admin address from its own machine.
  if (refusal?.cause === "silent" && THERE.test(refusal.reason) && THERE.test(admin ?? ""))
    return [...refused, strangerAt(id, advertise)];
  const isClosed = refusal === null && unreached === "refused";
  const isOpen = unreached === null || (refusal === null && stillListensElsewhere({ ...seen, id }));
  return [
    ...refused,
    ...(isOpen ? [] : [isClosed ? closed(id, advertise) : blocked(id, advertise, unreached)]),
    ...(admin === null
      ? []
      : [passingError(SUBJECT, `${id} does not answer as it should at its admin address: ${admin}`, STRANGER)]),
  ];
}

/** A proxy that stops closes the port of its clients first, and still talks to other nodes. */
function closed(id: string, advertise: Address): FindingLine {
  const line = blocked(id, advertise, "refused");
  const stops = `if somebody stops ${id}, it finishes its last requests: wait until it has ended, at most for takeover.finish`;
  return { ...line, mend: `${stops}. If not: ${line.mend}` };
}

/** The proxy does not run, and yet somebody accepts connections where its clients come. */
const strangerAt = (id: string, advertise: Address): FindingLine =>
  passingError(
    SUBJECT,
    `${id}: another program seems to listen at ${formatAddress(advertise)} (listen)`,
    `find it on that machine with ss -ltnp "sport = ${advertise.port}", and stop it, unless it is a load balancer for ${id}`,
  );

const STRANGER =
  "if `admin` or tls.admin was changed in the file, restart the proxy once hotspare config check finds nothing. Otherwise check which process listens there, and the certificate of tls.admin";
