import { mkdirSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { describe, expect, it } from "vitest";
import type { Config } from "../../../shared/config/settings/config.ts";
import { configHash } from "../../../shared/config/config-hash.ts";
import { loadConfig, loadValues } from "../../../shared/config/load-config.ts";
import { TUNING } from "../../tuning.ts";
import { configOf, errorOf, EXAMPLE, temporaryFolder } from "./example-config.ts";

const folder = temporaryFolder();

describe("the default of a setting", () => {
  const config = configOf(EXAMPLE);

  it("is found for the common words of a mode, and for common ways to write sizes and times", () => {
    const text = `${EXAMPLE.replace("mode: primary", "mode: standby")}park: { bytes: 64 MB, wait: 1m30s }\n`;
    const { hosts, pools } = configOf(text);
    expect(hosts.map(({ mode }) => mode)).toEqual(["restore", "restore"]);
    expect(pools[0]?.park).toMatchObject({ bytes: 64_000_000, waitMs: 90_000 });
  });

  it("is one pool for every path, which the host with mode primary should own first", () => {
    expect(config.pools).toEqual([
      {
        id: "main",
        app: "spaces",
        writtenApp: "spaces",
        run: null,
        start: "takeover",
        data: null,
        schedules: [],
        routes: [{ host: null, path: "/" }],
        addresses: [],
        preferred: ["host-b", "host-a"],
        writtenPreferred: [],
        checkpoint: { bytes: 256 * 1024 * 1024, intervalMs: 600_000, keep: 2 },
        park: { requests: 10_000, bytes: 256 * 1024 * 1024, waitMs: 30_000 },
        replay: {
          attempts: 2,
          bodyBytes: 1024 * 1024,
          diskBytes: 1024 ** 3,
          stream: [],
          answerBytes: 32 * 1024,
          policy: "keyed",
        },
        reads: "auto",
        idempotency: { clientMs: 86_400_000, proxyMs: 600_000 },
        cors: [],
        tombstonesMs: 604_800_000,
        files: { graceMs: 86_400_000 },
        workers: { module: null, count: 1, on: "primary" },
        rate: { requests: 0, burst: 100 },
      },
    ]);
  });

  it("is the value in section 11 of the design", () => {
    const { vault: _, pools: __, ...tuning } = TUNING;
    expect(config).toMatchObject({ ...tuning, takeover: { timeoutMs: 10_000, finishMs: 30_000 } });
    expect(config.cleanDelayMs).toBe(600_000);
    expect(config.rejoin).toBe("auto");
    expect([config.failback, config.failbackStableMs]).toEqual(["manual", 300_000]);
    expect(config.balance).toBe("manual");
    expect(config.vault.id).toBeNull();
  });

  it("is the bind address for the address of a node, and the admin address for gossip", () => {
    expect(config.hosts[0]?.advertise).toEqual({ host: "127.0.0.1", port: 7100 });
    expect(config.proxies[0]?.advertise).toEqual({ host: "127.0.0.1", port: 8080 });
    expect(config.proxies[0]?.gossip).toEqual({ host: "127.0.0.1", port: 8090 });
  });

  it("holds for empty keys and empty lists, too", () => {
    expect(configOf(`${EXAMPLE}pools: []\nhealth:\n`)).toEqual({ ...config });
    expect(configOf(`${EXAMPLE}pools: [{ id: main, preferred: [], routes: [] }]\n`)).toEqual({ ...config });
  });

  it("never prefers a host that is no candidate", () => {
    const text = EXAMPLE.replace("mode: primary", "mode: primary, candidate: false");
    expect(configOf(text).pools[0]?.preferred).toEqual(["host-a"]);
  });

  it("lets each pool begin with another host, and spreads the pools of one host to different ones", () => {
    const hosts = ["a", "b", "c"].map(
      (id, at) => `  - { id: ${id}, listen: "h:${at + 1}", control: "h:${at + 11}", data: ./${id} }`,
    );
    const pools = Array.from({ length: 6 }, (_, at) => `  - { id: p${at}, routes: [{ path: /p${at} }] }`);
    const text = [
      "cluster: demo",
      "secret: { file: k }",
      "vault: { directory: ./v }",
      "hosts:",
      ...hosts,
      "pools:",
      ...pools,
    ];
    expect(configOf(`${text.join("\n")}\n`).pools.map(({ preferred }) => preferred.join(""))).toEqual([
      "abc",
      "bca",
      "cab",
      "acb",
      "bac",
      "cba",
    ]);
  });
});

describe("a value in the configuration file", () => {
  it("is relative to the file, not to the working folder", () => {
    const { vault, secret, hosts, pools } = configOf(`${EXAMPLE}pools: [{ id: main, app: ./app.ts }]\n`);
    expect([vault.directory, secret, hosts[0]?.data, pools[0]?.app]).toEqual([
      "/cluster/vault",
      { file: "/cluster/cluster.key" },
      "/cluster/data/host-a",
      "/cluster/app.ts",
    ]);
  });

  it("holds for all pools, except for one with a value of its own", () => {
    const { pools } = configOf(
      `${EXAMPLE}park: { wait: 5s, requests: 7 }
reads: barrier
pools:
  - { id: one, routes: [{ path: /one/ }] }
  - { id: two, routes: [{ host: TWO.example }], park: { wait: 9s }, checkpoint: { keep: 5 }, reads: check }
`,
    );
    expect(pools.map(({ park }) => [park.waitMs, park.requests])).toEqual([
      [5000, 7],
      [9000, 7],
    ]);
    expect(pools.map(({ checkpoint }) => checkpoint.keep)).toEqual([2, 5]);
    expect(pools.map(({ reads }) => reads)).toEqual(["barrier", "check"]);
    expect(pools.map(({ routes }) => routes)).toEqual([
      [{ host: null, path: "/one" }],
      [{ host: "two.example", path: "/" }],
    ]);
  });

  it("may come from the environment, even as a number or a part of a text", () => {
    const text = `${EXAMPLE.replace("127.0.0.1:8080", "127.0.0.1:${PORT:-8080}")}health: { failures: "\${FAILURES:-4}", interval: "\${BEAT}" }\n`;
    const { proxies, health } = configOf(text, { BEAT: "100ms", PORT: "" });
    expect([proxies[0]?.listen.port, health.failures, health.intervalMs]).toEqual([8080, 4, 100]);
  });

  it("cannot add keys through the environment", () => {
    const text = EXAMPLE.replace("./data/host-a", '"${DATA}"');
    const data = "./x, mode: primary }\ncluster: other";
    expect(configOf(text, { DATA: data }).hosts[0]).toMatchObject({
      data: `/cluster/${data.slice(2)}`,
      mode: "restore",
    });
  });

  it("keeps a doubled ${ as text", () => {
    expect(configOf(EXAMPLE.replace("./vault", () => '"./$${x}"')).vault.directory).toBe("/cluster/${x}");
  });

  it("may be an id that YAML takes for a number", () => {
    const id = `0123e${"4".repeat(27)}`;
    const { vault, hosts } = configOf(
      EXAMPLE.replace("./vault", `./vault, id: ${id}`).replace("id: host-a", "id: 007"),
    );
    expect([vault.id, hosts[0]?.id]).toEqual([id, "007"]);
  });

  it("may be a hook with a command or a webhook, for one event or several, for all pools or some", () => {
    const { hooks } = configOf(
      `${EXAMPLE}hooks:
  - { on: primary, command: [./take.sh, "5"] }
  - { on: [fenced, standby], url: "https://example.org/\${NAME}", secret: { file: hook.key }, timeout: 2s, pools: [main] }
`,
      { NAME: "a" },
    );
    expect(hooks).toEqual([
      {
        name: "hooks[0]",
        on: ["primary"],
        action: { type: "command", command: ["/cluster/take.sh", "5"] },
        timeoutMs: 10_000,
        pools: null,
      },
      {
        name: "hooks[1]",
        on: ["fenced", "standby"],
        action: { type: "webhook", url: "https://example.org/a", secret: { file: "/cluster/hook.key" } },
        timeoutMs: 2000,
        pools: ["main"],
      },
    ]);
  });

  it("may use anchors", () => {
    const text = EXAMPLE.replace("secret:", "health: &beat { interval: 1s }\nsecret:");
    expect(configOf(text).health.intervalMs).toBe(1000);
  });
});

describe("the hash of a configuration", () => {
  const { hash } = configOf(EXAMPLE);
  const sameAs = (text: string): boolean => configOf(text).hash === hash;

  it("is the same however the settings are written", () => {
    expect(sameAs(`# a comment\n${EXAMPLE}health: { failures: 3 }\ncleanDelay: 600s\n`)).toBe(true);
    expect(sameAs(EXAMPLE.replace("cluster: demo\n", "").concat("cluster: demo\n"))).toBe(true);
  });

  it("is that of versions without balance as long as balancing is off", () => {
    expect(sameAs(`${EXAMPLE}balance: manual\n`)).toBe(true);
    expect(sameAs(`${EXAMPLE}balance: auto\n`)).toBe(false);
    const { balance, hash: own, ...without } = configOf(EXAMPLE);
    expect([balance, own]).toEqual(["manual", configHash({ ...without, balance: undefined } as never as Config)]);
  });

  it("is that of versions without limits as long as there are none", () => {
    expect(sameAs(`${EXAMPLE}rate: { requests: 0, burst: 7 }\n`)).toBe(true);
    expect(sameAs(`${EXAMPLE}rate: { requests: 1 }\n`)).toBe(false);
  });

  it("is that of versions without `cors` as long as no page of another origin may use a pool", () => {
    expect(sameAs(`${EXAMPLE}cors: none\n`)).toBe(true);
    expect(sameAs(`${EXAMPLE}cors: https://app.example\n`)).toBe(false);
    const { hash: own, ...without } = configOf(EXAMPLE);
    const pools = without.pools.map((pool) => ({ ...pool, cors: [] }));
    expect(configHash({ ...without, pools })).toBe(own);
  });

  it("ignores the places of certificates, but not whether each side has TLS", () => {
    const withTls = (text: string): string => configOf(`${EXAMPLE}tls: { data: ${text} }\n`).hash;
    const one = withTls("{ cert: a, key: b }");
    expect(withTls("{ cert: /x/c, key: /x/d }")).toBe(one);
    expect(new Set([hash, one, withTls("{ cert: a, key: b, ca: c }")]).size).toBe(3);
  });

  it("ignores settings that may differ between machines", () => {
    expect(sameAs(EXAMPLE.replace("./vault", "/mnt/vault"))).toBe(true);
    expect(sameAs(EXAMPLE.replace("./data/host-a", "/srv/data"))).toBe(true);
    expect(sameAs(EXAMPLE.replace("mode: primary", "mode: primary, vault: /mnt/b"))).toBe(true);
    expect(sameAs(EXAMPLE.replace("{ file: cluster.key }", "{ env: HOTSPARE_SECRET }"))).toBe(true);
    expect(sameAs(`${EXAMPLE}hooks: [{ on: primary, command: [sh] }]\n`)).toBe(true);
  });

  it.each([
    ["an address", EXAMPLE.replace("7100", "7102")],
    ["a tunable", `${EXAMPLE}cleanDelay: 11m\n`],
    ["the vault's identity", EXAMPLE.replace("./vault", `./vault, id: ${"a".repeat(32)}`)],
    ["the order of preference", `${EXAMPLE}pools: [{ id: main, preferred: [host-a, host-b] }]\n`],
  ])("differs between nodes with a different value of %s", (_, text) => expect(sameAs(text)).toBe(false));
});

describe("the configuration file", () => {
  it("is named when it is missing, with the way to create one", () => {
    const error = errorOf(() => loadConfig(join(folder, "none.yaml"), {}));
    expect(error.code).toBe("HS_CONFIG_UNREADABLE");
    expect(error.exit).toBe(78);
    expect(error.message).toContain(join(folder, "none.yaml"));
    expect(error.message).toContain("hotspare init");
  });

  it.each(["", "hotspare-data"])("is looked for above a subfolder, where init would be wrong: ./%s", (below) => {
    const project = join(folder, `project-${below}`);
    mkdirSync(join(project, below), { recursive: true });
    writeFileSync(join(project, below, "hotspare.yaml"), EXAMPLE);
    const { message } = errorOf(() => loadConfig(join(project, "src", "routes", "hotspare.yaml"), {}));
    expect(message).toContain(`There is ${join(project, below, "hotspare.yaml")}: run this in ${project},`);
    expect(message).not.toContain("init");
  });

  it("is refused when it is not text", () => {
    const file = join(folder, "binary.yaml");
    writeFileSync(file, Buffer.from([0xff, 0xfe, 0x00, 0x80]));
    expect(errorOf(() => loadConfig(file, {})).code).toBe("HS_CONFIG_UNREADABLE");
  });

  it("is shown with the origin of each value", () => {
    const file = join(folder, "shown.yaml");
    writeFileSync(file, EXAMPLE);
    const rows = new Map(
      loadValues(file, {})
        .show()
        .map((row) => [row.path, row]),
    );
    expect(rows.get("hosts[1].mode")).toEqual({ path: "hosts[1].mode", value: "primary", from: "line 8" });
    expect(rows.get("hosts[0].mode")).toEqual({ path: "hosts[0].mode", value: "restore", from: "default" });
    expect(rows.get("proxies[0].gossip")).toEqual({ path: "proxies[0].gossip", value: null, from: "as `admin`" });
  });
});
