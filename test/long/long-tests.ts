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
    "test/deploy/{address-helper,containers,systemd}.test.ts",
    "test/deploy/diagnose/{cures,doctor-cluster,machine-cures}.test.ts",
    "test/deploy/join/joined-host.test.ts",
    "test/deploy/run/up.test.ts",
    "test/examples/counter.test.ts",
    "test/host/app/jobs/crashing-jobs.test.ts",
    "test/proxy/names.test.ts",
    "test/proxy/relay/tls-crowd.test.ts",
    "test/proxy/workers/lives.test.ts",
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
} as const;
