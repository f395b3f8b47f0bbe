import { execFileSync } from "node:child_process";
import { chownSync, mkdirSync, mkdtempSync, rmSync } from "node:fs";
import { join } from "node:path";
import { expect, onTestFinished, test } from "vitest";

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
