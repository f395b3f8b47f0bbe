/** A single host in its own process, which reports its resource use on request. */
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { setFlagsFromString } from "node:v8";
import { runInNewContext } from "node:vm";
import { serve } from "../host/api/serve.ts";
import { silent } from "../test/host/app/http/fake-pool-access.ts";

export interface Used {
  /** Present memory use. */
  readonly memoryBytes: number;
  /** Highest resident memory of the process so far. */
  readonly mostResidentBytes: number;
  readonly cpuMs: number;
}

setFlagsFromString("--expose-gc");
const collect = runInNewContext("gc") as () => void;

const data = mkdtempSync(join(tmpdir(), "hotspare-bench-"));
const service = await serve("spaces", { standalone: true, data, listen: "127.0.0.1:0", log: silent, graceMs: 1000 });

process.on("message", () => {
  collect();
  const { heapUsed, external } = process.memoryUsage();
  const { user, system } = process.cpuUsage();
  process.send?.({
    memoryBytes: heapUsed + external,
    mostResidentBytes: process.resourceUsage().maxRSS * 1024,
    cpuMs: (user + system) / 1000,
  } satisfies Used);
});
process.once("disconnect", () => {
  void service.close().then(() => {
    rmSync(data, { recursive: true });
    process.exit();
  });
});
process.send?.(service.address);
