/** Formats the output of `hotspare upgrade check` for people. */
import { nodeJsProblemOf } from "../../../shared/wire/release-name.ts";
import { createColors } from "picocolors";
import { rangeOf } from "../../../shared/formats/journal/record-versions.ts";
import type { MemberState } from "../../../shared/vault/members/member-states.ts";
import type { PoolReport } from "../../../shared/wire/reports.ts";
import { cureOfCode, differingCode, isLastCode, SAME_CODE_CURE } from "../../../proxy/status/differing-code.ts";
import { safeText } from "../terminal/safe-text.ts";
import { plainTable } from "../terminal/plain-table.ts";
import { FORMATS } from "./format-table.ts";
import type { NodeVersions } from "./node-versions.ts";
import { isTooOldFor, type OwnVersions, type UpgradePlan, type UpgradeStep } from "./upgrade-plan.ts";

export interface UpgradeShown {
  readonly own: OwnVersions;
  readonly nodes: readonly NodeVersions[];
  readonly members: readonly MemberState[];
  readonly plan: UpgradePlan;
  readonly inMaintenance?: boolean;
  /** Units run the nodes. Started by hand as root, one would leave folders that its unit cannot use. */
  readonly hasUnits?: boolean;
}

export function upgradeText(shown: UpgradeShown, { colours }: { readonly colours: boolean }): string {
  const { bold, yellow } = createColors(colours);
  const { own, plan } = shown;
  const obstacles = plan.inTheWay.map((text) => yellow(`- ${safeText(text)}`));
  return [
    bold(`upgrade to hotspare ${own.program} (Node.js ${own.node})`),
    nodeTable(shown),
    poolTable(shown),
    formatTable(),
    ...lastCodeLines(shown).map(yellow),
    ...(plan.steps.length === 0 && obstacles.length > 0 ? [] : [stepLines(plan.steps, shown)]),
    ...(obstacles.length === 0 ? [] : [["obstacles:", ...obstacles].join("\n")]),
  ].join("\n\n");
}

function nodeTable({ nodes, own, members, plan }: UpgradeShown): string {
  const rows = nodes.map((node) => [
    node.id,
    roleText(node, plan),
    node.release,
    node.node,
    node.protocol && rangeOf(node.protocol),
    node.records && rangeOf(node.records),
    node.configHash === null ? null : node.configHash === own.configHash ? "same" : "another",
    safeText(remarkOn(node, own)),
  ]);
  const ofMembers = members.map(({ id, program = null, problem }) => [
    id,
    "member of the vault",
    program && safeText(program),
    null,
    null,
    null,
    null,
    safeText(problem ?? ""),
  ]);
  const titles = ["node", "role", "program", "Node.js", "protocol", "records", "configuration", "remarks"];
  return plainTable(titles, [...rows, ...ofMembers]);
}

/** More names would hide the other columns. */
const MAX_NAMES = 3;

function roleText({ id, kind, pools }: NodeVersions, { starting }: UpgradePlan): string {
  if (kind === "proxy") return "proxy";
  if (starting.includes(id)) return "starting";
  if (pools.length <= MAX_NAMES) return pools.map(({ pool, role }) => `${role} of ${pool}`).join(", ");
  return [...Map.groupBy(pools, ({ role }) => role)].map(([role, all]) => `${role} of ${all.length}`).join(", ");
}

function remarkOn({ problem, node, kind, pools, program }: NodeVersions, own: OwnVersions): string {
  if (problem !== null) return problem;
  if (pools.some(isTooOldFor)) return "its program is too old to read a pool";
  const misfit = nodeJsProblemOf(program, node);
  if (misfit !== null) return misfit;
  const unfit = pools.find(isUnfit);
  if (unfit !== undefined) return `pool ${unfit.pool}: ${unfit.schemaProblem}`;
  const trying = pools.find(({ untried }) => untried !== undefined);
  if (trying !== undefined) return `pool ${trying.pool}: ${trying.untried}`;
  return kind === "host" && node !== null && node !== own.node ? "another Node.js than here" : "";
}

const isUnfit = ({ schemaProblem }: PoolReport): boolean => schemaProblem !== undefined;

function poolTable({ plan, own }: UpgradeShown): string {
  const rows = plan.pools.map(({ pool, primary, format }) => [
    pool,
    primary,
    format?.toString() ?? null,
    rangeOf(own.records),
  ]);
  return plainTable(["pool", "primary", "written in", "this program reads"], rows);
}

const formatTable = (): string =>
  plainTable(
    ["format", "this program reads", "raised"],
    FORMATS.map(({ name, reads, raised }) => [name, rangeOf(reads), raised]),
  );

const codeOf = ({ nodes }: UpgradeShown): readonly string[] =>
  differingCode(nodes.flatMap(({ id, pools }) => pools.map((pool) => ({ ...pool, host: id }))));

/** Each step restarts a host, so this warning comes before them. */
const lastCodeLines = (shown: UpgradeShown): readonly string[] =>
  codeOf(shown)
    .filter(isLastCode)
    .map((text) => `${safeText(text)}. To do: ${cureOfCode(text)}`);

function stepLines(steps: readonly UpgradeStep[], shown: UpgradeShown): string {
  const isUntried = shown.nodes.some(({ pools }) => pools.some(({ untried }) => untried !== undefined));
  if (steps.length === 0 && isUntried)
    return "Hotspare itself is upgraded. New schema entries of the application are not tried yet: keep a host with the old one running";
  const unfit = shown.nodes.filter(({ pools }) => pools.some(isUnfit)).map(({ id }) => id);
  if (steps.length === 0 && unfit.length > 0)
    return `Hotspare itself is upgraded, but ${unfit.join(", ")} cannot take over: hotspare doctor says what to do`;
  const differing = codeOf(shown);
  if (steps.length === 0 && differing.length > 0)
    return `Hotspare itself is upgraded, but ${safeText(differing.join(", and "))}. To do: ${SAME_CODE_CURE}`;
  if (steps.length === 0 && shown.plan.starting.length > 0)
    return `Hotspare itself is upgraded. Restart no other host before ${shown.plan.starting.join(", ")} has opened all pools`;
  if (steps.length === 0) return "there is nothing left to do";
  const lines = steps.map((step, index) => `${index + 1}. ${stepText(step, shown)}`);
  const hasUpdates = steps.some((step) => step.type === "update");
  const hasHosts = steps.some((step) => step.type === "update" && step.kind === "host");
  return [
    "one after the other, each when the previous one is healthy again:",
    ...lines,
    ...(hasUpdates ? nodeJsAdvice(shown) : []),
    ...(hasHosts ? [SHARED_FILES] : []),
    ...(hasUpdates && shown.hasUnits === true ? [NEW_UNITS] : []),
  ].join("\n");
}

/** The new program does not start on an older line of Node.js, and by then the old one has been stopped. */
function nodeJsAdvice({ nodes, own }: UpgradeShown): readonly string[] {
  const isOlder = (node: string | null): boolean => node !== null && Number.parseInt(node) < Number.parseInt(own.node);
  const ids = nodes.filter(({ node }) => isOlder(node)).map(({ id }) => id);
  return ids.length === 0
    ? []
    : [
        `install Node.js ${own.node} on each machine just before its first step: ${ids.join(", ")} still run on an older one`,
      ];
}

/** A host loads the files of its threads only when it needs them. */
const SHARED_FILES = "stop a host before you replace its files, also if you replace them for a proxy";
const NEW_UNITS =
  "on each machine also copy the units from deploy/systemd/ of the new program to /etc/systemd/system/, and run systemctl daemon-reload";

function stepText(step: UpgradeStep, { nodes, inMaintenance = false, hasUnits = false }: UpgradeShown): string {
  const command = (verb: string, kind: string, id: string): string =>
    hasUnits ? `systemctl ${verb} hotspare-${kind}@${id}` : `hotspare ${kind} --id ${id}`;
  switch (step.type) {
    case "update": {
      // Version 0.1.0 cannot hand its clients to a new process.
      if (step.kind === "proxy" && nodes.some(({ id, program }) => id === step.node && program !== "0.1.0"))
        return `${step.node}: replace its program, then run systemctl reload hotspare-proxy@${step.node}, or send it SIGUSR2. In a container, restart it`;
      const start = `then start the new program: ${command("start", step.kind, step.node)}`;
      const stop = hasUnits ? command("stop", step.kind, step.node) : "SIGTERM";
      if (inMaintenance && step.serves.length > 0)
        return `${step.node}: during the maintenance it hands nothing over as it stops, so first run hotspare switchover --pool for ${step.serves.join(", ")}. Stop it with ${stop}, ${start}`;
      const handsOver = step.serves.length === 0 ? "" : ` (hands over ${step.serves.join(", ")} as it stops)`;
      const drain = step.kind === "proxy" ? "lead its clients to the other proxies, " : "";
      return `${step.node}: ${drain}stop it with ${stop}${handsOver}, ${start}`;
    }
    case "member":
      return `${step.node}: restart its member of the vault with the new program: ${command("restart", "member", step.node)}`;
    case "helper":
      return `${step.node}: restart the address helper on its machine: systemctl restart hotspare-addresses@${step.node}`;
    case "finish":
      return `hotspare upgrade finish --pool ${step.pool}: written in version ${step.to} instead of ${step.from}, which older programs cannot read`;
  }
}
