/** Nodes under systemd: their messages to a real datagram socket, and systemd's check of the units. */
import { spawn, spawnSync } from "node:child_process";
import { once } from "node:events";
import { appendFileSync, mkdtempSync, readdirSync, readFileSync, renameSync, rmSync, writeFileSync } from "node:fs";
import { readFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import { createInterface } from "node:readline";
import { describe, expect, it, onTestFinished } from "vitest";
import { Nodes, ON_LOOPBACK } from "../cluster/nodes.ts";
import { root } from "../source-code.ts";
import { until } from "../until.ts";

const has = (program: string): boolean => spawnSync(program, ["--version"]).status === 0;

interface Ear {
  readonly socket: string;
  readonly heard: readonly string[];
}

async function listen(): Promise<Ear> {
  const folder = mkdtempSync(join(tmpdir(), "hotspare-notify-"));
  const socket = join(folder, "notify");
  const child = spawn("python3", [join(root, "test/deploy/datagrams.py"), socket], {
    stdio: ["ignore", "pipe", "inherit"],
  });
  onTestFinished(() => {
    child.kill("SIGKILL");
    rmSync(folder, { recursive: true, force: true });
  });
  const heard: string[] = [];
  const lines = createInterface({ input: child.stdout });
  const listening = once(lines, "line");
  lines.on("line", (line) => void heard.push(line));
  await listening;
  return { socket, heard };
}

describe.skipIf(!has("systemd-notify") || !has("python3"))("a node under systemd (systemd-notify, python3)", () => {
  it.each(["host-a", "proxy-1"])(
    "%s says when it is ready, that its main loop runs, what it is, and that it stops",
    async (id) => {
      const { socket, heard } = await listen();
      const environment = () => ({ NOTIFY_SOCKET: socket, WATCHDOG_USEC: "1000000" });
      const nodes = await Nodes.make({ hosts: 1, placement: { ...ON_LOOPBACK, environment } });
      onTestFinished(() => nodes.end());
      nodes.start(id);
      await until(() => heard.some((line) => line.startsWith("READY=1 | STATUS=main: ")));
      const lives = (): number => heard.filter((line) => line.startsWith("WATCHDOG=1 | STATUS=main: ")).length;
      await until(() => lives() > 2);
      await nodes.signal(id, "SIGTERM");
      await until(() => heard.includes("STOPPING=1 | STATUS=stopping"));
      expect(nodes.log(id)).not.toContain("cannot notify systemd");
    },
  );

  it("a host that is started before its vault is there says what it waits for", async () => {
    const { socket, heard } = await listen();
    const environment = () => ({ NOTIFY_SOCKET: socket });
    const nodes = await Nodes.make({ hosts: 1, placement: { ...ON_LOOPBACK, environment } });
    onTestFinished(() => nodes.end());
    const [vault, away] = [join(nodes.folder, "vault"), join(nodes.folder, "away")];
    renameSync(vault, away);
    nodes.start("host-a");
    await until(() => heard.length > 1);
    expect(heard[1]).toMatch(/^STATUS=waits for its vault: .*vault/);
    renameSync(away, vault);
    await until(() => heard.some((line) => line.startsWith("READY=1 | STATUS=main: ")));
  });

  it.each(["host-a", "proxy-1", "host-a-member"])(
    "%s says that it waits for a secret that is still empty",
    async (id) => {
      const { socket, heard } = await listen();
      let variables = {};
      const placement = { ...ON_LOOPBACK, environment: () => variables };
      const nodes = await Nodes.make({ hosts: 3, onMembers: id.endsWith("-member"), placement });
      onTestFinished(() => nodes.end());
      if (nodes.members.includes(id)) await nodes.signal(id, "SIGTERM");
      const file = join(nodes.folder, "cluster.key");
      const secret = readFileSync(file);
      writeFileSync(file, "");
      variables = { NOTIFY_SOCKET: socket };
      nodes.start(id);
      await until(() => heard.length > 1);
      expect(heard[1]).toMatch(/^STATUS=waits for a file: .*cluster\.key/);
      writeFileSync(file, secret);
      await until(() => heard.some((line) => line.startsWith("READY=1")));
      expect(heard).toContain("STATUS=");
    },
  );

  it("a host that has waited for its vault and then cannot load its application no longer blames the vault", async () => {
    const { socket, heard } = await listen();
    const environment = () => ({ NOTIFY_SOCKET: socket });
    const app = join(dirname(socket), "slip.mjs");
    writeFileSync(app, "new Sett();");
    const nodes = await Nodes.make({ hosts: 1, app, placement: { ...ON_LOOPBACK, environment } });
    onTestFinished(() => nodes.end());
    const [vault, away] = [join(nodes.folder, "vault"), join(nodes.folder, "away")];
    renameSync(vault, away);
    nodes.start("host-a");
    await until(() => heard.length > 1);
    renameSync(away, vault);
    await until(() => heard.some((line) => line.includes("Sett")));
    expect(heard.findLast((line) => line.startsWith("STATUS="))).toMatch(
      /^STATUS=did not start: Cannot load the application .*Sett is not defined/,
    );
  });

  it.each(["host-a", "proxy-1", "host-a-member"])("%s says that it did not start with a wrong setting", async (id) => {
    const { socket, heard } = await listen();
    let variables = {};
    const placement = { ...ON_LOOPBACK, environment: () => variables };
    const nodes = await Nodes.make({ hosts: 3, onMembers: id.endsWith("-member"), placement });
    onTestFinished(() => nodes.end());
    if (nodes.members.includes(id)) await nodes.signal(id, "SIGTERM");
    appendFileSync(join(nodes.folder, "hotspare.yaml"), "\nhelth: {}\n");
    variables = { NOTIFY_SOCKET: socket };
    nodes.start(id);
    await until(() => heard.length > 1);
    expect(heard[1]).toMatch(/^STATUS=did not start: .*helth/);
  });

  it("a proxy says why its last reload failed", async () => {
    const { socket, heard } = await listen();
    const environment = () => ({ NOTIFY_SOCKET: socket });
    const nodes = await Nodes.make({ hosts: 1, placement: { ...ON_LOOPBACK, environment } });
    onTestFinished(() => nodes.end());
    nodes.start("proxy-1");
    await until(() => heard.some((line) => line.startsWith("READY=1")));
    appendFileSync(join(nodes.folder, "hotspare.yaml"), "\nhelth: {}\n");
    await nodes.signal("proxy-1", "SIGUSR2");
    await until(() => heard.some((line) => line.includes("helth")));
    expect(heard.find((line) => line.includes("helth"))).toMatch(/^STATUS=the last reload failed, .*helth.* main: /);
  });

  it("a host names its role in each pool, also if they run in threads", async () => {
    const { socket, heard } = await listen();
    const environment = () => ({ NOTIFY_SOCKET: socket, WATCHDOG_USEC: "1000000" });
    const extra = "pools: [{ id: one }, { id: two, routes: [{ path: /two }] }]\n";
    const nodes = await Nodes.make({ hosts: 1, extra, placement: { ...ON_LOOPBACK, environment } });
    onTestFinished(() => nodes.end());
    nodes.start("host-a");
    await until(() => heard.some((line) => line.includes("one: primary") && line.includes("two: primary")));
    expect(nodes.log("host-a")).not.toContain("cannot notify systemd");
  });
});

it.skipIf(!has("systemd-notify") || !has("python3"))(
  "a proxy that another process replaces names that one, for which the unit waits when the service stops",
  async () => {
    const { socket, heard } = await listen();
    const environment = () => ({ NOTIFY_SOCKET: socket, WATCHDOG_USEC: "1000000" });
    const nodes = await Nodes.make({ hosts: 1, placement: { ...ON_LOOPBACK, environment } });
    onTestFinished(() => nodes.end());
    nodes.start("proxy-1");
    await until(() => heard.some((line) => line.startsWith("READY=1 | STATUS=")));
    await nodes.signal("proxy-1", "SIGUSR2");
    await until(() => !nodes.runs("proxy-1"));
    const named = heard.flatMap((line) => /^READY=1 \| MAINPID=(\d+) \| WATCHDOG=1 /.exec(line)?.[1] ?? []);
    expect(named).toHaveLength(1);
    const lives = (): number => heard.filter((line) => line.startsWith("WATCHDOG=1 | ")).length;
    const before = lives();
    await until(() => lives() > before + 1);
    expect(heard.filter((line) => line.startsWith("STOPPING"))).toEqual([]);
    const pid = Number(named[0]);
    expect(pid).toBeGreaterThan(1);
    // systemd kills such a process as soon as this command has ended.
    expect(await stopAsUnit({ MAINPID: String(pid) })).toBe(0);
    expect(await readFile(`/proc/${pid}/cmdline`, "utf8").catch(() => "")).toBe("");
    await until(() => heard.includes("STOPPING=1 | STATUS=stopping"));
  },
);

it("the unit of a proxy stops without an error if its process has ended by itself", async () => {
  expect(await stopAsUnit({})).toBe(0);
});

async function stopAsUnit(env: Readonly<Record<string, string>>): Promise<unknown> {
  const unit = readFileSync(join(root, "deploy/systemd/hotspare-proxy@.service"), "utf8");
  const [, script = "false"] = /^ExecStop=\/bin\/sh -c '(.*)'$/m.exec(unit) ?? [];
  const [code] = await once(spawn("/bin/sh", ["-c", script.replaceAll("$$", () => "$")], { env }), "exit");
  return code;
}

const UNITS = ["hotspare-host@.service", "hotspare-proxy@.service", "hotspare-member@.service"] as const;

// A process that waits for a hanging disk can neither start nor end, and the disk of the hosts is the one that hangs.
it("a proxy keeps its events and its compiled code in the folders that its unit names, apart from the data of hosts", async () => {
  const unit = readFileSync(join(root, "deploy/systemd/hotspare-proxy@.service"), "utf8");
  expect(unit.match(/^(Cache|Logs)Directory=.*$/gm)).toEqual(["CacheDirectory=hotspare", "LogsDirectory=hotspare"]);
  const folder = mkdtempSync(join(tmpdir(), "hotspare-logs-"));
  onTestFinished(() => rmSync(folder, { recursive: true, force: true }));
  const environment = () => ({ LOGS_DIRECTORY: `${folder}:/var/log/added-by-an-operator` });
  const nodes = await Nodes.make({ hosts: 1, placement: { ...ON_LOOPBACK, environment } });
  onTestFinished(() => nodes.end());
  nodes.start("proxy-1");
  await until(() => readdirSync(folder).length > 0);
  expect(readdirSync(folder)).toEqual(["proxy-1.events"]);
});

describe.skipIf(!has("systemd-analyze"))("the unit (systemd-analyze)", () => {
  it.each([...UNITS, "hotspare-addresses@.service"])("%s is right, as systemd reads it", (unit) => {
    const folder = mkdtempSync(join(tmpdir(), "hotspare-units-"));
    onTestFinished(() => rmSync(folder, { recursive: true, force: true }));
    const text = readFileSync(join(root, "deploy/systemd", unit), "utf8");
    const [, example = ""] = /^Documentation=file:\/\/(.*)$/m.exec(text) ?? [];
    // Removes lines that need the installed package.
    const here = text
      .replace("/usr/bin/node ", `${process.execPath} `)
      .replace(`Documentation=file://${example}\n`, "");
    const path = join(folder, unit.replace("@", "@a"));
    writeFileSync(path, here);
    const verified = spawnSync("systemd-analyze", ["verify", "--man=no", path], { encoding: "utf8" });
    const own = verified.stderr.split("\n").filter((line) => line.includes("hotspare"));
    expect(own).toEqual([]);
    const judged = spawnSync("systemd-analyze", ["security", "--offline=yes", "--threshold=25", path], {
      encoding: "utf8",
    });
    const verdict = judged.stdout.split("\n").find((line) => line.includes("Overall exposure")) ?? judged.stderr;
    process.stdout.write(`${unit}: ${verdict.trim()}\n`);
    expect(judged.status, judged.stdout + judged.stderr).toBe(0);
  });
});

describe("the units", () => {
  it.each(UNITS)("%s starts a command that there is, and no more where the configuration is wrong", (unit) => {
    const text = readFileSync(join(root, "deploy/systemd", unit), "utf8");
    const [, kind] = /^hotspare-(\w+)@/.exec(unit)!;
    expect(text).toContain(`/deploy/cli/launcher.js ${kind} --id %i --config /etc/hotspare/hotspare.yaml`);
    expect(text).toMatch(/^RestartPreventExitStatus=64 78$/m);
    expect(text).toMatch(/^Type=notify$/m);
    // Only this signal ends a process whose main loop hangs, whatever signals its libraries catch.
    expect(text).toMatch(/^WatchdogSignal=SIGKILL$/m);
  });

  it("stop the address helper after its proxy, which finishes its connections, and before the network", () => {
    const text = readFileSync(join(root, "deploy/systemd/hotspare-addresses@.service"), "utf8");
    expect(text).toMatch(/^Before=hotspare-proxy@%i\.service$/m);
    expect(text).toMatch(/^After=network\.target$/m);
  });

  it("give the address helper two capabilities, the proxy one to listen at ports 80 and 443, and the others none", () => {
    const granted = [...UNITS, "hotspare-addresses@.service"].map((unit) => {
      const text = readFileSync(join(root, "deploy/systemd", unit), "utf8");
      const lists = [...text.matchAll(/^(?:CapabilityBoundingSet|AmbientCapabilities)=(.*)$/gm)].map(
        ([, list]) => list,
      );
      expect(lists.length).toBe(2);
      expect(lists[0]).toBe(lists[1]);
      return [unit, lists[0]];
    });
    expect(Object.fromEntries(granted)).toEqual({
      "hotspare-host@.service": "",
      "hotspare-member@.service": "",
      "hotspare-proxy@.service": "CAP_NET_BIND_SERVICE",
      "hotspare-addresses@.service": "CAP_NET_ADMIN CAP_NET_RAW",
    });
  });
});
