/**
 * A proxy that receives only what changed of a host's pools has the same view as one that receives all of them, over
 * histories with lost, late and repeated answers, restarts and clones.
 */
import * as fc from "fast-check";
import { expect, test } from "vitest";
import { applyPoolChanges } from "../../../shared/wire/pool-changes.ts";
import {
  addPoolVersion,
  NO_VERSIONS,
  poolChangesSince,
  poolsVersionOf,
  type PoolVersions,
} from "../../../shared/wire/pool-versions.ts";
import type { HostReport, PoolReport } from "../../../shared/wire/reports.ts";
import { POOL } from "../../host/control/control-report.ts";
import { REPORT } from "./nodes.ts";

interface Host {
  readonly pools: readonly PoolReport[];
  readonly versions: PoolVersions;
}

interface Exchange {
  /** The report whose version the request named. */
  readonly known: HostReport | null;
  readonly whole: HostReport;
  readonly answer: { readonly report: HostReport; readonly changes?: Parameters<typeof applyPoolChanges>[2] };
}

const START: Host = { pools: [], versions: NO_VERSIONS };

const reported = ({ versions }: Host, pools: readonly PoolReport[]): Host => ({
  pools,
  versions: addPoolVersion(versions, pools),
});

const wholeOf = ({ pools, versions }: Host): HostReport => ({
  ...REPORT,
  pools: [...pools],
  ...poolsVersionOf(versions),
});

function exchange(host: Host, known: HostReport | null): Exchange {
  const whole = wholeOf(host);
  const changed = poolChangesSince(host.versions, known?.poolsVersion, host.pools);
  const answer =
    changed === null ? { report: whole } : { report: { ...whole, pools: changed.pools }, changes: changed.changes };
  // What the network carries.
  return { known, whole, answer: JSON.parse(JSON.stringify(answer)) as Exchange["answer"] };
}

const receive = ({ known, answer: { report, changes } }: Exchange): HostReport | null =>
  changes === undefined ? report : applyPoolChanges(known, report, changes);

const pool = (at: number, slot = 1, lagMs = 0): PoolReport => ({ ...POOL, pool: `pool-${at}`, slot, lagMs });

const FIRST = reported(
  START,
  [0, 1, 2, 3].map((at) => pool(at)),
);

const event = fc.oneof(
  { weight: 6, arbitrary: fc.record({ type: fc.constant("write"), at: fc.nat(5), slot: fc.nat(3) }) },
  { weight: 3, arbitrary: fc.record({ type: fc.constant("age"), lagMs: fc.nat(1000), ticks: fc.boolean() }) },
  { weight: 1, arbitrary: fc.record({ type: fc.constant("list"), pools: fc.array(fc.nat(5), { maxLength: 6 }) }) },
  { weight: 1, arbitrary: fc.record({ type: fc.constantFrom("restart", "clone", "other") }) },
  { weight: 6, arbitrary: fc.record({ type: fc.constant("ask") }) },
  // `keep`: the answer may come once more.
  { weight: 8, arbitrary: fc.record({ type: fc.constant("answer"), which: fc.nat(7), keep: fc.boolean() }) },
  { weight: 1, arbitrary: fc.record({ type: fc.constant("lose"), which: fc.nat(7) }) },
);

test("a host's changes lead to its whole report, whatever is lost, late or repeated, and whichever clone answers", async () => {
  let changesApplied = 0;
  await fc.assert(
    fc.property(fc.array(event, { maxLength: 60, size: "max" }), (events) => {
      // The second one is a clone of the first, which continues in the same term.
      let hosts: readonly [Host, Host] = [FIRST, FIRST];
      let known: HostReport | null = null;
      const underWay: Exchange[] = [];
      const become = (pools: readonly PoolReport[]): void => void (hosts = [reported(hosts[0], pools), hosts[1]]);
      for (const one of events) {
        const [host, other] = hosts;
        if (one.type === "write" && "slot" in one)
          become(host.pools.map((each, at) => (at === one.at ? { ...each, slot: one.slot } : each)));
        else if (one.type === "age" && "lagMs" in one)
          become(host.pools.map((each) => aged(each, one.lagMs, one.ticks)));
        else if (one.type === "list" && "pools" in one) become(one.pools.map((at) => pool(at)));
        else if (one.type === "restart") hosts = [reported(START, host.pools), other];
        else if (one.type === "clone") hosts = [host, host];
        else if (one.type === "other") hosts = [other, host];
        else if (one.type === "ask") underWay.push(exchange(host, known));
        else if ("which" in one) {
          const which = one.which % Math.max(1, underWay.length);
          const exchanged = underWay[which];
          if (exchanged === undefined) continue;
          if (!("keep" in one && one.keep)) underWay.splice(which, 1);
          if (one.type === "lose") continue;
          known = receive(exchanged);
          expect(known).toEqual(exchanged.whole);
          changesApplied += Number(exchanged.answer.changes !== undefined);
        }
      }
    }),
    { numRuns: 500 },
  );
  expect(changesApplied).toBeGreaterThan(1000);
});

/** `ticks`: the pool runs in a thread of its own. */
const aged = ({ pool: id, slot }: PoolReport, lagMs: number, ticks: boolean): PoolReport => ({
  ...pool(0, slot, lagMs),
  pool: id,
  ...(ticks && { tickAgeMs: lagMs }),
});

test("a host sends only changed pools, and none if only time has passed", () => {
  const pools = [0, 1, 2].map((at) => aged(pool(at), 0, true));
  const first = reported(START, pools);
  const known = wholeOf(first);
  const older = reported(
    first,
    pools.map((one) => aged(one, 300, true)),
  );
  expect(exchange(older, known).answer.report.pools).toEqual([]);
  const written = reported(
    older,
    pools.map((one, at) => (at === 1 ? { ...one, slot: 9 } : one)),
  );
  expect(exchange(written, known).answer.report.pools).toEqual([{ ...pools[1], slot: 9 }]);
});

test("a host that no longer knows a version sends the whole report", () => {
  let host = reported(START, [pool(0)]);
  const known = wholeOf(host);
  for (let slot = 2; slot <= 256; slot += 1) host = reported(host, [pool(0, slot)]);
  expect(exchange(host, known).answer.changes).toBeDefined();
  host = reported(host, [pool(0, 257)]);
  expect(exchange(host, known).answer).toEqual({ report: wholeOf(host) });
  expect(exchange(host, null).answer).toEqual({ report: wholeOf(host) });
});

test("the changes of another report, or of other pools, are not applied", () => {
  const host = reported(START, [pool(0), pool(1)]);
  const known = wholeOf(host);
  const { report, changes } = exchange(reported(host, [pool(0), pool(1, 2)]), known).answer;
  expect(applyPoolChanges(known, report, changes!)?.pools).toEqual([pool(0), pool(1, 2)]);
  expect(applyPoolChanges(null, report, changes!)).toBeNull();
  expect(applyPoolChanges({ ...known, poolsVersion: "0".repeat(32) }, report, changes!)).toBeNull();
  expect(applyPoolChanges(known, report, { ...changes!, positions: [2] })).toBeNull();
  expect(applyPoolChanges(known, report, { ...changes!, positions: [] })).toBeNull();
  expect(applyPoolChanges(known, report, { ...changes!, lagsMs: [0] })).toBeNull();
  expect(applyPoolChanges(known, report, { ...changes!, tickAgesMs: [] })).toBeNull();
});
