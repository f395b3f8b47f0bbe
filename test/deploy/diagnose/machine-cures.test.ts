/**
 * Follows the doctor's advice word by word after accidents of a whole machine: its files belong to somebody else, its cable is
 * pulled, a process is stopped, or a disk is gone.
 */
import { execFile, execFileSync } from "node:child_process";
import { randomUUID } from "node:crypto";
import { chmodSync, globSync, renameSync, rmSync, statSync } from "node:fs";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import { afterAll, beforeAll, beforeEach, describe, expect, onTestFinished, test } from "vitest";
import type { View } from "../../../proxy/status/status-view.ts";
import { Authority } from "../../certificates.ts";
import { Lan, whyNoLan } from "../../cluster/lan.ts";
import { Nodes, ON_LOOPBACK } from "../../cluster/nodes.ts";
import { MAIN } from "../../program.ts";
import { until } from "../../until.ts";
import { OPEN_SPACES } from "../../shared/config/example-config.ts";

interface Found {
  readonly level: string;
  readonly subject: string;
  readonly text: string;
  readonly mend: string;
}

const PATIENTLY = { everyMs: 500 } as const;
/** Nodes run as this user. */
const [USER, GROUP] = ["-u", "-g"].map((which) => execFileSync("id", [which, "nobody"], { encoding: "utf8" }).trim());
const isRoot = process.geteuid?.() === 0;

let nodes: Nodes;

const fromHere = (): Promise<string> => nodes.output("doctor", "--json");
let doctor = fromHere;

const findings = async (): Promise<readonly Found[]> =>
  (JSON.parse(await doctor()) as { readonly findings: readonly Found[] }).findings;

const errors = async (): Promise<readonly Found[]> => (await findings()).filter(({ level }) => level === "error");

/** Waits until the first error is this one, and returns its cure. */
async function cureOf(cause: RegExp): Promise<string> {
  let first: Found | undefined;
  await until(async () => cause.test(([first] = await errors())[0]?.text ?? ""), PATIENTLY);
  return first?.mend ?? "";
}

const content = (): Promise<void> => until(async () => (await errors()).length === 0, PATIENTLY);

async function startUnprivileged(options: Parameters<typeof Nodes.make>[0]): Promise<void> {
  let words: string[] = [];
  nodes = await Nodes.make({ ...options, placement: { ...ON_LOOPBACK, launcher: () => words } });
  // Members have run as root, to make the vault.
  await Promise.all(nodes.members.map((id) => nodes.signal(id, "SIGTERM")));
  words = ["setpriv", `--reuid=${USER}`, `--regid=${GROUP}`, "--clear-groups"];
  execFileSync("chown", ["-R", `${USER}:${GROUP}`, nodes.folder]);
  // The folder of the test run lets only its own user in.
  chmodSync(tmpdir(), statSync(tmpdir()).mode | 0o011);
  for (const id of nodes.members) nodes.start(id);
  nodes.startAll();
  await nodes.served();
  await content();
}

test.skipIf(!isRoot)("the doctor's first advice helps when the folders of the members were given to root", async () => {
  await startUnprivileged({ hosts: 3, onMembers: true });
  onTestFinished(() => nodes.end());
  const { members } = nodes;
  chmodSync(join(nodes.folder, "vault"), 0o700);
  execFileSync("chown", ["-R", "root:root", join(nodes.folder, "vault")]);
  await until(() => !members.some((id) => nodes.runs(id)));
  expect(nodes.log("host-b-member")).toMatch(/belongs to root \(0\) .* To do: chown -R/);
  const advice = await cureOf(/^the vault's member host-a cannot use its folder: \S+ belongs to root/);
  execFileSync("sh", ["-c", /^run (chown -R [^,]+), then start hotspare member/.exec(advice)?.[1] ?? "false"]);
  for (const id of members) nodes.start(id);
  await content();
});

test.skipIf(!isRoot)("the doctor's advice helps when root has renewed a key that the nodes cannot read", async () => {
  const authority = new Authority("ours");
  const { cert, key } = authority.issue("public");
  execFileSync("chown", ["-R", USER ?? "", dirname(key)]);
  await startUnprivileged({ hosts: 2, extra: `tls: { public: { cert: "${cert}", key: "${key}" } }\n` });
  onTestFinished(() => nodes.end().finally(() => authority.remove()));
  const unreadable = async (): Promise<Found | undefined> =>
    (await findings()).find(({ text }) => text.includes(`cannot read ${key}`));
  expect(await unreadable()).toBeUndefined();
  chmodSync(key, 0o600);
  execFileSync("chown", ["root:root", key]);
  execFileSync("sh", ["-c", (await unreadable())?.mend.replace(/^run /, "") ?? "false"]);
  expect(String(statSync(key).uid)).toBe(USER);
  expect(await unreadable()).toBeUndefined();
});

test.skipIf(!isRoot)("the doctor's first advice helps when no host may write to the journal of a pool", async () => {
  await startUnprivileged({ hosts: 3 });
  onTestFinished(() => nodes.end());
  const [journal = ""] = globSync(join(nodes.folder, "**/pools/*/journal/0*"));
  chmodSync(journal, 0o555);
  const refusal = await nodes.command("switchover").catch(String);
  expect(refusal.match(/EACCES/g)).toHaveLength(2);
  const advice = await cureOf(/^pool main is not served: host-.* could not take the pool over: .*EACCES.*\/journal\//);
  expect(advice).toMatch(/^let the hosts write to the place that this names/);
  expect((await nodes.status()).pools[0]).toMatchObject({ state: "vault-unavailable" });
  chmodSync(journal, 0o755);
  await until(async () => (await nodes.status()).pools[0]?.state === "serving", PATIENTLY);
});

describe.skipIf(!isRoot)("the doctor's first advice helps when the data folder of host-b was given to root", () => {
  const folder = (): string => join(nodes.folder, "data", "host-b");
  const chown = (): unknown => execFileSync("chown", ["-R", "root:root", folder()]);
  /** The advice begins with a command. */
  const follow = async (cause: RegExp): Promise<void> => {
    const [, command = ""] =
      /^run (chown -R \d+:\d+ \S+); the host then goes on by itself$/.exec(await cureOf(cause)) ?? [];
    expect(command).toBe(`chown -R ${USER}:${GROUP} ${folder()}`);
    execFileSync("sh", ["-c", command]);
  };
  const cause = /^host-b cannot use its data folder: \S+host-b\S* belongs to root \(0\) .* host-b runs as nobody /;

  beforeAll(async () => {
    const extra = "pools: [{ id: one }, { id: two, routes: [{ path: /two }] }]";
    await startUnprivileged({ hosts: 2, extra, onMembers: false });
  });
  afterAll(() => nodes.end());

  test("while the host runs", async () => {
    chown();
    await follow(cause);
    await content();
    expect(nodes.unexpectedEnds).toEqual([]);
  });

  test("and the host was restarted, which ends so that a supervisor starts it again", async () => {
    await nodes.signal("host-b", "SIGKILL");
    chown();
    nodes.start("host-b");
    await until(() => !nodes.runs("host-b"));
    expect(nodes.unexpectedEnds).toEqual([{ id: "host-b", code: 74, signal: null }]);
    expect(nodes.log("host-b")).toMatch(
      /belongs to root \(0\) .* To do: chown -R \d+:\d+ \S+host-b \(HS_DATA_UNSUITABLE\)/,
    );
    expect(await nodes.output("status")).toMatch(/host-b .*belongs to root/);
    await follow(cause);
    nodes.start("host-b");
    await content();
  });

  test("with its secret, so that a host that starts waits until it may read it", async () => {
    const secret = join(nodes.folder, "cluster.key");
    await nodes.signal("host-b", "SIGKILL");
    execFileSync("chown", ["root:root", secret]);
    nodes.start("host-b");
    await until(() => /waits for files .*/.test(nodes.log("host-b")));
    execFileSync("chown", [`${USER}:${GROUP}`, secret]);
    await content();
  });

  test("with the vault", async () => {
    execFileSync("chown", ["-R", "root:root", join(nodes.folder, "vault")]);
    const advice = await cureOf(/^host-a, host-b cannot write to the vault: .* belongs to root \(0\) /);
    const [, command = ""] = /^run (chown -R \d+:\d+ \S+\/vault); they go on by themselves then$/.exec(advice) ?? [];
    execFileSync("sh", ["-c", command]);
    await content();
  });
});

describe("the doctor's first advice helps when a process of this machine was stopped", () => {
  beforeAll(async () => {
    nodes = await Nodes.make({ hosts: 2 });
    nodes.startAll();
    await nodes.served();
    await content();
  });
  afterAll(() => nodes.end());

  test.skipIf(process.platform !== "linux")("and it is that of a host", async () => {
    await nodes.signal("host-b", "SIGSTOP");
    const advice = await cureOf(/^host-b accepts connections at .* and does not answer: its process \d+ is stopped$/);
    const [, command = ""] = /^continue it with (kill -CONT \d+)\. /.exec(advice) ?? [];
    expect(command).toBe(`kill -CONT ${nodes.pid("host-b")}`);
    execFileSync("sh", ["-c", command]);
    await content();
  });
});

describe("the doctor's first advice helps when a member of the vault", () => {
  const diskOf = (id: string): string => join(nodes.folder, "vault", id);
  const awayOf = (id: string): string => join(nodes.folder, `disk-of-${id}`);
  const kill = (id: string): Promise<void> => nodes.signal(`${id}-member`, "SIGKILL");
  const start = (id: string): void => nodes.start(`${id}-member`);
  /** The loss of one member is only a warning. */
  const troubles = async (): Promise<readonly Found[]> =>
    (await findings()).filter(({ level, subject }) => level === "error" || (level !== "ok" && subject === "members"));
  const wordsOf = async (cause: RegExp, cure: RegExp): Promise<readonly string[]> => {
    let advice = "";
    await until(async () => {
      const [first] = await troubles();
      advice = first?.mend ?? "";
      return cause.test(first?.text ?? "");
    }, PATIENTLY);
    expect(advice).toMatch(cure);
    return cure.exec(advice)?.slice(1) ?? [];
  };
  const startWithoutDisk = async (id: string): Promise<void> => {
    await kill(id);
    renameSync(diskOf(id), awayOf(id));
    start(id);
  };
  /** Like a mount, this hides the folder that the member has open. */
  const mount = async (id: string): Promise<void> => {
    renameSync(diskOf(id), join(nodes.folder, randomUUID()));
    renameSync(awayOf(id), diskOf(id));
    await until(() => !nodes.runs(`${id}-member`));
    start(id);
  };
  const spaces: string[] = [];

  beforeAll(async () => {
    nodes = await Nodes.make({ hosts: 3, onMembers: true });
    nodes.startAll();
    await nodes.served();
  });
  beforeEach(async () => {
    await content();
    spaces.push(`${nodes.url()}/spaces/s${spaces.length}`);
    expect((await fetch(spaces.at(-1)!, { method: "PUT" })).status).toBe(201);
  });
  afterAll(() => nodes.end());
  const whole = async (): Promise<void> => {
    await until(async () => (await troubles()).length === 0, PATIENTLY);
    for (const space of spaces) expect((await fetch(space)).status).toBe(200);
  };

  test("has ended, and so has a second one", async () => {
    await Promise.all(["host-b", "host-c"].map(kill));
    const cure = /^start hotspare member --id (\S+) and start hotspare member --id (\S+);/;
    (await wordsOf(/^1 of 3 members/, cure)).forEach(start);
    await whole();
  });

  test("was stopped", async () => {
    await nodes.signal("host-c-member", "SIGSTOP");
    const [id] = await wordsOf(/no answer from host-c/, /^continue or restart hotspare member --id (\S+);/);
    await nodes.signal(`${id}-member`, "SIGCONT");
    await whole();
  });

  test("has started without its disk, and so has a second one", async () => {
    await Promise.all(["host-b", "host-c"].map(startWithoutDisk));
    const [first = ""] = await wordsOf(
      /host-b has a new.*host-c has a new/,
      /^mount the disk with which (\S+) or .*start it again/,
    );
    await mount(first);
    const [second = ""] = await wordsOf(
      /^2 of 3 members/,
      /^if the old disk of (\S+) is only not mounted, mount it.*start it again/,
    );
    await mount(second);
    await whole();
  });

  test("has lost its disk, which comes back after it was replaced", async () => {
    await startWithoutDisk("host-c");
    const [replace = ""] = await wordsOf(/host-c has a new, empty disk/, /If it is lost, run hotspare (.+)$/);
    await nodes.command(...replace.split(" "));
    await whole();

    await mount("host-c");
    const cure = /^stop hotspare member --id (\S+), empty its folder, start it again, and run hotspare (.+)$/;
    const [id = "", again = ""] = await wordsOf(/host-c still has a disk that was replaced/, cure);
    await nodes.signal(`${id}-member`, "SIGTERM");
    rmSync(diskOf(id), { recursive: true });
    start(id);
    await wordsOf(/host-c has a new, empty disk/, /vault replace/);
    await nodes.command(...again.split(" "));
    await whole();
  });
});

const noLan = whyNoLan();
if (noLan !== null) process.stderr.write(`skipped: a machine that is cut off: ${noLan}\n`);

describe.skipIf(noLan !== null)("the doctor's first advice helps when the cable of a machine is pulled", () => {
  let lan: Lan;
  const machineOf = (id: string): string => `m${"abc".indexOf(id.slice(-1)) + 1}`;

  beforeAll(async () => {
    const made = (lan = new Lan(["m1", "m2", "m3"]));
    const home = (id: string): string => (id === "proxy-1" ? "m1" : machineOf(id));
    const placement = {
      address: (id: string) => made.address(home(id)),
      launcher: (id: string) => made.launcher(home(id)),
      environment: () => ({}),
    };
    nodes = await Nodes.make({ hosts: 3, placement, extra: OPEN_SPACES, onMembers: false });
    nodes.startAll();
    const args = [process.execPath, MAIN, "doctor", "--json", "--config", nodes.config];
    const [program = "", ...rest] = [...made.launcher("m2"), ...args];
    doctor = () => new Promise((resolve) => execFile(program, rest, (_, out) => resolve(out)));
    await content();
  });
  afterAll(async () => {
    doctor = fromHere;
    await nodes.end();
    lan.remove();
  });

  test("and the doctor runs on that machine", async () => {
    lan.cut("m2");
    const advice = await cureOf(/^nothing outside this machine answers \(198\.18\.77\.1, 198\.18\.77\.3\): /);
    expect(advice).toMatch(/\. If they run, repair the network of this machine: its link, /);
    lan.heal("m2");
    await content();
  });

  test("or when the two other machines lose their power", async () => {
    const [machines, off] = [["m1", "m3"], nodes.ids.filter((id) => id !== "host-b" && id !== "proxy-2")];
    for (const machine of machines) lan.cut(machine);
    await Promise.all(off.map((id) => nodes.signal(id, "SIGKILL")));
    const advice = await cureOf(/^nothing outside this machine answers /);
    expect(advice).toMatch(/^start those machines if they are off\. /);
    for (const machine of machines) lan.heal(machine);
    for (const id of off) nodes.start(id);
    await content();
  });
});

test.skipIf(whyNoLan() !== null)(
  "the doctor's advice helps when the primary of two machines has lost its network, and still reaches the vault",
  async () => {
    const lan = new Lan(["m1", "m2"]);
    const home = (id: string): string => (["host-a", "proxy-1"].includes(id) ? "m1" : "m2");
    const placement = {
      address: (id: string) => lan.address(home(id)),
      launcher: (id: string) => lan.launcher(home(id)),
      environment: () => ({}),
    };
    nodes = await Nodes.make({ hosts: 2, proxies: 2, placement, extra: OPEN_SPACES, onMembers: false });
    onTestFinished(async () => {
      doctor = fromHere;
      await nodes.end();
      lan.remove();
    });
    const on = (machine: string, ...args: string[]): Promise<string> => {
      const [program = "", ...rest] = [...lan.launcher(machine), process.execPath, MAIN, ...args];
      return new Promise((resolve) => execFile(program, [...rest, "--config", nodes.config], (_, out) => resolve(out)));
    };
    const primary = async (machine: string): Promise<string | null | undefined> =>
      (JSON.parse(await on(machine, "status", "--json")) as View).pools[0]?.primary;
    nodes.startAll();
    doctor = () => on("m1", "doctor", "--json");
    await content();
    const first = (await primary("m1")) ?? "";
    const [other, machine] = first === "host-a" ? ["host-b", "m2"] : ["host-a", "m1"];
    doctor = () => on(machine, "doctor", "--json");
    await until(async () => (await on(machine, "switchover", "--dry-run")).includes("would move"), PATIENTLY);

    lan.cut(home(first));
    let command: string | undefined;
    await until(async () => {
      const cures = (await errors()).map(({ mend }) => mend).join("\n");
      command = /replace the primary: hotspare (failover .*)/.exec(cures)?.[1];
      return command !== undefined;
    }, PATIENTLY);
    await on(machine, ...String(command).split(" "), "--yes");
    await until(async () => (await primary(machine)) === other, PATIENTLY);
    lan.heal(home(first));
    await content();
    expect(await primary(home(first))).toBe(other);
  },
);
