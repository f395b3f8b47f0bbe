/** Which changes of a file a running node applies, and which wait for its restart. */
import { describe, expect, it } from "vitest";
import type { Config } from "../../../shared/config/settings/config.ts";
import { changedPaths, flatConfig } from "../../../shared/config/flat-config.ts";
import { ACME_SETTINGS } from "../../../shared/config/settings/acme-settings.ts";
import { HOOK_SETTINGS } from "../../../shared/config/settings/hook-settings.ts";
import { NOTIFY_SETTINGS } from "../../../shared/config/settings/notify-settings.ts";
import { runningConfig, type ConfigOwner } from "../../../shared/live-config/running-config.ts";
import { POOL_SETTINGS } from "../../../shared/config/settings/pool-settings.ts";
import { SETTINGS } from "../../../shared/config/settings/settings.ts";
import { parseNodeId } from "../../../shared/ids.ts";
import { configOf, OPEN_SPACES } from "../config/example-config.ts";

const TLS = "tls: { control: { cert: c.pem, key: k.pem } }";
const ADMIN_KEYS = ["tls.admin.cert", "tls.admin.key", "tls.admin.ca"];
const ADMIN_TLS = "tls: { admin: { cert: c.pem, key: k.pem } }";
const BASE = `cluster: demo
secret: { file: cluster.key }
vault: { directory: ./vault }
proxies:
  - { id: proxy-1, listen: "127.0.0.1:8080", admin: "127.0.0.1:8090", gossip: "127.0.0.1:8092" }
  - { id: proxy-2, listen: "127.0.0.1:8081", admin: "127.0.0.1:8091", gossip: "127.0.0.1:8093" }
hosts:
  - { id: host-a, listen: "127.0.0.1:7100", control: "127.0.0.1:7101", data: ./data/host-a }
  - { id: host-b, listen: "127.0.0.1:7110", control: "127.0.0.1:7111", data: ./data/host-b }
pools:
  - { id: main, app: ./app.ts, routes: [{ path: / }], preferred: [host-b] }
health: { interval: 250ms }
`;
/** Each proxy has a port 80 of its own. */
const APART = BASE.replace('listen: "127.0.0.1:8080"', 'listen: "127.0.0.2:8080"');
const proxy: ConfigOwner = { kind: "proxy", id: parseNodeId("proxy-1") };
const host: ConfigOwner = { kind: "host", id: parseNodeId("host-a") };
const base = configOf(BASE);
const two = configOf(
  BASE.replace(
    "preferred: [host-b] }",
    "preferred: [host-b] }\n  - { id: second, app: ./two.ts, routes: [{ path: /second }] }",
  ),
);

/** Returns the applied and the waiting changes after replacing one text by another. */
function edited(owner: ConfigOwner, from: string, to: string) {
  expect(BASE).toContain(from);
  const after = configOf(BASE.replace(from, to));
  const { config, pendingRestart } = runningConfig(base, after, owner);
  return { taken: changedPaths(base, config), waits: pendingRestart, config, after };
}

/** Proxies that listen on all addresses of their machines at the same port, and two floating ones. */
const FLOATING = BASE.replaceAll(/listen: "127.0.0.1:(808\d)"/g, 'listen: "[::]:8080", advertise: "127.0.0.1:$1"')
  .replace("routes:", "addresses: [{ ip: fd00::9/64, on: eth1 }], routes:")
  .replace("health:", "addresses: [{ ip: 10.0.0.9/24, on: eth0 }]\nhealth:");

const scheduled = (text: string): string =>
  text.replace("app: ./app.ts", 'run: node a.js, data: ./a, schedules: [{ every: "0 2 * * *", post: /nightly }]');

const HOST_C = '  - { id: host-c, listen: "127.0.0.1:7120", control: "127.0.0.1:7121", data: ./data/host-c }\npools:';
const POOL_2 = "preferred: [host-b] }\n  - { id: second, routes: [{ path: /second }] }";

describe("a changed file", () => {
  it.each([
    ["a figure", proxy, "250ms", "500ms", ["health.interval"], []],
    ["a figure", host, "250ms", "500ms", ["health.interval"], []],
    ["a host that is new", proxy, "pools:", HOST_C, expect.arrayContaining(["hosts[host-c].listen"]), []],
    ["a host that is new", host, "pools:", HOST_C, expect.arrayContaining(["hosts[host-c].control"]), []],
    ["another host's address", proxy, "7101", "7999", ["hosts[host-a].control"], []],
    ["the own control address", host, "7101", "7999", [], ["hosts[host-a].control"]],
    ["another host's control address", host, "7111", "7999", ["hosts[host-b].control"], []],
    ["the own listener", proxy, "8080", "8999", ["proxies[proxy-1].advertise"], ["proxies[proxy-1].listen"]],
    ["a pool that is new", host, "preferred: [host-b] }", POOL_2, expect.arrayContaining(["pools[second].app"]), []],
    ["a pool that is new", proxy, "preferred: [host-b] }", POOL_2, expect.arrayContaining(["pools[second].app"]), []],
    ["the application", host, "./app.ts", "./other.ts", [], ["pools[main].app"]],
    ["a route", host, "path: /", "path: /there", ["pools[main].routes[0].path"], []],
    ["the order of preference", host, "[host-b]", "[host-a]", ["pools[main].preferred"], []],
    ["the cluster's name", proxy, "cluster: demo", "cluster: other", [], ["cluster"]],
    ["certificates", host, "health:", `${TLS}\nhealth:`, [], ["tls.control"]],
    ["the certificate of the page", host, "health:", `${ADMIN_TLS}\nhealth:`, ADMIN_KEYS, []],
    ["the certificate of the page", proxy, "health:", `${ADMIN_TLS}\nhealth:`, [], ["tls.admin"]],
    ["the secret", proxy, "{ file: cluster.key }", "{ env: SECRET }", [], ["secret"]],
  ] as const)("with %s, of a %o", (_, owner, from, to, taken, waits) => {
    const seen = edited(owner, from, to);
    expect(seen.taken).toEqual(taken);
    expect(seen.waits).toEqual(waits);
    // The place of the secret may differ between machines.
    const isAlike = seen.waits.length === 0 || seen.waits[0] === "secret";
    expect(seen.config.hash === seen.after.hash).toBe(isAlike);
    if (seen.taken.length === 0) expect(seen.config).toEqual(base);
  });

  it("does not remove a running node from its own configuration", () => {
    const line = BASE.split("\n").find((text) => text.includes("host-a, listen")) ?? "";
    const without = edited(host, `${line}\n`, "");
    expect(without.waits).toEqual(["hosts[host-a]"]);
    expect(without.config.hosts.map(({ id }) => id)).toContain("host-a");
    const there = edited(proxy, `${line}\n`, "");
    expect(there.waits).toEqual([]);
    expect(there.config.hosts.map(({ id }) => id)).toEqual(["host-b"]);
  });

  it("removes a pool at every node without a restart", () => {
    for (const owner of [host, proxy]) {
      const { config, pendingRestart } = runningConfig(two, base, owner);
      expect(config.pools.map(({ id }) => id)).toEqual(["main"]);
      expect(pendingRestart).toEqual([]);
    }
  });

  it("changes the defaults for pools that are added later", () => {
    const { config } = edited(proxy, "health:", "park: { requests: 7 }\nhealth:");
    expect(config.poolDefaults.park.requests).toBe(7);
  });

  it("needs no restart any more after it is changed back", () => {
    const { config, waits } = edited(host, "7101", "7999");
    expect(waits).not.toEqual([]);
    expect(runningConfig(config, base, host)).toEqual({ config: base, pendingRestart: [] });
  });
});

it("a change of hooks needs a restart of the hosts alone, and nodes with different hooks agree", () => {
  const hooks = "hooks: [{ on: primary, command: [sh] }]\nhealth:";
  const [own, others] = [edited(host, "health:", hooks), edited(proxy, "health:", hooks)];
  expect([own.waits, own.config.hooks, others.waits, others.config.hooks.length]).toEqual([["hooks"], [], [], 1]);
  expect([own.after.hash, own.config.hash, others.config.hash]).toEqual([base.hash, base.hash, base.hash]);
});

it("a change of a floating address applies everywhere at once, and the nodes agree on it", () => {
  const [before, after] = [FLOATING, FLOATING.replace("10.0.0.9", "10.0.0.8")].map((text) =>
    configOf(`${text}${OPEN_SPACES}`),
  );
  if (before === undefined || after === undefined) throw new Error("there are two");
  for (const owner of [host, proxy])
    expect(runningConfig(before, after, owner)).toEqual({ config: after, pendingRestart: [] });
  expect(changedPaths(before, after)).toEqual(["addresses[0].ip"]);
  expect(before.hash).not.toBe(after.hash);
});

it("a new address of a member of the vault needs a restart, but not for the folder of the vault", () => {
  const text = BASE.replace("{ directory: ./vault }", "{ members: [host-a, host-b, proxy-1] }")
    .replace("data: ./data/host-a", 'member: "127.0.0.1:7301", data: ./data/host-a')
    .replace("data: ./data/host-b", 'member: "127.0.0.1:7302", data: ./data/host-b');
  const [before, after] = [configOf(text), configOf(text.replace("7302", "7399"))];
  for (const owner of [host, proxy])
    expect(runningConfig(before, after, owner).pendingRestart).toEqual(["vault.members", "hosts[host-b].member"]);
  expect(runningConfig(base, before, host).pendingRestart).toContain("vault.members");
});

it("a change of a schedule needs a restart of the hosts, and an unchanged one does not", () => {
  const [before, after] = [scheduled(BASE), scheduled(BASE).replace("0 2", "0 3")].map((text) => configOf(text));
  if (before === undefined || after === undefined) throw new Error("there are two");
  expect(runningConfig(before, configOf(scheduled(BASE)), host).pendingRestart).toEqual([]);
  expect(runningConfig(before, after, host).pendingRestart).toEqual(["pools[main].schedules"]);
  expect(runningConfig(before, after, proxy).pendingRestart).toEqual([]);
});

describe("the flat configuration", () => {
  it("has a text for every setting, and nothing else", () => {
    const operators = `operators: [{ id: kim, sha256: ${"0".repeat(64)}, role: look }]`;
    const backup = "backup: [{ to: ./copy }]";
    const whole = configOf(`${scheduled(FLOATING)}${TLS}\n${OPEN_SPACES}${operators}\n${backup}\n`);
    const keys = new Set(flatConfig(whole).map(({ key }) => key));
    // A common value appears in each pool.
    const missing = Object.keys(SETTINGS).filter((key) => !(key in POOL_SETTINGS) && !keys.has(key as never));
    const parts = (section: string) => [`tls.${section}.key`, `tls.${section}.ca`];
    const machine = Object.keys({ ...HOOK_SETTINGS, ...NOTIFY_SETTINGS });
    // The place of the vault is one text, and that of a backup, too.
    const connection = ["region", "endpoint", "pathStyle", "credentials", "profile"].map((name) => `backup[].${name}`);
    const bucket = Object.keys(SETTINGS).filter((key) => key.startsWith("vault.s3.") || connection.includes(key));
    // A listener has its certificates from files or from an authority.
    const issued = Object.keys(ACME_SETTINGS);
    const files = ["public", "admin", "data"].flatMap(parts);
    expect(missing).toEqual(["secret.env", ...bucket, ...machine, ...files, ...issued]);
    const acme = flatConfig(
      configOf(`${APART}tls: { public: { acme: { email: a@example.org, names: [a.example] } } }\n`),
    );
    expect(issued.filter((key) => !acme.some((one) => one.key === key))).toEqual([]);
  });

  it("is written as in the file", () => {
    const texts = new Map(flatConfig(base).map(({ path, text }) => [path, text]));
    expect(Object.fromEntries(texts)).toMatchObject({
      "hosts[host-a].listen": "127.0.0.1:7100",
      "pools[main].app": "./app.ts",
      "pools[main].park.bytes": "256MiB",
      "pools[main].park.requests": "10000",
      "pools[main].replay.body": "1MiB",
      "pools[main].routes[0].host": "none",
      cleanDelay: "10m",
      rejoin: "auto",
      "tls.public.cert": "none",
    });
  });
});

it("every key that belongs to the hash changes it, so that nodes notice a difference", () => {
  const change = (config: Config): Config => ({
    ...config,
    takeover: { ...config.takeover, timeoutMs: config.takeover.timeoutMs + 1 },
  });
  expect(runningConfig(base, change(base), proxy).config.hash).not.toBe(base.hash);
});

it.each([16, 4])("a host waits for its restart, also after the next look, when %i threads are written", (threads) => {
  const { config, after, waits } = edited(host, "data: ./data/host-a", `data: ./data/host-a, threads: ${threads}`);
  expect(waits).toEqual(["hosts[host-a].threads"]);
  expect(runningConfig(config, after, host).pendingRestart).toEqual(waits);
  expect(runningConfig(config, base, host).pendingRestart).toEqual([]);
  expect(runningConfig(after, base, host).pendingRestart).toEqual(waits);
  expect(runningConfig(base, after, proxy).pendingRestart).toEqual([]);
});
