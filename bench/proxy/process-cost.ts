/** Reads the cost of a process and its descendants from the kernel: CPU time in user and system mode, resident memory. */
import { readdirSync, readFileSync } from "node:fs";

export interface ProcessCost {
  readonly cpuMs: number;
  /** Sum over the processes; shared pages count in each. */
  readonly residentBytes: number;
}

export interface ProcessStat {
  readonly parent: number;
  readonly cpuMs: number;
  /** Start time in ticks since the machine started, which distinguishes it from a later process with the same id. */
  readonly startedAt: number;
}

export interface ProcessName {
  readonly pid: number;
  readonly startedAt: number;
}

/** The kernel's unit in `/proc`, the same on every Linux that Node.js supports. */
export const TICK_MS = 10;

export function processCost(pid: number): ProcessCost {
  const costs = processTree(pid).flatMap((each) => costOf(each.pid) ?? []);
  return {
    cpuMs: costs.reduce((sum, { cpuMs }) => sum + cpuMs, 0),
    residentBytes: costs.reduce((sum, { residentBytes }) => sum + residentBytes, 0),
  };
}

/** Returns the process and its descendants, parents first; empty if it has ended. */
export function processTree(pid: number): readonly ProcessName[] {
  const all = allProcesses();
  const childrenOf = Map.groupBy(all, ({ parent }) => parent);
  const tree: ProcessName[] = all.filter((each) => each.pid === pid);
  for (const each of tree) tree.push(...(childrenOf.get(each.pid) ?? []));
  return tree;
}

/** Kills those that still run, but not a later process with the same id. */
export function killProcesses(names: readonly ProcessName[]): void {
  for (const { pid, startedAt } of names) {
    if (statOf(pid)?.startedAt !== startedAt) continue;
    try {
      process.kill(pid, "SIGKILL");
    } catch {
      // The process has just ended.
    }
  }
}

/** @param text of `/proc/<pid>/stat`. The process name in it may contain anything, also blanks and brackets. */
export function readStat(text: string): ProcessStat {
  const fields = text.slice(text.lastIndexOf(")") + 2).split(" ");
  const [parent = 0, user = 0, system = 0, startedAt = 0] = [fields[1], fields[11], fields[12], fields[19]].map(Number);
  return { parent, cpuMs: (user + system) * TICK_MS, startedAt };
}

function allProcesses(): readonly (ProcessStat & ProcessName)[] {
  const pids = readdirSync("/proc").filter((name) => /^\d+$/.test(name));
  return pids.map(Number).flatMap((pid) => {
    const stat = statOf(pid);
    return stat === null ? [] : [{ pid, ...stat }];
  });
}

function costOf(pid: number): ProcessCost | null {
  const stat = statOf(pid);
  const status = readOf(pid, "status");
  if (stat === null || status === null) return null;
  return { cpuMs: stat.cpuMs, residentBytes: Number(/^VmRSS:\s+(\d+) kB$/m.exec(status)?.[1] ?? 0) * 1024 };
}

function statOf(pid: number): ProcessStat | null {
  const text = readOf(pid, "stat");
  return text === null ? null : readStat(text);
}

/** Returns `null` if the process has ended. */
function readOf(pid: number, file: "stat" | "status"): string | null {
  try {
    return readFileSync(`/proc/${pid}/${file}`, "utf8");
  } catch {
    return null;
  }
}
