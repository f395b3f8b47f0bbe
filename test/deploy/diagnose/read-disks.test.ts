import { execFileSync, spawn } from "node:child_process";
import { once } from "node:events";
import { chownSync, mkdirSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { expect, onTestFinished, test } from "vitest";
import { readMachine } from "../../../deploy/cli/diagnose/own-processes.ts";
import { temporaryFolder } from "../../shared/config/example-config.ts";
import { config as example } from "./example-facts.ts";

const NOBODY = 65_534;
const url = (path: string): string => JSON.stringify(import.meta.resolve(`../../../${path}`));

test.runIf(process.getuid?.() === 0)("the doctor of the nodes' user names a folder that root has taken from it", () => {
  // Other users may not enter the temporary folder of the tests.
  const home = mkdtempSync("/var/tmp/hs-");
  onTestFinished(() => rmSync(home, { recursive: true }));
  const folder = join(home, "vault", "host-a");
  mkdirSync(folder, { recursive: true, mode: 0o700 });
  chownSync(home, NOBODY, NOBODY);
  const config = { hosts: [], pools: [], secret: {}, vault: { members: [{ id: "host-a", folder }] } };
  const script = `
    import { readDisks } from ${url("deploy/cli/diagnose/read-disks.ts")};
    import { systemClock } from ${url("shared/system-clock.ts")};
    process.setgid(${NOBODY});
    process.setuid(${NOBODY});
    const processes = [{ node: "host-a", uid: ${NOBODY} }];
    const [disk] = await readDisks(${JSON.stringify(config)}, new Set(["host-a"]), { processes }, systemClock);
    console.log(disk?.denied);`;
  const shown = execFileSync(process.execPath, ["--input-type=module", "-e", script], { encoding: "utf8" });
  expect(shown).toMatch(/vault belongs to root .* To do: chown -R 65534\S* \S+\/vault$/m);
});

test.runIf(process.getuid?.() === 0 && process.platform === "linux").each([
  [NOBODY, [NOBODY]],
  [1000, []],
])("a listener of user nobody counts for a project of user %i as the nodes %j", async (owner, users) => {
  const listen = `process.setuid(${NOBODY});
    const server = require("node:net").createServer().listen(0, "127.0.0.1", () => console.log(String(server.address().port)));`;
  const other = spawn(process.execPath, ["-e", listen]);
  onTestFinished(() => void other.kill());
  const port = Number(String(await once(other.stdout, "data")));
  const folder = temporaryFolder();
  const secret = { file: join(folder, "cluster.key") };
  writeFileSync(secret.file, "", { mode: 0o600 });
  for (const path of [folder, secret.file]) chownSync(path, owner, owner);
  const proxies = [{ ...example.proxies[0]!, gossip: { host: "127.0.0.1", port } }];
  const config = { ...example, file: join(folder, "hotspare.yaml"), secret, proxies };
  expect(readMachine(config, new Set(["proxy-1"])).processes.map(({ uid }) => uid)).toEqual(users);
});
