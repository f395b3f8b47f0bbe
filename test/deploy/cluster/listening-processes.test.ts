/** How commands find a node whose sockets Linux hides from them. */
import { spawn, spawnSync } from "node:child_process";
import { once } from "node:events";
import { createServer, type AddressInfo } from "node:net";
import { networkInterfaces } from "node:os";
import { join } from "node:path";
import { expect, onTestFinished, test } from "vitest";
import {
  diskWaitsOf,
  onlyProcessWith,
  processAt,
  stateOf,
} from "../../../deploy/cli/cluster/machine/listening-processes.ts";
import { withDiskWaits } from "../../../deploy/cli/diagnose/own-processes.ts";
import { systemClock } from "../../../shared/system-clock.ts";
import { temporaryFolder } from "../../shared/config/example-config.ts";
import { until } from "../../until.ts";

const folder = temporaryFolder();

async function started(...words: readonly string[]): Promise<number | undefined> {
  const child = spawn("/bin/sh", ["-c", "echo; read -r line", ...words]);
  onTestFinished(() => void child.kill("SIGKILL"));
  await once(child.stdout, "data");
  return child.pid;
}

test.skipIf(process.platform !== "linux")("a process is found by its words only if nothing else fits", async () => {
  const [id, uid] = [`proxy-${process.pid}`, process.getuid!()];
  const words = ["proxy", "--id", id];
  await started("proxy", "--id", `${id}0`);
  expect(onlyProcessWith(words, uid)).toBeNull();
  const pid = await started(...words, "--config", "hotspare.yaml");
  expect([onlyProcessWith(words, uid), onlyProcessWith(words, uid + 1)]).toEqual([pid, null]);
  // As during a reload.
  await started(...words);
  expect(onlyProcessWith(words, uid)).toBeNull();
});

const hasIPv6 = Object.values(networkInterfaces()).some((all) => all?.some(({ address }) => address === "::1"));

test.skipIf(process.platform !== "linux").for([
  ["127.0.0.2", "127.0.0.1", false],
  ["127.0.0.2", "127.0.0.2", true],
  ["127.0.0.2", "0.0.0.0", true],
  ["0.0.0.0", "127.0.0.1", true],
  ["127.0.0.1", "localhost", true],
  ["127.0.0.2", "machine-1.example", true],
  ["::1", "0:0:0:0:0:0:0:1", true],
  ["::1", "127.0.0.1", false],
  ["::", "127.0.0.1", true],
] as const)(
  "a process that listens at %s is found at the same port of %s: %s",
  async ([bound, host, isFound], { skip }) => {
    skip(bound.includes(":") && !hasIPv6);
    await using server = createServer().listen(0, bound);
    await once(server, "listening");
    const { port } = server.address() as AddressInfo;
    expect(processAt([{ host, port }])?.pid === process.pid).toBe(isFound);
  },
);

/**
 * Looks like a host that was killed while its disk hangs: the main thread has ended, and another one is in state D. That
 * needs no disk here, because posix_spawn waits in this state while its child opens a pipe that has no writer.
 */
const STUCK = `
import ctypes, os, socket, sys, threading, time
server = socket.create_server(("127.0.0.1", 0))
os.mkfifo(sys.argv[1])
print(server.getsockname()[1], flush=True)
def wait():
    while open("/proc/self/stat").read().split()[2] != "Z": time.sleep(0.01)
    actions = [(os.POSIX_SPAWN_CLOSE, server.fileno()), (os.POSIX_SPAWN_OPEN, 0, sys.argv[1], os.O_RDONLY, 0)]
    os.posix_spawn("/bin/true", ["true"], {}, file_actions=actions)
threading.Thread(target=wait).start()
ctypes.CDLL(None).pthread_exit(None)
`;

// Other users than root may not read the descriptors of a process whose main thread has ended.
const canLook = process.platform === "linux" && process.getuid!() === 0 && spawnSync("python3", ["-V"]).status === 0;

test.skipIf(!canLook)("a process that cannot end is found by its port, and seen to wait for a disk", async () => {
  const child = spawn("python3", ["-c", STUCK, join(folder, "pipe")], { detached: true });
  const pid = child.pid!;
  onTestFinished(() => void process.kill(-pid, "SIGKILL"));
  const port = Number(String(await once(child.stdout, "data")));
  await until(() => stateOf(pid) === "Z" && diskWaitsOf(pid).length > 0);
  await until(() => processAt([{ host: "127.0.0.1", port }])?.pid === pid);
  const processes = [pid, (await started())!].map((one) => ({ node: "host-a", uid: 0, pid: one, state: stateOf(one) }));
  const seen = await withDiskWaits({ processes, load: 0, cores: 1 }, systemClock);
  expect(seen.processes.map(({ waitsForDisk }) => waitsForDisk)).toEqual([true, undefined]);
});
