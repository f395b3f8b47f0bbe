import { describe, expect, test } from "vitest";
import { findingsText } from "../../../deploy/cli/diagnose/findings-text.ts";
import { diagnose } from "../../../deploy/cli/diagnose/findings/diagnose.ts";
import type { DoctorFacts } from "../../../deploy/cli/diagnose/findings/evidence/facts.ts";
import type { ExplainedFinding as Finding } from "../../../deploy/cli/diagnose/findings/explained-findings.ts";
import { missingFirstVault } from "../../../shared/vault/vault-identity.ts";
import { parsePoolId, parseVaultId, type NodeId } from "../../../shared/ids.ts";
import { NO_DECISIONS } from "../../../shared/formats/revisions/decisions.ts";
import { NO_JOBS, config, facts, primary, report, seen, standby, withStandby } from "./example-facts.ts";

const found = (of: DoctorFacts): readonly Finding[] => diagnose(of).filter(({ level }) => level !== "ok");
const well = facts();
const { status } = well;
const proxyIs = (more: object): DoctorFacts =>
  facts({ status: { ...status, proxies: [status.proxies[0]!, { ...status.proxies[1]!, ...more }] } });
const vaultIs = (more: Partial<typeof seen>): DoctorFacts => facts({ vault: { ...seen, ...more } });
const mountIs = (type: string, ...options: string[]): DoctorFacts =>
  vaultIs({ mount: { ...seen.mount, type, options } });
const configIs = (more: Partial<DoctorFacts["config"]>): DoctorFacts => facts({ config: { ...well.config, ...more } });
const unseen = (code: string): DoctorFacts["vault"] => ({
  seen: false,
  directory: "/vault",
  code,
  reason: "it is not right",
});
const LOST = {
  pool: parsePoolId("shop"),
  records: 7,
  stateBytes: 2048,
  beganMs: null,
  writtenMs: null,
  hasData: true,
  writes: 5,
};
const FILES = { cert: "/tls/node.crt", key: "/tls/node.key" };
const YEARS_AGO = 1_600_000_000_000;
const decided = { by: "ann", atMs: YEARS_AGO, reason: "disks" };

test("a cluster in which all is well has no finding that is not ok", () => {
  expect(found(well)).toEqual([]);
  expect(diagnose(well).length).toBeGreaterThan(10);
});

test("nothing advises to create a vault for a cluster that had one", () => {
  const { message } = missingFirstVault("/vault");
  const texts = (id: DoctorFacts["config"]["vault"]["id"]): string => {
    const away = withStandby({ report: report({}, { alarm: message }) });
    return findingsText(diagnose({ ...away, config: { ...away.config, vault: { ...away.config.vault, id } } }), false);
  };
  expect(texts(well.config.vault.id)).toContain("/vault is not a vault");
  expect(texts(well.config.vault.id)).not.toContain("run `hotspare init`");
  expect(texts(null)).toContain("run `hotspare init`");
});

test("a configuration without vault.id is sent to hotspare init, and never away from it", () => {
  const nowhere = { ...well.config, vault: { ...well.config.vault, id: null } };
  const error = found(facts({ config: nowhere, vault: unseen("HS_VAULT_UNSUITABLE") })).find(
    ({ subject }) => subject === "vault",
  );
  expect(error).toMatchObject({ level: "error", stays: true, mend: expect.stringMatching(/then run hotspare init/) });
});

test("no secret is to be replaced where nobody can know which one is right", () => {
  const refusal = { cause: "secret", reason: "unknown key" } as const;
  const [here, there] = well.proxies;
  const idle = { ...primary, report: report({ host: "host-a" }) };
  const pools = [{ ...status.pools[0]!, state: "waiting", primary: null }];
  const secretError = (more: Partial<DoctorFacts>): Finding | undefined =>
    found(facts({ status: { ...status, pools }, ...more })).find(({ subject }) => subject === "secret");
  const other = { ...standby, report: null, clock: null, refusal };
  const even = secretError({ hosts: [idle, other], proxies: [here!, { ...there!, refusal }] });
  expect(even?.mend).toMatch(/^find out which is right/);
  expect(secretError({ hosts: [idle, other] })?.mend).toMatch(/^copy the secret of this machine .* host-b/);
  const most = secretError({ hosts: [{ ...idle, report: null, refusal }, other], proxies: [here!] });
  expect(most?.mend).toMatch(/^copy the secret from the machine of host-a/);
});

test("both sides of a secret that differs name the same machine, although each has a primary", () => {
  const refusal = { cause: "secret", reason: "unknown key" } as const;
  const [here, there] = well.proxies;
  const serving = { ...standby, report: report({}, { role: "primary", serving: true }) };
  const silent = { report: null, clock: null, refusal };
  const mendOf = (more: Partial<DoctorFacts>): string =>
    found(facts(more)).find(({ subject }) => subject === "secret")?.mend ?? "";
  const proxies = [here!, there!, { ...there!, refusal }];
  expect(mendOf({ hosts: [primary, { ...standby, ...silent }], proxies })).toMatch(
    /^find out|^copy the secret of this/,
  );
  const few = [
    { ...here!, refusal },
    { ...there!, refusal },
  ];
  expect(mendOf({ hosts: [{ ...primary, ...silent }, serving], proxies: few })).toMatch(
    /^copy the secret from the machine of host-a to/,
  );
  expect(mendOf({ hosts: [{ ...primary, ...silent }, serving], proxies: [here!, few[1]!] })).toMatch(/^find out/);
});

test("a certificate of another CA is one error that names its keys, whoever rejects it", () => {
  const reasonOf = (section: string): string =>
    `tls.${section}.cert is not signed by tls.${section}.ca: other nodes will reject it`;
  const certificates = ["control", "data"].map((section) => ({ reason: reasonOf(section), isRejected: true }));
  const refusal = { cause: "certificate", reason: "unable to verify the first certificate" } as const;
  const bad = proxyIs({ certificates });
  const proxies = bad.proxies.map((one) => (one.proxy.id === "proxy-2" ? { ...one, refusal } : one));
  const hosts = [primary, { ...standby, report: null, clock: null, refusal }];
  const errors = found({ ...bad, hosts, proxies }).filter(({ level, cause }) => level === "error" && cause === null);
  expect(errors.map(({ mend }) => mend)).toEqual([
    "replace the files of tls.control.cert, tls.data.cert on the machine of proxy-2: nodes apply them within seconds",
  ]);
});

test.each([
  ["Connection refused", /^open port 80 of each address/],
  ["dial tcp 192.0.2.7:80: connect: connection refused", /^open port 80 of each address/],
  ["DNS problem: NXDOMAIN looking up A for www.example.org", /^make a DNS entry/],
  ["lookup www.example.org on 192.0.2.53:53: no such host", /^make a DNS entry/],
  ['Could not resolve URL "http://www.example.org:80/"', /^make a DNS entry/],
  ["read udp 192.0.2.7:40112->192.0.2.53:8053: read: connection refused", /^repair the name servers/],
  ["DNS problem: query timed out looking up A for www.example.org", /^repair the name servers/],
  ["DNS problem: SERVFAIL looking up CAA for example.org", /^repair the name servers/],
  ["CAA record for example.org prevents issuance", /^allow the authority/],
])("an authority that says '%s' is one warning with the cure, whichever proxies report it", (words, cure) => {
  const reason = `tls.public.acme: no new certificate for www.example.org: ${words}`;
  const proxies = facts().status.proxies.map((proxy) => ({ ...proxy, certificates: [{ reason, isRejected: false }] }));
  const found = diagnose(facts({ status: { ...facts().status, proxies } })).filter(({ text }) => text.includes("acme"));
  expect(found).toMatchObject([
    { subject: "certificates", text: `proxy-1, proxy-2: ${reason}`, mend: expect.stringMatching(cure) },
  ]);
});

test("a clock that makes a valid certificate seem invalid is to be set, not the CA", () => {
  const by = (reason: string): Partial<DoctorFacts["hosts"][number]> => ({
    report: null,
    clock: null,
    refusal: { cause: "certificate", reason: `The TLS connection was rejected: ${reason}` },
  });
  const found = (reason: string): Finding | undefined =>
    diagnose(withStandby(by(reason))).find(({ subject }) => subject === "certificates");
  for (const [reason, text] of [
    [
      "the client's certificate is not trusted: CERT_NOT_YET_VALID",
      "this machine is not valid yet by the clock of host-b",
    ],
    ["the client's certificate is not trusted: CERT_HAS_EXPIRED", "this machine has expired by the clock of host-b"],
    ["certificate is not yet valid", "host-b is not valid yet by the clock of this machine"],
  ] as const) {
    expect(found(reason)?.text).toContain(`the certificate of ${text}`);
    expect(found(reason)?.mend).toMatch(/^set the clock of the machine of host-b/);
  }
  expect(found("certificate has expired")?.mend).toMatch(/^replace the certificate/);
  expect(found("unsuitable certificate purpose")?.mend).toContain("key usages serverAuth and clientAuth");
  const concern = { reason: "tls.control.cert: the certificate of x is not valid before y", isRejected: true };
  const files = { cert: "node.crt", key: "node.key" };
  const own = diagnose(
    facts({ tls: [{ section: "control", files, trouble: null, concerns: [concern], openKey: null }] }),
  );
  expect(own.find(({ text }) => text === concern.reason)?.mend).toMatch(/^set the clock of this machine/);
});

test("a program that does not start is one error with its cure, and its pool is not called served", () => {
  const workerProblem = "there is no folder /data. Create it";
  const broken = { role: "primary", serving: true, program: { state: "starts", forMs: 0 }, workerProblem } as const;
  const pools = [{ ...status.pools[0]!, state: "failing", trouble: `host-a: ${workerProblem}` }];
  const hosts = [{ ...primary, report: report({ host: "host-a" }, broken) }, standby];
  const found = (more: Partial<DoctorFacts>): readonly Finding[] =>
    diagnose(facts({ status: { ...status, pools }, ...more })).filter(({ text }) => /no folder|serves it/.test(text));
  for (const findings of [found({ hosts }), found({})]) {
    expect(findings).toHaveLength(1);
    expect(findings[0]).toMatchObject({ level: "error", stays: true });
    expect(findings[0]?.mend).toMatch(/^correct that; the program then starts by itself/);
  }
});

type Row = readonly [what: string, facts: DoctorFacts, level: Finding["level"], text: RegExp, stays?: boolean];

const late = (machine: DoctorFacts["machine"]): DoctorFacts => ({
  ...withStandby({ report: null, refusal: { cause: "silent", reason: "no complete response within 2000 ms" } }),
  own: new Set(["host-b"]),
  machine,
});

const rows: readonly Row[] = [
  [
    "a port that an outgoing connection may hold",
    facts({ outgoingPorts: { first: 7101, last: 9000, reserved: [[8080, 8091]] } }),
    "warning",
    /^host-a listens on 7101, and this machine gives 7101 to 9000 to outgoing connections/,
  ],
  [
    "a configuration that names nobody to tell",
    facts({ config: { ...config, notify: [] } }),
    "warning",
    /^nobody would be told if something needed a person$/,
    false,
  ],
  [
    "a late backup",
    facts({
      status: { ...well.status, backups: [{ pool: "main", to: "/b", ageMs: 1, problem: "full", isLate: true }] },
    }),
    "error",
    /^backup of pool main in \/b: .* full$/,
    false,
  ],
  [
    "people who could not be told",
    facts({ status: { ...well.status, untold: ["ops@example.org: refused"] } }),
    "warning",
    /^people could not be told: ops@example.org: refused$/,
    false,
  ],
  [
    "a host with another configuration",
    withStandby({ report: report({ configHash: "x" }) }),
    "error",
    /^host-b run with another/,
    true,
  ],
  ["a proxy with another configuration", proxyIs({ configHash: "x" }), "error", /^proxy-2 run with another/, true],
  [
    "a host whose file is not right",
    withStandby({ report: report({ configProblem: "line 3: no" }) }),
    "error",
    /the configuration file of host-b is not valid: line 3/,
    true,
  ],
  [
    "a host that waits for a restart",
    withStandby({ report: report({ pendingRestart: ["vault.directory"] }) }),
    "warning",
    /host-b needs a restart for vault\.directory/,
  ],
  [
    "a proxy whose file is not right",
    proxyIs({ configProblem: "line 3: no" }),
    "error",
    /configuration file of proxy-2/,
    true,
  ],
  ["a proxy that waits for a restart", proxyIs({ pendingRestart: ["x"] }), "warning", /proxy-2 needs a restart/],
  [
    "hosts on one machine",
    configIs({ hosts: config.hosts.map((host) => ({ ...host, control: config.hosts[0]!.control })) }),
    "warning",
    /all candidates are on one machine/,
  ],
  [
    "proxies on one machine",
    configIs({ proxies: config.proxies.map((proxy) => ({ ...proxy, advertise: config.proxies[0]!.advertise })) }),
    "warning",
    /all proxies are on one machine/,
  ],
  ["a single proxy", configIs({ proxies: config.proxies.slice(0, 1) }), "warning", /one proxy/],
  [
    "one candidate of two hosts",
    configIs({ hosts: config.hosts.map((host, n) => ({ ...host, candidate: n === 0 })) }),
    "warning",
    /only host-a may serve/,
  ],
  [
    "requests that wait shorter than a takeover may last",
    configIs({ takeover: { timeoutMs: 60_000, finishMs: 30_000 } }),
    "warning",
    /park\.wait.*takeover may take 1m/,
  ],
  [
    "a secret that others may read",
    facts({ secret: { ...well.secret, trouble: "its mode is 0644", keys: 0 } }),
    "error",
    /0644/,
    true,
  ],
  ["a rotation that is not finished", facts({ secret: { ...well.secret, keys: 2 } }), "warning", /2 keys/],
  [
    "a rotation that is not finished on another machine",
    withStandby({ report: report({ keys: ["1".repeat(16), "2".repeat(16)] }) }),
    "warning",
    /host-b accepts more than one key/,
  ],
  [
    "certificates that cannot be used",
    facts({
      tls: [{ section: "control", files: FILES, trouble: "the file does not exist", concerns: [], openKey: null }],
    }),
    "error",
    /does not exist/,
    true,
  ],
  [
    "a certificate that expires soon",
    facts({
      tls: [
        {
          section: "public",
          files: FILES,
          trouble: null,
          concerns: [{ reason: "it expires", isRejected: false }],
          openKey: null,
        },
      ],
    }),
    "warning",
    /it expires/,
  ],
  [
    "a certificate on another machine that expires soon",
    withStandby({ report: report({ certificates: [{ reason: "tls.data.cert: it expires", isRejected: false }] }) }),
    "warning",
    /^host-b: tls\.data\.cert: it expires$/,
  ],
  [
    "a private key that others may read",
    facts({ tls: [{ section: "public", files: FILES, trouble: null, concerns: [], openKey: "/k" }] }),
    "warning",
    /can read \/k/,
  ],
  [
    "another version of the program",
    withStandby({ report: report({ version: "0.1.0" }) }),
    "warning",
    /0\.1\.0 \(first\) on host-b; 0\.3\.0 on host-a, /,
  ],
  [
    "another Node.js on a host",
    withStandby({ report: report({ node: "25.0.0" }) }),
    "warning",
    /Node\.js: 24.*25\.0\.0 on host-b/,
  ],
  ["no protocol in common", proxyIs({ protocol: "speaks protocol 2 to 2" }), "warning", /proxy-2 speaks/],
  [
    "a stopped host",
    withStandby({ report: null, clock: null, refusal: { cause: "silent", reason: "refused" } }),
    "error",
    /host-b does not answer at 10\.0\.0\.2:7101: refused/,
  ],
  [
    "a stranger at a host's port",
    withStandby({ report: null, clock: null, refusal: { cause: "stranger", reason: "host-x answers" } }),
    "error",
    /10\.0\.0\.2:7101 host-x answers/,
    true,
  ],
  [
    "a host whose data address is blocked",
    withStandby({ unreached: "timeout" }),
    "error",
    /7100 \(listen\) accepts no connection: timeout/,
  ],
  [
    "a proxy that is gone",
    facts({
      proxies: [{ ...well.proxies[0]!, refusal: { cause: "silent", reason: "refused" }, unreached: "refused" }],
    }),
    "error",
    /proxy-1 does not answer/,
  ],
  [
    "a proxy that refuses messages",
    facts({ proxies: [{ ...well.proxies[0]!, refusal: { cause: "stranger", reason: "no node" } }] }),
    "error",
    /at its gossip address 10\.0\.0\.1:8092 no node/,
    true,
  ],
  [
    "another proxy at the own admin address",
    facts({ status: { ...status, proxies: [{ ...status.proxies[0]!, reason: "it is proxy-2" }] } }),
    "error",
    /admin address.*it is proxy-2/,
  ],
  ["a clock in quarantine", proxyIs({ quarantined: "2 s ahead" }), "warning", /proxy-2 distrusts its clock/],
  [
    "two clocks that differ",
    facts({ status: { ...status, clockDispute: "the clock of a" } }),
    "warning",
    /the clock of a/,
  ],
  ["a clock that is off", withStandby({ clock: { offsetMs: -900, errorMs: 5 } }), "warning", /host-b is 900 ms behind/],
  [
    "a clock that is far off",
    withStandby({ clock: { offsetMs: 60_000, errorMs: 5 } }),
    "error",
    /60000 ms ahead.*rejects/,
  ],
  ["a foreign vault", facts({ vault: unseen("HS_VAULT_FOREIGN"), own: new Set() }), "error", /it is not right/, true],
  [
    "a vault that is not mounted on a host's machine",
    facts({ vault: unseen("HS_VAULT_MISSING") }),
    "error",
    /it is not right/,
    true,
  ],
  ["a vault that hangs", facts({ vault: unseen("HS_VAULT_IO"), own: new Set() }), "error", /it is not right/],
  [
    "a vault that a proxy's machine does not see",
    facts({ vault: unseen("HS_VAULT_MISSING"), own: new Set(["proxy-1"]) }),
    "warning",
    /not checked from here/,
  ],
  [
    "a share without hard links",
    vaultIs({ unfit: "2 of 8 attempts to create the same name succeeded, instead of one" }),
    "error",
    /attempts/,
  ],
  ["a share that is mounted read-only", vaultIs({ unfit: "EROFS: read-only file system" }), "error", /EROFS/],
  ["a soft NFS mount", mountIs("nfs4", "soft"), "warning", /mounted soft/],
  ["an NFS mount that does not look anew", mountIs("nfs", "nocto"), "warning", /nocto/],
  ["a loosely cached share", mountIs("cifs", "cache=loose"), "warning", /cached without asking/],
  ["a disk whose cache is not flushed", mountIs("ext4", "nobarrier"), "warning", /does not flush/],
  ["a vault in memory", mountIs("tmpfs"), "warning", /power failure/],
  ["cleaning too soon on a share", configIs({ cleanDelayMs: 60_000 }), "warning", /cleanDelay is 60 s/],
  ["no room", vaultIs({ space: { freeBytes: 1e6, freeInodes: 1e6 } }), "error", /hosts reject writes/],
  ["no inodes", vaultIs({ space: { freeBytes: 1e12, freeInodes: 10 } }), "error", /hosts reject writes/],
  ["little room", vaultIs({ space: { freeBytes: 5e8, freeInodes: 1e6 } }), "warning", /only 476/],
  [
    "an old checkpoint",
    vaultIs({ pools: [{ ...seen.pools[0]!, checkpointMs: YEARS_AGO }] }),
    "warning",
    /with 40 records after it/,
  ],
  [
    "a damaged journal",
    vaultIs({ pools: [{ ...seen.pools[0]!, broken: "Record 3 is invalid" }] }),
    "error",
    /Record 3/,
    true,
  ],
  [
    "a host on another vault",
    withStandby({ report: report({ vaultId: "6".repeat(32) }) }),
    "error",
    /host-b is on the vault 666/,
    true,
  ],
  [
    "a host that cannot write",
    withStandby({ report: report({ probe: { ok: false, ageMs: 9000, latencyMs: 1 } }) }),
    "error",
    /host-b has not written to the vault for 9000/,
  ],
  [
    "a slow share",
    withStandby({ report: report({ probe: { ok: true, ageMs: 10, latencyMs: 400 } }) }),
    "warning",
    /in 400\.0 ms/,
  ],
  [
    "a host whose own disk is full",
    facts({ disks: [{ host: "host-a", folder: "/data", freeBytes: 4096, denied: null }] }),
    "error",
    /^the disk of host-a is full: 4(?:\.0)? KiB free$/,
  ],
  [
    "a key without a copy elsewhere",
    facts({ keys: [{ file: "/b.key", of: "backup", copy: null }] }),
    "warning",
    /nobody has confirmed that a copy of each key in this file is away/,
  ],
  [
    "a host whose writes do not show here",
    vaultIs({ hints: [seen.hints[0]!, { host: "host-b", moves: false, lateMs: null }] }),
    "error",
    /its writes do not appear/,
  ],
  [
    "a host that has written to this vault, and does not now",
    vaultIs({ hints: [seen.hints[0]!, { host: "host-b", moves: false, isPresent: true, lateMs: null }] }),
    "error",
    /^host-b has written to this vault before, but no write has appeared/,
  ],
  [
    "a host whose process is stopped, on this machine",
    late({ processes: [{ node: "host-b", uid: 850, pid: 42, state: "T" }], load: 40, cores: 2 }),
    "error",
    /does not answer: its process 42 is stopped$/,
  ],
  [
    "an overloaded machine, and no stopped process",
    late({ processes: [{ node: "host-b", uid: 850, pid: 42, state: "S" }], load: 40, cores: 2 }),
    "error",
    /does not answer: this machine is overloaded, with a load of 40 on 2 cores$/,
  ],
  [
    "a process that waits for its disk, which raises the load",
    late({ processes: [{ node: "host-b", uid: 850, pid: 42, state: "D" }], load: 40, cores: 2 }),
    "error",
    /does not answer: its process 42 runs, and hangs$/,
  ],
  [
    "a process that hangs on a quiet machine",
    late({ processes: [{ node: "host-b", uid: 850, pid: 42, state: "D" }], load: 1, cores: 2 }),
    "error",
    /does not answer: its process 42 runs, and hangs$/,
  ],
  [
    "a host whose writes show late",
    vaultIs({ hints: [seen.hints[0]!, { host: "host-b", moves: true, lateMs: 3000 }] }),
    "warning",
    /after 3000 ms/,
  ],
  [
    "a pool that nobody serves",
    facts({ status: { ...status, pools: [{ ...status.pools[0]!, state: "waiting" }] } }),
    "error",
    /main is not served: its state is waiting/,
  ],
  [
    "a process that is stopped by a signal",
    withStandby({ report: null, refusal: { cause: "silent", reason: "no complete response within 2000 ms" } }),
    "error",
    /^host-b accepts connections at .* and does not answer: its process is stopped, hangs or is on an overloaded machine$/,
  ],
  [
    "a pool that waits for its last primary",
    facts({
      status: {
        ...status,
        pools: [{ ...status.pools[0]!, state: "waiting", awaits: "host-b", trouble: "it waits for host-b" }],
      },
    }),
    "error",
    /^pool main is not served: it waits for host-b$/,
  ],
  [
    "a pool that only another configuration has, and nobody serves",
    facts({
      status: {
        ...status,
        pools: [...status.pools, { ...status.pools[0]!, id: "renamed", state: "waiting", onlyAt: ["proxy-1"] }],
      },
    }),
    "error",
    /renamed is not served: its state is waiting: only proxy-1 has it/,
    true,
  ],
  [
    "a host that runs a long schema entry before it serves",
    facts({
      status: {
        ...status,
        pools: [{ ...status.pools[0]!, state: "taking-over", trouble: "host-b runs schema entry 2" }],
      },
    }),
    "error",
    /main is being taken over: host-b runs schema entry 2/,
  ],
  [
    "a primary that refuses writes",
    facts({ status: { ...status, pools: [{ ...status.pools[0]!, state: "read-only", trouble: "host-a refuses" }] } }),
    "error",
    /pool main: host-a refuses/,
  ],
  [
    "a primary that proxies distrust",
    facts({ status: { ...status, pools: [{ ...status.pools[0]!, trouble: "1 of 2" }] } }),
    "warning",
    /vote to depose host-a: 1 of 2/,
  ],
  [
    "nobody who could take over",
    withStandby({ report: report({}, { unfit: "an older schema" }) }),
    "error",
    /no host could take it over/,
  ],
  [
    "a standby that is not fit",
    withStandby({ report: report({}, { unfit: "an older schema" }) }),
    "warning",
    /an older schema/,
  ],
  [
    "a standby with an alarm",
    withStandby({ report: report({}, { alarm: "HS_POOL_STUCK" }) }),
    "error",
    /stopped: HS_POOL_STUCK/,
  ],
  [
    "a primary that has lost its copy",
    facts({
      hosts: [
        { ...primary, report: report({ host: "host-a" }, { serving: true, alarm: "HS_DATA_UNSUITABLE: gone" }) },
        standby,
      ],
    }),
    "error",
    /host-a still serves main, but has lost its copy: HS_DATA_UNSUITABLE: gone/,
  ],
  [
    "a host that only the primary's next checkpoint helps",
    withStandby({ report: report({}, { stranded: [{ host: "host-c", slot: 7 }] }) }),
    "error",
    /pool main: host-c cannot apply record 7, which host-b has/,
  ],
  [
    "a program that starts more slowly than clients may wait",
    withStandby({
      report: report({}, { serving: true, program: { state: "answers", starts: [{ host: "host-b", ms: 39_000 }] } }),
    }),
    "warning",
    /its last start on host-b took 39 s. Requests wait for it/,
  ],
  [
    "a program that failed on a standby before",
    withStandby({
      report: report(
        {},
        {
          program: {
            state: "fails",
            failed: { times: 3, atMs: Date.UTC(2026, 4, 17, 10, 42), reason: "no such table" },
          },
        },
      ),
    }),
    "warning",
    /pool main: host-b is the last to take it over: its program failed 3 times there, last at 2026-05-17T10:42:00.000Z: no such table/,
  ],
  [
    "a standby that still tries a schema entry",
    withStandby({ report: report({}, { untried: "it still tries schema entry long on a copy of its state" }) }),
    "warning",
    /host-b has a new application for pool main: it still tries schema entry long/,
  ],
  [
    "a program that still starts",
    withStandby({
      report: report({}, { serving: true, program: { state: "starts", forMs: 12_000, output: "loading" } }),
    }),
    "warning",
    /pool main: its program has been starting for 12 s; its last output: loading/,
  ],
  [
    "jobs that no worker runs",
    withStandby({
      report: report({}, { jobs: { ...NO_JOBS, waiting: 1, waitMs: 70_000, unclaimed: ["invoice"] } }),
    }),
    "warning",
    /pool main: jobs named invoice wait, and no worker runs them/,
  ],
  [
    "jobs that wait for a busy worker",
    withStandby({
      report: report(
        {},
        {
          jobs: {
            ...NO_JOBS,
            waiting: 2,
            running: 1,
            waitMs: 130_000,
            unclaimed: ["order", "mail"],
            slow: [{ name: "report", runMs: 180_000, usualMs: 3000 }],
          },
        },
      ),
    }),
    "warning",
    /jobs named order, mail wait, the longest for 2 min, while the workers are busy with 1 job: report for 3 min$/,
  ],
  [
    "jobs that have failed",
    withStandby({ report: report({}, { jobs: { ...NO_JOBS, failed: 10_003 } }) }),
    "warning",
    /pool main: 10003 or more jobs have failed$/,
  ],
  [
    "jobs that somebody has paused, and may have forgotten",
    withStandby({ report: report({}, { jobs: { ...NO_JOBS, paused: ["mail"] } }) }),
    "warning",
    /pool main: jobs named mail are paused$/,
  ],
  [
    "a pool that lost its line in the configuration",
    vaultIs({ unconfigured: [LOST] }),
    "warning",
    /the vault has pool shop, which no configuration has: 7 records and a state of 2/,
  ],
  [
    "a pool with data that a newer one has replaced, as after a change of its id",
    vaultIs({ unconfigured: [{ ...LOST, writtenMs: seen.pools[0]!.beganMs! - 1000 }] }),
    "error",
    /the vault has pool shop, which no configuration has: .*; pool main, which serves now, is newer$/,
    true,
  ],
  [
    "a pool whose data an operator has imported into a newer one, and that nobody should write back",
    vaultIs({
      pools: [{ ...seen.pools[0]!, isImported: true }],
      unconfigured: [{ ...LOST, writtenMs: seen.pools[0]!.beganMs! - 1000 }],
    }),
    "warning",
    /the vault has pool shop, which no configuration has: .*; pool main was imported later$/,
  ],
  [
    "a pool without a line that is newer than those that serve",
    vaultIs({
      unconfigured: [{ ...LOST, beganMs: seen.pools[0]!.beganMs! + 1000, writtenMs: seen.pools[0]!.beganMs! + 60_000 }],
    }),
    "warning",
    /the vault has pool shop/,
  ],
  [
    "a pool without a line that never had data",
    vaultIs({ unconfigured: [{ ...LOST, hasData: false, writtenMs: YEARS_AGO }] }),
    "warning",
    /the vault has pool shop/,
  ],
  [
    "a journal that could not be read in time, which is no error of the share",
    vaultIs({ pools: [] }),
    "warning",
    /the journal of main was not checked/,
  ],
  [
    "a standby far behind",
    withStandby({ report: report({}, { lagMs: 60_000 }) }),
    "warning",
    /lagging behind the journal for 60 s/,
  ],
  [
    "a standby that never had the whole journal",
    withStandby({ report: report({}, { lagMs: Number.MAX_SAFE_INTEGER + 500 }) }),
    "warning",
    /host-b has not caught up with the journal since it started$/,
  ],
  [
    "a main thread that stands still",
    withStandby({ report: report({ mainTickAgeMs: 4000 }) }),
    "warning",
    /has not ticked for 4000 ms/,
  ],
  [
    "a thread of a pool that stands still",
    withStandby({ report: report({}, { tickAgeMs: 4000 }) }),
    "warning",
    /pool main on host-b: its thread for the pool has not ticked for 4000 ms/,
  ],
  [
    "a standby that cannot take over since its thread hangs",
    withStandby({ report: report({}, { tickAgeMs: 10_000 }) }),
    "error",
    /no host could take it over now/,
  ],
  [
    "maintenance that was forgotten",
    facts({ decisions: { ...NO_DECISIONS, maintenance: { ...decided, untilMs: null } } }),
    "warning",
    /maintenance by ann since .*: /,
  ],
  [
    "a host that was forgotten",
    facts({ decisions: { ...NO_DECISIONS, offline: [{ node: "host-b", ...decided, last: false }] } }),
    "warning",
    /host-b is offline since .* by ann/,
  ],
];

test("a proxy that is stopped by a signal is one finding, and no other process is blamed", () => {
  const reason = "no complete response within 2000 ms";
  const { status, proxies } = facts();
  const stopped = facts({
    proxies: proxies.map((one, at) => (at === 0 ? { ...one, refusal: { cause: "silent", reason } } : one)),
    status: { ...status, proxies: status.proxies.map((one, at) => (at === 0 ? { ...one, reason } : one)) },
  });
  const found = diagnose(stopped).filter(({ subject, level }) => subject === "listeners" && level === "error");
  expect(found.map(({ text }) => text)).toEqual([expect.stringContaining("its process is stopped, hangs")]);
});

describe("the doctor finds", () => {
  test.each(rows.map(([what, ...row]) => ({ what, row })))(
    "$what",
    ({ row: [spoiled, level, text, stays = false] }) => {
      const hits = found(spoiled).filter((finding) => text.test(finding.text));
      expect(hits).toEqual([expect.objectContaining({ level, stays, mend: expect.stringMatching(/./) })]);
    },
  );
});

test("a key that is too short is named alone, with what helps: nodes are not blamed for it", () => {
  const spoiled = {
    ...withStandby({
      report: null,
      clock: null,
      refusal: { cause: "silent", reason: "no secret" },
      unreached: "refused",
    }),
    secret: { ...well.secret, trouble: "it has 2 bytes", isKeyInvalid: true, keys: 0 },
  };
  const [error, ...others] = found(spoiled);
  expect(error).toMatchObject({ text: "it has 2 bytes", mend: expect.stringMatching(/^copy .*hotspare init/) });
  expect(others).toMatchObject([
    { level: "warning", text: expect.stringMatching(/^nodes and pools were not checked/) },
  ]);
});

describe("a node that an operator took out", () => {
  const outside = (node: string) => ({
    ...NO_DECISIONS,
    offline: [{ node, by: "ann", atMs: well.wallMs - 1000, reason: "disks", last: false }],
  });

  test("is named while it still serves a pool, because a hook may refuse the handover", () => {
    const known = { role: "primary", health: "up", reason: null, version: null, configHash: null, alarms: [] };
    const hosts = [{ ...known, id: "host-a", offline: "taken offline" }];
    const texts = diagnose(facts({ decisions: outside("host-a"), status: { ...well.status, hosts } })).map(
      ({ text }) => text,
    );
    expect(texts).toContain("host-a should be offline, and still serves main");
  });

  test("is no error although it does not answer, because its machine may be off", () => {
    const host = withStandby({
      report: null,
      clock: null,
      refusal: { cause: "silent", reason: "refused" },
      unreached: "refused",
    });
    const silent = { refusal: { cause: "silent", reason: "refused" }, unreached: "refused" } as const;
    const proxies = [well.proxies[0]!, { ...well.proxies[1]!, ...silent }];
    expect(found({ ...host, decisions: outside("host-b") }).filter(({ subject }) => subject === "listeners")).toEqual(
      [],
    );
    expect(found(facts({ proxies, decisions: outside("proxy-2") }))).toEqual([]);
    const texts = diagnose(facts({ proxies, decisions: outside("proxy-2") })).map(({ text }) => text);
    expect(texts).toContain("proxy-2 does not answer, which is expected: taken offline by ann: disks");
  });

  test("may be on a machine that is off, whose proxy the operator has forgotten", () => {
    const silent = { refusal: { cause: "silent", reason: "no route" }, unreached: "no route" } as const;
    const host = withStandby({ report: null, clock: null, ...silent });
    const proxies = [well.proxies[0]!, { ...well.proxies[1]!, ...silent }];
    const cures = found({ ...host, proxies, decisions: outside("host-b") }).map(({ mend }) => mend);
    expect(cures).toContainEqual(expect.stringContaining("as host-b is offline, run hotspare node offline proxy-2"));
  });

  test("may have an old secret or certificate", () => {
    for (const cause of ["secret", "certificate", "clock"] as const) {
      const host = withStandby({ report: null, clock: null, refusal: { cause, reason: "refused" } });
      const texts = diagnose({ ...host, decisions: outside("host-b") }).map(({ text }) => text);
      expect(texts).toContain("host-b does not answer, which is expected: taken offline by ann: disks");
      expect(texts.filter((text) => /refused|reject/.test(text))).toEqual([]);
    }
  });

  test("cannot take over, and the doctor says how to change that", () => {
    const [nobody] = found(facts({ decisions: outside("host-b") }));
    expect(nobody).toMatchObject({ level: "error", text: expect.stringMatching(/no host could take it over/) });
    expect(nobody?.mend).toContain("node online");
  });
});

describe("a pool that operators exported or gave to one host", () => {
  const pools = { added: [], exported: [], alone: [], forgotten: [] };
  const by = { pool: "main", by: "ann", atMs: well.wallMs - 1000, reason: "it moves" };
  const unserved = { ...status, pools: [{ ...status.pools[0]!, state: "exported", primary: null }] };

  test("is no fault where it is exported", () => {
    const exported = facts({ status: unserved, decisions: { ...NO_DECISIONS, pools: { ...pools, exported: [by] } } });
    expect(found(exported)).toEqual([]);
    expect(diagnose(exported).map(({ text }) => text)).toContain("pool main is not served: exported by ann: it moves");
    expect(found(facts({ status: unserved }))).toMatchObject([{ level: "error" }]);
  });

  test("is a remark where one host alone serves it, whatever is wrong with others", () => {
    const alone = { ...NO_DECISIONS, pools: { ...pools, alone: [{ ...by, host: "host-a" }] } };
    const spoiled = { ...withStandby({ report: report({}, { role: "offline", unfit: "x" }) }), decisions: alone };
    const [remark, ...others] = found(spoiled);
    expect([remark?.level, remark?.text]).toEqual([
      "warning",
      "pool main does not fail over: served only by host-a, as decided by ann: it moves",
    ]);
    expect(others).toEqual([]);
  });
});

test("a standby that has not opened the pool yet is starting, and one that was taken out is not", () => {
  const textsOf = (unfit: string): string =>
    diagnose(facts(withStandby({ report: report({}, { role: "offline", unfit }) })))
      .map(({ text }) => text)
      .join();
  expect(textsOf("offline")).toContain("it is starting");
  expect(textsOf("taken offline by ann: disks")).not.toContain("it is starting");
});

test("the doctor prints errors first, and a name from elsewhere cannot move the cursor", () => {
  const spoiled = facts({
    hosts: [primary, { ...standby, report: null, refusal: { cause: "silent", reason: "\u001B[2Jgone" } }],
  });
  const text = findingsText(diagnose(spoiled), false);
  expect(text).toMatch(/^error/);
  expect(text).not.toContain("\u001B");
});

test("the doctor tells nobody to mount a vault that is mounted and hangs", () => {
  const [vault] = found(facts({ vault: unseen("HS_VAULT_IO") }));
  expect(vault?.mend).toBe("bring the server of the share and the network to it back. Hosts go on by themselves then");
});

test("the doctor advises a failover only if another host could take over", () => {
  const adviceWith = (able: readonly string[]): string | null | undefined => {
    const pool = {
      ...status.pools[0]!,
      state: "waiting",
      awaits: "host-b",
      trouble: "it waits for host-b",
      able: [...able],
    };
    return found(facts({ status: { ...status, pools: [pool] } })).find(({ text }) => text.includes("not served"))?.mend;
  };
  expect(adviceWith(["host-a"])).toContain("hotspare failover --pool main");
  expect(adviceWith([])).not.toContain("failover");
});

test("the doctor names the missing members of the vault for a host that cannot write, not a share", () => {
  const away = withStandby({ report: report({ probe: { ok: false, ageMs: 60_000, latencyMs: 1 } }) });
  const member = (id: string, state: "votes" | "silent") =>
    ({ id: id as NodeId, state, problem: null, freeBytes: null }) as const;
  const cures = (members: DoctorFacts["members"]): readonly (string | null | undefined)[] =>
    found({ ...away, members }).flatMap(({ text, mend }) => (text.includes("host-b cannot take over") ? [mend] : []));
  expect(cures([])).toEqual([expect.stringMatching(/^check the share on its machine; /)]);
  expect(cures([member("a", "votes"), member("b", "votes"), member("c", "silent")])).toEqual([
    expect.stringMatching(/^bring the missing members of the vault back: c; /),
  ]);
});

test("the doctor asks for no restart of a host that only pauses after it could not open the pool", () => {
  const unfit = "it waits for up to 8 s, because it could not open the pool: there is no folder /data";
  const own = found(withStandby({ report: report({}, { unfit }) })).filter(({ text }) => text.includes(unfit));
  expect(own).toMatchObject([{ mend: expect.stringContaining("needs no restart") }]);
});

test("a vault that is being moved is neither lost nor foreign to the hosts", () => {
  const moved = configIs({ vault: { ...well.config.vault, id: parseVaultId("e".repeat(32)) } });
  expect(found({ ...moved, vault: unseen("HS_VAULT_MISSING") }).map(({ level, text }) => [level, text])).toEqual([
    ["warning", expect.stringMatching(/^all hosts run with the vault \w+, and .* names another one, e+$/)],
  ]);
});

test("the doctor does not advise to wait for a schema entry that proxies of 0.1.0 would interrupt", () => {
  const pools = [{ ...status.pools[0]!, state: "taking-over" as const, trouble: "host-b runs schema entry 2" }];
  const mendWith = (version: string): string | null | undefined => {
    const proxies = status.proxies.map((proxy) => ({ ...proxy, version }));
    return found(facts({ status: { ...status, pools, proxies } })).find(({ text }) => text.includes("taken over"))
      ?.mend;
  };
  expect(mendWith("0.1.0")).toContain("upgrade the proxies now");
  expect(mendWith("0.3.0")).toMatch(/^wait/);
});

test.each([
  ["down", "data-unreachable", /^host-b runs: /],
  ["suspect", "rejected", /^host-b runs: /],
  ["down", "refused", /^start host-b/],
] as const)("the doctor advises to start the last primary only if it does not run (%s, %s)", (health, reason, mend) => {
  const pools = [{ ...status.pools[0]!, state: "waiting" as const, awaits: "host-b", trouble: "it waits for host-b" }];
  const hosts = [{ id: "host-b", health, reason, role: null, version: null, configHash: null, alarms: [] }];
  const all = found(facts({ status: { ...status, pools, hosts } }));
  expect(all.find(({ text }) => text.includes("it waits for host-b"))?.mend).toMatch(mend);
});

test("the doctor advises checkpoints in a full vault only after room was made for both", () => {
  const cure = (checkpointBytes: number): string | null | undefined => {
    const full = vaultIs({
      space: { freeBytes: 40 * 2 ** 20, freeInodes: 1e6 },
      pools: [{ ...seen.pools[0]!, checkpointBytes }],
    });
    return found(full).find(({ subject }) => subject === "space")?.mend;
  };
  expect(cure(47 * 2 ** 20)).toMatch(
    /first make room for twice the size of the state and 64.* MiB, at least 158.* Then run/,
  );
  expect(cure(2 ** 20)).toContain("first make room");
});

test("the doctor names the folder of a server that a standby could not use, although that follows well", () => {
  const disk = { host: "host-b", folder: "/srv/data", freeBytes: 1e12, denied: "/srv/data belongs to root" };
  expect(found(facts({ disks: [disk] }))).toEqual([]);
  expect(found(facts({ disks: [{ ...disk, pool: "main" }] }))).toMatchObject([
    { level: "error", text: expect.stringContaining("host-b cannot use the data folder of pool main") },
  ]);
});

test.each([
  ["/srv/shop/data", /^the shipped unit lets the host write only below/],
  ["/var/lib/hotspare/shop", /^run chown/],
])("the doctor promises a chown for %s on an installed machine only if the unit may write there", (folder, cure) => {
  const disk = { host: "host-b", pool: "main", folder, freeBytes: 1e12, denied: "it belongs to root. To do: chown" };
  const installed = facts({ config: { ...config, file: "/etc/hotspare/hotspare.yaml" }, disks: [disk] });
  expect(found(installed).find(({ subject }) => subject === "data folders")?.mend).toMatch(cure);
});

test("the doctor promises no chown while a file of root fills the disk", () => {
  const denied = "/a/dump belongs to root. To do: chown -R 850 /a";
  const disks = [{ host: "host-b", folder: "/a", freeBytes: 0, denied }];
  const lines = found({ ...withStandby({ report: null }), disks });
  expect(lines.map(({ subject }) => subject)).toContain("space");
  expect(lines.map(({ subject }) => subject)).not.toContain("data folders");
});

test.each([
  [{ mainTickAgeMs: 4000 }, "has not ticked"],
  [{ isStopping: true }, "is stopping"],
] as const)("the doctor does not blame the disk of a host that reports %o", (reported, cause) => {
  const { vault } = vaultIs({
    hints: [seen.hints[0]!, { host: "host-b", moves: false, isPresent: true, lateMs: null }],
  });
  const hung = { ...withStandby({ report: report(reported) }), vault };
  expect(found(hung).map(({ text }) => text)).not.toContainEqual(expect.stringContaining("no write has appeared"));
  expect(found(hung).map(({ text }) => text)).toContainEqual(expect.stringContaining(cause));
});

test("the doctor does not let nodes turn tls.data on one after the other", () => {
  const mends = diagnose(proxyIs({ pendingRestart: ["tls.data.cert"] })).map(({ mend }) => mend);
  expect(mends).toContainEqual(expect.stringContaining("reload all proxies, and then restart all hosts at once"));
});

test.each(["tls.control.cert", "listen"])(
  "the doctor advises no restart for %s while a node could not start",
  (key) => {
    const lines = diagnose({ ...proxyIs({ pendingRestart: [key] }), missingApps: ["app.ts is missing"] });
    const restarts = lines.flatMap(({ mend }) => (mend?.includes("restart ") ? [mend] : []));
    expect(restarts).toEqual([expect.stringMatching(/^first repair what hotspare config check names/)]);
  },
);

test("the doctor lets the holder of an address renew its expired certificate first", () => {
  const concerns = [{ reason: "tls.data.cert: the certificate of CN=m2 expired on 2026-01-01", isRejected: true }];
  const expired = proxyIs({ certificates: concerns });
  const addresses = [
    {
      ip: "192.0.2.100/24",
      on: "eth0",
      pool: null,
      holder: "proxy-2",
      problems: [],
      claimants: [],
      doubted: [],
      able: [],
      rivals: [],
    },
  ];
  const tls = [{ section: "data" as const, files: FILES, trouble: null, concerns, openKey: null }];
  const lines = diagnose({ ...expired, tls, status: { ...expired.status, addresses } });
  expect(lines.map(({ mend }) => mend)).toContainEqual(expect.stringContaining("or first on that of proxy-2"));
});

test("the doctor does not advise to remove a pool that another copy of the configuration has", () => {
  const differences = new Map([["proxy-2", [{ key: "pools[shop]", runs: "there", file: "not there" }]]]);
  const lines = diagnose({ ...vaultIs({ unconfigured: [LOST] }), differences });
  expect(JSON.stringify(lines)).not.toContain("no configuration has");
});

test("doctor promises no other host where only one may serve", () => {
  const promises = (of: DoctorFacts): boolean =>
    diagnose(of).some(({ text }) => text.includes("another host can take"));
  expect(promises(well)).toBe(true);
  expect(promises(configIs({ hosts: config.hosts.slice(0, 1) }))).toBe(false);
});

test("the doctor says to renew all expired certificates at once, although it learns nothing about the other machines", () => {
  const concerns = [{ reason: "tls.control.cert: the certificate of CN=m2 expired on 2026-01-01", isRejected: true }];
  const files = { cert: "node.crt", key: "node.key", ca: "ca.crt" };
  const own = { section: "control", files, trouble: null, concerns, openKey: null } as const;
  const [first] = diagnose(facts({ tls: [own] }));
  expect(first?.mend).toContain("If the certificates of other machines have expired, too, renew all at once");
});

test("the doctor calls the disk of a host full that has bytes, but no inodes", () => {
  const disks = [{ host: "host-a", folder: "/data", freeBytes: 1024 ** 4, fewInodes: 0, denied: null }];
  expect(diagnose(facts({ disks })).map(({ text }) => text)).toContain(
    "the disk of host-a is full: 0 inodes free (df -i)",
  );
});
