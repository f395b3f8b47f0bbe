/** `hotspare doctor`: checks everything that can be wrong with a cluster, and says how to fix it. Changes nothing. */
import type { Command } from "commander";
import type { Config } from "../../../shared/config/settings/config.ts";
import { HotspareError } from "../../../shared/errors.ts";
import { configuredCommand, type CommandContext, type CommandOptions } from "../terminal/command.ts";
import { diagnose } from "./findings/diagnose.ts";
import type { ExplainedFinding } from "./findings/explained-findings.ts";
import { findingsText } from "./findings-text.ts";
import { gatherFacts } from "./gather-facts.ts";
import { Spinner } from "../terminal/spinner.ts";
import { askOnceRead } from "../cluster/copies/ask-once-read.ts";
import { isOfEntry } from "../cluster/copies/config-differences.ts";
import type { DoctorFacts } from "./findings/evidence/facts.ts";
import { refuseOtherCluster } from "../cluster/machine/other-cluster.ts";

export function doctorCommand(command: Command, context: CommandContext): void {
  command.description(
    "Checks configuration, secret, certificates, versions, listeners, clocks, vault and pools from this machine. Exit code 0 without errors, otherwise 69 or 78.",
  );
  configuredCommand(command, context, run, "hotspare doctor --config hotspare.yaml");
}

async function run(config: Config, { json }: CommandOptions, context: CommandContext): Promise<void> {
  refuseOtherCluster(config, context.env);
  const spinner = new Spinner(context, "checking the cluster");
  const facts = await askOnceRead(config.file, context.clock, () => gatherFacts(config, context), {
    isRead: ({ differences }) => differences.size === 0,
    mayLackDecision,
  }).finally(() => spinner.end());
  const findings = diagnose(facts);
  context.print(json ? JSON.stringify({ cluster: config.cluster, findings }) : findingsText(findings, context.colours));
  refuse(findings);
}

/** A node that has not yet applied a decision needs no restart. */
function mayLackDecision({ config, decisions, hosts, status, differences }: DoctorFacts): boolean {
  const hashes = [...hosts.map(({ report }) => report), ...status.proxies].map(
    (node) => node?.configHash ?? config.hash,
  );
  // A node may have applied the decision between its report and the question for its differences.
  const found = [...differences.values()].flat();
  const isOfEntries = found.length === 0 || found.some(isOfEntry);
  return decisions.revision > 0 && isOfEntries && hashes.some((hash) => hash !== config.hash);
}

/**
 * Sets the exit code, by all findings: a consequence may need a change of its own. @throws {HotspareError}
 * HS_MISCONFIGURED if an error needs a change, otherwise HS_UNWELL.
 */
function refuse(findings: readonly ExplainedFinding[]): void {
  const errors = findings.filter(({ level }) => level === "error");
  const first = errors.find(({ stays }) => stays) ?? errors[0];
  if (first === undefined) return;
  const { subject, text } = findings.find((one) => one.text === first.cause) ?? first;
  const causes = new Set(errors.map((one) => one.cause ?? one.text));
  const details = { errors: causes.size, reason: `${subject}: ${text}` };
  throw new HotspareError(first.stays ? "HS_MISCONFIGURED" : "HS_UNWELL", details);
}
