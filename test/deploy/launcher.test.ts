/** The launcher as real processes, one of them on a Node that reports an old version. */
import { spawnSync } from "node:child_process";
import {
  chownSync,
  existsSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  rmSync,
  unlinkSync,
  utimesSync,
  writeFileSync,
} from "node:fs";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import { afterAll, describe, expect, it, onTestFinished } from "vitest";
import { freePorts } from "../cluster/free-ports.ts";

const launcher = new URL("../../deploy/cli/launcher.js", import.meta.url).pathname;
const main = new URL("../../deploy/cli/main.ts", import.meta.url).pathname;
const folder = mkdtempSync(join(tmpdir(), "hotspare-launcher-"));
const OTHER_DISK = "/dev/shm";
afterAll(() => rmSync(folder, { recursive: true, force: true }));

const run = (...args: readonly string[]) => spawnSync(process.execPath, args, { encoding: "utf8", cwd: folder });
const runIn = (env: NodeJS.ProcessEnv, ...args: readonly string[]) =>
  spawnSync(process.execPath, args, { encoding: "utf8", cwd: folder, env: { ...process.env, ...env } });

describe("the launcher", () => {
  it("ends with 78 on a Node of the right line that lacks what the store needs", () => {
    const old = join(folder, "older.cjs");
    writeFileSync(old, 'Object.defineProperty(process, "version", { value: "v26.9.0" });');
    expect(run("--require", old, launcher, "version")).toMatchObject({ status: 78, stdout: "" });
  });

  it("on an old Node says in one line what is found and what is needed", () => {
    const old = join(folder, "old.cjs");
    writeFileSync(old, 'Object.defineProperty(process, "version", { value: "v18.20.4" });');
    const { status, stdout, stderr } = run("--require", old, launcher, "version");
    expect([status, stdout, stderr]).toEqual([
      78,
      "",
      "hotspare: Node.js 18.20.4 is too old. Install 26.15 or newer, for a project with `npm install node@26` in its folder (HS_NODE_VERSION)\n",
    ]);
  });

  it.each([
    ["3.46.1", 78],
    ["3.51.3", 0],
  ])("on a Node that uses the system's SQLite %s ends with %i", (version, expected) => {
    const shared = join(folder, `sqlite-${version}.cjs`);
    const fake = `Object.defineProperty(process, "config", { value: { variables: { node_shared_sqlite: true } } });
      require("node:sqlite").DatabaseSync.prototype.prepare = () => ({ get: () => ({ version: "${version}" }) });`;
    writeFileSync(shared, fake);
    const { status, stderr } = run("--require", shared, launcher, "version");
    expect(status).toBe(expected);
    expect(stderr.includes(`the system's SQLite ${version} is too old. Install SQLite 3.51.3 or newer`)).toBe(
      expected === 78,
    );
  });

  it("brings no dependency along that compiles or runs something while it is installed", () => {
    const { packages } = JSON.parse(readFileSync(new URL("../../package-lock.json", import.meta.url), "utf8")) as {
      packages: Record<string, { hasInstallScript?: true; dev?: true; peer?: true }>;
    };
    const own = Object.entries(packages).filter(([name, { dev, peer }]) => name !== "" && !dev && !peer);
    expect(own.length).toBeGreaterThan(20);
    expect(own.filter(([, { hasInstallScript }]) => hasInstallScript)).toEqual([]);
  });

  it("wants the Node that the package names", () => {
    const { engines } = JSON.parse(readFileSync(new URL("../../package.json", import.meta.url), "utf8")) as {
      engines: { node: string };
    };
    const [, needed] = /NEEDED = "([\d.]+)"/.exec(readFileSync(launcher, "utf8")) ?? [];
    expect(engines.node).toBe(`>=${needed}`);
  });

  describe("in a checkout", () => {
    const top = join(folder, "checkout");
    const write = (path: string, text: string, ageS: number): void => {
      const file = join(top, path);
      mkdirSync(dirname(file), { recursive: true });
      writeFileSync(file, text);
      const at = Date.now() / 1000 - ageS;
      for (let changed = file; changed !== top; changed = dirname(changed)) utimesSync(changed, at, at);
    };
    const runs = (...options: readonly string[]): string =>
      run(...options, join(top, "deploy", "cli", "launcher.js"), "x").stdout;

    it("runs the build, and the source if any of it is newer or asked for", () => {
      write("package.json", '{ "type": "module" }', 0);
      write("deploy/cli/launcher.js", readFileSync(launcher, "utf8"), 90);
      write("deploy/cli/main.ts", 'process.stdout.write("source");', 90);
      for (const part of ["deploy", "host", "proxy", "shared"]) write(`${part}/some.ts`, "", 90);
      expect(runs()).toBe("source");
      write("dist/deploy/cli/main.js", 'process.stdout.write("build");', 60);
      expect(runs()).toBe("build");
      expect(runs("-C", "hotspare-source")).toBe("source");
      write("shared/inner/changed.ts", "", 30);
      expect(runs()).toBe("source");
      write("dist/deploy/cli/main.js", 'process.stdout.write("build");', 10);
      expect(runs()).toBe("build");
      unlinkSync(join(top, "host", "some.ts"));
      expect(runs()).toBe("source");
    });
  });

  it("keeps what it compiled in a folder of its user, and works without one", () => {
    const own = { NODE_COMPILE_CACHE: undefined, CACHE_DIRECTORY: "", XDG_CACHE_HOME: "", LOCALAPPDATA: "" };
    expect(runIn({ ...own, HOME: folder }, launcher, "up", "--help")).toMatchObject({ status: 0, stderr: "" });
    expect(readdirSync(join(folder, ".cache", "hotspare"))).toHaveLength(1);
    // V8 rejects the code of a command in a node, which has other flags.
    runIn({ ...own, HOME: folder }, launcher, "host", "--help");
    expect(readdirSync(join(folder, ".cache", "hotspare", "nodes"))).toHaveLength(1);
    // Not even root can look at the last one.
    for (const home of ["", "/dev/null", join(folder, "none"), join(folder, "x".repeat(300))])
      expect(runIn({ ...own, HOME: home }, launcher, "version")).toMatchObject({ status: 0, stderr: "" });
  });

  it.skipIf(!existsSync(OTHER_DISK))(
    "lets no command but that of a node write to a home on another disk, which may hang",
    () => {
      const HOME = mkdtempSync(join(OTHER_DISK, "hotspare-home-"));
      onTestFinished(() => rmSync(HOME, { recursive: true }));
      const env = { NODE_COMPILE_CACHE: undefined, CACHE_DIRECTORY: "", XDG_CACHE_HOME: "", LOCALAPPDATA: "", HOME };
      expect(runIn(env, launcher, "doctor", "--help")).toMatchObject({ status: 0, stderr: "" });
      expect(readdirSync(HOME)).toEqual([]);
      runIn(env, launcher, "host", "--help");
      expect(readdirSync(HOME)).toEqual([".cache"]);
    },
  );

  it.skipIf(process.getuid?.() !== 0)("keeps nothing in a folder of another user, who could change it", () => {
    const home = join(folder, "another");
    mkdirSync(home);
    chownSync(home, 12_345, 12_345);
    const env = {
      NODE_COMPILE_CACHE: undefined,
      CACHE_DIRECTORY: "",
      XDG_CACHE_HOME: "",
      LOCALAPPDATA: "",
      HOME: home,
    };
    expect(runIn(env, launcher, "up", "--help")).toMatchObject({ status: 0, stderr: "" });
    expect(readdirSync(home)).toEqual([]);
  });

  it("runs a command with its exit code", () => {
    expect(run(launcher, "version")).toMatchObject({ status: 0, stderr: "" });
    expect(run(launcher, "version", "--nonsense")).toMatchObject({ status: 64, stdout: "" });
  });
});

describe("the source", () => {
  it("runs the same without being built", () => {
    const { status, stderr } = run(main, "config", "check", "--config", "none.yaml");
    expect([status, stderr]).toEqual([
      78,
      expect.stringMatching(/^hotspare: Cannot read [^\n]*\(HS_CONFIG_UNREADABLE\)\n$/),
    ]);
  });

  it("writes no colours into a pipe, on a build server either, whose CI variable says that it can show them", async () => {
    expect(run(main, "init", "--yes").status).toBe(0);
    // Another cluster may run at the default ports.
    const [config, ports] = [join(folder, "hotspare.yaml"), await freePorts(10)];
    writeFileSync(
      config,
      readFileSync(config, "utf8").replaceAll(/(?<="127\.0\.0\.1:)\d+/g, () => String(ports.pop())),
    );
    const { stdout } = runIn({ CI: "true" }, main, "status");
    expect(stdout).toContain("cluster ");
    expect(stdout).not.toContain("\u001b");
  });
});
