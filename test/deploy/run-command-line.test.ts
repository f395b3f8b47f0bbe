import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { describe, expect, it } from "vitest";
import type { CommandEntry } from "../../deploy/cli/terminal/command.ts";
import { COMMANDS } from "../../deploy/cli/command-table.ts";
import { HotspareError } from "../../shared/errors.ts";
import { EXAMPLE, OPEN_SPACES, temporaryFolder } from "../shared/config/example-config.ts";
import { hotspare } from "./console.ts";

const folder = temporaryFolder();
const good = join(folder, "good.yaml");
const bad = join(folder, "bad.yaml");
writeFileSync(good, EXAMPLE);
writeFileSync(bad, EXAMPLE.replace("cluster: demo", "clutser: demo"));

/** A command that fails with `error`. */
const failing = (error: Error, name = "fail"): readonly CommandEntry[] => [
  {
    name,
    summary: "fails",
    load: async () => (command) =>
      void command.option("--json").action(() => {
        throw error;
      }),
  },
];

describe("the border of the command line", () => {
  it("takes the ~ that a shell leaves after = for the home folder", async () => {
    const { err } = await hotspare(["config", "check", "--config=~/bad.yaml"], { env: { HOME: folder } });
    expect(err).toContain("clutser");
  });

  it.each([
    [["stauts"], "unknown command 'stauts'"],
    [["confg"], "Did you mean config?"],
    [["config", "chek"], "Did you mean check?"],
    [["config", "check", "--confgi", "x"], "Did you mean --config?"],
    [["version", "extra"], "too many arguments"],
    [["switchover", "host-b"], "Name the host with --to"],
    [["switchover", "club"], "the pool with --pool"],
    [["history", "club"], "Name the pool with --pool"],
    [["restore", "--at", "10", "minutes", "ago", "--to", "a.db"], "Put the time into quotes"],
    [["sql", "--at", "2026-12-27", "12:02:17", "select 1"], "Put the time into quotes"],
    [["restore", "--to", "a.db", "--at", "10:42", "copy"], "Name the new file with --to"],
    [["sql", "select", "id", "from", "book"], "Put the whole query into quotes"],
    [["sql", ".tables"], 'lists the tables: hotspare sql "select name, sql from sqlite_schema"'],
    [["sql", "\\dt"], "lists the tables"],
    [["sql", "SHOW TABLES;"], "lists the tables"],
    [["jobs", "retry", "mail"], "such as --retry <name>"],
    [["up", "--run", "node", "server.js"], 'into quotes: --run "node server.js"'],
    [["stop"], "unknown command 'stop'. Ctrl-C ends hotspare up"],
    [["down"], "unknown command 'down'. Ctrl-C ends hotspare up"],
    [["restart"], "unknown command 'restart'. End hotspare up with Ctrl-C and start it again"],
    [["up", "."], "Name a folder with --folder, and an application with --app"],
    [["-v"], "The version is shown by --version"],
    [["config", "check", "--config"], "argument missing"],
    [["switchover", "--reason", "--dry-run"], "the value of --reason is missing before --dry-run"],
    [["jobs", "--pool", "--dry-run"], "the value of --pool is missing before --dry-run"],
  ])("ends %j with exit code 64 and one line", async (args, text) => {
    const { code, out, err } = await hotspare(args);
    expect(code).toBe(64);
    expect(out).toBe("");
    expect(err).toContain(text);
    expect(err).toMatch(/^hotspare: [^\n]* \(HS_USAGE\)$/);
  });

  it.each([
    { args: [], usage: "Usage: hotspare [options] [command]", listed: "switchover" },
    { args: ["config"], usage: "Usage: hotspare config [options] [command]", listed: "check" },
  ])("answers $args with its commands, and exit code 64", async ({ args, usage, listed }) => {
    const { code, out, err } = await hotspare(args);
    expect([code, out]).toEqual([64, ""]);
    expect(err).toContain(usage);
    expect(err).toContain(`\n  ${listed}`);
    expect(err).toMatch(/\n\nhotspare: the command is missing \(HS_USAGE\)$/);
  });

  it("shows a user's error as one line with file, line, key and code", async () => {
    const { code, err } = await hotspare(["config", "check", "--config", bad]);
    expect(code).toBe(78);
    expect(err).toBe(
      `hotspare: ${bad}:1: clutser: found an unknown key, expected cluster (did you mean it?) (HS_CONFIG_INVALID)`,
    );
  });

  it("shows an error as JSON where output is JSON", async () => {
    const { code, out, err } = await hotspare(["config", "check", "--json", "--config", bad]);
    expect([code, out]).toEqual([78, ""]);
    expect(JSON.parse(err)).toMatchObject({
      error: { code: "HS_CONFIG_INVALID", details: { line: 1, key: "clutser" } },
    });
  });

  it("prints no commands for the terminal that a name contains", async () => {
    const error = new HotspareError("HS_USAGE", { reason: "there is no job a\nb\u001B[31mred\u009Bx" });
    expect((await hotspare(["fail"], { commands: failing(error) })).err).toBe(
      "hotspare: there is no job a b [31mred x (HS_USAGE)",
    );
  });

  it("calls a file of another user no internal error", async () => {
    const denied = Object.assign(new Error("EACCES: permission denied"), { code: "EACCES", path: "/vault/pools" });
    const { code, err } = await hotspare(["fail"], { commands: failing(denied) });
    expect(code).toBe(77);
    expect(err).toMatch(/^hotspare: This user may not use \/vault\/pools\. [^\n]* \(HS_FILE_DENIED\)$/);
  });

  it("says where to report what should not happen, and shows the stack only on demand", async () => {
    const commands = failing(new TypeError("x is not\na function"));
    const quiet = await hotspare(["fail"], { commands });
    expect(quiet.code).toBe(70);
    expect(quiet.err).toMatch(/^hotspare: x is not a function \(HS_INTERNAL\)\nhotspare: .*report.*HOTSPARE_DEBUG=1/);
    expect(quiet.err).not.toContain("    at ");
    const loud = await hotspare(["fail"], { commands, env: { HOTSPARE_DEBUG: "1" } });
    expect(loud.err).toContain("    at ");
  });

  it("says of an application's error that it is the application's, and where", async () => {
    const error = new Error("no such customer");
    error.stack = `Error: no such customer
    at Client.query (/srv/shop/node_modules/pg/lib/client.js:5:1)
    at Timeout._onTimeout (file:///srv/shop/app.ts:17:11)
    at listOnTimeout (node:internal/timers:605:17)`;
    const { code, err } = await hotspare(["host"], { commands: failing(error, "host") });
    expect([code, err]).toEqual([
      70,
      "hotspare: The application threw an error that it did not catch, at /srv/shop/app.ts:17:11: no such customer (HS_APP_CRASHED)",
    ]);
  });

  it("loads only the command that is named, so that a host starts fast", async () => {
    const never = COMMANDS.map((entry) =>
      entry.name === "version" ? entry : { ...entry, load: () => Promise.reject(new Error("loaded")) },
    );
    expect((await hotspare(["version"], { commands: never })).code).toBe(0);
    expect((await hotspare(["--help"], { commands: never })).code).toBe(0);
  });
});

describe("help", () => {
  it("names every command", async () => {
    const { code, out } = await hotspare(["--help"]);
    expect(code).toBe(0);
    expect(out).toContain("a stateful server, in any language");
    for (const { name, summary } of COMMANDS) expect(out).toMatch(new RegExp(`\\b${name}\\b.*${summary.slice(0, 20)}`));
  });

  it.each(COMMANDS.map(({ name }) => name))("shows an example for %s", async (name) => {
    const { code, out } = await hotspare([name, "--help"]);
    expect(code).toBe(0);
    expect(out).toContain(`Example:\n  hotspare ${name}`);
    expect(await hotspare(["help", name])).toEqual({ code, out, err: "" });
  });
});

describe("version", () => {
  it.each(["--version", "-V"])("is printed by %s, too", async (flag) => {
    const { code, out } = await hotspare([flag]);
    expect([code, out]).toEqual([0, expect.stringMatching(/^\d+\.\d+\.\d+$/)]);
  });

  it("names what a report needs, also as JSON", async () => {
    const { out } = await hotspare(["version"]);
    expect(out).toMatch(/^hotspare \d+\.\d+\.\d+ \(Node\.js 2\d\.\S+, SQLite \S+, \S+\)$/);
    const json: unknown = JSON.parse((await hotspare(["version", "--json"])).out);
    expect(json).toEqual({
      hotspare: expect.any(String),
      node: process.versions.node,
      sqlite: expect.any(String),
      zstd: "node:zlib",
      platform: expect.any(String),
    });
  });
});

describe("config", () => {
  it("check says what the configuration describes", async () => {
    const { code, out } = await hotspare(["config", "check", "--config", good]);
    expect(code).toBe(0);
    expect(out).toContain("cluster demo with 2 hosts, 1 proxy, 1 pool");
    expect(JSON.parse((await hotspare(["config", "check", "--config", good, "--json"])).out)).toMatchObject({
      ok: true,
      hosts: 2,
    });
  });

  const OPEN = `${EXAMPLE.replace('listen: "127.0.0.1:8080"', 'listen: "0.0.0.0:8080", advertise: "127.0.0.1:8080"')}${OPEN_SPACES}`;
  it.each([
    ["with tls.admin and operators", 78, EXAMPLE.replace("127.0.0.1:8090", "192.0.2.1:8090")],
    ["another port than that of listen", 78, OPEN.replace(":8090", ":8080")],
    ["no interface eht0", 0, `${OPEN}addresses: [{ ip: 192.0.2.100/24, on: eht0 }]`],
    ["no file ./mvoe.sh", 0, `${OPEN}addresses: [{ ip: 192.0.2.100/32, move: [./mvoe.sh] }]`],
    ["typo.crt", 0, `${EXAMPLE}tls: { public: { cert: typo.crt, key: typo.crt } }`],
  ])("check names what a node would fail with: %s", async (text, code, content) => {
    const file = join(folder, "risky.yaml");
    writeFileSync(file, content);
    expect(await hotspare(["config", "check", "--config", file])).toMatchObject({
      code,
      err: expect.stringContaining(text),
    });
  });

  it("finds the file that HOTSPARE_CONFIG names", async () => {
    expect((await hotspare(["config", "check"], { env: { HOTSPARE_CONFIG: good } })).code).toBe(0);
  });

  it("show tells for each key what holds and why", async () => {
    const { out } = await hotspare(["config", "show", "--config", good]);
    expect(out).toMatch(/hosts\[1\]\.mode\s+│ primary\s+│ line 8/);
    expect(out).toMatch(/cleanDelay\s+│ 10m\s+│ default/);
  });

  it("show --effective prints what the nodes use", async () => {
    const { out } = await hotspare(["config", "show", "--effective", "--json", "--config", good]);
    expect(JSON.parse(out)).toMatchObject({ cleanDelayMs: 600_000, pools: [{ id: "main", park: { waitMs: 30_000 } }] });
    const text = await hotspare(["config", "show", "--effective", "--config", good]);
    expect(text.out).toContain("cleanDelayMs: 600000");
  });

  it("show --effective says that it is the file alone where no host can be asked", async () => {
    const { code, out, err } = await hotspare(["config", "show", "--effective", "--json", "--config", good]);
    expect([code, JSON.parse(out)]).toMatchObject([0, { revision: null, cluster: "demo" }]);
    expect(err).toContain("alone");
  });
});

it.each([[["switchover"]], [["pool", "attach", "main"]]])(
  "the command %j asks nothing, and accepts --yes",
  async (args) => {
    const { err } = await hotspare([...args, "--yes", "--config", "missing.yaml"]);
    expect(err).toContain("HS_CONFIG_UNREADABLE");
  },
);

it("a command says that only the last value of a repeated option counts", async () => {
  const { err } = await hotspare(["config", "check", "--config", "one.yaml", "--config=other.yaml"]);
  expect(err).toContain("only the last --config counts");
});

it.each([
  [["secret", "rotate", "--without", "a", "--without", "b"]],
  [["import", "old.db", "--without", "a", "--without", "b"]],
  [["pool", "add", "shop", "--app", "spaces", "--route", "/a", "--route", "/b"]],
])("the command %j does not say so of an option that gathers its values", async (args) => {
  const { err } = await hotspare([...args, "--config", "missing.yaml"]);
  expect(err).toContain("missing.yaml");
  expect(err).not.toContain("only the last");
});
