/** Says how a pool is served, from the reports of its hosts: the same by a proxy and by a command that asks the hosts. Pure. */
import type { JobReport } from "../../shared/wire/job-report.ts";
import { brokenProgram } from "../../shared/wire/program-report.ts";
import { enteringText } from "../../shared/wire/work.ts";
import type { WriteProblem } from "./known-vault.ts";

export type ReportedPool = Parameters<typeof enteringText>[0][number] &
  Parameters<typeof brokenProgram>[0] & {
    readonly slot: number;
    readonly lagMs: number;
    readonly entriesMs?: number | undefined;
    readonly jobs?: JobReport | undefined;
  };

interface Service {
  /** The state if nothing is wrong. */
  readonly state: string;
  readonly primary: string | null;
  readonly problem: WriteProblem | null;
}

export function reportedPool(reports: readonly ReportedPool[], { state, primary, problem }: Service) {
  const own = reports.find(({ host }) => host === primary);
  const broken = own === undefined ? null : brokenProgram(own);
  const entering = primary === null ? enteringText(reports) : null;
  const standbys = reports.filter(({ host, role }) => host !== primary && role === "standby");
  return {
    state: entering === null ? (problem?.state ?? (broken === null ? state : "failing")) : "taking-over",
    primary,
    slot: own?.slot ?? null,
    standbys: standbys.map(({ host, slot, lagMs, entriesMs }) => ({
      host,
      slot,
      lagMs,
      ...(entriesMs !== undefined && { entriesMs }),
    })),
    trouble: entering ?? problem?.trouble ?? (broken === null ? null : `${primary}: ${broken}`),
    jobs: own?.jobs ?? null,
    program: own?.program ?? null,
  };
}
