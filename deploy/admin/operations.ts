/** All operations of the page and the admin API. The path of each consists of the words of its command. */
import { drill } from "../cli/drill/drill.ts";
import { maintenanceOff, maintenanceOn } from "../cli/node/maintenance.ts";
import { nodeOffline } from "../cli/node/node-offline.ts";
import { nodeOnline } from "../cli/node/node-online.ts";
import { nodeRemove } from "../cli/node/node-remove.ts";
import { poolAdd } from "../cli/pool/pool-add.ts";
import { poolAttach } from "../cli/pool/pool-attach.ts";
import { poolExport } from "../cli/pool/pool-export.ts";
import { poolForget } from "../cli/pool/pool-forget.ts";
import { poolRebalance } from "../cli/pool/pool-rebalance.ts";
import { poolRemove } from "../cli/pool/pool-remove.ts";
import { failover } from "../cli/takeover/failover.ts";
import { switchover } from "../cli/takeover/switchover.ts";
import { checkpoint } from "../cli/vault/checkpoint.ts";
import { downloadCopy } from "./download-copy.ts";
import { invite } from "./invite-operation.ts";
import { jobOperation } from "./job-operations.ts";
import type { PageOperation } from "./operation.ts";

const OPERATIONS: Readonly<Record<string, PageOperation>> = {
  switchover,
  failover,
  drill: { ...drill, home: () => "drills" },
  checkpoint,
  invite,
  restore: downloadCopy,
  "pool/add": poolAdd,
  "pool/remove": poolRemove,
  "pool/export": poolExport,
  "pool/attach": poolAttach,
  "pool/forget": poolForget,
  "pool/rebalance": poolRebalance,
  "node/offline": nodeOffline,
  "node/online": nodeOnline,
  "node/remove": nodeRemove,
  "jobs/retry": jobOperation("retry"),
  "jobs/retry-job": jobOperation("retry-job"),
  "jobs/cancel": jobOperation("cancel"),
  "jobs/cancel-failed": jobOperation("cancel-failed"),
  "jobs/cancel-waiting": jobOperation("cancel-waiting"),
  "jobs/cancel-running": jobOperation("cancel-running"),
  "jobs/pause": jobOperation("pause"),
  "jobs/resume": jobOperation("resume"),
  "maintenance/on": maintenanceOn,
  "maintenance/off": maintenanceOff,
};

export const operations = (): readonly (readonly [path: string, operation: PageOperation])[] =>
  Object.entries(OPERATIONS);

/** `null`: there is no such operation. */
export const operationAt = (path: string): PageOperation | null =>
  Object.hasOwn(OPERATIONS, path) ? (OPERATIONS[path] ?? null) : null;
