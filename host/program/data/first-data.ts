/**
 * Decides which host may begin a pool whose server brings its data along: the one that has the data. On another one the
 * server would begin with nothing, and a later host with the data would put it aside. Hosts learn from their status files
 * who has data.
 */
import { existsSync, opendirSync, readdirSync } from "node:fs";
import { join } from "node:path";
import type { Clock } from "../../../shared/clock.ts";
import { sha256 } from "../../../shared/hash.ts";
import type { NodeId, PoolId } from "../../../shared/ids.ts";
import { accessProblem } from "../../../shared/vault/access-problem.ts";
import { folderLife } from "../../../shared/vault/folder-life.ts";
import type { FirstDataReport } from "../../../shared/wire/host-status.ts";
import { UNUSABLE_FOLDER } from "../../../shared/wire/program-report.ts";
import type { Store } from "../../store/store.ts";
import type { StatusFileReader } from "../../vault/host-status-files.ts";
import { versionOf } from "../tables/program-tables.ts";
import { contentOf } from "./folder-content.ts";
import { HOLDS, isNamedIn } from "./published-folder.ts";

export const NO_DATA_YET = "the pool has no data yet";
export const OF_FORMER_POOL = "has a copy of the data of pool";

export interface FirstDataOptions {
  /** Folder with the data of the server on this machine. */
  readonly data: string;
  readonly pool: PoolId;
  /** Folder of this host with a part for each pool. */
  readonly pools: string;
  /** Whether the pool begins here if no host has data, because the server makes its own. */
  readonly isFirst: boolean;
  /** Returns the other hosts that take part. */
  readonly others: () => readonly NodeId[];
  readonly readStatusFile: StatusFileReader;
  readonly clock: Pick<Clock, "monotonicMs">;
}

type State = Pick<Store, "read">;

interface Heard {
  /** Another text whenever the host has written its status anew. */
  readonly life: string;
  readonly report: FirstDataReport | null;
  /** When the host last gave a sign of life. */
  readonly aliveMs: number;
}

const ASK_MS = 500;
/** The file of a host that was stopped stays, and somebody may have put data there since. */
const FRESH_MS = 5000;
/** A host with data waits so long for others that may have different data. */
const WAIT_MS = 10_000;
const LOOK_MS = 1000;
/** Looks at a folder with many files take at most this part of the time. */
const LOOK_PART = 0.05;

export class FirstData {
  readonly #options: FirstDataOptions;
  readonly #heard = new Map<NodeId, Heard>();
  readonly #beganMs: number;
  #askedMs = Number.NEGATIVE_INFINITY;
  #own: FirstDataReport = { folder: "", content: "" };
  /** Why this host cannot tell what its folder has; `null`: it can. */
  #unreadable: string | null = null;
  #nextLookMs = Number.NEGATIVE_INFINITY;
  #mayServe = false;
  #hasVersion = false;

  constructor(options: FirstDataOptions) {
    this.#options = options;
    this.#beganMs = options.clock.monotonicMs();
  }

  /** Returns why this host must not serve the pool yet; `null`: it may. */
  problem(store: State): string | null {
    if (this.#mayServe || this.#isBegun(store)) return null;
    const { data, pool, pools } = this.#options;
    // Also while this host may not begin: afterwards it would take the others for silent, and its wait for over.
    this.#ask();
    const former = formerPool(pools, pool, data);
    if (former !== null) return formerText(data, former, join(pools, former, "program"));
    const own = this.#look();
    const problem = this.#unreadable ?? this.#judge(own);
    this.#mayServe = problem === null;
    return problem;
  }

  /** For the status file of this host; `undefined`: the pool has begun. */
  report(store: State): FirstDataReport | undefined {
    return this.#isBegun(store) ? undefined : this.#look();
  }

  #judge(own: FirstDataReport): string | null {
    const { data, isFirst, others, clock } = this.#options;
    const reports = others().map((host) => ({ host, report: this.#reportOf(host, own) }));
    const silent = reports.filter(({ report }) => report === null).map(({ host }) => host);
    const different = reports
      .filter(({ report }) => report !== null && report.folder !== own.folder)
      .filter(({ report }) => report?.content !== "" && report?.content !== own.content)
      .map(({ host }) => host);
    const isWaiting = silent.length > 0 && clock.monotonicMs() - this.#beganMs < WAIT_MS;
    const waits = `${NO_DATA_YET}. This host waits until ${listOf(silent)} can say whether it has data`;
    if (own.content !== "") {
      if (different.length > 0)
        return `this host and ${listOf(different)} have different data for the pool, so it begins on none of them. Keep the right data, and move the content of ${data} away on the other hosts`;
      return isWaiting ? waits : null;
    }
    const nothing = `${NO_DATA_YET}, and ${data} has none`;
    if (different.length > 0) return `${nothing}. It begins on ${different.join(" or ")}`;
    if (!isFirst) return `${nothing}. It begins on a host with the data`;
    if (silent.length === 0) return null;
    // Hosts that start together hear of each other within seconds. Nobody should follow the advice below meanwhile.
    if (isWaiting) return waits;
    return `${nothing}. ${listOf(silent)} may have data, and must start first. If the pool shall begin with nothing, create an empty file in ${data}`;
  }

  /** Returns what a host has; `null`: nobody knows. */
  #reportOf(host: NodeId, own: FirstDataReport): FirstDataReport | null {
    const { report = null, aliveMs = 0 } = this.#heard.get(host) ?? {};
    const isFresh = this.#options.clock.monotonicMs() - aliveMs < FRESH_MS;
    return isFresh || report?.folder === own.folder ? report : null;
  }

  #ask(): void {
    const { others, pool, readStatusFile, clock } = this.#options;
    const nowMs = clock.monotonicMs();
    if (nowMs - this.#askedMs < ASK_MS) return;
    this.#askedMs = nowMs;
    for (const host of others())
      void readStatusFile(host, [pool]).then(
        (reading) => {
          if (reading === null) return;
          const { bootId, tick, pools } = reading.status;
          const [life, known] = [`${bootId} ${tick}`, this.#heard.get(host)];
          const isAlive = reading.isHeard || (known !== undefined && known.life !== life);
          const aliveMs = isAlive ? clock.monotonicMs() : (known?.aliveMs ?? Number.NEGATIVE_INFINITY);
          this.#heard.set(host, { life, report: pools[0]?.firstData ?? null, aliveMs });
        },
        () => undefined, // The next question may be answered.
      );
  }

  #look(): FirstDataReport {
    const { data, pools, clock } = this.#options;
    const beganMs = clock.monotonicMs();
    if (beganMs < this.#nextLookMs) return this.#own;
    this.#unreadable = whyUnreadable(data);
    // Such a folder may have the data, so the other hosts must not take it for empty.
    if (this.#unreadable !== null) this.#own = { folder: sha256(folderLife(pools)), content: sha256("unreadable") };
    else if (existsSync(data)) this.#own = { folder: sha256(Buffer.from(folderLife(data))), content: contentOf(data) };
    else this.#own = { folder: "", content: "" };
    const endedMs = clock.monotonicMs();
    this.#nextLookMs = endedMs + Math.max(LOOK_MS, (endedMs - beganMs) / LOOK_PART);
    return this.#own;
  }

  #isBegun(store: State): boolean {
    return (this.#hasVersion ||= hasVersion(store));
  }
}

/** Returns `null` for a folder that can be listed, or that is not there. */
function whyUnreadable(data: string): string | null {
  try {
    opendirSync(data).closeSync();
    return null;
  } catch (error) {
    const { code } = error as NodeJS.ErrnoException;
    if (code === "ENOENT") return null;
    const cure = accessProblem(data) ?? "Make the folder readable";
    return `${UNUSABLE_FOLDER} ${data} (${code}), and the pool begins on no host until it can look there for data. ${cure}`;
  }
}

const listOf = (hosts: readonly NodeId[]): string => hosts.join(" and ");

/** Returns the pool whose server had the folder before, such as one with another id. */
const formerPool = (pools: string, pool: PoolId, data: string): string | null =>
  readdirSync(pools).find((name) => name !== pool && isNamedIn(join(pools, name, "program", HOLDS), data)) ?? null;

/** Names only the note for deletion: the folder around it may have files of people. */
function formerText(data: string, former: string, folder: string): string {
  const before = join(folder, "before");
  const own = existsSync(before) ? ` The files that were there earlier are in ${before}.` : "";
  return `${data} ${OF_FORMER_POOL} ${former}, which may be old. Write the id ${former} back.${own} To begin a new pool, leave its first data in that folder on one host, empty the folder on the others, and then delete the file ${join(folder, HOLDS)} on each`;
}

function hasVersion(store: State): boolean {
  try {
    return store.read(versionOf) > 0;
  } catch {
    return false; // The state has no tables yet.
  }
}
