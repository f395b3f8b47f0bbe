/** The address helper on machines with a network of their own, as its proxy talks to it. Needs root. */
import { spawn, spawnSync, type ChildProcess } from "node:child_process";
import { once } from "node:events";
import { existsSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { connect, type Socket } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterAll, afterEach, beforeAll, beforeEach, describe, expect, it, onTestFinished } from "vitest";
import { AS_HELPER, Lan, whyNoLan } from "../cluster/lan.ts";
import { root } from "../source-code.ts";
import { until } from "../until.ts";

const noLan = whyNoLan();
if (noLan !== null) process.stderr.write(`skipped: the address helper (no network namespaces: ${noLan})\n`);

const BETWEEN_MS = 50;
/** For so long the helper takes another holder for the last one. */
const CALM_MS = 1200;
/** After so long a silence the helper has decided whether it resets connections. */
const GIVEN_UP_MS = 4000;
const IPS = [
  ["IPv4", "198.18.77.201", "/24"],
  ["IPv6", "fd00:77::c9", "/64"],
] as const;

/** Answers each line with its name before it, and closes the connection after `bye`. */
const SERVER = `my $listener = IO::Socket::INET->new(Listen => 5, LocalPort => 8080, ReuseAddr => 1) or die $!;
  while (my $client = $listener->accept) { while (<$client>) { print $client "$ARGV[0] $_"; last if /bye/ } close $client }`;
/** Sends each line, always from the same port, and prints the answer. */
const CLIENT = `my $server;
  until ($server = IO::Socket::INET->new(PeerAddr => $ARGV[0], PeerPort => 8080, LocalPort => 40000, ReuseAddr => 1)) {
    select undef, undef, undef, 0.05 }
  $| = 1; while (<STDIN>) { print $server $_; print scalar <$server>; last if /bye/ }`;

/** The number of the system call. */
const PTRACE = ({ x64: 101, arm64: 117 } as Record<string, number>)[process.arch];
/** Seizes the process that a file names. Its parent then waits for its end in vain, as if it hung in the kernel. */
const TRACER = `$| = 1; sub id { open my $file, "<", $ARGV[1] or return 0; 0 + (<$file> // 0) }
  select undef, undef, undef, 0.02 while syscall(0 + $ARGV[0], 0x4206, id(), 0, 0); print "seized"; <STDIN>`;

/** Returns the answer to one line. */
async function ask(client: ChildProcess, line: string): Promise<string> {
  client.stdin?.write(`${line}\n`);
  const [answer] = (await once(client.stdout ?? client, "data")) as [Buffer];
  return String(answer).trim();
}

interface HelperStart {
  /** A folder with programs for the helper, before those of the system. */
  readonly programs?: string;
  readonly rights?: readonly string[];
}

/** A helper on one machine, and a proxy that repeats what it wants. */
class Machine {
  readonly socket: string;
  readonly #lan: Lan;
  readonly #id: string;
  #child: ChildProcess | null = null;
  #proxy: Socket | null = null;
  #timer: NodeJS.Timeout | null = null;
  #wanted = "";
  #answer = "";
  /** How often the helper has answered. */
  answers = 0;

  constructor(lan: Lan, id: string, folder: string) {
    this.#lan = lan;
    this.#id = id;
    this.socket = join(folder, id);
  }

  async start({ programs = "", rights = AS_HELPER }: HelperStart = {}): Promise<void> {
    const [program, ...args] = [...this.#lan.launcher(this.#id), ...rights, "perl", "-w"];
    const helper = join(root, "deploy/systemd/address-helper.pl");
    this.#child = spawn(program, [...args, helper, this.socket], {
      stdio: "inherit",
      env: { ...process.env, PATH: `${programs}:${process.env["PATH"]}` },
    });
    await until(() => existsSync(this.socket));
    await until(async () => await this.#connect());
    this.resume();
  }

  resume(): void {
    this.pause();
    this.#timer = setInterval(() => this.#proxy?.write(`1 ${this.#wanted}\n`), BETWEEN_MS);
  }

  /** Its proxy notices only that the connection is gone. */
  async restart(): Promise<void> {
    const ended = new Promise((resolve) => this.#child?.once("exit", resolve));
    this.#child?.kill("SIGTERM");
    await ended;
    this.pause();
    this.#answer = "";
    await this.start();
  }

  want(...items: readonly string[]): void {
    this.#wanted = items.join(";");
  }

  /** Waits until the helper says this of the address. */
  async says(ip: string, state: string | RegExp): Promise<void> {
    await until(() => (typeof state === "string" ? this.#said(ip) === state : state.test(this.#said(ip))));
  }

  /** What the helper says behind the colon. */
  detail(ip: string): string {
    return this.#said(ip).replace(/^\w+:/, "");
  }

  has(ip: string): boolean {
    return this.#lan.addresses(this.#id).includes(` ${ip}/`);
  }

  /** The proxy says nothing more, and keeps its connection. */
  pause(): void {
    if (this.#timer !== null) clearInterval(this.#timer);
  }

  async end(signal: NodeJS.Signals): Promise<void> {
    this.pause();
    this.#proxy?.destroy();
    const ended = new Promise((resolve) => this.#child?.once("exit", resolve));
    if (this.#child?.exitCode !== null || !this.#child.kill(signal)) return;
    await ended;
  }

  #said(ip: string): string {
    return (
      this.#answer
        .split(";")
        .find((item) => item.startsWith(`${ip} `))
        ?.slice(ip.length + 1) ?? ""
    );
  }

  #connect(): Promise<boolean> {
    return new Promise((resolve) => {
      const socket = connect(this.socket, () => resolve(true));
      socket.on("error", () => resolve(false));
      socket.on("data", (bytes) => {
        this.answers += 1;
        this.#answer =
          String(bytes)
            .trim()
            .split("\n")
            .at(-1)
            ?.replace(/^\d+\+ /, "") ?? "";
      });
      this.#proxy = socket;
    });
  }
}

describe.skipIf(noLan !== null)("the address helper (root, ip, perl)", () => {
  let lan: Lan;
  let folder: string;
  let [first, second]: Machine[] = [];

  const machine = (of: Machine | undefined): Machine => {
    if (of === undefined) throw new Error("there is no such machine");
    return of;
  };
  /** Returns the hardware address behind an address, as a neighbour knows it. */
  const behind = (ip: string): string => {
    const port = ["bash", "-c", `echo > /dev/udp/${ip}/9; sleep 0.05; ip neigh show ${ip}`];
    return /lladdr (\S+)/.exec(lan.run("neighbour", ...port))?.[1] ?? "";
  };
  const spawnPerl = (id: string, code: string, ...args: readonly string[]): ChildProcess => {
    const [program = "", ...launcher] = lan.launcher(id);
    const child = spawn(program, [...launcher, "perl", "-MIO::Socket", "-e", code, ...args], {
      stdio: ["pipe", "pipe", "inherit"],
    });
    // The next test would wait for its port.
    onTestFinished(() => void child.kill("SIGKILL"));
    return child;
  };
  const hardwareOf = (id: string): string => /link\/ether (\S+)/.exec(lan.addresses(id))?.[1] ?? "none";

  beforeAll(() => {
    lan = new Lan(["first", "second", "neighbour"]);
  });
  afterAll(() => lan.remove());
  beforeEach(async () => {
    folder = mkdtempSync(join(tmpdir(), "hotspare-helper-"));
    [first, second] = ["first", "second"].map((id) => new Machine(lan, id, folder));
    await Promise.all([machine(first).start(), machine(second).start()]);
  });
  afterEach(async () => {
    await Promise.all([machine(first).end("SIGTERM"), machine(second).end("SIGTERM")]);
    rmSync(folder, { recursive: true, force: true });
  });

  it.each(IPS)("moves an address, and neighbours follow at once (%s)", async (_, ip, mask) => {
    machine(first).want(`${ip}${mask} eth0 check 1 0.0.0.0`);
    await machine(first).says(ip, "held");
    expect(behind(ip)).toBe(hardwareOf("first"));
    machine(second).want(`${ip}${mask} eth0 hold 1 0.0.0.0`);
    await machine(second).says(ip, "held");
    machine(first).want(`${ip}${mask} eth0 watch 1 0.0.0.0`);
    await machine(first).says(ip, "free");
    expect(machine(first).has(ip)).toBe(false);
    await until(() => behind(ip) === hardwareOf("second"));
  });

  it("names the loss of the machine's own address until that is back", async () => {
    const [[, ip, mask]] = IPS;
    const one = machine(first);
    const own = (action: string) => lan.run("first", "ip", "addr", action, `${lan.address("first")}/24`, "dev", "eth0");
    one.want(`${ip}${mask} eth0 hold 1 0.0.0.0`);
    await one.says(ip, "held");
    own("del");
    await one.says(ip, /^failed/);
    one.want(`${ip}${mask} eth0 watch 1 0.0.0.0`);
    // By then the helper has forgotten any other problem.
    const last = one.answers + 13_000 / BETWEEN_MS;
    await until(() => one.answers > last);
    const said = one.detail(ip);
    own("add");
    expect(said).toContain("has lost its own address");
    await one.says(ip, "free");
  });

  it.each(IPS)("takes no address for the first time that another machine has (%s)", async (_, ip, mask) => {
    machine(second).want(`${ip}${mask} eth0 hold 1 0.0.0.0`);
    await machine(second).says(ip, "held");
    machine(first).want(`${ip}${mask} eth0 check 1 0.0.0.0`);
    await machine(first).says(ip, `taken:${hardwareOf("second").replaceAll(":", "-")}`);
    expect(machine(first).has(ip)).toBe(false);
    // The reason stays known while it tries again.
    await machine(first).says(ip, /^checking:taken:/);
  });

  it.each(IPS)(
    "leaves the connections that there are to the last machine, and no rule behind if it is killed (%s)",
    async (_, ip, mask) => {
      const rules = (id: string): string => lan.run(id, "nft", "list", "ruleset");
      const own = ip.includes(":") ? /^(fd00:77::1|fe80:.*)$/ : /^198\.18\.77\.1$/;
      machine(first).want(`${ip}${mask} eth0 share 1 0.0.0.0`);
      await machine(first).says(ip, /^shared:/);
      const target = machine(first).detail(ip);
      expect(target).toMatch(own);
      machine(second).want(`${ip}${mask} eth0 hold 1 ${target}`);
      await machine(second).says(ip, "held");
      machine(first).want(`${ip}${mask} eth0 finish 1 0.0.0.0`);
      await until(() => / drop/.test(rules("first")));
      expect([machine(first).has(ip), machine(second).has(ip)]).toEqual([true, true]);
      expect(rules("second")).toContain(`dup to ${target}`);
      await until(() => behind(ip) === hardwareOf("second"));
      await Promise.all([machine(first).end("SIGKILL"), machine(second).end("SIGKILL")]);
      await until(() => rules("first") + rules("second") === "");
    },
  );

  it("passes packets on although its machine remembers an older connection from the same port", async () => {
    const [[, ip, mask]] = IPS;
    const servers = ["first", "second"].map((id) => spawnPerl(id, SERVER, id));
    const hold = async (one: Machine, target = "0.0.0.0"): Promise<void> => {
      one.want(`${ip}${mask} eth0 hold 1 ${target}`);
      await one.says(ip, "held");
    };
    await hold(machine(second));
    // The server closes first, so its machine keeps the connection for a minute (TIME_WAIT).
    const before = spawnPerl("neighbour", CLIENT, ip);
    expect(await ask(before, "bye")).toBe("second bye");
    machine(second).want(`${ip}${mask} eth0 watch 1 0.0.0.0`);
    await hold(machine(first));
    await until(() => behind(ip) === hardwareOf("first"));
    const client = spawnPerl("neighbour", CLIENT, ip);
    expect(await ask(client, "one")).toBe("first one");
    machine(first).want(`${ip}${mask} eth0 share 1 0.0.0.0`);
    await machine(first).says(ip, /^shared:/);
    await hold(machine(second), machine(first).detail(ip));
    machine(first).want(`${ip}${mask} eth0 finish 1 0.0.0.0`);
    await until(() => behind(ip) === hardwareOf("second"));
    expect(await ask(client, "two")).toBe("first two");
    for (const child of [...servers, before, client]) child.kill("SIGKILL");
  });

  it.each(IPS)("announces no address that it has again only to finish connections (%s)", async (_, ip, mask) => {
    machine(second).want(`${ip}${mask} eth0 hold 1 0.0.0.0`);
    await machine(second).says(ip, "held");
    await new Promise((resolve) => void setTimeout(resolve, CALM_MS));
    // As after a silence of its proxy, for which it has given the address up.
    machine(first).want(`${ip}${mask} eth0 finish 1 0.0.0.0`);
    await until(() => machine(first).has(ip));
    const { answers } = machine(second);
    await until(() => machine(second).answers >= answers + 5);
    expect([behind(ip), machine(second).detail(ip)]).toEqual([hardwareOf("second"), "held"]);
  });

  it.each(IPS)("leads no client back that the next holder has won during a handover (%s)", async (_, ip, mask) => {
    machine(first).want(`${ip}${mask} eth0 hold 1 0.0.0.0`);
    await machine(first).says(ip, "held");
    machine(first).want(`${ip}${mask} eth0 share 1 0.0.0.0`);
    await machine(first).says(ip, /^shared:/);
    machine(second).want(`${ip}${mask} eth0 hold 1 ${machine(first).detail(ip)}`);
    await machine(second).says(ip, "held");
    await new Promise((resolve) => void setTimeout(resolve, CALM_MS));
    // Its proxy has not heard of the next holder yet, but of a third proxy that has come back.
    machine(first).want(`${ip}${mask} eth0 share 2 0.0.0.0`);
    const { answers } = machine(second);
    await until(() => machine(second).answers >= answers + 5);
    expect(machine(second).detail(ip)).toBe("held");
    // A proxy that finds no successor stays the holder.
    await machine(second).says(ip, /^held:/);
  });

  it("answers its proxy while nft is slow, as on a busy machine, so that the proxy keeps its addresses", async () => {
    const [[, ip, mask]] = IPS;
    const [starts, go] = [join(folder, "starts"), join(folder, "go")];
    const waiting = `#!/bin/sh\necho >> ${starts}\nuntil [ -e ${go} ]; do sleep 0.05; done\nPATH=$OWN_PATH exec nft "$@"\n`;
    writeFileSync(join(folder, "nft"), waiting.replace("$OWN_PATH", process.env["PATH"] ?? ""), { mode: 0o755 });
    await machine(first).end("SIGTERM");
    await machine(first).start({ programs: folder });
    machine(first).want(`${ip}${mask} eth0 hold 1 0.0.0.0`);
    await machine(first).says(ip, "held");
    machine(first).want(`${ip}${mask} eth0 share 1 0.0.0.0`);
    await until(() => existsSync(starts));
    const before = machine(first).answers;
    await until(() => machine(first).answers >= before + 10);
    // A helper that waits for nft answers once for each attempt.
    expect(readFileSync(starts, "utf8").length).toBeLessThan(5);
    expect([machine(first).has(ip), machine(first).detail(ip)]).toEqual([true, "held"]);
    writeFileSync(go, "");
    await machine(first).says(ip, /^shared:/);
  });

  it.skipIf(PTRACE === undefined)("gives an address up while an nft that it has killed cannot end", async () => {
    const [[, ip, mask]] = IPS;
    const [id, go] = [join(folder, "id"), join(folder, "go")];
    const hanging = `#!/bin/sh\n[ -e ${go} ] && PATH=$OWN_PATH exec nft "$@"\necho $$ > ${id}\nexec sleep 600\n`;
    writeFileSync(join(folder, "nft"), hanging.replace("$OWN_PATH", process.env["PATH"] ?? ""), { mode: 0o755 });
    await machine(first).end("SIGTERM");
    await machine(first).start({ programs: folder });
    machine(second).want(`${ip}${mask} eth0 watch 1 0.0.0.0`);
    machine(first).want(`${ip}${mask} eth0 hold 1 0.0.0.0`);
    await machine(first).says(ip, "held");
    const tracer = spawnPerl("first", TRACER, String(PTRACE), id);
    try {
      machine(first).want(`${ip}${mask} eth0 share 1 0.0.0.0`);
      await once(tracer.stdout ?? tracer, "data");
      machine(first).want(`${ip}${mask} eth0 watch 1 0.0.0.0`);
      await machine(first).says(ip, "free");
      await machine(first).says("greeted", ip);
      expect(machine(first).has(ip)).toBe(false);
      writeFileSync(go, "");
    } finally {
      tracer.kill();
    }
    machine(first).want(`${ip}${mask} eth0 share 2 0.0.0.0`);
    await machine(first).says(ip, /^shared:/);
  });

  it.each(
    IPS.flatMap(([version, ...address]) =>
      ["runs", "stood still", "hangs for ever"].map((proxy) => [version, proxy, ...address] as const),
    ),
  )(
    "lets clients hear that their connection has ended when another machine has the address (%s, its proxy %s)",
    async (version, proxy, ip, mask) => {
      const listener = version === "IPv4" ? "" : "V6Only => 0, ";
      const library = "IO::Socket::IP";
      const code = (text: string): string => `use ${library}; ${text.replaceAll("IO::Socket::INET", library)}`;
      const server = spawnPerl(
        "first",
        code(SERVER).replace("Listen", `LocalHost => "::", ${listener}Listen`),
        "first",
      );
      machine(first).want(`${ip}${mask} eth0 hold 1 0.0.0.0`);
      await machine(first).says(ip, "held");
      const client = spawnPerl("neighbour", code(CLIENT), ip);
      expect(await ask(client, "one")).toBe("first one");
      // It sends nothing more, so the next holder cannot tell it either.
      const waiting = `${code(CLIENT).replace(/\$\| = 1.*/, "")} read $server, my $more, 1; print "$!"`;
      const silent = spawnPerl("neighbour", waiting.replace("40000", "40001"), ip);
      let heard = "";
      silent.stdout?.on("data", (bytes: Buffer) => void (heard += String(bytes)));
      await until(() => lan.run("first", "ss", "-tnH", "state", "established").includes(":40001"));
      if (proxy !== "runs") {
        machine(first).pause();
        await until(() => !machine(first).has(ip));
      }
      machine(second).want(`${ip}${mask} eth0 hold 1 0.0.0.0`);
      await machine(second).says(ip, "held");
      machine(first).want(`${ip}${mask} eth0 watch 1 0.0.0.0`);
      if (proxy !== "hangs for ever") machine(first).resume();
      await until(() => heard === "Connection reset by peer");
      await until(() => !machine(first).has(ip));
      for (const child of [server, client, silent]) child.kill("SIGKILL");
    },
  );

  it.each([
    ["no other machine takes its address", false],
    ["the next holder passes their packets on", true],
  ])("keeps the connections of a proxy that hangs while %s", async (_, isHandedOver) => {
    const [[, ip, mask]] = IPS;
    spawnPerl("first", SERVER, "first");
    machine(first).want(`${ip}${mask} eth0 hold 1 0.0.0.0`);
    await machine(first).says(ip, "held");
    const client = spawnPerl("neighbour", CLIENT.replace("40000", "40002"), ip);
    expect(await ask(client, "one")).toBe("first one");
    if (isHandedOver) {
      machine(first).want(`${ip}${mask} eth0 share 1 0.0.0.0`);
      await machine(first).says(ip, /^shared:/);
    }
    const own = machine(first).detail(ip);
    machine(first).pause();
    if (isHandedOver) {
      await until(() => !machine(first).has(ip));
      machine(second).want(`${ip}${mask} eth0 hold 1 ${own}`);
      await until(() => behind(ip) === hardwareOf("second"));
      machine(first).want(`${ip}${mask} eth0 finish 1 0.0.0.0`);
    }
    await new Promise((resolve) => void setTimeout(resolve, GIVEN_UP_MS));
    machine(first).resume();
    await until(() => machine(first).has(ip));
    expect(lan.run("first", "ss", "-tnH", "state", "established")).toContain(":40002");
    expect(await ask(client, "bye")).toBe("first bye");
  });

  it("keeps an address when another one of its network moves away", async () => {
    const [one, two] = ["198.18.99.1", "198.18.99.2"];
    machine(first).want(`${one}/24 eth0 hold 1 0.0.0.0`);
    await machine(first).says(one, "held");
    machine(first).want(`${one}/24 eth0 hold 1 0.0.0.0`, `${two}/24 eth0 hold 1 0.0.0.0`);
    await machine(first).says(two, "held");
    const [program = "", ...launcher] = lan.launcher("first");
    const watch = spawn(program, [...launcher, "ip", "monitor", "address"], {
      stdio: ["ignore", "pipe", "inherit"],
    });
    let changes = "";
    watch.stdout.on("data", (bytes: Buffer) => void (changes += String(bytes)));
    // It listens once it has told of a renewal.
    await until(() => changes.includes(two));
    machine(first).want(`${one}/24 eth0 watch 1 0.0.0.0`, `${two}/24 eth0 hold 1 0.0.0.0`);
    await until(() => changes.includes("Deleted"));
    await machine(first).says(one, "free");
    changes = changes.slice(changes.indexOf("Deleted"));
    await until(() => changes.includes(two));
    watch.kill("SIGKILL");
    expect(changes).not.toMatch(new RegExp(`Deleted.*${two}`));
  });

  it("leaves the addresses of a proxy that lives to the next helper when it is restarted", async () => {
    const [[, ip, mask]] = IPS;
    machine(first).want(`${ip}${mask} eth0 hold 1 0.0.0.0`);
    await machine(first).says(ip, "held");
    await machine(first).restart();
    expect(machine(first).has(ip)).toBe(true);
    await machine(first).says(ip, "held");
    await machine(first).end("SIGTERM");
    expect(machine(first).has(ip)).toBe(false);
  });

  it("leaves no address behind if it is killed", async () => {
    machine(first).want(...IPS.map(([, ip, mask]) => `${ip}${mask} eth0 hold 1 0.0.0.0`));
    for (const [, ip] of IPS) await machine(first).says(ip, "held");
    await machine(first).end("SIGKILL");
    await until(() => IPS.every(([, ip]) => !machine(first).has(ip)), { everyMs: 50 });
  });

  it("continues with the address of a helper that was killed", async () => {
    const [[, ip, mask]] = IPS;
    machine(first).want(`${ip}${mask} eth0 hold 1 0.0.0.0`);
    await machine(first).says(ip, "held");
    await machine(first).end("SIGKILL");
    expect(machine(first).has(ip)).toBe(true);
    rmSync(machine(first).socket);
    await machine(first).start();
    await machine(first).says(ip, "held");
  });

  it("removes the addresses of a proxy that hangs", async () => {
    const [[, ip, mask]] = IPS;
    machine(first).want(`${ip}${mask} eth0 hold 1 0.0.0.0`);
    await machine(first).says(ip, "held");
    machine(first).pause();
    await until(() => !machine(first).has(ip), { everyMs: 50 });
  });

  it("keeps the addresses of a silent proxy for as long as the other proxies wait for it", async () => {
    const [[, ip, mask], one] = [IPS[0], machine(first)];
    const beganMs = performance.now();
    one.want(`${ip}${mask} eth0 hold 0 0.0.0.0`, "patience 2500");
    await one.says(ip, "held");
    one.pause();
    await until(() => !one.has(ip), { everyMs: 50 });
    // A slow machine only makes this longer.
    expect(performance.now() - beganMs).toBeGreaterThan(2400);
  });

  it("removes the rules of a handover when both proxies are gone", async () => {
    const [[, ip, mask]] = IPS;
    const rules = (id: string): string => lan.run(id, "nft", "list", "ruleset");
    machine(first).want(`${ip}${mask} eth0 finish 1 0.0.0.0`);
    machine(second).want(`${ip}${mask} eth0 hold 1 ${lan.address("first")}`);
    await until(() => / drop/.test(rules("first")) && /dup to/.test(rules("second")));
    machine(first).pause();
    machine(second).pause();
    await until(() => rules("first") + rules("second") === "", { everyMs: 50 });
  });

  it("refuses to start beside another one, which goes on and keeps its socket", async () => {
    const [[, ip, mask]] = IPS;
    machine(first).want(`${ip}${mask} eth0 hold 1 0.0.0.0`);
    await machine(first).says(ip, "held");
    const [program = "", ...launcher] = lan.launcher("first");
    const helper = join(root, "deploy/systemd/address-helper.pl");
    const other = spawnSync(program, [...launcher, "perl", "-w", helper, machine(first).socket], {
      encoding: "utf8",
      timeout: 10_000,
    });
    expect(other.stderr).toContain("already in use");
    expect([other.status === 0, existsSync(machine(first).socket)]).toEqual([false, true]);
    machine(first).want(`${ip}${mask} eth0 watch 1 0.0.0.0`);
    await machine(first).says(ip, "free");
  });

  it("leaves the socket of another helper that has replaced its own", async () => {
    const { socket } = machine(first);
    rmSync(socket);
    writeFileSync(socket, "of another one");
    await machine(first).end("SIGTERM");
    expect(existsSync(socket)).toBe(true);
  });

  it.each(IPS)("says that another machine uses an address that this one has (%s)", async (_, ip, mask) => {
    machine(first).want(`${ip}${mask} eth0 hold 1 0.0.0.0`);
    await machine(first).says(ip, "held");
    await new Promise((resolve) => void setTimeout(resolve, CALM_MS));
    expect(machine(first).detail(ip)).toBe("held");
    machine(second).want(`${ip}${mask} eth0 hold 1 0.0.0.0`);
    await machine(first).says(ip, `held:${hardwareOf("second").replaceAll(":", "-")}`);
    expect(machine(first).has(ip)).toBe(true);
    await until(() => behind(ip) === hardwareOf("second"));
    machine(second).want("");
    machine(first).want(`${ip}${mask} eth0 hold 2 0.0.0.0`);
    await until(() => behind(ip) === hardwareOf("first"));
  });

  it.each([
    ["IPv4", "198.18.77.9", ["/32", "/28", "/24", "/16"]],
    ["IPv6", "fd00:77::9", ["/128", "/120", "/64", "/48"]],
  ] as const)(
    "changes no other route of the machine, whatever netmask an address has (%s)",
    async (version, ip, masks) => {
      // A route to a single address is that of a floating one.
      const others = (): readonly string[] =>
        lan
          .run("first", "ip", version === "IPv4" ? "-4" : "-6", "route", "show", "table", "all")
          .split("\n")
          .filter((route) => /^(?:\S+\/|broadcast )/.test(route));
      const before = others();
      for (const mask of masks) {
        machine(first).want(`${ip}${mask} eth0 hold 1 0.0.0.0`);
        await until(() => machine(first).has(ip));
        expect([mask, others()]).toEqual([mask, before]);
        machine(first).want("");
        await until(() => !machine(first).has(ip));
      }
      machine(first).want(`${ip}${masks[2]} eth0 hold 1 0.0.0.0`);
      await machine(first).says(ip, "held");
    },
  );

  it("never touches an address that the machine has permanently, and says so before it is needed", async () => {
    const own = lan.address("first");
    machine(first).want(`${own}/32 eth0 watch 1 0.0.0.0`);
    await machine(first).says(own, "owned");
    machine(first).want(`${own}/24 eth0 hold 1 0.0.0.0`);
    await machine(first).says(own, "owned");
    machine(first).want("");
    await machine(first).end("SIGTERM");
    expect(lan.addresses("first")).toMatch(new RegExp(`${own}/24[^\\n]*\\n\\s+valid_lft forever`));
  });

  it("says before it is needed that it may not change addresses", async () => {
    const [[, ip, mask]] = IPS;
    await machine(first).end("SIGTERM");
    await machine(first).start({ rights: ["setpriv", "--bounding-set", "-all,+net_raw"] });
    machine(first).want(`${ip}${mask} eth0 watch 1 0.0.0.0`);
    await machine(first).says(ip, "failed:Operation not permitted");
  });

  it("says which interface is missing, and ignores what makes no sense", async () => {
    const [[, ip, mask]] = IPS;
    machine(first).want("nonsense", `${ip}${mask} eth0; hold 1 0.0.0.0`, `${ip}${mask} eth7 hold 1 0.0.0.0`);
    await machine(first).says(ip, "absent");
  });
});
