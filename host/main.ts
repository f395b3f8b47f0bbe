/**
 * The process behind `hotspare host`: logs, notifies the service manager, and stops in order on SIGTERM and SIGINT. A
 * second signal ends it at once.
 */
import type { Config } from "../shared/config/settings/config.ts";
import type { NodeId } from "../shared/ids.ts";
import { guardPrints } from "../shared/runtime/output/guard-prints.ts";
import { killSelf } from "../shared/runtime/kill-self.ts";
import { processLog } from "../shared/runtime/process-log.ts";
import { onReloadSignal } from "../shared/runtime/reload-signal.ts";
import { nextStopSignal } from "../shared/runtime/stop-signal.ts";
import { SystemdNotifier } from "../shared/runtime/systemd-notify.ts";
import { growV8YoungGeneration } from "../shared/runtime/v8-heap.ts";
import { systemClock } from "../shared/system-clock.ts";
import { brokenProgram } from "../shared/wire/program-report.ts";
import type { PoolReport } from "../shared/wire/reports.ts";
import { startHostProcess } from "./host-process.ts";

/**
 * Runs until a signal arrives; the process then exits with 0. @throws {HotspareError} what `startHostProcess` throws
 */
export async function runHost(config: Config, id: NodeId): Promise<void> {
  const log = await processLog(id);
  guardPrints(log);
  const status = (): string => host.reports().map(roleText).join(", ");
  const manager = new SystemdNotifier({ env: process.env, pid: process.pid, clock: systemClock, log, status });
  const onWait = (reason: string): void => void manager.notReady(`waits for its vault: ${reason}`);
  const starting = startHostProcess({ config, id, log, onWait, onFileWait: manager.onFileWait });
  const { host, stop, reload } = await starting.catch(async (error: unknown) => {
    // A line about the vault that is still on its way must not replace the reason of the failed start.
    await manager.silence();
    throw error;
  });
  growV8YoungGeneration();
  const stopSignal = nextStopSignal();
  host.announce();
  manager.ready();
  onReloadSignal(reload);
  const signal = await stopSignal;
  log.info({ signal }, "the host stops");
  void nextStopSignal().then(killSelf);
  await Promise.all([manager.stopping(), stop()]);
  log.info({}, "the host has stopped");
  process.exit(0);
}

function roleText(report: PoolReport): string {
  const takesNoWrites = report.serving && (report.writesRefused ?? brokenProgram(report)) !== null;
  return `${report.pool}: ${report.role}${takesNoWrites ? " (writes fail)" : ""}`;
}
