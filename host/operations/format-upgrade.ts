/**
 * Raises the record format of a pool to the newest that this host knows, after every configured host has confirmed that
 * it can read it. An unreachable host prevents that, because it may return with its old version and could not apply
 * later records. If one returns nevertheless, it refuses to start, so safety does not depend on the answers.
 */
import type { Clock } from "../../shared/clock.ts";
import type { HostConfig } from "../../shared/config/settings/config.ts";
import { HotspareError } from "../../shared/errors.ts";
import type { NodeId, PoolId } from "../../shared/ids.ts";
import type { Head } from "../../shared/formats/journal/head.ts";
import { FIRST_FORMATS, RECORD_FORMATS, rangeOf } from "../../shared/formats/journal/record-versions.ts";
import type { Log } from "../../shared/log.ts";
import type { Answer, Request } from "../../shared/wire/messages.ts";
import { releaseOf } from "../../shared/wire/release-name.ts";
import type { HostReport } from "../../shared/wire/reports.ts";
import { probePrimary, type HeartbeatSender } from "../voting/primary-probe.ts";

/** The parts of a pool that the upgrade needs. */
export interface UpgradedPool {
  readonly id: PoolId;
  readonly servedHead: Head | null;
  raiseFormat(version: number): Promise<Head>;
}

export interface FormatUpgradeOptions {
  readonly self: NodeId;
  readonly hosts: () => readonly Pick<HostConfig, "id" | "control">[];
  readonly client: HeartbeatSender;
  readonly clock: Clock;
  readonly log: Log;
}

/** Time limit for each of at most two attempts per host. */
const TIMEOUT_MS = 2000;

export class FormatUpgrade {
  readonly #options: FormatUpgradeOptions;
  readonly #abort = new AbortController();

  constructor(options: FormatUpgradeOptions) {
    this.#options = options;
  }

  stop(): void {
    this.#abort.abort(new Error("the host stops"));
  }

  /** @throws {HotspareError} HS_NOT_PRIMARY; HS_UPGRADE_WAITS with the hosts that cannot read the format */
  async finish(pool: UpgradedPool, { dryRun }: Request<"finish-upgrade">): Promise<Answer<"finish-upgrade">> {
    const to = RECORD_FORMATS.max;
    const from = versionOf(pool);
    if (from >= to) return { from, to: from, raised: false, slot: 0 };
    const problems = await this.#problems(to);
    if (problems.length > 0) throw new HotspareError("HS_UPGRADE_WAITS", { reason: problems.join("; ") });
    if (dryRun) return { from, to, raised: false, slot: 0 };
    const { slot } = await pool.raiseFormat(to);
    this.#options.log.info({ from, to, slot }, "the record format of the pool was raised");
    return { from, to, raised: true, slot };
  }

  async #problems(to: number): Promise<readonly string[]> {
    const { self, hosts } = this.#options;
    const others = hosts().filter(({ id }) => id !== self);
    const found = await Promise.all(others.map((host) => this.#problemOf(host, to)));
    return found.filter((problem) => problem !== null);
  }

  async #problemOf(host: Pick<HostConfig, "id" | "control">, to: number): Promise<string | null> {
    const { client, clock } = this.#options;
    const asked = await probePrimary(host, { client, clock, timeoutMs: TIMEOUT_MS, signal: this.#abort.signal });
    if (asked.type !== "report")
      return `${host.id} cannot be asked (${asked.reason}): ${adviceForMissingNode(host.id)}`;
    return unreadableReason(asked.report, to);
  }
}

/** Returns why the host cannot read records of that version; `null`: it can. */
export function unreadableReason(report: Pick<HostReport, "host" | "version" | "formats">, to: number): string | null {
  const { host, formats } = report;
  const reads = formats?.records ?? FIRST_FORMATS;
  if (reads.min <= to && to <= reads.max) return null;
  return `${host} (Hotspare ${releaseOf(report)}) reads records of version ${rangeOf(reads)}, not ${to}: update it first`;
}

/** Returns advice about an unreachable host. One that operators took offline may come back, too. */
export const adviceForMissingNode = (node: string): string =>
  `start it, or, if it never comes back, hotspare node offline ${node} and node remove ${node}`;

function versionOf({ id, servedHead }: UpgradedPool): number {
  if (servedHead === null) throw new HotspareError("HS_NOT_PRIMARY", { pool: id });
  return servedHead.writeVersion;
}
