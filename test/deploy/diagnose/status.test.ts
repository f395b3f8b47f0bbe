import { createServer, type Server } from "node:http";
import type { AddressInfo } from "node:net";
import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { afterEach, beforeAll, describe, expect, test } from "vitest";
import { systemClock } from "../../../shared/system-clock.ts";
import { freePorts } from "../../cluster/free-ports.ts";
import { temporaryFolder } from "../../shared/config/example-config.ts";
import { hotspare, type Shown } from "../console.ts";

const folder = temporaryFolder();
const servers: Server[] = [];
afterEach(async () => {
  for (const server of servers.splice(0)) {
    server.closeAllConnections();
    await new Promise((resolve) => server.close(resolve));
  }
});

/** Starts a listener that answers each path with its own body. */
async function listener(bodies: Readonly<Record<string, unknown>>, found = 200): Promise<number> {
  const server = createServer((request, response) => {
    const body = bodies[request.url?.split("?")[0] ?? ""];
    response.writeHead(body === undefined ? 404 : found, { "content-type": "application/json" });
    response.end(typeof body === "string" ? body : JSON.stringify(body ?? {}));
  });
  servers.push(server);
  await new Promise((resolve) => server.listen(0, "127.0.0.1", () => resolve(null)));
  return (server.address() as AddressInfo).port;
}

/** Returns a port on which no process listens. */
async function nobody(): Promise<number> {
  const port = await listener({});
  const server = servers.pop();
  await new Promise((resolve) => server?.close(resolve));
  return port;
}

let files = 0;
function configOf(proxies: readonly number[], hosts: readonly number[]): string {
  const file = join(folder, `${++files}.yaml`);
  const local = (port: number): string => `"127.0.0.1:${port}"`;
  writeFileSync(
    file,
    [
      "cluster: demo",
      "secret: { file: cluster.key }",
      "vault: { directory: ./vault }",
      "proxies:",
      ...proxies.map((admin, n) => `  - { id: proxy-${n + 1}, listen: ${local(60_000 + n)}, admin: ${local(admin)} }`),
      "hosts:",
      ...hosts.map(
        (control, n) =>
          `  - { id: host-${n + 1}, listen: ${local(61_000 + n)}, control: ${local(control)}, data: ./data/${n} }`,
      ),
      "",
    ].join("\n"),
  );
  return file;
}

const status = (file: string, ...args: string[]): Promise<Shown> => hotspare(["status", "--config", file, ...args]);

const view = (pool: object = {}, more: object = {}): object => ({
  cluster: "demo",
  pools: [
    {
      id: "main",
      state: "serving",
      epoch: 3,
      primary: "host-1",
      slot: 70,
      standbys: [{ host: "host-2", slot: 69, lagMs: 4.4 }],
      parked: 0,
      ...pool,
    },
  ],
  hosts: [
    {
      id: "host-1",
      role: "primary",
      health: "up",
      reason: null,
      clockOffsetMs: 0.5,
      clockErrorMs: 2.25,
      quarantined: null,
      version: "0.1.0",
      configHash: "x",
      alarms: [],
    },
    {
      id: "host-2",
      role: "standby",
      health: "down",
      reason: "refused",
      clockOffsetMs: null,
      version: null,
      configHash: "before its stop",
      alarms: [],
    },
  ],
  ...more,
});

const proxy = (pool?: object, more?: object): Promise<number> => listener({ "/api/v1/status": view(pool, more) });

/** Builds a proxy's report on proxies and clocks. */
const clocks = (self: string, quarantined: string | null): object => ({
  self,
  clockDispute: null,
  proxies: ["proxy-1", "proxy-2"].map((id) =>
    id === self
      ? { id, clockOffsetMs: 0, clockErrorMs: 0, quarantined }
      : { id, clockOffsetMs: -12, clockErrorMs: 2, quarantined: null },
  ),
});

describe("status", () => {
  test("shows what all proxies see", async () => {
    const { code, out, err } = await status(configOf([await proxy(), await proxy()], [1, 2]));
    expect([code, err]).toEqual([0, ""]);
    expect(out).toMatch(/main\s+serving\s+3\s+host-1\s+70\s+host-2 at 69 \(4 ms\)/);
    expect(out).toMatch(/host-2\s+down\s+it refuses connections/);
    expect(out).toMatch(/proxy-2\s+up\s+yes/);
    expect(out).not.toContain("\u001B");
  });

  test("warns of a setting with which a node could not start again", async () => {
    const file = configOf([await proxy()], [1, 2]);
    writeFileSync(
      file,
      readFileSync(file, "utf8").replace('admin: "127.0.0.1', 'gossip: "127.0.0.1:3", admin: "0.0.0.0'),
    );
    const { code, err } = await status(file);
    expect(code).toBe(0);
    expect(err).toMatch(/a node cannot start with this file: .*proxies\[\]\.admin: found 0\.0\.0\.0/);
  });

  test("shows how long the schema entries take that a standby has tried", async () => {
    const standbys = [{ host: "host-2", slot: 69, lagMs: 4, entriesMs: 40_000 }];
    const { out } = await status(configOf([await proxy({ standbys })], [1, 2]));
    expect(out).toContain("tried new schema entries, for which a takeover needs about 40 s at host-2");
  });

  test.each([
    ["0.3.0", false],
    ["0.1.0", true],
  ])("names the version %s of a proxy beside hosts of 0.3.0: %s", async (version, isNamed) => {
    const hosts = [
      {
        id: "host-1",
        role: "primary",
        health: "up",
        reason: null,
        clockOffsetMs: 0,
        configHash: null,
        alarms: [],
        version: "0.3.0",
      },
    ];
    const { out } = await status(
      configOf([await proxy({}, { self: "proxy-1", hosts, proxies: [{ id: "proxy-1", version }] })], [1]),
    );
    expect(/^proxy-1 .*version 0/m.test(out)).toBe(isNamed);
  });

  test("adds up the requests that wait at all proxies, and says if some are elsewhere", async () => {
    const { out } = await status(configOf([await proxy({ parked: 3 }), await proxy({ parked: 4 })], [1, 2]));
    expect(out).toMatch(/parked +remarks[^]*main .* 7 *$/m);
    const proxies = ["proxy-1", "proxy-2"].map((id) => ({ id, health: "up", agrees: true }));
    const silent = (await freePorts(1))[0]!;
    const alone = await status(configOf([await proxy({ parked: 3 }, { self: "proxy-1", proxies }), silent], [1, 2]));
    expect(alone.out).toContain("parked at proxy-1");
  });

  test("marks the nodes of this machine where others are elsewhere", async () => {
    const file = configOf([await proxy()], [1, 2]);
    const everything = await status(file, "--json");
    expect(JSON.parse(everything.out)).toMatchObject({
      hosts: [{ own: true }, { own: true }],
      proxies: [{ own: true }],
    });
    expect((await status(file)).out).not.toContain("on this machine");
    const text = readFileSync(file, "utf8").replace('control: "127.0.0.1:2"', 'control: "192.0.2.7:2"');
    writeFileSync(file, text);
    const { out } = await status(file);
    expect(out).toMatch(/host-1 \*\s+up/);
    expect(out).toMatch(/host-2\s+down/);
    expect(out).toContain("*: on this machine");
  });

  test("names a host that runs with another copy of the configuration", async () => {
    const file = configOf([await proxy()], [1, 2]);
    expect((await status(file)).out).toMatch(/host-1\s+up\s+primary\s+0\.1\.0\s+0\.5 ± 2\.3\s+another configuration/);
    expect((await status(file)).out).toMatch(/host-2\s+down\s+it refuses connections/);
  });

  test("says what waits for a restart of a node, and what is wrong with a node's file", async () => {
    const said = { configProblem: "hotspare.yaml:3: no", pendingRestart: ["proxies[proxy-1].workers"] };
    const own = { self: "proxy-1", proxies: [{ id: "proxy-1", configHash: "other", ...said }] };
    const file = configOf([await proxy({}, own)], [1, 2]);
    const { out } = await status(file);
    expect(out).toMatch(
      /proxy-1 .*another configuration; needs a restart for proxies\[proxy-1\]\.workers; its configuration file is not valid: hotspare\.yaml:3: no/,
    );
    const [shown] = (JSON.parse((await status(file, "--json")).out) as { proxies: readonly object[] }).proxies;
    expect(shown).toMatchObject(said);
  });

  test("shows whose clock each is measured by, and which proxy distrusts its own", async () => {
    const off = "its clock is 12 ms (± 2 ms) behind the median";
    const file = configOf([await proxy({}, clocks("proxy-1", null)), await proxy({}, clocks("proxy-2", off))], [1, 2]);
    const { out } = await status(file);
    expect(out).toContain("clock: ms ahead of that of proxy-1");
    expect(out).toMatch(/proxy-1\s+up\s+yes\s+0\.0 ± 0\.0/);
    expect(out).toMatch(/proxy-2\s+up\s+yes\s+-12\.0 ± 2\.0\s+in quarantine: its clock is 12 ms/);
    expect(JSON.parse((await status(file, "--json")).out)).toMatchObject({
      clockReference: "proxy-1",
      clockDispute: null,
      proxies: [{ quarantined: null }, { quarantined: off, clockOffsetMs: -12, clockErrorMs: 2 }],
    });
  });

  test("names a late backup once above the tables, and one that is in time below them", async () => {
    const backup = { pool: "main", ageMs: 1000, problem: null };
    const backups = [
      { ...backup, to: "/late", isLate: true },
      { ...backup, to: "/fresh", isLate: false },
    ];
    const { out } = await status(configOf([await proxy({}, { backups })], [1]));
    expect(out.match(/in \/late|host-2\s+down|in \/fresh/g)?.map((text) => text.slice(0, 6))).toEqual([
      "in /la",
      "host-2",
      "in /fr",
    ]);
  });

  test("shows that two clocks differ, without blame", async () => {
    const clockDispute = "the clock of host-1 is 10000 ms (± 3 ms) ahead of that of proxy-1; which is wrong";
    const { out } = await status(configOf([await proxy({}, { clockDispute })], [1]));
    expect(out).toContain(clockDispute);
    expect(out).not.toContain("quarantine");
  });

  test("believes a proxy of a version that did not say how wrong an offset may be", async () => {
    const { clockErrorMs: _, quarantined: __, ...host } = (view() as { hosts: [Record<string, unknown>] }).hosts[0];
    const { code, out } = await status(configOf([await proxy({}, { hosts: [host] })], [1]));
    expect(code).toBe(0);
    expect(out).toMatch(/host-1\s+up\s+primary\s+0\.1\.0\s+0\.5\s+another/);
  });

  test("shows a node that has no version of the protocol in common", async () => {
    const problem = "speaks protocol 2 to 2, but this proxy 1 to 1";
    const { hosts, ...rest } = view() as { readonly hosts: readonly object[] };
    const body = {
      ...rest,
      self: "proxy-1",
      hosts: hosts.map((host, at) => ({ ...host, protocol: at === 1 ? problem : null })),
      proxies: [
        { id: "proxy-1", protocol: null },
        { id: "proxy-2", protocol: problem },
      ],
    };
    const { out } = await status(configOf([await listener({ "/api/v1/status": body }), await nobody()], [1, 2]));
    expect(out).toMatch(new RegExp(`host-2 +down +it refuses connections, so its process has ended; ${problem}`));
    expect(out).toMatch(new RegExp(`proxy-2 +down +127.*; ${problem}`));
  });

  test.each([
    ["tls.public.acme: the certificate of shop.test expired on 2026-01-01", true, 69],
    ["tls.public.cert: the certificate of CN=shop.test expires on 2026-01-01", false, 0],
    ["tls.admin.cert: the certificate of CN=m1 expired on 2026-01-01", true, 0],
  ])("ends with 69 only if clients reject the certificate: %s", async (reason, isRejected, code) => {
    const proxies = [{ id: "proxy-1", health: "up", certificates: [{ reason, isRejected }] }];
    expect(await status(configOf([await proxy({}, { self: "proxy-1", proxies })], [1, 2]))).toMatchObject({ code });
  });

  test("does not call a proxy down that asks for a token", async () => {
    const { out } = await status(configOf([await listener({ "/api/v1/status": {} }, 401), await nobody()], [1, 2]));
    expect(out).toMatch(/proxy-1 +unknown .*only with a token/);
    expect(out).toMatch(/proxy-2 +down/);
  });

  test("ends with 69 if no proxy has a floating address", async () => {
    const statusWith = async (holder: string | null, on: string | null = "eth0"): Promise<Shown> => {
      const addresses = [{ ip: "192.0.2.100/24", on, pool: null, holder, problem: null }];
      return await status(configOf([await proxy({}, { self: "proxy-1", addresses })], [1, 2]));
    };
    expect(await statusWith("proxy-1")).toMatchObject({ code: 0 });
    const { code, err } = await statusWith(null);
    expect([code, err]).toEqual([69, expect.stringContaining("at 192.0.2.100/24: no proxy has this address")]);
    expect(await statusWith(null, null)).toMatchObject({ code: 69, err: expect.stringContaining("still leads to") });
  });

  test.each([
    ["up", 0],
    ["suspect", 0],
    ["down", 69],
  ])("sees that the primary is %s for the holder of an address, and ends with %i", async (health, code) => {
    const addresses = [{ ip: "192.0.2.100/24", on: "eth0", pool: null, holder: "proxy-2", problem: null }];
    const proxies = [{ id: "proxy-1" }, { id: "proxy-2", health: "up", agrees: false, sees: { "host-1": health } }];
    const file = configOf([await proxy({}, { self: "proxy-1", addresses, proxies }), await nobody()], [1, 2]);
    const elsewhere = 'admin: "0.0.0.0:$2", advertise: "192.0.2.7:8080", gossip: "192.0.2.7:8090"';
    writeFileSync(file, readFileSync(file, "utf8").replace(/(id: proxy-2.*)admin: "[^:]*:(\d+)"/, `$1${elsewhere}`));
    expect(await status(file)).toMatchObject({ code, out: expect.stringMatching(/proxy-2 +up/) });
  });

  test.each([
    ["proxy-1", 0],
    ["proxy-2", 69],
  ])("sees that proxy-2 lacks the pool while %s has the address, and ends with %i", async (holder, code) => {
    const addresses = [{ ip: "192.0.2.100/24", on: "eth0", pool: null, holder, problem: null }];
    const proxies = [{ id: "proxy-1" }, { id: "proxy-2", health: "up", pools: [] }];
    const file = configOf([await proxy({}, { self: "proxy-1", addresses, proxies }), await nobody()], [1, 2]);
    const elsewhere = 'admin: "0.0.0.0:$2", advertise: "192.0.2.7:8080", gossip: "192.0.2.7:8090"';
    writeFileSync(file, readFileSync(file, "utf8").replace(/(id: proxy-2.*)admin: "[^:]*:(\d+)"/, `$1${elsewhere}`));
    const shown = await status(file);
    expect([shown.code, shown.err.includes("its configuration lacks that pool")]).toEqual([code, code !== 0]);
  });

  test("ends with 69 if hosts reject the expired certificate of the holder of an address", async () => {
    const addresses = [{ ip: "192.0.2.100/24", on: "eth0", pool: null, holder: "proxy-1", problem: null }];
    const certificates = [{ reason: "tls.data.cert: the certificate of CN=m expired on 2026-01-01", isRejected: true }];
    const proxies = [{ id: "proxy-1", certificates }];
    const file = configOf([await proxy({}, { self: "proxy-1", addresses, proxies })], [1, 2]);
    writeFileSync(file, "tls: { data: { cert: m.crt, key: m.key, ca: ca.crt } }\n", { flag: "a" });
    expect(await status(file)).toMatchObject({ code: 69, err: expect.stringContaining("its certificate has expired") });
  });

  test("takes no proxy for another one, where admin addresses of several machines are on loopback", async () => {
    const first = (): Promise<number> => listener({ "/api/v1/status": { ...view(), self: "proxy-1" } });
    const { out } = await status(configOf([await first(), await first()], [1, 2]));
    expect(out).toMatch(/proxy-1 +up +yes/);
    expect(out).toMatch(/proxy-2 +down +127\.0\.0\.1:\d+: it is proxy-1/);
  });

  test("says why a proxy that runs counts as down", async () => {
    const proxies = [{ id: "proxy-1" }, { id: "proxy-2", health: "down", reason: "certificate has expired" }];
    const { out } = await status(configOf([await proxy({}, { self: "proxy-1", proxies }), await nobody()], [1, 2]));
    expect(out).toMatch(/proxy-2 +down +it runs, but exchanges no messages with proxy-1: certificate has expired/);
  });

  test("does not call the proxy of another machine down whose admin address is on loopback", async () => {
    const more = { self: "proxy-1", proxies: [{ id: "proxy-1" }, { id: "proxy-2", health: "up", agrees: true }] };
    const file = configOf([await proxy({}, more), await nobody(), await nobody()], [1, 2]);
    let at = 1;
    const text = readFileSync(file, "utf8").replaceAll(/(id: proxy-.*?admin: "127[^"]*")/g, (found) =>
      at++ === 1 ? found : `${found}, advertise: "192.0.2.7:808${at}", gossip: "192.0.2.7:809${at}"`,
    );
    writeFileSync(file, text);
    const { out } = await status(file);
    expect(out).toMatch(
      /proxy-2\s+up\s+yes\s+its admin address \S+ is only for its own machine; its health is as proxy-1/,
    );
    expect(out).toMatch(/proxy-3\s+unknown\s+its admin address \S+ is only for its own machine/);
    expect(out).not.toContain("ECONNREFUSED");
  });

  test("does not say that no proxy answers on a machine from which none can be asked", async () => {
    const host = await listener({ "/health": { host: "host-1", version: "0.1.0", pools: [] } });
    const file = configOf([await nobody()], [host]);
    const elsewhere = `$&, advertise: "192.0.2.7:8080", gossip: "192.0.2.7:8090"`;
    writeFileSync(file, readFileSync(file, "utf8").replace(/id: proxy-.*?admin: "127[^"]*"/, elsewhere));
    expect((await status(file)).out).toContain("no proxy can be asked from this machine");
  });

  test("does not say that no proxy answers if the one here is down, and the other cannot be asked", async () => {
    const host = await listener({ "/health": { host: "host-1", version: "0.1.0", pools: [] } });
    const file = configOf([await nobody(), await nobody()], [host]);
    const elsewhere = `$&, advertise: "192.0.2.7:8080", gossip: "192.0.2.7:8090"`;
    writeFileSync(file, readFileSync(file, "utf8").replace(/id: proxy-2.*?admin: "127[^"]*"/, elsewhere));
    expect((await status(file)).out).toContain("the others can be asked only on their machines");
  });

  test("fails if no proxy runs that could have the floating address", async () => {
    const pools = [{ pool: "main", role: "primary", serving: true, epoch: 1, slot: 9, lagMs: 0, alarm: null }];
    const file = configOf(
      [await nobody()],
      [await listener({ "/health": { host: "host-1", version: "0.1.0", pools } })],
    );
    const text = readFileSync(file, "utf8").replace(
      'listen: "127.0.0.1:60000"',
      'listen: "0.0.0.0:60000", advertise: "127.0.0.1:60000"',
    );
    writeFileSync(
      file,
      `${text}\naddresses: [{ ip: 192.0.2.100/24, on: eth0 }]\ntokens: [{ id: all, sha256: none, spaces: "*", rights: [read] }]`,
    );
    const { code, out, err } = await status(file);
    expect([code, err]).toEqual([69, expect.stringContaining("no proxy that answers has this address")]);
    expect(out).toMatch(/eth0 +all +not known/);
  });

  test("names a proxy that does not answer, and believes the others", async () => {
    const file = configOf([await nobody(), await proxy()], [1]);
    const { code, out } = await status(file);
    expect(code).toBe(0);
    expect(out).toMatch(/proxy-1\s+down\s+127\.0\.0\.1:\d+: connect ECONNREFUSED/);
    expect(JSON.parse((await status(file, "--json")).out)).toMatchObject({
      pools: [{ id: "main", primary: "host-1" }],
      proxies: [
        { id: "proxy-1", health: "down", agrees: null },
        { id: "proxy-2", health: "up", agrees: true },
      ],
    });
  });

  test("believes the proxy that knows the newest epoch, and says who differs", async () => {
    const behind = await proxy({ epoch: 2, primary: "host-2" });
    const json: unknown = JSON.parse((await status(configOf([behind, await proxy()], [1]), "--json")).out);
    expect(json).toMatchObject({
      pools: [{ epoch: 3, primary: "host-1" }],
      proxies: [{ agrees: false }, { agrees: true }],
    });
    const { hosts } = view() as { readonly hosts: readonly object[] };
    const refused = hosts.map((host) => ({ ...host, health: "suspect", reason: "rejected" }));
    const { out } = await status(configOf([await proxy(), await proxy({ epoch: 2 }, { hosts: refused })], [1]));
    expect(out).toMatch(/^proxy-2 +up +no .*it sees otherwise: host-1 is suspect \(rejected\), .*in epoch 2$/m);
  });

  test("shows a pool that only one proxy has, and is no success while no host serves it", async () => {
    const { pools, hosts } = view() as { readonly pools: readonly object[]; readonly hosts: readonly object[] };
    const renamed = { pools: [{ ...pools[0], id: "renamed", state: "waiting", epoch: 0, primary: null }] };
    const third = { ...hosts[1], id: "host-3" };
    const file = configOf([await proxy(), await proxy({}, { ...renamed, hosts: [...hosts, third] })], [1]);
    const { code, out, err } = await status(file);
    expect(out).toMatch(/^main +serving .* only proxy-1 has it/m);
    expect(out).toMatch(/^renamed +waiting .* only proxy-2 has it/m);
    expect(out).toMatch(/^host-3 +down/m);
    expect(code).toBe(69);
    expect(err).toContain("Pool renamed is not served: its state is waiting: only proxy-2 has it");
    expect(JSON.parse((await status(file, "--json")).out)).toMatchObject({
      pools: [
        { id: "main", onlyAt: ["proxy-1"] },
        { id: "renamed", onlyAt: ["proxy-2"] },
      ],
      proxies: [{ agrees: false }, { agrees: false }],
    });
  });

  test("shows a pool that only the proxy of another machine has, as this one hears of it", async () => {
    const told = (id: string, primary: string | null): object => ({ id, epoch: 3, primary });
    const proxies = [
      { id: "proxy-1", pools: [told("main", "host-1")] },
      { id: "proxy-2", health: "up", pools: [told("main", "host-1"), told("renamed", null)] },
    ];
    const file = configOf([await proxy({}, { self: "proxy-1", proxies }), await nobody()], [1]);
    const { code, out } = await status(file);
    expect(out).toMatch(/^main +serving (?!.*only)/m);
    expect(out).toMatch(/^renamed +waiting .* only proxy-2 has it/m);
    expect(code).toBe(69);
    expect(out).toMatch(/^proxy-1 +up +yes/m);
  });

  test("shows each pool as the proxy with its newest epoch sees it, whatever other pools that one knows", async () => {
    const { pools } = view() as { readonly pools: readonly object[] };
    const at = (id: string, epoch: number): object => ({ ...pools[0], id, epoch });
    const more = await proxy({}, { pools: [at("main", 3), at("other", 90)] });
    const { out } = await status(configOf([more, await proxy({ epoch: 4, primary: "host-2" })], [1]));
    expect(out).toMatch(/^main +serving +4 +host-2/m);
  });

  test("shows maintenance, and who was taken out", async () => {
    const maintenance = { by: "anna", atMs: 1_700_000_000_000, reason: "new switches", untilMs: 1_700_000_060_000 };
    const [, out] = (view() as { hosts: [object, object] }).hosts;
    const hosts = [{ ...out, offline: "taken offline by anna: new disks", reason: null }];
    const file = configOf([await proxy({}, { maintenance, hosts })], [1]);
    const shown = await status(file);
    expect(shown.out).toMatch(/^maintenance by anna since 2023-11-1\d .*, until 2023-11-1\d .*: new switches$/m);
    expect(shown.out).toMatch(/^host-2 .* taken offline by anna: new disks$/m);
    expect(JSON.parse((await status(file, "--json")).out)).toMatchObject({ maintenance });
  });

  test("tells a host that has not opened a pool yet from one that was taken out", async () => {
    const by = { by: "anna", atMs: 1_700_000_000_000, reason: "it moves" };
    const [, host] = (view() as { hosts: [object, object] }).hosts;
    const role = { ...host, health: "up", reason: null, role: "offline", roles: { main: "offline" } };
    const shown = async (of: object, pool = {}) => {
      const file = configOf([await proxy(pool, { hosts: [{ ...role, ...of }] })], [1]);
      const [{ role: reported }] = (JSON.parse((await status(file, "--json")).out) as { hosts: [{ role: string }] })
        .hosts;
      return [/^host-2 +up +(\S+)/m.exec((await status(file)).out)?.[1], reported];
    };
    expect(await shown({ offline: null })).toEqual(["starting", "offline"]);
    expect(await shown({ offline: "taken offline by anna: disks" })).toEqual(["offline", "offline"]);
    expect(await shown({ offline: null }, { exported: by })).toEqual(["offline", "offline"]);
    expect(await shown({ offline: null }, { alone: { host: "host-1", ...by } })).toEqual(["offline", "offline"]);
    // An older proxy does not say who was taken out.
    expect(await shown({})).toEqual(["offline", "offline"]);
  });

  test("calls a host replaced that cannot know yet that another one has taken over", async () => {
    const [first, second] = (view() as { hosts: [object, object] }).hosts;
    const primary = { health: "up", reason: null, role: "primary", roles: { main: "primary" } };
    const hosts = [first, { ...second, ...primary }];
    const { out } = await status(configOf([await proxy({}, { hosts })], [1]));
    expect([/^host-1 +up +(\S+)/m.exec(out)?.[1], /^host-2 +up +(\S+)/m.exec(out)?.[1]]).toEqual([
      "primary",
      "replaced",
    ]);
  });

  test("shows the pools whose thread hangs at a host that is well", async () => {
    const { hosts } = view() as { readonly hosts: readonly object[] };
    const text = "main: its thread for the pool has not ticked for 12000 ms";
    const shown = hosts.map((host, at) => (at === 0 ? { ...host, hanging: [text] } : host));
    const file = configOf([await proxy({}, { hosts: shown })], [1, 2]);
    expect((await status(file)).out).toMatch(new RegExp(`host-1 +up .*; ${text}$`, "m"));
    expect(JSON.parse((await status(file, "--json")).out)).toMatchObject({ hosts: [{ hanging: [text] }, {}] });
  });

  test("shows what operators want of pools, and ends well where nobody is to serve one", async () => {
    const by = { by: "anna", atMs: 1_700_000_000_000, reason: "it moves" };
    const exported = { state: "exported", primary: null, exported: by, alone: null };
    const rests = await status(configOf([await proxy(exported)], [1]));
    expect([rests.code, rests.out]).toEqual([
      0,
      expect.stringMatching(/^main +exported .*exported by anna: it moves$/m),
    ]);
    const alone = { alone: { host: "host-1", ...by } };
    const shown = await status(configOf([await proxy(alone)], [1]));
    expect(shown.out).toMatch(/^main +serving .*served only by host-1, as decided by anna: it moves$/m);
  });

  test("says that no failover is possible, and why, where no other host could take a pool over", async () => {
    const { hosts } = view() as { readonly hosts: readonly object[] };
    const readOnly = { health: "up", reason: null, vault: { ok: false, latencyMs: 1, ageMs: 5 } };
    const told = { hosts: [hosts[0], { ...hosts[1], ...readOnly }] };
    const shown = async (pool: object, more: object): Promise<readonly [number, string]> => {
      const { code, out } = await status(configOf([await proxy(pool, more)], [1, 2]));
      return [code, out.split("\n").find((line) => line.startsWith("main")) ?? ""];
    };
    const text = "no failover is possible now (host-2: it cannot write to the vault)";
    expect(await shown({ able: [] }, told)).toEqual([0, expect.stringContaining(text)]);
    expect((await shown({ able: [] }, {}))[1]).toContain(
      "(host-2: it is down: it refuses connections, so its process has ended)",
    );
    const starts = { ...readOnly, roles: {}, vault: { ...readOnly.vault, problem: null } };
    const starting = { hosts: [hosts[0], { ...hosts[1], ...starts }] };
    expect((await shown({ able: [] }, starting))[1]).toContain("(host-2: it is starting)");
    const unserved = { state: "waiting", primary: null, epoch: 0, able: [] };
    expect((await shown(unserved, told))[1]).toMatch(/^main +waiting +none .*no host can take it over now \(host-1: /);
    expect((await shown({ ...unserved, awaits: "host-1" }, told))[1]).not.toContain("no host can take it over");
    expect((await shown({ able: ["host-2"] }, {}))[1]).not.toContain("failover");
    expect((await shown({ able: [] }, { hosts: [hosts[0]] }))[1]).not.toContain("failover");
  });

  test("shows how many jobs wait, run and failed", async () => {
    const jobs = {
      later: 9,
      waiting: 14,
      running: 0,
      failed: 1,
      donePerMinute: 0,
      waitMs: 30,
      unclaimed: [],
      slow: [{ name: "report", runMs: 720_000, usualMs: 3000 }],
      paused: ["mail"],
    };
    const file = configOf([await proxy({ jobs })], [1]);
    expect((await status(file)).out).toMatch(
      /^main +serving .*jobs: 14 waiting, 1 failed, mail paused; a job named report runs for 12 min, and others took 3.0 s$/m,
    );
  });

  test("ends with exit code 69 while a pool has no primary", async () => {
    const { code, out, err } = await status(configOf([await proxy({ state: "waiting", primary: null })], [1]));
    expect([code, err]).toEqual([69, "hotspare: Pool main is not served: its state is waiting (HS_POOL_UNSERVED)"]);
    expect(out).toMatch(/main\s+waiting/);
  });

  test("asks the hosts where no proxy answers", async () => {
    const body = (host: string, serving: boolean, epoch: number) => ({
      host,
      version: "0.1.0",
      quarantined: host === "host-2" ? "its clock is 900 ms (± 2 ms) ahead of the median" : null,
      pools: [
        {
          pool: "main",
          role: serving ? "primary" : "standby",
          serving,
          epoch,
          slot: 9,
          lagMs: 0,
          alarm: null,
          ...(host === "host-2" ? { tickAgeMs: 11_000 } : {}),
        },
      ],
    });
    const deposed = await listener({ "/health": body("host-1", true, 4) });
    const primary = await listener({ "/health": body("host-2", true, 5) });
    const file = configOf([await nobody()], [deposed, primary, await nobody()]);
    const { code, out } = await status(file);
    expect(code).toBe(0);
    expect(out).toContain("no proxy answers: reported by the hosts");
    expect(out).toMatch(/main\s+serving\s+5\s+host-2/);
    expect(out).toMatch(/host-3\s+down/);
    expect(out).toMatch(/host-2\s+up\s+primary.*in quarantine: its clock is 900 ms/);
    expect(out).toMatch(/host-2\s+up.*; main: its thread for the pool has not ticked for 11000 ms/);
    expect(out).not.toMatch(/host-1.*has not ticked/);
  });

  test("says that the vault is away where no proxy answers and the primary, or no host, can write to it", async () => {
    const away = { ok: false, ageMs: 5000, reason: "it is not mounted" };
    const body = (host: string, role: string, vault: object) => ({
      host,
      version: "0.1.0",
      vault,
      pools: [{ pool: "main", role, serving: role === "primary", epoch: 1, slot: 9, lagMs: 0, alarm: null }],
    });
    const shown = async (...bodies: readonly object[]): Promise<readonly [number, string]> => {
      const ports = await Promise.all(bodies.map((each) => listener({ "/health": each })));
      const { code, out } = await status(configOf([await nobody()], ports));
      return [code, out.split("\n").find((line) => line.startsWith("main")) ?? ""];
    };
    const unavailable = [
      69,
      expect.stringMatching(/ vault-unavailable .*host-1 has .* since 1969-12-31T23:59:55.000Z: it is not /),
    ];
    const good = { ok: true, ageMs: 5, reason: null };
    expect(await shown(body("host-1", "primary", away), body("host-2", "standby", good))).toEqual(unavailable);
    expect(await shown(body("host-1", "standby", away), body("host-2", "standby", away))).toEqual(unavailable);
    expect((await shown(body("host-1", "primary", good), body("host-2", "standby", away)))[1]).toContain(" serving ");
    const late = { ok: false, ageMs: 900, reason: "a write took 900 ms" };
    expect((await shown(body("host-1", "primary", late)))[1]).toContain(" serving ");
  });

  test("says since when and why a standby cannot write to the vault, by the report of a proxy or a host", async () => {
    const body = (host: string, role: string, vault: object) => ({
      host,
      version: "0.1.0",
      vault,
      pools: [{ pool: "main", role, serving: role === "primary", epoch: 1, slot: 9, lagMs: 0, alarm: null }],
    });
    const primary = await listener({ "/health": body("host-1", "primary", { ok: true, ageMs: 5, reason: null }) });
    const away = { ok: false, ageMs: 5000, reason: "EROFS: read-only" };
    const standby = await listener({ "/health": body("host-2", "standby", away) });
    const problem = "it has not written to the vault since 1969-12-31T23:59:55.000Z: EROFS: read-only";
    const { hosts } = view() as { readonly hosts: readonly object[] };
    const told = { hosts: [hosts[0], { ...hosts[1], health: "up", reason: null, vault: { ok: false, problem } }] };
    for (const from of [await nobody(), await proxy({}, told)]) {
      const { code, out } = await status(configOf([from], [primary, standby]));
      expect(code).toBe(0);
      expect(out).toMatch(new RegExp(`^host-2 +up +standby .*${problem}$`, "m"));
      expect(out).not.toMatch(/^host-1 .*vault/m);
    }
  });

  test("fails while the primary refuses writes, by the report of a proxy or a host", async () => {
    const trouble = "host-1 refuses writes: HS_VAULT_FULL: 0 bytes are free";
    const pool = { pool: "main", role: "primary", serving: true, epoch: 1, slot: 9, lagMs: 0, alarm: null };
    const pools = [{ ...pool, writesRefused: "HS_VAULT_FULL: 0 bytes are free" }];
    const vault = { ok: true, ageMs: 5, reason: null };
    const host = await listener({ "/health": { host: "host-1", version: "0.1.0", vault, pools } });
    for (const from of [await nobody(), await proxy({ state: "read-only", trouble })]) {
      const { code, out, err } = await status(configOf([from], [host]));
      expect(code).toBe(69);
      expect(out).toMatch(new RegExp(`^main +read-only .*${trouble}$`, "m"));
      expect(err).toBe(`hotspare: Pool main is not served: its state is read-only: ${trouble} (HS_POOL_UNSERVED)`);
    }
  });

  test("shows a pool that only a host's configuration has, where no proxy answers", async () => {
    const pool = { pool: "renamed", role: "standby", serving: false, epoch: 0, slot: 0, lagMs: 0, alarm: null };
    const host = await listener({ "/health": { host: "host-1", version: "0.1.0", pools: [pool] } });
    expect((await status(configOf([await nobody()], [host]))).out).toMatch(/^renamed +waiting/m);
  });

  test("fails while the program of a pool does not start, by the report of a proxy or a host", async () => {
    const workerProblem = "there is no folder /data. Create it";
    const serving = { pool: "main", role: "primary", serving: true, epoch: 1, slot: 9, lagMs: 0, alarm: null };
    const pools = [{ ...serving, program: { state: "starts", forMs: 0 }, workerProblem }];
    const host = await listener({ "/health": { host: "host-1", version: "0.1.0", pools } });
    const trouble = `host-1: ${workerProblem}`;
    for (const from of [await nobody(), await proxy({ state: "failing", trouble })]) {
      const { code, out, err } = await status(configOf([from], [host]));
      expect(code).toBe(69);
      expect(out).toMatch(/^main +failing .*there is no folder/m);
      expect(err).toContain(`Pool main is not served: its state is failing: ${trouble}`);
    }
  });

  test.each([
    [1000, 0, /^main +serving /m],
    [12_000, 69, /^main +starting .*has been starting for 12 s/m],
  ])("after %i ms of a program's start ends with %i, because requests wait", async (forMs, exit, row) => {
    const serving = { pool: "main", role: "primary", serving: true, epoch: 1, slot: 9, lagMs: 0, alarm: null };
    const program = { state: "starts", forMs } as const;
    const host = await listener({ "/health": { host: "host-1", version: "0.1.0", pools: [{ ...serving, program }] } });
    for (const from of [await nobody(), await proxy({ program })]) {
      const { code, out } = await status(configOf([from], [host]));
      expect(code).toBe(exit);
      expect(out).toMatch(row);
    }
  });

  test("names the pools that a host serves, whichever is the first in the configuration", async () => {
    const well = { epoch: 1, slot: 9, lagMs: 0, alarm: null };
    const pool = (id: string, role: string) => ({ pool: id, role, serving: role === "primary", ...well });
    const host = async (id: string, ...pools: readonly object[]): Promise<number> =>
      await listener({ "/health": { host: id, version: "0.1.0", pools } });
    const ports = [
      await host("host-1", pool("main", "primary"), pool("sp", "standby")),
      await host("host-2", pool("main", "standby"), pool("sp", "primary")),
      await host("host-3", pool("main", "standby"), pool("sp", "standby")),
      await host("host-4", pool("main", "standby"), ...["a", "b", "c", "d"].map((id) => pool(id, "primary"))),
    ];
    const { out } = await status(configOf([await nobody()], ports));
    expect([...out.matchAll(/^host-\d +up +(.*?) {2,}/gm)].map(([, role]) => role)).toEqual([
      "primary of main; standby; 4 of 6 pools not open yet",
      "primary of sp; standby; 4 of 6 pools not open yet",
      "standby; 4 of 6 pools not open yet",
      "primary of 4 pools; standby; 1 of 6 pools not open yet",
    ]);
  });

  test("says how many pools a host that has just started still lacks", async () => {
    const { hosts, pools } = view() as { readonly hosts: readonly object[]; readonly pools: readonly object[] };
    const all = ["main", "a", "b"].map((id) => ({ ...pools[0], id }));
    const opening = [{ ...hosts[0], role: "standby", roles: { main: "standby" } }];
    const { out } = await status(configOf([await proxy({}, { pools: all, hosts: opening })], [1]));
    expect(out).toMatch(/^host-1 +up +standby; 2 of 3 pools not open yet /m);
  });

  test("says so, too, if it has opened none yet", async () => {
    const { hosts } = view() as { readonly hosts: readonly object[] };
    const { out } = await status(configOf([await proxy({}, { hosts: [{ ...hosts[0], role: null, roles: {} }] })], [1]));
    expect(out).toMatch(/^host-1 +up +1 of 1 pools not open\b/m);
  });

  test("does not promise that a host with another configuration will open a pool", async () => {
    const { hosts } = view() as { readonly hosts: readonly object[] };
    const lacking = [{ ...hosts[0], role: "standby", roles: { other: "standby" } }];
    const { out } = await status(configOf([await proxy({}, { hosts: lacking })], [1]));
    expect(out).toMatch(/ 1 of 1 pools not open, or not in its configuration .* another configuration/);
  });

  test("does not promise that a host will open a pool that only one proxy still has", async () => {
    const { hosts, pools } = view() as { readonly hosts: readonly object[]; readonly pools: readonly object[] };
    const own = [{ ...hosts[0], role: "standby", roles: { main: "standby" }, configHash: null }];
    const more = [...pools, { ...pools[0], id: "removed" }];
    const proxies = [await proxy({}, { hosts: own, pools: more }), await proxy({}, { hosts: own })];
    const { out } = await status(configOf(proxies, [1]));
    expect(out).toMatch(/^host-1 +up +standby; 1 of 2 pools not open, or not in its configuration /m);
  });

  test("does not take an address that moves between two answers for one with two holders", async () => {
    const heldBy = (self: string, holder: string): object =>
      view({}, { self, addresses: [{ ip: "10.0.0.9/24", on: "eth0", pool: null, holder, problem: null }] });
    const claimants = async (...holders: readonly string[]): Promise<unknown> => {
      let asked = 0;
      const first = await listener({
        get "/api/v1/status"() {
          return heldBy("proxy-1", holders[asked++] ?? "proxy-1");
        },
      });
      const second = await listener({ "/api/v1/status": heldBy("proxy-2", "proxy-2") });
      const { out } = await status(configOf([first, second], [1]), "--json");
      return (JSON.parse(out) as { readonly addresses: readonly { readonly claimants: unknown }[] }).addresses[0]
        ?.claimants;
    };
    expect(await claimants("proxy-1", "proxy-2")).toEqual(["proxy-2"]);
    expect(await claimants("proxy-1", "proxy-1")).toEqual(["proxy-1", "proxy-2"]);
  });

  test("tells the two releases apart that call themselves 0.1.0, by what proxies and hosts report", async () => {
    const told = view() as { readonly hosts: readonly object[] };
    const hosts = told.hosts.map((host) => ({ ...host, release: "0.1.0 (second)" }));
    expect((await status(configOf([await proxy({}, { hosts })], [1]))).out).toMatch(/^host-1 .* 0\.1\.0 \(second\) /m);
    const body = { host: "host-1", version: "0.1.0", pools: [] };
    const vault = { ok: true, ageMs: 5, reason: null };
    const ports = [await listener({ "/health": body }), await listener({ "/health": { ...body, vault } })];
    const { out } = await status(configOf([await nobody()], ports));
    expect([...out.matchAll(/0\.1\.0 \(\w+\)/g)].join()).toBe("0.1.0 (first),0.1.0 (second)");
  });

  test("ends with exit code 69 where nobody answers", async () => {
    const { code, out, err } = await status(configOf([await nobody()], [await nobody()]));
    expect([code, err]).toEqual([69, expect.stringContaining("(HS_UNREACHABLE)")]);
    expect(out).toMatch(/main\s+unknown/);
  });

  test("asks a late proxy once more before it calls a pool unserved", async () => {
    let asked = 0;
    const late = createServer((_, response) => void (asked++ > 0 && response.end(JSON.stringify(view()))));
    servers.push(late);
    await new Promise((resolve) => late.listen(0, "127.0.0.1", () => resolve(null)));
    const standby = await listener({ "/health": { host: "host-1", version: "0.1.0", pools: [] } });
    const file = configOf([(late.address() as AddressInfo).port], [standby]);
    const { code, out } = await hotspare(["status", "--config", file], { clock: systemClock });
    expect([code, out]).toEqual([0, expect.stringMatching(/main\s+serving/)]);
  });

  test("says that a host which accepts connections and stays silent may only be busy", async () => {
    const silent = createServer(() => undefined);
    servers.push(silent);
    await new Promise((resolve) => silent.listen(0, "127.0.0.1", () => resolve(null)));
    const file = configOf([await nobody()], [(silent.address() as AddressInfo).port]);
    const { code, err } = await hotspare(["status", "--config", file], { clock: systemClock });
    expect([code, err]).toEqual([69, expect.stringMatching(/host-1 accepts connections, .* may only be busy/)]);
  });

  test.each([
    ["a web server", "<html>"],
    ["other JSON", { status: "fine" }],
    ["the proxy of another cluster", view({}, { cluster: "other" })],
  ])("takes %s at the address of a proxy for no proxy of this cluster", async (_, body) => {
    const file = configOf([await listener({ "/api/v1/status": body })], [await nobody()]);
    expect(JSON.parse((await status(file, "--json")).out)).toMatchObject({
      source: "nobody",
      proxies: [{ health: "down" }],
    });
  });
});

describe("checkpoint", () => {
  // The command also asks hosts for pools that are not in the file.
  beforeAll(() => writeFileSync(join(folder, "cluster.key"), `${"5a".repeat(32)}\n`, { mode: 0o600 }));

  test("shows the answer of each host if none serves", async () => {
    const standby = await listener({ "/primary": { host: "host-1", reason: "pool main: it is standby" } }, 503);
    const file = configOf([], [standby, await nobody()]);
    const { code, err } = await hotspare(["checkpoint", "--config", file]);
    expect([code, err]).toEqual([69, expect.stringContaining("host-1")]);
    expect(err).toMatch(/host-1: .*host-2: connect ECONNREFUSED.*\(HS_POOL_UNSERVED\)$/);
  });

  test.each([
    [["--host", "host-x"], "has no host host-x; it has host-1"],
    [["--pool", "other"], "has no pool other; it has main"],
  ])("rejects %j as misuse, and names the valid choices", async (args, text) => {
    const { code, err } = await hotspare(["checkpoint", "--config", configOf([], [1]), ...args]);
    expect([code, err]).toEqual([64, expect.stringContaining(text)]);
  });
});
