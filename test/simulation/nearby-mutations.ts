/** Plausible mistakes that the simulation does not look for. Tests of the changed file find them. */
import type { Edit } from "./mutation.ts";

export interface NearbyMutation {
  readonly name: string;
  readonly edits: readonly Edit[];
  /** The test file that finds it. */
  readonly test: string;
}

export const NEARBY_MUTATIONS: readonly NearbyMutation[] = [
  {
    name: "members: a new disk copies open votes from one member",
    edits: [
      {
        file: "shared/vault/members/replace-member.ts",
        find: 'const heard = await Promise.all(others.map((other) => ask(other, "read", { name })));',
        replace: 'const heard = await Promise.all(others.slice(0, 1).map((other) => ask(other, "read", { name })));',
      },
    ],
    test: "test/shared/vault/members/members-vault.test.ts",
  },
  {
    name: "a unique index of some rows counts only its own columns",
    edits: [
      {
        file: "host/store/schema/unique-columns.ts",
        find: 'index["partial"] === 1 || index["column"] === null',
        replace: 'index["column"] === null',
      },
    ],
    test: "test/host/store/order-changes.test.ts",
  },
  {
    name: "the attempt of a cancelled job may still end it",
    edits: [
      {
        file: "host/app/jobs/tables/job-statements.ts",
        find: "set state = 'done', token = token + 1, worker = null",
        replace: "set state = 'waiting', worker = null",
      },
    ],
    test: "test/host/app/jobs/job-ends.test.ts",
  },
  {
    name: "a job's end whose answer was lost counts as a failure",
    edits: [
      {
        file: "host/app/jobs/job-ends.ts",
        find: "await this.#isDone(ending.claim).catch(() => false)",
        replace: "false",
      },
    ],
    test: "test/host/app/jobs/job-ends.test.ts",
  },
  {
    name: "results of steps stay after the end of their job",
    edits: [
      {
        file: "host/app/jobs/job-ends.ts",
        find: "hasSteps ? [forgetStepsOf(claim), ...statements] : statements",
        replace: "statements",
      },
    ],
    test: "test/host/app/jobs/job-ends.test.ts",
  },
  {
    name: "state hashes of the former copy count after a restore",
    edits: [
      {
        file: "host/replica/pool-checkpoints.ts",
        find: "this.#worker?.file === this.#options.localState.store.file ? this.#hashes : []",
        replace: "this.#hashes",
      },
    ],
    test: "test/host/replica/pool-checkpoints.test.ts",
  },
  {
    name: "ended jobs are forgotten after 86 seconds instead of a day",
    edits: [
      {
        file: "host/app/jobs/job-keeper.ts",
        find: "KEEP_MS = 24 * 60 * 60_000",
        replace: "KEEP_MS = 24 * 60 * 60",
      },
    ],
    test: "test/host/app/jobs/job-keeper.test.ts",
  },
];
