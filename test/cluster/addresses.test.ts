/**
 * Clients that know one floating address, while the machine that has it fails in every way. Real proxies, hosts and
 * helpers on machines with a network of their own. Needs root.
 */
import { spawn } from "node:child_process";
import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { afterEach, describe, expect, it, onTestFinished } from "vitest";
import { MAIN } from "../program.ts";
import { until } from "../until.ts";
import { AddressCluster, HELPER, MACHINES } from "./addresses/address-cluster.ts";
import { whyNoLan } from "./lan.ts";

const noLan = whyNoLan();
if (noLan !== null) process.stderr.write(`skipped: floating addresses (no network namespaces: ${noLan})\n`);

const LONG = { timeout: 600_000 };

let cluster: AddressCluster;

/** Waits until another machine than `last` has the address, as the others see it. */
const movedFrom = (last: string): Promise<void> =>
  until(() => cluster.machinesWith().some((machine) => machine !== last), { everyMs: 20 });

const FAULTS = {
  "the proxy is killed": {
    begin: (at: string) => cluster.signal("proxy", at, "SIGKILL"),
    end: (at: string) => cluster.start("proxy", at),
  },
  "the proxy is paused": {
    begin: (at: string) => cluster.signal("proxy", at, "SIGSTOP"),
    end: (at: string) => cluster.signal("proxy", at, "SIGCONT"),
  },
  "the cable is pulled": {
    begin: (at: string) => cluster.lan.cut(at),
    end: (at: string) => cluster.lan.heal(at),
  },
  "the proxy stops": {
    begin: (at: string) => cluster.signal("proxy", at, "SIGTERM"),
    end: (at: string) => cluster.start("proxy", at),
  },
  "the helper is killed": {
    begin: (at: string) => cluster.signal("helper", at, "SIGKILL"),
    end: (at: string) => cluster.start("helper", at),
  },
} as const;

afterEach(({ task }) => cluster.end({ keep: task.result?.state === "fail" }));

describe.skipIf(noLan !== null)("clients of one floating address (root, ip, perl)", () => {
  it("go on writing whatever happens to the machine that has it, and lose nothing", LONG, async () => {
    cluster = new AddressCluster();
    cluster.startAll();
    await cluster.settled();
    await cluster.write();
    for (const [fault, { begin, end }] of Object.entries(FAULTS)) {
      const [holder = ""] = await cluster.settled();
      await cluster.written();
      await cluster.figures("begin");
      await begin(holder);
      await movedFrom(holder);
      await cluster.written();
      const { longestMs } = await cluster.figures();
      process.stdout.write(`${fault}: the longest write took ${Math.round(longestMs)} ms\n`);
      await end(holder);
      // One holder again: who comes back takes nothing away.
      expect(await cluster.settled()).not.toEqual([holder]);
      await cluster.written();
    }
    expect((await cluster.figures("check")).lost).toEqual([]);
  });

  it(
    "are not left with an old helper in silence: doctor and upgrade check name it until its restart",
    LONG,
    async () => {
      cluster = new AddressCluster();
      cluster.startAll();
      const [holder = ""] = await cluster.settled();
      const other = MACHINES.find((machine) => machine !== holder) ?? "";
      const old = join(cluster.folder, "old-helper.pl");
      writeFileSync(old, readFileSync(HELPER, "utf8").replace("$number+ ", "$number "));
      const cure = `systemctl restart hotspare-addresses@proxy-${holder}`;
      const bothSay = (isNamed: boolean): boolean => {
        try {
          const outputs = [["doctor"], ["upgrade", "check"]].map((words) => cluster.command(other, ...words));
          return outputs.every((output) => output.includes(cure) === isNamed);
        } catch (error) {
          // The address is on its way to the next holder, because the helper of the last one has just stopped.
          if (String(error).includes("addresses: no proxy has")) return false;
          throw error;
        }
      };
      await cluster.signal("helper", holder, "SIGTERM");
      cluster.start("helper", holder, old);
      await until(() => bothSay(true));
      await cluster.signal("helper", holder, "SIGTERM");
      cluster.start("helper", holder);
      await until(() => bothSay(false));
    },
  );

  it("stay with the new holder when the last one wakes from a pause, and reads old beats", LONG, async () => {
    // The others wait longer for a silent holder, as on a busy machine. So many beats without news wait for it.
    cluster = new AddressCluster({ extra: "health: { timeout: 2s }" });
    cluster.startAll();
    const [holder = ""] = await cluster.settled();
    await cluster.write();
    await cluster.signal("proxy", holder, "SIGSTOP");
    await movedFrom(holder);
    // The helper adds the address for a moment to reset its connections, at the latest after 2.5 s of silence.
    await sleep(4000);
    const [command, ...args] = [...cluster.lan.launcher(holder), "ip", "monitor", "address"];
    const monitor = spawn(command, args);
    onTestFinished(() => void monitor.kill());
    let changes = "";
    monitor.stdout.on("data", (text) => (changes += String(text)));
    // An address of its own shows that the monitor has seen everything before it.
    const mark = (address: string): Promise<void> =>
      until(
        () => {
          cluster.lan.run(holder, "ip", "address", "replace", `${address}/8`, "dev", "lo");
          return changes.includes(address);
        },
        { everyMs: 50 },
      );
    await mark("127.0.0.8");
    await cluster.signal("proxy", holder, "SIGCONT");
    await until(() => cluster.isReady(holder), { everyMs: 100 });
    await cluster.written(500);
    await mark("127.0.0.9");
    expect(changes).not.toContain(` ${cluster.addresses[0]}/`);
  });

  it("find the one holder again when proxies that heard nothing of each other hear it", LONG, async () => {
    cluster = new AddressCluster();
    cluster.startAll();
    await cluster.settled();
    await cluster.write();
    const [address = ""] = cluster.addresses;
    for (let splits = 0; splits < 3; splits += 1) {
      const [holder = ""] = await cluster.settled();
      await cluster.written();
      const rules = ["input", "output"].map(
        (hook) => `chain ${hook} { type filter hook ${hook} priority 0; udp dport 8090 drop; }`,
      );
      cluster.lan.run(holder, "nft", `table inet split { ${rules.join("; ")}; }`);
      await until(() => cluster.machinesWith().length === 2, { everyMs: 20 });
      // The clients heard the last holder last.
      const [, hardware = ""] = /link\/ether (\S+)/.exec(cluster.lan.addresses(holder)) ?? [];
      cluster.lan.run("clients", "ip", "neigh", "replace", address, "lladdr", hardware, "dev", "eth0", "nud", "stale");
      await cluster.figures("begin");
      cluster.lan.run(holder, "nft", "delete table inet split");
      expect(await cluster.settled()).not.toEqual([holder]);
      await cluster.written();
      const { longestMs } = await cluster.figures();
      process.stdout.write(`two holders hear each other: the longest write took ${Math.round(longestMs)} ms\n`);
    }
    expect((await cluster.figures("check")).lost).toEqual([]);
  });

  it(
    "are served by the others while a machine hears neither other nodes nor hosts, but its clients",
    LONG,
    async () => {
      cluster = new AddressCluster({ hostApart: true });
      cluster.startAll();
      await cluster.write();
      const [address = ""] = cluster.addresses;
      for (const isHolder of [false, true]) {
        const [holder = ""] = await cluster.settled();
        const lost = isHolder ? holder : (["1", "2", "3"].find((machine) => machine !== holder) ?? "");
        cluster.cutFromNodes(lost);
        await until(() => cluster.log("proxy", lost).includes("as if it were cut off"), { everyMs: 50 });
        await until(() => !cluster.machinesWith(address).includes(lost), { everyMs: 50 });
        expect(cluster.machinesWith(address)).toHaveLength(1);
        await cluster.written();
        cluster.healNodes(lost);
        await until(() => cluster.isReady(lost), { everyMs: 100 });
      }
      expect((await cluster.figures("check")).lost).toEqual([]);
    },
  );

  it("stay with their machine while another one hears no proxy, and has a host that writes", LONG, async () => {
    cluster = new AddressCluster();
    cluster.startAll();
    await cluster.write();
    const [holder = ""] = await cluster.settled();
    const lost = holder === "1" ? "2" : "1";
    const before = cluster.log("proxy", lost).length;
    const news = (): string => cluster.log("proxy", lost).slice(before);
    cluster.lan.run(
      lost,
      "nft",
      "table inet deaf { chain input { type filter hook input priority 0; udp dport 8090 drop; }; }",
    );
    await until(() => /This machine cannot have it|proxy-. has the address/.test(news()), { everyMs: 50 });
    await cluster.written();
    expect(cluster.machinesWith()).toEqual([holder]);
    expect(news()).not.toContain(`proxy-${lost} has the address`);
    expect(news()).toContain(`the machine of proxy-${holder} still has it`);
  });

  it("are served by the others while a machine reaches only its own host, which cannot write", LONG, async () => {
    cluster = new AddressCluster({ onMembers: true });
    await cluster.makeVault();
    const machines = ["1", "2", "3"];
    for (const part of ["host", "proxy"] as const) for (const machine of machines) cluster.start(part, machine);
    await until(() => cluster.isReady("1"), { everyMs: 100 });
    // Until the cut only the primary's machine can have the address.
    const lost = machines.find((machine) => cluster.primaryOf("1") === `host-${machine}`) ?? "";
    cluster.start("helper", lost);
    await cluster.write();
    cluster.cutFromNodes(lost);
    for (const machine of machines) if (machine !== lost) cluster.start("helper", machine);
    await until(() => cluster.log("proxy", lost).includes("as if it were cut off"), { everyMs: 50 });
    expect(await cluster.settled()).not.toEqual([lost]);
    await cluster.written();
    cluster.healNodes(lost);
    await until(() => cluster.isReady(lost), { everyMs: 100 });
    expect(await cluster.settled()).not.toEqual([lost]);
    expect((await cluster.figures("check")).lost).toEqual([]);
  });

  it("notice nothing when the standby of two machines is cut off", LONG, async () => {
    cluster = new AddressCluster({ machines: ["1", "2"] });
    const holder = await cluster.startWithHolder((machine) => cluster.primaryOf("1") === `host-${machine}`);
    const lost = holder === "1" ? "2" : "1";
    cluster.cutFromNodes(lost);
    await until(() => cluster.ask(lost, "/api/v1/status").includes("as if it were cut off"), { everyMs: 100 });
    await cluster.written();
    const { setbacks } = await cluster.figures("check");
    expect([setbacks, cluster.machinesWith()]).toEqual([{}, [holder]]);
  });

  it("notice nothing when only the link between their machine and a standby is cut", LONG, async () => {
    cluster = new AddressCluster();
    const holder = await cluster.startWithHolder((machine) => cluster.primaryOf("1") === `host-${machine}`);
    const lost = holder === "1" ? "2" : "1";
    const before = cluster.log("proxy", lost).length;
    cluster.cutFromNodes(lost, [holder]);
    await until(() => !cluster.isReady(lost), { everyMs: 100 });
    await cluster.written(500);
    expect(cluster.log("proxy", lost).slice(before)).not.toContain(`proxy-${lost} has the address`);
    expect(cluster.log("proxy", lost).slice(before)).not.toContain("no proxy has the address");
    expect([(await cluster.figures("check")).setbacks, cluster.machinesWith()]).toEqual([{}, [holder]]);
  });

  it("notice nothing at the last proxy of three while its host takes over", LONG, async () => {
    cluster = new AddressCluster();
    const holder = await cluster.startWithHolder((machine) => cluster.primaryOf("2") !== `host-${machine}`, ["2", "3"]);
    cluster.lan.cut(holder === "2" ? "3" : "2");
    await cluster.signal("host", holder === "2" ? "3" : "2", "SIGKILL");
    await cluster.written();
    const { setbacks, lost } = await cluster.figures("check");
    expect({ setbacks, lost }).toEqual({ setbacks: {}, lost: [] });
  });

  it("find nobody there while no helper runs, and every proxy says so", LONG, async () => {
    cluster = new AddressCluster();
    cluster.startAll();
    const [holder = ""] = await cluster.settled();
    const held = (machine: string): boolean =>
      /hotspare_address_held\{[^}]*\} 1/.test(cluster.ask(machine, "/metrics"));
    await until(() => held(holder), { everyMs: 100 });
    await Promise.all(["1", "2", "3"].map((machine) => cluster.signal("helper", machine, "SIGKILL")));
    await until(() => !["1", "2", "3"].some((machine) => held(machine)), { everyMs: 100 });
    await until(() => /no proxy has the address/.test(cluster.log("proxy", holder)), { everyMs: 100 });
    expect(cluster.log("proxy", holder)).toContain("the address helper does not answer");
    for (const machine of ["1", "2", "3"]) cluster.start("helper", machine);
    // Two proxies may take it at the same moment. Then one gives way, so the holder can still change.
    await until(async () => held((await cluster.settled())[0] ?? ""), { everyMs: 100 });
  });

  it.each(["IPv4", "IPv6"] as const)(
    "notice nothing when its proxy stops or is taken offline (%s)",
    LONG,
    async (version) => {
      cluster = new AddressCluster({ version });
      cluster.startAll();
      await cluster.settled();
      // A single attempt for each write: nobody repeats anything.
      await cluster.write({ attemptMs: 60_000, clients: 6 });
      for (let stops = 0; stops < 5; stops += 1) {
        const [holder = ""] = await cluster.settled();
        await cluster.written();
        const isTakenOut = stops % 2 === 1;
        if (isTakenOut) {
          cluster.command(holder, "node", "offline", `proxy-${holder}`);
          await movedFrom(holder);
          await cluster.written();
          // Programs on the offline machine reach the next proxy, too, once the connections have ended.
          expect(await cluster.settled()).not.toEqual([holder]);
          await cluster.written();
        }
        await cluster.signal("proxy", holder, "SIGTERM");
        await cluster.written();
        expect(await cluster.settled()).not.toEqual([holder]);
        if (isTakenOut) cluster.command(holder, "node", "online", `proxy-${holder}`);
        cluster.start("proxy", holder);
        await until(() => cluster.isReady(holder), { everyMs: 100 });
      }
      const { setbacks, lost } = await cluster.figures("check");
      // Each stop would break six connections if they did not continue.
      expect({ setbacks, lost }).toEqual({ setbacks: {}, lost: [] });
    },
  );
});

it.skipIf(noLan !== null)("clients notice nothing when their address moves to make the shares even", LONG, async () => {
  cluster = new AddressCluster({ machines: ["1", "2"], addresses: 2, hostApart: true });
  const [, address = ""] = cluster.addresses;
  cluster.start("host", "4");
  for (const machine of ["1", "2"]) cluster.start("proxy", machine);
  await until(() => cluster.isReady("1") && cluster.isReady("2"), { everyMs: 100 });
  cluster.start("helper", "1");
  expect(await cluster.settled()).toEqual(["1", "1"]);
  // A single attempt for each write: nobody repeats anything.
  await cluster.write({ attemptMs: 60_000, clients: 6, address });
  cluster.start("helper", "2");
  await until(() => cluster.machinesWith(address).join() === "2", { everyMs: 200, limitMs: LONG.timeout });
  await cluster.written();
  const { setbacks, lost } = await cluster.figures("check");
  expect({ setbacks, lost }).toEqual({ setbacks: {}, lost: [] });
  expect(cluster.log("proxy", "2")).toContain('because the shares were uneven"');
});

it.skipIf(noLan !== null)("doctor on a machine without a link names its own network first", LONG, async () => {
  cluster = new AddressCluster();
  cluster.startAll();
  await cluster.settled();
  cluster.lan.unplug("2");
  const doctor = [process.execPath, MAIN, "doctor", "--config", cluster.config];
  let said = "";
  // For some seconds its proxy still has what the others have told it.
  await until(
    () => !(said = cluster.lan.run("2", "sh", "-c", '"$@" 2>&1; true', "sh", ...doctor)).includes("and others do"),
  );
  expect(said).toContain("nothing outside this machine answers");
  expect(said).not.toContain("start that machine");
});
