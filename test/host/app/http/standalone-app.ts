/** An application on a standalone pool in its own folder. */
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import type { FastifyInstance } from "fastify";
import { AppListener } from "../../../../host/app/http/app-listener.ts";
import { keepJobs } from "../../../../host/app/jobs/job-keeper.ts";
import { AppServer } from "../../../../host/app/app-server.ts";
import { standardAppSettings, type AppSettings } from "../../../../host/app/app-settings.ts";
import type { LoadedApp } from "../../../../host/app/app.ts";
import { openFiles } from "../../../../host/app/files/open-files.ts";
import { StandalonePool } from "../../../../host/commit/standalone-pool.ts";
import { openStore } from "../../../../host/store/sqlite-store.ts";
import { parsePoolId } from "../../../../shared/ids.ts";
import type { Clock } from "../../../../shared/clock.ts";
import { systemRandom } from "../../../../shared/random.ts";
import { systemSockets } from "../../../../shared/net/sockets.ts";
import { systemClock } from "../../../../shared/system-clock.ts";
import { MemoryVault } from "../../../shared/vault/memory/memory-vault.ts";
import { FaultyVault } from "../../../faulty-vault.ts";
import { silent } from "./fake-pool-access.ts";
import { formatAddress } from "../../../../shared/net/address.ts";

export interface StandaloneApp {
  readonly fastify: FastifyInstance;
  readonly pool: StandalonePool;
  /** Reasons passed to `pool.checkpoint`. */
  readonly checkpoints: readonly string[];
  /** Vault with the contents of files. */
  readonly vault: FaultyVault;
  /** Also serves the application on its own port, and returns its URL. */
  listen(): Promise<string>;
  close(): Promise<void>;
}

export interface StandaloneAppOptions {
  readonly clock?: Clock;
  readonly settings?: () => AppSettings;
}

export async function startStandaloneApp(
  app: LoadedApp,
  { clock = systemClock, settings = standardAppSettings }: StandaloneAppOptions = {},
): Promise<StandaloneApp> {
  const folder = mkdtempSync(join(tmpdir(), "hotspare-app-"));
  const id = parsePoolId("main");
  const store = openStore({ file: join(folder, "state.db"), pool: id, durability: "full" });
  const fatal = (error: Error): never => {
    throw error;
  };
  const pool = StandalonePool.start({ id, store, schema: app.schema, clock, random: systemRandom, fatal });
  const checkpoints: string[] = [];
  const access = Object.assign(pool, { checkpoint: (reason: string) => void checkpoints.push(reason) });
  const vault = new FaultyVault(new MemoryVault({ random: systemRandom }));
  const files = openFiles({
    access: pool,
    schema: app.schema,
    vault: () => vault,
    listing: vault,
    folder: join(folder, "spool"),
    graceMs: () => 1000,
    onSyncFailure: fatal,
    clock: systemClock,
    random: systemRandom,
    log: silent,
  });
  const server = await AppServer.create({ access, files, app, clock, settings, log: silent });
  pool.announce();
  const stopJobs = keepJobs(app.schema, { access: pool, isShared: false, deposed: () => null, clock });
  const { fastify } = server;
  const listener = new AppListener({ servers: [server], clock: systemClock, sockets: systemSockets, log: silent });
  const close = async (): Promise<void> => {
    await listener.close(0);
    stopJobs();
    files?.stop();
    pool.close();
    rmSync(folder, { recursive: true });
  };
  const listen = async (): Promise<string> =>
    `http://${formatAddress(await listener.listen({ host: "127.0.0.1", port: 0 }))}`;
  return { fastify, pool, vault, checkpoints, listen, close };
}
