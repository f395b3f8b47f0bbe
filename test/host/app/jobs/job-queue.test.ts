/** `jobQueue` as an application uses it. `test/host/spaces/jobs/` has it behind routes, and with leases that run out. */
import { afterEach, beforeEach, expect, it } from "vitest";
import { jobQueue, jobTables, type Commit, type Db, type Lease } from "../../../../host/api/public.ts";
import { Replicas, valueOf } from "../../store/replicas.ts";

let replicas: Replicas;
beforeEach(() => (replicas = new Replicas([jobTables])));
afterEach(() => replicas[Symbol.dispose]());

const write = (run: (db: Db, commit: Commit) => unknown): unknown => valueOf(replicas.batch({ key: null, run })[0]);

function claimed(): Lease {
  write((db, commit) => jobQueue.add(db, commit, { id: "a", name: "mail", data: { to: 1 } }));
  return (write((db, commit) => jobQueue.claim(db, commit, { names: ["mail"], holdMs: 1000 })) as Lease[])[0]!;
}

it("the queue adds one job for an id, and counts only jobs that may begin", () => {
  const result = write((db, commit) => [
    jobQueue.add(db, commit, { id: "a", name: "mail" }),
    jobQueue.add(db, commit, { id: "a", name: "report" }),
    jobQueue.add(db, commit, { id: "b", name: "mail", after: "1h" }),
    jobQueue.countWaiting(db, "mail", 10),
  ]);
  expect(result).toEqual([true, false, true, 1]);
});

it("the queue completes a job once, and recognises the same lease afterwards", () => {
  const lease = claimed();
  expect(write((db, commit) => jobQueue.complete(db, commit, lease))).toBe("completed");
  expect(write((db, commit) => jobQueue.complete(db, commit, lease))).toBe("repeated");
  expect(write((db, commit) => jobQueue.hold(db, commit, lease, { holdMs: 1 }))).toBe("lost");
});

it("the queue gives the progress of a failed job to its next claim, and rejects the older lease", () => {
  const lease = claimed();
  expect(write((db, commit) => jobQueue.hold(db, commit, lease, { holdMs: 1000, progress: [1] }))).toBe("held");
  expect(write((db, commit) => jobQueue.fail(db, commit, lease, { error: "no", retries: 0 }))).toBe("failed");
  expect(write((db, commit) => jobQueue.retry(db, commit, "a"))).toBe(true);
  write((db, commit) => jobQueue.claim(db, commit, { names: ["mail"], holdMs: 1000 }));
  expect(write((db) => jobQueue.find(db, "a"))).toMatchObject({
    state: "running",
    token: lease.token + 1,
    dataJson: '{"to":1}',
    progressJson: "[1]",
  });
  expect(write((db, commit) => jobQueue.complete(db, commit, lease))).toBe("lost");
});

it("the queue reports a lease of a removed job as absent", () => {
  const lease = claimed();
  expect(write((db, commit) => [jobQueue.remove(db, commit, "a"), jobQueue.remove(db, commit, "a")])).toEqual([
    true,
    false,
  ]);
  expect(write((db, commit) => jobQueue.complete(db, commit, lease))).toBe("absent");
});

it("the queue rejects a claim without a time or with a negative limit, and a job without an id", () => {
  write((db, commit) => {
    expect(() => jobQueue.claim(db, commit, { names: ["mail"] } as never)).toThrow("got undefined as holdMs");
    expect(() => jobQueue.claim(db, commit, { names: ["mail"], holdMs: 1, limit: -1 })).toThrow("got -1 as limit");
    expect(() => jobQueue.add(db, commit, { name: "mail" } as never)).toThrow("needs an id");
  });
});

it.each<[string, (db: Db, commit: Commit, lease: Lease) => unknown]>([
  ["'mail' as names", (db, commit) => jobQueue.claim(db, commit, { names: "mail" as never, holdMs: 1 })],
  ["'7' as token", (db, commit, { id }) => jobQueue.complete(db, commit, { id, token: "7" as never })],
  ["'a' as lease", (db, commit, { id }) => jobQueue.complete(db, commit, id as never)],
  ["6 as id", (db) => jobQueue.find(db, 6 as never)],
  ["7 as id", (db, commit) => jobQueue.remove(db, commit, 7 as never)],
  ["undefined as max", (db) => jobQueue.countWaiting(db, "mail", undefined as never)],
])("the queue refuses %s, which would match no job", (found, call) => {
  const lease = claimed();
  const reason = write((db, commit) => {
    try {
      return call(db, commit, lease);
    } catch (error) {
      return String(error);
    }
  });
  expect(reason).toContain(`jobQueue got ${found}`);
});
