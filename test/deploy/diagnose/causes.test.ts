/** One cause, one finding: what several checks find of the same trouble stands below the cause, with its cure. */
import { describe, expect, test } from "vitest";
import { STILL_WORKS } from "../../../proxy/status/pool-trouble.ts";
import { Replicas, thrownBy } from "../../host/store/replicas.ts";
import { NO_DATA_YET } from "../../../host/program/data/first-data.ts";
import { diagnose } from "../../../deploy/cli/diagnose/findings/diagnose.ts";
import type { DoctorFacts } from "../../../deploy/cli/diagnose/findings/evidence/facts.ts";
import { findingsText } from "../../../deploy/cli/diagnose/findings-text.ts";
import type { NodeId } from "../../../shared/ids.ts";
import type { HostReport, PoolReport } from "../../../shared/wire/reports.ts";
import { looksForTwinText, ONLY_STARTS } from "../../../shared/wire/vault-outage.ts";
import { facts, NO_JOBS, pool, primary, report, seen, standby } from "./example-facts.ts";

const { status, proxies } = facts();
const BEHIND = "HS_VAULT_BEHIND: slot 9: the last record of this host is missing";

/** All hosts report this, with two pools each. */
function hostsWith(entry: Partial<PoolReport>, more: Partial<HostReport> = {}): DoctorFacts["hosts"] {
  const pools = [pool(entry), pool({ ...entry, pool: "notes" })];
  return [primary, standby].map((one) => ({ ...one, report: report({ host: one.host.id, ...more, pools }) }));
}

const statusWith = (state: string, trouble: string | null = null): DoctorFacts["status"] => ({
  ...status,
  pools: ["main", "notes"].map((id) => ({ ...status.pools[0]!, id, state, primary: null, trouble })),
});

const silent = { report: null, clock: null, refusal: { cause: "silent", reason: "timeout" }, unreached: "timeout" };
const unreachable = {
  refusal: { cause: "silent", reason: "connect ENETUNREACH" },
  unreached: "connect ENETUNREACH",
} as const;
const refusing = { refusal: { cause: "silent", reason: "connect ECONNREFUSED" }, unreached: "connect ECONNREFUSED" };
const away: DoctorFacts["vault"] = {
  seen: false,
  directory: "/vault",
  code: "HS_VAULT_MISSING",
  reason: "/vault is empty",
};
const unwritten = { probe: { ok: false, ageMs: 20_000, latencyMs: 1, reason: "ENOENT" } };
const full = "host-a refuses writes: HS_VAULT_FULL: 7 bytes are free";

const tooEarly = thrownBy(
  () => new Replicas([{ id: "b", sql: "create table b (id integer primary key autoincrement)" }]),
).message;

const rows: readonly (readonly [what: string, spoiled: Partial<DoctorFacts>, text: RegExp, cure: RegExp])[] = [
  [
    "an old copy of the vault was put back",
    { hosts: hostsWith({ alarm: BEHIND, unfit: null }), status: statusWith("waiting") },
    /^the vault is older than the data of host-a, host-b: it lacks writes of main, notes$/,
    /^keep both vaults, stop all hosts, add what this vault lacks of pools\/main and pools\/notes from the newest one/,
  ],
  [
    "the vault is full",
    { vault: { ...seen, space: { freeBytes: 7, freeInodes: 7 } }, status: statusWith("read-only", full) },
    /free: hosts reject writes$/,
    /^free some space/,
  ],
  [
    "the vault is away",
    {
      hosts: hostsWith({ alarm: "HS_VAULT_IO: slot 1: ENOENT" }, unwritten),
      status: statusWith("waiting"),
      vault: away,
    },
    /^\/vault is empty$/,
    /^mount the share at \/vault/,
  ],
  [
    "a folder of the vault belongs to another user",
    {
      hosts: hostsWith({ alarm: "HS_VAULT_IO: slot 1: EACCES" }, unwritten),
      status: statusWith("waiting"),
      vault: { ...away, code: "HS_VAULT_UNWRITABLE", reason: "EACCES: permission denied" },
    },
    /permission denied$/,
    /^give all folders of \/vault to the user of the hosts/,
  ],
  [
    "this machine lacks a key of the vault",
    {
      hosts: hostsWith({ alarm: "HS_VAULT_IO: slot 1: no such key" }, unwritten),
      status: statusWith("waiting"),
      vault: { ...away, code: "HS_VAULT_KEY", reason: "no such key" },
    },
    /^no such key$/,
    /^give this machine a key file/,
  ],
  [
    "a bucket refuses the key",
    {
      hosts: hostsWith({ alarm: "HS_VAULT_IO: slot 1: ENOENT" }, unwritten),
      status: statusWith("waiting"),
      vault: {
        ...away,
        code: "HS_VAULT_UNSUITABLE",
        directory: "s3://vaults/shop",
        reason: "the store does not know this access key",
      },
    },
    /access key$/,
    /valid credentials/,
  ],
  [
    "the vault is away, asked on a machine without it",
    {
      hosts: hostsWith({ alarm: "HS_VAULT_IO: slot 1: ENOENT" }, unwritten),
      status: statusWith("vault-unavailable"),
      vault: away,
      own: new Set(["proxy-3"]),
    },
    /^host-a, host-b cannot write to the vault: ENOENT$/,
    /^check the share/,
  ],
  [
    "all hosts ended because the vault is away",
    {
      hosts: [primary, standby].map((one) => ({ ...one, ...silent }) as never),
      status: statusWith("waiting"),
      vault: away,
    },
    /^\/vault is empty$/,
    /^mount the share at \/vault/,
  ],
  [
    "a machine with a host and a proxy is gone",
    {
      hosts: [primary, { ...standby, ...silent } as never],
      proxies: [proxies[0]!, { ...proxies[1]!, ...silent } as never],
      status: {
        ...status,
        hosts: status.hosts.map((one) => (one.id === "host-b" ? { ...one, health: "down" } : one)),
        proxies: status.proxies.map((one) => (one.id === "proxy-2" ? { ...one, health: "down" } : one)),
      },
    },
    /^nothing answers on the machine 10\.0\.0\.2: host-b and proxy-2$/,
    /^start that machine/,
  ],
  [
    "a machine runs, and none of its nodes does",
    {
      hosts: [primary, { ...standby, ...silent, ...refusing } as never],
      proxies: [proxies[0]!, { ...proxies[1]!, ...silent, ...refusing } as never],
      status: {
        ...status,
        hosts: status.hosts.map((one) => (one.id === "host-b" ? { ...one, health: "down" } : one)),
        proxies: status.proxies.map((one) => (one.id === "proxy-2" ? { ...one, health: "down" } : one)),
      },
    },
    /^the machine 10\.0\.0\.2 refuses connections, so it runs, but not its nodes: host-b and proxy-2$/,
    /^run hotspare doctor there/,
  ],
  [
    "this machine has no network",
    {
      hosts: [primary, { ...standby, ...silent, ...unreachable }],
      proxies: [proxies[0]!, { ...proxies[1]!, ...silent, ...unreachable }],
      members: [
        { id: "host-a" as NodeId, state: "votes", problem: null, freeBytes: null },
        { id: "host-b" as NodeId, state: "silent", problem: "connect ENETUNREACH", freeBytes: null },
        { id: "proxy-2" as NodeId, state: "silent", problem: "connect ENETUNREACH", freeBytes: null },
      ],
      status: { ...statusWith("waiting"), proxies: [], hosts: [] },
      vault: away,
    },
    /^nothing outside this machine answers \(10\.0\.0\.2\): connect ENETUNREACH/,
    /^repair the network of this machine/,
  ],
  [
    "the data folder of a host belongs to another user",
    {
      hosts: [primary, { ...standby, ...silent, unreached: "connect ECONNREFUSED" } as never],
      disks: [
        { host: "host-b", folder: "/a", freeBytes: 1024 ** 4, denied: "/a belongs to root. To do: chown -R 850 /a" },
      ],
    },
    /^host-b cannot use its data folder: \/a belongs to root$/,
    /^run chown -R 850 \/a; the host then goes on by itself$/,
  ],
  [
    "only this machine does not reach the machine of a host and a proxy",
    {
      hosts: [primary, { ...standby, ...silent } as never],
      proxies: [proxies[0]!, { ...proxies[1]!, ...silent } as never],
      status: { ...status, proxies: status.proxies.map((one) => ({ ...one, health: "up" })) },
    },
    /^this machine does not reach the machine 10\.0\.0\.2, and others do: host-b and proxy-2$/,
    /^repair the network between this machine and 10\.0\.0\.2/,
  ],
  [
    "the proxy of this machine takes another machine for dead, and a third one reaches its host",
    {
      hosts: [primary, { ...standby, ...silent } as never],
      proxies: [proxies[0]!, { ...proxies[1]!, ...silent } as never],
      status: {
        ...status,
        hosts: status.hosts.map((one) => (one.id === "host-b" ? { ...one, health: "down" } : one)),
        proxies: status.proxies.map((one) =>
          one.id === "proxy-2" ? { ...one, health: "down" } : { ...one, stillReached: ["host-b"] },
        ),
      },
    },
    /^this machine does not reach the machine 10\.0\.0\.2, and others do/,
    /^repair the network between this machine and 10\.0\.0\.2/,
  ],
  [
    "a host has another secret",
    {
      hosts: [primary, { ...standby, ...silent, refusal: { cause: "secret", reason: "no" }, unreached: null } as never],
    },
    /^host-b: the secret is another one/,
    /^copy the secret/,
  ],
  [
    "the standby stops, and still waits for a request of another pool",
    { hosts: [primary, { ...standby, report: report({}, { unfit: "the host stops" }) }] },
    /^pool main: host-b cannot take over: the host stops$/,
    /^wait until it has ended/,
  ],
  [
    "the standby of a new cluster still asks the others for data",
    {
      hosts: [
        primary,
        {
          ...standby,
          report: report({}, { unfit: `${NO_DATA_YET}. This host waits until host-a can say whether it has data` }),
        },
      ],
    },
    /^pool main: host-b cannot take over: the pool has no data yet/,
    /^wait some seconds/,
  ],
  [
    "a new schema entry fails on the standby",
    {
      hosts: [primary, { ...standby, report: report({}, { unfit: "Cannot apply the schema entry b: no such table" }) }],
    },
    /^pool main: host-b cannot take over: Cannot apply the schema entry b: no such table$/,
    /^correct that entry/,
  ],
  [
    "a new schema entry fails on all hosts, so that nobody can correct the rows",
    {
      hosts: [primary, standby].map((host) => ({
        ...host,
        report: report({}, { unfit: "Cannot apply the schema entry b: UNIQUE constraint failed" }),
      })),
    },
    /Cannot apply the schema entry b: UNIQUE/,
    /^start one host with the application from before that entry/,
  ],
  [
    "the first schema entry of a new pool fails on all hosts",
    {
      hosts: [primary, standby].map((host) => ({
        ...host,
        report: report({}, { lsn: 0, unfit: "Cannot apply the schema entry a: syntax error" }),
      })),
    },
    /Cannot apply the schema entry a: syntax/,
    /^correct that entry on each machine/,
  ],
  [
    "the only host with the new application is offline",
    {
      hosts: [primary, standby].map((host) => ({
        ...host,
        report: report({}, { unfit: "it has the schema entry b, which this application does not know" }),
      })),
      decisions: { ...facts().decisions, offline: [{ node: "host-a", by: "ann", atMs: 0, reason: "", last: false }] },
    },
    /which this application does not know/,
    /^if host-a has the newer application, run hotspare node online host-a/,
  ],
  [
    "a new schema entry needs newer records on all hosts, so that none serves and could finish the upgrade",
    { hosts: [primary, standby].map((host) => ({ ...host, report: report({}, { unfit: tooEarly }) })) },
    /Give the entry records: 2/,
    /^do that in the application of each host .* run hotspare upgrade finish/,
  ],
  ...["its text was changed after it ran", "it ran as number 2"].map((reason): (typeof rows)[number] => [
    `a standby has changed a schema entry that has run: ${reason}`,
    {
      hosts: [
        primary,
        { ...standby, report: report({ version: "0.3.0" }, { unfit: `Cannot apply the schema entry b: ${reason}` }) },
      ],
    },
    /^pool main: host-b cannot take over: Cannot apply the schema entry b: it/,
    /^give that entry the text and the place with which it ran, and restart only/,
  ]),
  [
    "the program of a pool fails on each host",
    {
      hosts: [primary, { ...standby, report: report({}, { unfit: "its program fails" }) }],
      status: { ...status, pools: [{ ...status.pools[0]!, state: "failing", trouble: "host-a: gunicorn is missing" }] },
    },
    /^pool main is not served: host-a: gunicorn is missing$/,
    /^correct that; the program then starts by itself/,
  ],
];

describe("the only error is the cause, with its cure, if", () => {
  test.each(rows.map(([what, ...row]) => ({ what, row })))("$what", ({ row: [spoiled, text, cure] }) => {
    const findings = diagnose(facts(spoiled));
    const causes = findings.filter(({ level, cause }) => level === "error" && cause === null);
    const [first] = findings;
    expect(causes.map((one) => one.text).filter((one) => one !== first?.text)).toEqual([]);
    expect(first?.text).toMatch(text);
    expect(first?.mend).toMatch(cure);
    // What follows from it is there, too.
    const consequences = findings.filter(({ cause }) => cause === first?.text);
    expect(consequences.some(({ level }) => level === "error")).toBe(true);
    expect(findingsText(findings, false)).toMatch(/^error {4}.*\n {11}fix: .*\n {11}so: {2}pool /);
    const unserved = consequences.filter((one) => / is not served: /.test(one.text));
    expect(consequences.slice(0, unserved.length)).toEqual(unserved);
  });
});

test("the doctor's first cure gives a host that can take over, if each host lacks something else", () => {
  const [a, b] = hostsWith({});
  const hosts = [
    { ...a!, report: report({ host: "host-a" }, { unfit: "an older schema" }) },
    { ...b!, report: report({}, { unfit: "fenced: it was slow" }) },
  ];
  const [first, nobody, second] = diagnose(facts({ hosts }));
  expect(first).toMatchObject({ text: "pool main: host-a cannot take over: an older schema", cause: null });
  expect(nobody).toMatchObject({ text: "pool main: no host could take it over now", cause: first?.text });
  expect([second?.level, second?.cause]).toEqual(["warning", null]);
});

test("the doctor asks for no further host while the only standby takes over, as it does again and again at a full vault", () => {
  const taking = { ...standby, report: report({}, { role: "taking-over" }) };
  const texts = diagnose(facts({ hosts: [primary, taking] })).map(({ text }) => text);
  expect(texts.filter((text) => text.includes("take it over"))).toEqual([]);
});

test("a primary that has lost its copy gets no switchover as its cure, since that may have no target", () => {
  const lost = report({ host: "host-a" }, { serving: true, alarm: "HS_DATA_UNSUITABLE: gone" });
  const findings = diagnose(facts({ hosts: [{ ...primary, report: lost }, standby] }));
  const finding = findings.find(({ text }) => text.startsWith("host-a still serves main, but has lost its copy"));
  expect(finding?.mend).toMatch(/mend a standby if none can take over\. .*during maintenance run hotspare switchover/);
});

test("a host that was deposed in several pools is one cause, with one cure", () => {
  const pools = ["main", "shop"].map((id, epoch) => pool({ pool: id, unfit: `fenced: deposed in epoch ${epoch}` }));
  const config = { ...facts().config, pools: ["main", "shop"].map((id) => ({ ...facts().config.pools[0]!, id })) };
  const served = pools.map((one) => ({ ...one, role: "primary" as const, serving: true, unfit: null }));
  const hosts = [
    { ...primary, report: report({ host: "host-a", pools: served }) },
    { ...standby, report: report({ pools }) },
  ];
  const findings = diagnose(facts({ config: config as never, hosts }));
  const [first] = findings;
  expect(first).toMatchObject({
    text: "host-b was deposed in main, shop, and waits for its enrolment",
    mend: "find out why, then run hotspare reenrol host-b",
  });
  const others = findings.filter(({ text }) => /take it over now|cannot take over/.test(text));
  expect(others.map(({ cause }) => cause)).toEqual(Array.from({ length: 4 }, () => first?.text));
});

test("a host that is ahead of a vault that serves keeps its data, and the vault stays", () => {
  const hosts = [primary, { ...standby, report: report({}, { alarm: BEHIND }) }];
  expect(diagnose(facts({ hosts }))[0]?.mend).toMatch(/^keep the data folder of host-b/);
});

test.each([
  ["the same term gets a checkpoint", "a", /^do not stop host-a, .* hotspare checkpoint --pool main now/],
  ["a later term may lack their writes", "b", /^keep the data folder of host-b/],
])("standbys are ahead of the vault, and a primary in %s", (_, term, cure) => {
  const fenceOf = (id: string) => ({ id: id.repeat(32) }) as NonNullable<PoolReport["fence"]>;
  const serving = report({ host: "host-a" }, { role: "primary", serving: true, fence: fenceOf(term), slot: 20 });
  const ahead = report({}, { alarm: BEHIND, fence: fenceOf("a"), slot: 9 });
  const hosts = [
    { ...primary, report: serving },
    { ...standby, report: ahead },
  ];
  expect(diagnose(facts({ hosts }))[0]?.mend).toMatch(cure);
});

test.each([
  [7000, "host-b is starting", /^wait/],
  [40_000, "host-b has not written to the vault for 40000 ms", /^check the share/],
])("a host that has looked for another one with its id for %i ms is one cause", (ageMs, text, cure) => {
  const probe = { ok: false, ageMs, latencyMs: 0, reason: `it looks whether another host-b runs. ${ONLY_STARTS}` };
  const hosts = [primary, { ...standby, unreached: "refused", report: report({ probe, pools: [] }) }];
  const causes = diagnose(facts({ hosts })).filter(({ level, cause }) => level === "error" && cause === null);
  expect(causes).toMatchObject([{ text, mend: expect.stringMatching(cure) }]);
});

test.each([
  [80_000, "host-b is starting", /^wait: .* 91 s /],
  [125_000, "host-b has not written to the vault for 125000 ms", /^check the share/],
])("a host on a new disk gets the wait that it has announced for a bucket: after %i ms", (ageMs, text, cure) => {
  const probe = { ok: false, ageMs, latencyMs: 0, reason: looksForTwinText("its folder is new", "host-b", 91_000) };
  const hosts = [primary, { ...standby, unreached: "refused", report: report({ probe, pools: [] }) }];
  const causes = diagnose(facts({ hosts })).filter(({ level, cause }) => level === "error" && cause === null);
  expect(causes).toMatchObject([{ text, mend: expect.stringMatching(cure) }]);
});

test("no cure starts the nodes of a silent machine whose primary a standby sees at work", () => {
  const { proxies } = facts();
  const errors = diagnose(
    facts({
      hosts: [primary, { ...standby, ...silent } as never],
      proxies: [proxies[0]!, { ...proxies[1]!, ...silent } as never],
      status: {
        ...statusWith("waiting", `host-b ${STILL_WORKS}`),
        proxies: status.proxies.map((one) => (one.id === "proxy-2" ? { ...one, health: "down" } : one)),
      },
    }),
  ).filter(({ level, cause }) => level === "error" && cause === null);
  expect([...new Set(errors.map(({ mend }) => mend))]).toEqual([
    "repair the network between this machine and 10.0.0.2; host-b and proxy-2 need nothing",
    expect.stringMatching(/^repair the network between this machine and the others, and restart nothing/),
  ]);
});

test.each(["UNIQUE constraint failed", "its text was changed after it ran"])(
  "the cure for an entry keeps both of its texts if another pool has the same application: %s",
  (reason) => {
    const { config } = facts();
    const pools = [...config.pools, { ...config.pools[0]!, id: "late" }];
    const hosts = [
      primary,
      { ...standby, report: report({}, { unfit: `Cannot apply the schema entry b: ${reason}` }) },
    ];
    const findings = diagnose(facts({ hosts, config: { ...config, pools } as never }));
    expect(findings.find(({ text }) => text.includes(reason))?.mend).toContain("its `replaces`");
  },
);

test.each([
  ["0.1.0", /^if the entry has `replaces`, upgrade/],
  ["0.3.0", /^give that entry the text/],
])("the cure for a changed entry at a host of version %s", (version, cure) => {
  const unfit = "Cannot apply the schema entry b: its text was changed after it ran";
  const findings = diagnose(facts({ hosts: [primary, { ...standby, report: report({ version }, { unfit }) }] }));
  expect(findings.find(({ text }) => text.includes(unfit))?.mend).toMatch(cure);
});

test.each([
  ["pools[three]", false],
  ["vault.directory", true],
])("a host that waits for its vault and differs in %s has another configuration: %s", (key, isNamed) => {
  const probe = { ok: false, ageMs: 1, latencyMs: 0, reason: "EROFS" };
  const waiting = { ...standby, report: report({ configHash: "other", pools: [], probe }) };
  const differences = new Map([[standby.host.id, [{ key, runs: "a", file: "b" }]]]);
  const found = JSON.stringify(diagnose(facts({ hosts: [primary, waiting], differences })));
  expect(found.includes("run with another configuration")).toBe(isNamed);
});

test("a certificate that has expired only by a clock that is years ahead stands below that clock", () => {
  const reason = "tls.control.cert: the certificate of CN=m2 expired on 2027-12-27T10:03:14.000Z";
  const ahead = { clockOffsetMs: 9e10, certificates: [{ reason, isRejected: true }] };
  const findings = diagnose(
    facts({
      status: { ...status, proxies: status.proxies.map((one) => (one.id === "proxy-2" ? { ...one, ...ahead } : one)) },
      proxies: proxies.map((one) =>
        one.proxy.id === "proxy-2" ? { ...one, refusal: { cause: "clock", reason: "too far apart" } } : one,
      ),
    }),
  );
  const errors = findings.filter(({ level }) => level === "error");
  expect(errors.filter(({ cause }) => cause === null)).toMatchObject([{ subject: "clocks" }]);
  expect(errors.find(({ text }) => text.includes(reason))).toMatchObject({ stays: false });
});

test("an address whose holder is silent only because of the certificate of this machine stands below that", () => {
  const concerns = [{ reason: "tls.control.cert: the certificate of CN=m1 expired on 2026-01-01", isRejected: true }];
  const files = { cert: "/tls/m1.crt", key: "/tls/m1.key", ca: "/tls/ca.crt" };
  const unknown = { holder: null, problems: [], claimants: [], doubted: [], able: [], rivals: [] };
  const addresses = [{ ip: "192.0.2.100/24", on: "eth0", pool: null, ...unknown }];
  const tls = [{ section: "control" as const, files, trouble: null, concerns, openKey: null }];
  const errors = diagnose(facts({ tls, status: { ...status, addresses } })).filter(({ level }) => level === "error");
  expect(errors.map(({ subject, cause }) => [subject, cause])).toEqual([
    ["certificates", null],
    ["addresses", concerns[0]?.reason],
  ]);
});

test("proxies that are down only for a machine that is cut off are no reason to start them for an address", () => {
  const unknown = { holder: null, problems: [], claimants: [], doubted: [], able: [], rivals: [] };
  const addresses = [{ ip: "192.0.2.100/32", on: null, pool: null, ...unknown }];
  const down = <Node>(nodes: readonly Node[]) => nodes.map((one) => ({ ...one, health: "down" }));
  const cutOff = facts({
    own: new Set([proxies[0]!.proxy.id]),
    hosts: [primary, standby].map((one) => ({ ...one, ...silent, ...unreachable })),
    proxies: proxies.map((one) => ({ ...one, ...unreachable })),
    status: { ...status, addresses, hosts: down(status.hosts), proxies: down(status.proxies) },
  });
  const causes = diagnose(cutOff).flatMap(({ subject, cause }) => (subject === "addresses" ? [cause] : []));
  expect(causes).toEqual([0, 1].map(() => expect.stringContaining("nothing outside this machine answers")));
});

test("a host that tries an entry which the primary has run with the same code has no new application", () => {
  const textWith = (code: string): string | undefined => {
    const untried = "it still tries schema entry big on a copy of its state";
    const hosts = [
      { ...primary, report: report({ host: primary.host.id }, { role: "primary", serving: true, code: "aa" }) },
      { ...standby, report: report({ host: standby.host.id }, { untried, code }) },
    ];
    return diagnose(facts({ hosts })).find(({ text }) => text.includes(untried))?.text;
  };
  expect(["aa", "bb"].map(textWith)).toEqual([
    expect.stringMatching(/^host-b is behind in pool main/),
    expect.stringMatching(/^host-b has a new application/),
  ]);
});

test("a worker that ends only because of the clock of its machine stands below that clock", () => {
  const rejected = "created 1798412130000 is outside the time window; the receiver's clock says 1798404930000";
  const workerProblem = `the worker jobs.mjs ends again and again: HotspareError: Invalid signature: ${rejected}`;
  const clock = { offsetMs: 7_200_000, errorMs: 1 };
  const ahead = { ...standby, clock, report: report({ host: standby.host.id }, { workerProblem }) };
  const errors = diagnose(facts({ hosts: [primary, ahead] })).filter(({ level }) => level === "error");
  expect(errors.filter(({ cause }) => cause === null)).toMatchObject([{ subject: "clocks" }]);
  expect(errors.find(({ text }) => text.includes(workerProblem))).toMatchObject({ stays: false });
});

test.each([
  [
    "a repair",
    "Cannot apply the schema entry b: UNIQUE constraint failed",
    /^first correct why an entry fails in pool late.* switchover .* restart the host$/,
  ],
  [
    "the trials",
    null,
    /^first wait until hotspare status no longer says that standbys try .* switchover .* restart the host$/,
  ],
])("the cure for an old application waits for %s in another pool with that application", (_, ofOther, cure) => {
  const { config } = facts();
  const pools = [...config.pools, { ...config.pools[0]!, id: "late" }];
  const unfit = "The pool's state contains the schema entry b, which this application does not know";
  const other = pool({ pool: "late", unfit: ofOther });
  const updated = { ...primary, report: report({ pools: [pool({ role: "primary", serving: true }), other] }) };
  const hosts = [updated, { ...standby, report: report({}, { unfit }) }];
  const findings = diagnose(facts({ hosts, config: { ...config, pools } as never }));
  expect(findings.find(({ text }) => text.includes(unfit))?.mend).toMatch(cure);
});

test.each([
  ["no host serves the pool", false, /^give one host the application that has this entry now/],
  ["all pools have run the entry", true, /^update the application on its machine/],
])("the cure for an old application of several pools puts nothing off if %s", (_, serving, cure) => {
  const { config } = facts();
  const pools = [...config.pools, { ...config.pools[0]!, id: "late" }];
  const unfit = "The pool's state contains the schema entry b, which this application does not know";
  const old = { ...standby, report: report({ pools: [pool({ unfit }), pool({ pool: "late", unfit })] }) };
  const findings = diagnose(facts({ hosts: serving ? [primary, old] : [old], config: { ...config, pools } as never }));
  expect(findings.find(({ text }) => text.includes(unfit))?.mend).toMatch(cure);
});

test.each(["the pool belongs to a server", "the pool belongs to spaces", "this host runs spaces"])(
  "the cure for the wrong application of a pool is no update: %s",
  (why) => {
    const unfit = `The pool's state contains the schema entry a, which this application does not know; ${why}`;
    const findings = diagnose(facts({ hosts: [primary, { ...standby, report: report({}, { unfit }) }] }));
    expect(findings.find(({ text }) => text.includes(unfit))?.mend).toContain("a pool with another id");
  },
);

test.each([
  [0, /^if the hosts or the vault are new, ask again/],
  [3, /^run hotspare failover/],
])("the doctor advises patience only for a pool that no host has served yet: epoch %i", (epoch, cure) => {
  const pools = [{ ...status.pools[0]!, state: "waiting", primary: null, epoch }];
  const findings = diagnose(facts({ status: { ...status, pools } }));
  expect(findings.find(({ text }) => text.includes("main is not served"))?.mend).toMatch(cure);
});

test("the cure for an old application names an edited entry first, if that keeps the newer one from serving", () => {
  const { config } = facts();
  const pools = [...config.pools, { ...config.pools[0]!, id: "late" }];
  const unfit = "The pool's state contains the schema entry b, which this application does not know";
  const edited = "Cannot apply the schema entry b: its text was changed after it ran";
  const hosts = [
    { ...primary, report: report({}, { unfit }) },
    { ...standby, report: report({}, { unfit: edited }) },
  ];
  const findings = diagnose(facts({ hosts, config: { ...config, pools } as never }));
  expect(findings.find(({ text }) => text.includes(unfit))?.mend).toMatch(/^first repair the newer .*`replaces`/);
});

test.each([
  ["failing", true],
  ["serving", false],
])("the cure for an old application waits for a pool that is %s with the newer one: %s", (state, waits) => {
  const unfit = "The pool's state contains the schema entry b, which this application does not know";
  const hosts = [primary, { ...standby, report: report({}, { unfit }) }];
  const findings = diagnose(facts({ hosts, status: { ...status, pools: [{ ...status.pools[0]!, state }] } }));
  expect(findings.find(({ text }) => text.includes(unfit))?.mend?.startsWith("first correct why pool main")).toBe(
    waits,
  );
});

test("a standby that lacks a package of the worker needs that package, and no other file", () => {
  const workerProblem = "the worker /opt/jobs.js needs the package mailer, which is missing on this machine";
  const hosts = [primary, { ...standby, report: report({ host: standby.host.id }, { workerProblem }) }];
  const found = diagnose(facts({ hosts })).find(({ text }) => text.includes(workerProblem));
  expect(found?.mend).toContain(`install the packages of the application on the machine of ${standby.host.id}`);
});

test("a standby that lacks a file which the worker imports needs the files of the application", () => {
  const workerProblem = "the worker /opt/jobs.js needs the file /opt/mail.js, which is missing on this machine";
  const hosts = [primary, { ...standby, report: report({ host: standby.host.id }, { workerProblem }) }];
  const found = diagnose(facts({ hosts })).find(({ text }) => text.includes(workerProblem));
  expect(found?.mend).toContain(`copy all files of the application to the machine of ${standby.host.id}`);
});

test("an old host needs only the application of the primary, although a third host has an earlier text of the entry", () => {
  const unfit = "The pool's state contains the schema entry b, which this application does not know";
  const edited = "Cannot apply the schema entry b: its text was changed after it ran";
  const third = { ...standby, host: { ...standby.host, id: "host-c" as NodeId } };
  const hosts = [
    primary,
    { ...standby, report: report({}, { unfit }) },
    { ...third, report: report({ host: third.host.id }, { unfit: edited }) },
  ];
  expect(diagnose(facts({ hosts })).find(({ text }) => text.includes(unfit))?.mend).toBe(
    "give this host the application that host-a runs, and restart it",
  );
});

test("a renewed certificate that nodes of another machine may not read needs another owner, not another renewal", () => {
  const reason = "tls.control.cert: EACCES: permission denied, open '/etc/hotspare/tls/node.crt'";
  const certificates = [{ reason, isRejected: false }];
  const seenProxies = status.proxies.map((one) => (one.id === "proxy-2" ? { ...one, certificates } : one));
  const found = diagnose(facts({ status: { ...status, proxies: seenProxies } })).find(({ text }) =>
    text.includes(reason),
  );
  expect(found?.mend).toContain("with chown");
});

test("the doctor does not ask for the former application while another host takes the pool over", () => {
  const unfit = "Cannot apply the schema entry b: UNIQUE constraint failed";
  const hosts = [
    { ...primary, report: report({}, { role: "taking-over" }) },
    { ...standby, report: report({}, { unfit }) },
  ];
  expect(diagnose(facts({ hosts })).find(({ text }) => text.includes(unfit))?.mend).toMatch(/^correct that entry/);
});

test("the doctor blames no network for a host in an endless loop, whose queue of connections is full", () => {
  const hosts = [primary, { ...standby, report: report({ mainTickAgeMs: 95_000 }), unreached: "timeout" }];
  expect(diagnose(facts({ hosts })).filter(({ level }) => level === "error")).toMatchObject([
    {
      text: "host-b accepts no connection, because its main thread has hung for 95 s",
      mend: expect.stringMatching(/^kill host-b with SIGKILL/),
    },
  ]);
});

test("no cure for a vault without a free byte sends people to its mount", () => {
  const reason = "The vault is full: ENOSPC: no space left on device";
  const probe = { ok: false, ageMs: 60_000, latencyMs: 0, reason };
  const hosts = [primary, standby].map((host) => ({ ...host, report: report({ probe }) }));
  const vault = { ...facts().vault, unfit: reason };
  const found = JSON.stringify(diagnose(facts({ hosts, vault })));
  expect(found).toContain("free space and inodes");
  expect(found).not.toContain("check the share");
});

test("doctor warns of schema entries that take longer than requests wait", () => {
  const pools = [pool({ role: "standby", serving: false, entriesMs: 180_000 })];
  const hosts = [primary, { ...standby, report: report({ host: standby.host.id, pools }) }];
  expect(JSON.stringify(diagnose(facts({ hosts })))).toMatch(/host-b needs about 3 min.*raise park.wait/);
});

test("doctor goes by the proxy at which requests wait the shortest time", () => {
  const pools = [pool({ role: "standby", serving: false, entriesMs: 10_000 })];
  const hosts = [primary, { ...standby, report: report({ host: standby.host.id, pools }) }];
  const differences = new Map([["proxy-1", [{ key: "pools[main].park.wait", runs: "5s", file: "30s" }]]]);
  expect(JSON.stringify(diagnose(facts({ hosts })))).not.toContain("park.wait");
  expect(JSON.stringify(diagnose(facts({ hosts, differences })))).toContain("park.wait (5 s at proxy-1");
});

test.each([
  ["127.0.0.1", "refused", /^other machines cannot reach a loopback address/],
  ["10.0.0.2", "refused", /^check whether something blocks/],
  ["10.0.0.2", "unreachable", /still has 10.0.0.2, and check whether/],
])("the cure for a host that accepts no connection at %s: %s", (address, unreached, cure) => {
  const host = { ...standby.host, advertise: { ...standby.host.advertise, host: address } };
  expect(diagnose(facts({ hosts: [primary, { ...standby, host, unreached }] }))[0]?.mend).toMatch(cure);
});

test("a copy with an imported pool that no host serves yet is not called the odd one", () => {
  const hosts = [{ ...standby, report: report({ configHash: "other" }, { pool: "old", lsn: 9 }) }];
  const swapped = [
    { key: "pools[old]", runs: "there", file: "not there" },
    { key: "pools[main]", runs: "not there", file: "there" },
  ];
  const vault = { ...seen, pools: [{ ...seen.pools[0]!, isImported: true }] };
  const findings = diagnose(facts({ hosts, vault, differences: new Map([[standby.host.id, swapped]]) }));
  expect(JSON.stringify(findings)).toContain("both copies lack data");
});

test("the cure for a folder with the data of a renamed pool asks for no restart", () => {
  const unfit = "/srv/data has a copy of the data of pool shop, which may be old. Write the id shop back";
  const findings = diagnose(facts({ hosts: [primary, { ...standby, report: report({}, { unfit }) }] }));
  expect(findings.find(({ text }) => text.includes(unfit))?.mend).toMatch(/needs no restart$/);
});

test("the doctor advises no restart of a host that answers it too late, and proxies in time", () => {
  const refusal = { cause: "silent", reason: "no complete response within 2000 ms" } as const;
  const heard = { ...status.proxies[0]!, id: "host-b", role: "standby", alarms: [], pools: [] } as never;
  const hosts = [primary, { ...standby, report: null, refusal }];
  const found = diagnose(facts({ hosts, status: { ...status, hosts: [heard] } }));
  const late = found.find(({ text }) => text.startsWith("host-b accepts connections"));
  expect(late?.mend).toMatch(/^leave host-b running/);
});

test.each([
  ["answers nobody", { report: null, refusal: { cause: "silent", reason: "no complete response within 2000 ms" } }],
  ["accepts no connection", { report: report({ mainTickAgeMs: 20_000 }), unreached: "timeout" }],
] as const)("the doctor advises no restart of a host that runs a schema entry and %s", (_, busy) => {
  const trouble = "host-b runs schema entry big for 11 s";
  const pools = status.pools.map((pool) => ({ ...pool, state: "taking-over" as const, trouble }));
  const found = diagnose(facts({ hosts: [primary, { ...standby, ...busy }], status: { ...status, pools } }));
  expect(found.find(({ text }) => text.startsWith("host-b accepts"))?.mend).toMatch(/^leave host-b running/);
});

test.each([
  [250, 250, "write health: { interval: 1s, timeout: 3s }"],
  [1000, 3000, "needs more cores"],
])(
  "on an overloaded machine with probes each %i ms the doctor advises only what is not set yet",
  (intervalMs, timeoutMs, cure) => {
    const { config } = facts();
    const refusal = { cause: "silent", reason: "no complete response within 2000 ms" } as const;
    const overloaded = facts({
      config: { ...config, health: { ...config.health, intervalMs, timeoutMs } },
      hosts: [{ ...primary, report: null, refusal }, standby],
      machine: { processes: [], load: 40, cores: 2 },
    });
    expect(diagnose(overloaded).find(({ text }) => text.includes("is overloaded"))?.mend).toContain(cure);
  },
);

test.each([
  [{ pid: 42, state: "S" }, "host-a needs nothing"],
  [{ pid: null, state: null }, "as root, which sees whether the process of host-a is stopped"],
])("on an overloaded machine the doctor clears a node only if it sees its process: %j", (seen, cure) => {
  const refusal = { cause: "silent", reason: "no complete response within 2000 ms" } as const;
  const machine = { processes: [{ node: "host-a", uid: 850, ...seen }], load: 40, cores: 2 };
  const overloaded = facts({ hosts: [{ ...primary, report: null, refusal }, standby], machine });
  expect(diagnose(overloaded).find(({ text }) => text.includes("is overloaded"))?.mend).toContain(cure);
});

test("a host that waits for its disk is not blamed on the load that this raises", () => {
  const refusal = { cause: "silent", reason: "no complete response within 2000 ms" } as const;
  const processes = [{ node: "host-a", uid: 850, pid: 42, state: "Z", waitsForDisk: true as const }];
  const machine = { processes, load: 13, cores: 2 };
  const found = diagnose(facts({ hosts: [{ ...primary, report: null, refusal }, standby], machine }));
  expect(found.find(({ text }) => text.startsWith("host-a accepts"))).toMatchObject({
    text: expect.stringContaining("its process 42 waits for a disk"),
    mend: expect.stringMatching(/^look at dmesg/),
  });
});

test("the cure for an application that does not load names the machine", () => {
  const hosts = hostsWith({ alarm: "HS_APP_INVALID: Cannot find package 'ws'" });
  const found = diagnose(facts({ hosts })).find(({ text }) => text.includes("host-b has stopped"));
  expect(found?.mend).toMatch(/^on the machine of host-b, correct the application or install/);
});

describe("beside nodes of 0.1.0, which do not start with a newer key", () => {
  const mendOf = (text: string, version: string, configProblem: string | null = null): string | undefined => {
    const hosts = status.hosts.map((host) => ({ ...host, version: "0.3.0" }));
    const mixed = { ...status, hosts, proxies: status.proxies.map((proxy) => ({ ...proxy, version, configProblem })) };
    const found = diagnose(facts({ config: { ...facts().config, notify: [] }, status: mixed }));
    return found.find((finding) => finding.text.includes(text))?.mend ?? undefined;
  };

  test.each([
    ["0.1.0", /^wait until no node has 0\.1\.0.* Only then add notify/],
    ["0.3.0", /^add notify/],
  ])("the advice to add notify fits a node with version %s", (version, mend) => {
    expect(mendOf("nobody would be told", version)).toMatch(mend);
  });

  test.each([
    ["0.1.0", /^take that key out of the file on each machine/],
    ["0.3.0", /^correct it/],
  ])("the cure for an unknown key fits a node with version %s", (version, mend) => {
    expect(mendOf("is not valid", version, "hotspare.yaml:25: notify: found an unknown key")).toMatch(mend);
  });
});

test.each([
  ["restoring", /^wait: the host is starting/],
  ["standby", /^find long statements.* the disk of that machine may hang/],
] as const)("the cure for a stalled thread fits a pool that is %s", (role, mend) => {
  const hosts = [primary, { ...standby, report: report({}, { role, tickAgeMs: 11_000 }) }];
  expect(diagnose(facts({ hosts })).find(({ text }) => text.includes("has not ticked"))?.mend).toMatch(mend);
});

test.each([
  ["both", 11_000, /^see in dmesg whether the disk .* If it does not, find long statements/],
  ["one", 5, /^find long statements/],
])("the cure names the likelier cause first if %s of two pools stand still", (_, tickAgeMs, mend) => {
  const pools = [pool({ tickAgeMs: 11_000 }), pool({ pool: "notes", tickAgeMs })];
  const hosts = [primary, { ...standby, report: report({ pools }) }];
  expect(diagnose(facts({ hosts })).find(({ text }) => text.includes("has not ticked"))?.mend).toMatch(mend);
});

test.each([
  ["this", ["host-b", "proxy-2"], null, /^continue it with kill -CONT 4/],
  ["this", ["host-b", "proxy-2"], "timeout", /^continue it with kill -CONT 4/],
  ["another", ["host-a"], null, /^run hotspare doctor as root on its machine/],
])("the doctor advises no start of %s machine, on which all nodes are stopped: %j, %s", (_, own, unreached, mend) => {
  const refusal = { cause: "silent", reason: "no complete response within 2000 ms" } as const;
  const processes = ["host-b", "proxy-2"].map((node, at) => ({ node, uid: 850, pid: 40 + at, state: "T" }));
  const stopped = facts({
    own: new Set(own as NodeId[]),
    machine: { processes, load: 0, cores: 2 },
    hosts: [primary, { ...standby, report: null, refusal, unreached }],
    proxies: [proxies[0]!, { ...proxies[1]!, refusal }],
    status: { ...status, hosts: [], proxies: [] },
  });
  const errors = diagnose(stopped).filter(({ subject, level }) => subject === "listeners" && level === "error");
  expect(errors.map((one) => one.mend)).toEqual([expect.stringMatching(mend), expect.stringMatching(mend)]);
});

test("failed jobs are those of the new primary, while the thread of the old one hangs", () => {
  const serving = (epoch: number, failed: number, tickAgeMs: number): HostReport => {
    const fence = { slot: epoch, id: "f", hash: "h", epoch, owner: `host-${epoch}`, bootId: "b" };
    return report({}, { role: "primary", serving: true, fence, tickAgeMs, jobs: { ...NO_JOBS, failed } });
  };
  const hosts = [
    { ...primary, report: serving(1, 11, 21_000) },
    { ...standby, report: serving(2, 12, 5) },
  ];
  expect(diagnose(facts({ hosts })).flatMap(({ text }) => /\d+ jobs have failed/.exec(text) ?? [])).toEqual([
    "12 jobs have failed",
  ]);
});

test("a host whose entry differs from that of the primary may only have the older application", () => {
  const unfit = "Cannot apply the schema entry w: its text was changed after it ran";
  const hosts = [primary, { ...standby, report: report({}, { unfit }) }];
  expect(diagnose(facts({ hosts })).find(({ text }) => text.includes(unfit))?.mend).toMatch(/only update and restart/);
});

test("a vault that does not answer while two disks of its members are full is no fault of the network", () => {
  const members = [0, 0, 1e12].map(
    (freeBytes, at) => ({ id: `host-${at}` as NodeId, state: "votes", problem: null, freeBytes }) as const,
  );
  const vault = { seen: false, directory: "members", code: "HS_VAULT_IO", reason: "no answer" } as const;
  const cures = diagnose(facts({ members, vault })).map(({ mend }) => mend ?? "");
  expect(cures).toContainEqual(expect.stringContaining("free some space"));
  expect(cures).not.toContainEqual(expect.stringContaining("network"));
});

test("the doctor does not call a configuration valid with which a proxy cannot start, and invents no line", () => {
  const { config } = facts();
  const proxies = config.proxies.map((proxy) => ({ ...proxy, admin: { ...proxy.admin, host: "10.0.0.11" } }));
  const texts = diagnose(facts({ config: { ...config, proxies } })).map(({ text }) => text);
  expect(texts).toContainEqual(expect.stringContaining(`could not start: ${config.file}: proxies[].admin: found 10.`));
  expect(texts).not.toContainEqual(expect.stringContaining(`${config.file} is valid`));
});

test.each([
  [undefined, "cc", /^give this host the application of host-c, which suits pool late too/],
  ["it still tries schema entry b on a copy of its state", "cc", /^first correct why an entry fails in pool late/],
  // A host that still restores has not found the fault of its code yet.
  [undefined, "bb", /^first correct why an entry fails in pool late/],
])(
  "the cure for an old application names a host with the corrected entry once its trial is over: %s, code %s",
  (untried, code, cure) => {
    const { config } = facts();
    const pools = [...config.pools, { ...config.pools[0]!, id: "late" }];
    const unfit = "The pool's state contains the schema entry b, which this application does not know";
    const failed = pool({
      pool: "late",
      code: "bb",
      unfit: "Cannot apply the schema entry b: UNIQUE constraint failed",
    });
    const corrected = pool({ pool: "late", code, ...(untried === undefined ? {} : { untried }) });
    const hosts = [
      { ...primary, report: report({ pools: [pool({ role: "primary", serving: true }), failed] }) },
      {
        ...standby,
        report: report({ pools: [pool({ unfit }), pool({ pool: "late", role: "primary", serving: true })] }),
      },
      {
        ...standby,
        host: { ...standby.host, id: "host-c" as NodeId },
        report: report({ host: "host-c", pools: [pool({ code }), corrected] }),
      },
    ];
    const findings = diagnose(facts({ hosts, config: { ...config, pools } as never }));
    expect(findings.find(({ text }) => text.includes(unfit))?.mend).toMatch(cure);
  },
);
