/** Says how a pool is served, from the reports of its hosts: the same by a proxy and by a command that asks the hosts. Pure. */
import { brokenProgram } from "../../shared/wire/program-report.ts";
import { enteringText } from "../../shared/wire/work.ts";
import type { WriteProblem } from "./known-vault.ts";
import { OF_PRIMARY } from "./reported-fields.ts";

export type ReportedPool = Parameters<typeof enteringText>[0][number] &
  Parameters<typeof brokenProgram>[0] &
  NonNullable<Parameters<typeof OF_PRIMARY.from>[0]> & {
    readonly slot: number;
    readonly lagMs: number;
    readonly entriesMs?: number | undefined;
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
    ...OF_PRIMARY.from(own),
  };
}
