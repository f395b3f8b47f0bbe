/** What the workers of all contenders have in common. */
import { appendFileSync } from "node:fs";
import { setTimeout as sleep } from "node:timers/promises";

/** Jobs that one worker runs at a time. */
export const AT_ONCE = 16;
/** Jobs that do nothing, that write a row, and that note their start. */
export const KINDS = ["nothing", "row", "timed"] as const;
/** Names the file in which jobs note when they start. */
export const STARTS_VARIABLE = "JOB_STARTS";

export function noteStart(): void {
  appendFileSync(process.env[STARTS_VARIABLE] ?? "", `${performance.timeOrigin + performance.now()}\n`);
}

/** Notes the process of its host, the job and the time, and goes on until it is stopped. */
export async function noteHost(job: string, signal: AbortSignal): Promise<void> {
  const nowMs = performance.timeOrigin + performance.now();
  appendFileSync(process.env[STARTS_VARIABLE] ?? "", `${process.ppid} ${job} ${nowMs}\n`);
  await sleep(3_600_000, null, { signal });
}
