/** Test files that take too long for `npm test`. `.ci/run` runs the most important ones, `npm run test:long` all in turn. */
export const LONG_TESTS = {
  /** Real failing file systems. They need root, strace, bindfs and XFS. */
  faults: ["test/faults/**/*.test.ts"],
  mutations: ["test/simulation/mutations.test.ts", "test/model/member-register.test.ts"],
  nights: ["test/simulation/year-of-nights.test.ts"],
  /** Real processes: clocks, upgrades, partitions, many pools, many clients, and checks that nothing happens for a while. */
  cluster: ["test/cluster/!(failover|forwarder|hooks|restart).test.ts"],
  /** States and histories that are copied to another place, with interruptions. */
  moving: [
    "test/deploy/import-export/{import,restore}.test.ts",
    "test/deploy/transfer/{attach-from,transfer-pool,two-clusters}.test.ts",
    "test/host/runtime/several-pools.test.ts",
  ],
  /** Nodes that are started and killed for a single check each. */
  processes: [
    "test/deploy/{containers,systemd}.test.ts",
    "test/deploy/join/joined-host.test.ts",
    "test/deploy/run/up.test.ts",
    "test/examples/counter.test.ts",
    "test/proxy/names.test.ts",
    "test/proxy/relay/tls-crowd.test.ts",
    "test/proxy/workers/lives.test.ts",
  ],
  /** The same, but each file takes minutes or needs the whole machine. */
  accidents: [
    "test/deploy/address-helper.test.ts",
    "test/deploy/diagnose/{cures,doctor-cluster,machine-cures}.test.ts",
    "test/host/app/jobs/crashing-jobs.test.ts",
  ],
  /** Tests that need no special program, but some ten seconds or more for each file. */
  slow: [
    "test/deploy/{alerts,folder-owner,launcher}.test.ts",
    "test/deploy/config/replaced-pools.test.ts",
    "test/docs/metrics.test.ts",
    "test/examples/{outbox,pictures}.test.ts",
    "test/host/app/calls/forgotten-await.test.ts",
    "test/host/app/calls/{callbacks,named-slips,plain-sockets,top-level}.test.ts",
    "test/host/app/http/connection-router.test.ts",
    "test/host/control/control.test.ts",
    "test/host/app/jobs/run-jobs.test.ts",
    "test/host/hooks/role-hooks.test.ts",
    "test/host/program/process/diagnose-program.test.ts",
    "test/deploy/pool/pool-operations.test.ts",
    "test/deploy/run/{first-signal,host,prepare-folder}.test.ts",
    "test/deploy/node/node.test.ts",
    "test/host/runtime/load-app.test.ts",
    "test/shared/vault/members/{check-disk,slow-members}.test.ts",
    "test/host/app/files/pool-uploads.test.ts",
    "test/host/spaces/openapi.test.ts",
    "test/proxy/relay/h2-bounds.test.ts",
    "test/proxy/relay/request/late-answer.test.ts",
    "test/simulation/core/simulation.test.ts",
    "test/deploy/diagnose/{status,support-command}.test.ts",
    "test/deploy/takeover/switchover.test.ts",
    "test/deploy/import-export/{import-advice,reused-keys,same-meaning}.test.ts",
    "test/deploy/join/join.test.ts",
    "test/deploy/vault/{copy-vault,vault-commands}.test.ts",
    "test/host/app/files/pool-files.test.ts",
    "test/host/app/jobs/suspects.test.ts",
    "test/host/app/workers/app-workers.test.ts",
    "test/host/core/policy/balance-property.test.ts",
    "test/host/program/{program-runner,scheduled-requests}.test.ts",
    "test/host/program/data/large-files.test.ts",
    "test/host/replica/difference.test.ts",
    "test/host/spaces/{changes-property,files,spaces}.test.ts",
    "test/host/store/order-changes.test.ts",
    "test/host/app/jobs/job-keeper.test.ts",
    "test/proxy/admin/page-script.test.ts",
    "test/proxy/core/addresses/{healthy-holder,lone-proxy,step-holders,unfit-holder}.test.ts",
    "test/proxy/notify/notifier.test.ts",
    "test/shared/runtime/commands/run-command.test.ts",
    "test/shared/vault/encrypted/encrypted-vault.test.ts",
    "test/shared/vault/open/threaded-vault.test.ts",
    "test/simulation/{determinism,nights,plots}.test.ts",
    "test/cluster/{hooks,restart}.test.ts",
  ],
  /** Each page in each state, in a browser. */
  pages: ["test/proxy/admin/page-views.test.ts"],
  /** A thousand random schemas and writes. */
  store: ["test/host/store/differential/many-seeds.test.ts"],
  /** Clusters that continue from data of the released program, and answer its commands. */
  released: ["test/released/{json-fields,stored-data}.test.ts"],
  /** Published servers, which are installed first. */
  programs: ["test/programs/*.test.ts"],
  benchmarks: ["test/bench/proxy-bench-run.test.ts"],
  /** Whole clusters under faults, simulated and real. Each file takes a minute, and `.ci/run` runs them for every commit. */
  whole: ["test/simulation/{,jobs/,members/}simulation.test.ts", "test/cluster/failover.test.ts"],
} as const;

/** Long tests that may run beside each other. `.ci/run` runs another sixth of them for each commit. */
export const SLOW_TESTS = [...LONG_TESTS.slow, ...LONG_TESTS.moving, ...LONG_TESTS.processes];
