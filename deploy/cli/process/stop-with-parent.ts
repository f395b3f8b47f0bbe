/**
 * Stops a node that `hotspare up` started when `up` ends, even if `up` was killed. Only `up` holds the other end of the
 * node's standard input, and the kernel closes it in any case. A paused node notices it when it continues.
 */
import type { Env } from "../../../shared/config/env-substitution.ts";
import { killSelf } from "../../../shared/runtime/kill-self.ts";

/** The process that holds the pipe sets it to `1`. Without it a node ignores standard input. */
export const PARENT_PIPE = "HOTSPARE_PARENT_PIPE";

/** With `1` a host begins only when a line arrives on that pipe. */
export const WAITS_FOR_PARENT = "HOTSPARE_WAITS_FOR_PARENT";

/** Such a host ends with this code if it has loaded packages that were replaced while it waited. No error has it. */
export const OUTDATED_EXIT = 79;

/** More than a host or a proxy needs to stop in order. */
const STOP_WAIT_MS = 20_000;

/** Sends this process SIGTERM when standard input closes, and later SIGKILL if it still runs. */
export function stopWithParent(env: Env): void {
  if (env[PARENT_PIPE] !== "1") return;
  let stopping = false;
  const stop = (): void => {
    if (stopping) return;
    stopping = true;
    process.kill(process.pid, "SIGTERM");
    setTimeout(killSelf, STOP_WAIT_MS).unref();
  };
  process.stdin.once("end", stop).once("error", stop).once("close", stop).resume();
}
