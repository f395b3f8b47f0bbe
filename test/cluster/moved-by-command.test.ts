/**
 * A floating address that a command moves: the example of docs/addresses.md, with a real router that takes its orders
 * over SSH. Needs root and sshd.
 */
import { spawn, spawnSync, type ChildProcess } from "node:child_process";
import { chmodSync, copyFileSync, mkdirSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { afterEach, describe, expect, it } from "vitest";
import { runProgram } from "../chaos/run-program.ts";
import { root } from "../source-code.ts";
import { until } from "../until.ts";
import { AddressCluster } from "./addresses/address-cluster.ts";
import { whyNoLan } from "./lan.ts";

const SSHD = "/usr/sbin/sshd";
const missing = whyNoLan() ?? (spawnSync(SSHD, ["-V"]).error === undefined ? null : "there is no sshd");
if (missing !== null) process.stderr.write(`skipped: an address that a command moves (${missing})\n`);

const ROUTER = "4";
const MACHINES = ["1", "2", "3"];

let cluster: AddressCluster;
let router: ChildProcess;

/** Lets the router take orders from the machines, and gives the machines a client that finds it by name. */
function startRouter(): void {
  const at = (name: string): string => join(cluster.folder, name);
  for (const key of ["host-key", "user-key"])
    runProgram("ssh-keygen", ["-q", "-t", "ed25519", "-N", "", "-f", at(key)]);
  copyFileSync(at("user-key.pub"), at("authorized"));
  writeFileSync(
    at("sshd.conf"),
    `HostKey ${at("host-key")}\nAuthorizedKeysFile ${at("authorized")}\nPermitRootLogin yes\nUsePAM no\nStrictModes no\nPidFile none\nSetEnv HOME=${at("bin")}\n`,
  );
  const known = `UserKnownHostsFile ${at("known")}\nStrictHostKeyChecking accept-new`;
  writeFileSync(
    at("ssh.conf"),
    `Host router\nHostName ${cluster.lan.address(ROUTER)}\nIdentityFile ${at("user-key")}\n${known}\n`,
  );
  mkdirSync(at("bin"));
  writeFileSync(at("bin/ssh"), `#!/bin/sh\nexec /usr/bin/ssh -F ${at("ssh.conf")} "$@"\n`);
  chmodSync(at("bin/ssh"), 0o755);
  mkdirSync("/run/sshd", { recursive: true });
  for (const rule of ["ip_forward=1", "conf.all.send_redirects=0", "conf.eth0.send_redirects=0"])
    cluster.lan.run(ROUTER, "sysctl", "-qw", `net.ipv4.${rule}`);
  const [program, ...args] = [...cluster.lan.launcher(ROUTER), SSHD, "-D", "-e", "-f", at("sshd.conf")];
  router = spawn(program, args, { stdio: "ignore" });
}

/** The machine to which the router sends the address. */
function holder(): string | null {
  const route = cluster.lan.run(ROUTER, "ip", "route", "show", `${cluster.addresses[0]}/32`);
  return MACHINES.find((machine) => route.includes(`via ${cluster.lan.address(machine)} `)) ?? null;
}

afterEach(async () => {
  router.kill("SIGKILL");
  await cluster.end();
});

/** Returns the address, once it has a holder. */
async function start(): Promise<string> {
  cluster = new AddressCluster({ move: ["./move-route.sh", "router"] });
  const [, script = ""] =
    /```sh\n(#!\/bin\/sh\n# usage: move-route[^`]*)```/.exec(readFileSync(join(root, "docs/addresses.md"), "utf8")) ??
    [];
  writeFileSync(join(cluster.folder, "move-route.sh"), script, { mode: 0o755 });
  startRouter();
  const [address = ""] = cluster.addresses;
  for (const machine of MACHINES) cluster.lan.run(machine, "ip", "addr", "add", `${address}/32`, "dev", "lo");
  cluster.lan.run("clients", "ip", "route", "add", `${address}/32`, "via", cluster.lan.address(ROUTER));
  for (const machine of MACHINES) {
    cluster.start("host", machine);
    cluster.start("proxy", machine);
  }
  await until(() => holder() !== null, { everyMs: 50 });
  return address;
}

describe.skipIf(missing !== null)("an address that a command moves (root, sshd)", () => {
  it("leads to another proxy when its holder dies, as the documentation shows", { timeout: 300_000 }, async () => {
    const address = await start();
    await cluster.write({ attemptMs: 1000 });
    for (let deaths = 0; deaths < 2; deaths += 1) {
      const last = holder() ?? "";
      await cluster.signal("proxy", last, "SIGKILL");
      await until(() => holder() !== last, { everyMs: 50 });
      await cluster.written();
      cluster.start("proxy", last);
      await until(() => cluster.isReady(last), { everyMs: 100 });
    }
    // A reboot has removed the address from the machine that would be next.
    const [rebooted = "", fit] = MACHINES.filter((machine) => machine !== holder());
    cluster.lan.run(rebooted, "ip", "addr", "del", `${address}/32`, "dev", "lo");
    await cluster.signal("proxy", holder() ?? "", "SIGKILL");
    await until(() => holder() === fit, { everyMs: 50 });
    await cluster.written();
    expect((await cluster.figures("check")).lost).toEqual([]);
  });

  it("resets the clients that wait at a holder which is cut off", { timeout: 300_000 }, async () => {
    await start();
    await until(() => MACHINES.every((machine) => cluster.isReady(machine)), { everyMs: 100 });
    const last = holder() ?? "";
    if (cluster.primaryOf(last) === `host-${last}`) cluster.command(last, "switchover");
    await cluster.write({ attemptMs: 120_000, clients: 6 });
    cluster.cutFromNodes(last, MACHINES);
    await until(() => holder() !== last, { everyMs: 50 });
    await cluster.written();
    const { setbacks, lost } = await cluster.figures("check");
    expect([Object.keys(setbacks), lost]).toEqual([["ECONNRESET"], []]);
  });
});
