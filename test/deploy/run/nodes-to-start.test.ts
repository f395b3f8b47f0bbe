import { join } from "node:path";
import { afterEach, expect, it } from "vitest";
import { nodesToStart } from "../../../deploy/cli/run/nodes-to-start.ts";
import { lockDataFolder, type Unlock } from "../../../host/platform/data-lock.ts";
import type { Config } from "../../../shared/config/settings/config.ts";
import { systemClock } from "../../../shared/system-clock.ts";
import { configOf, temporaryFolder } from "../../shared/config/example-config.ts";

const folder = temporaryFolder();
const data = (id: string): string => join(folder, id);
const unlocks: Unlock[] = [];
afterEach(() => {
  for (const unlock of unlocks.splice(0)) unlock();
});

/** `host-c` is on another machine: nobody has an address of this network. */
const config = (): Config =>
  configOf(`cluster: demo
secret: { env: SECRET }
vault: { directory: /vault }
hosts:
  - { id: host-a, listen: "127.0.0.1:21000", control: "127.0.0.1:21001", data: ${data("a")}, mode: primary }
  - { id: host-b, listen: "127.0.0.1:21002", control: "127.0.0.1:21003", data: ${data("b")}, mode: restore }
  - { id: host-c, listen: "192.0.2.7:21000", control: "192.0.2.7:21001", data: ${data("c")}, mode: restore }
`);

it("up leaves out nodes of other machines and nodes that run already, and names them", async () => {
  unlocks.push(lockDataFolder(data("b")));
  const { hosts, notes } = await nodesToStart(config(), systemClock);
  expect(hosts.map(({ id }) => id)).toEqual(["host-a"]);
  expect(notes).toEqual([
    "left out host-c (192.0.2.7): not on this machine",
    "left out host-b: another process runs it already",
  ]);
});

it("up says that the cluster runs already, and where", async () => {
  unlocks.push(lockDataFolder(data("a")), lockDataFolder(data("b")));
  await expect(nodesToStart(config(), systemClock)).rejects.toMatchObject({
    code: "HS_PORT_TAKEN",
    message: expect.stringContaining("127.0.0.1:21000 (host-a): this cluster runs already."),
  });
});
