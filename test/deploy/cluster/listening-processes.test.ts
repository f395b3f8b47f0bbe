/** How commands find a proxy whose sockets Linux hides from them. */
import { spawn } from "node:child_process";
import { once } from "node:events";
import { expect, onTestFinished, test } from "vitest";
import { onlyProcessWith } from "../../../deploy/cli/cluster/machine/listening-processes.ts";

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
