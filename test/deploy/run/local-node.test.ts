import { join } from "node:path";
import { expect, onTestFinished, test } from "vitest";
import { LocalNode } from "../../../deploy/cli/run/local-node.ts";
import { temporaryFolder } from "../../shared/config/example-config.ts";
import { until } from "../../until.ts";
import { still } from "../console.ts";

const folder = temporaryFolder();

test("a node with new code restarts as soon as at first, however often the old code has failed", async () => {
  const delays: (number | null)[] = [];
  const node = new LocalNode({
    id: "host-a",
    kind: "host",
    config: "hotspare.yaml",
    log: join(folder, "host-a.log"),
    program: ["sh", "-c", "exit 70"],
    env: process.env,
    clock: still,
    line: () => undefined,
    ended: ({ restartMs }) => void delays.push(restartMs),
  });
  onTestFinished(() => node.stop(0));
  for (const count of [1, 2, 3]) {
    node.start();
    await until(() => delays.length === count);
  }
  node.renew("SIGKILL");
  await until(() => delays.length === 4);
  expect(delays).toEqual([1000, 2000, 4000, 1000]);
});
