import { spawnSync } from "node:child_process";
import { readdirSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { expect, it } from "vitest";
import { temporaryFolder } from "../../shared/config/example-config.ts";
import { root } from "../../source-code.ts";

const folder = temporaryFolder();
const RESTORE = `
  import { writeFileSync } from "node:fs";
  import { withTarget } from ${JSON.stringify(join(root, "deploy/cli/import-export/target-file.ts"))};
  const options = { file: process.argv[1], force: true, vaultPlace: null };
  await withTarget(options, async (_, file) => writeFileSync(file, "new")).catch(({ message }) => console.log(message));`;

it.skipIf(spawnSync("unshare", ["-m", "true"]).status !== 0)(
  "a restore says to mount the folder when a container mounts its target by itself",
  () => {
    const file = join(folder, "shop.db");
    writeFileSync(file, "precious");
    const restore = `mount --bind "$1" "$1" && exec "$2" --input-type=module -e "$3" "$1"`;
    const args = ["-m", "sh", "-c", restore, "sh", file, process.execPath, RESTORE];
    const { stdout } = spawnSync("unshare", args, { encoding: "utf8" });
    expect(stdout).toContain("the file is mounted by itself, so it cannot be replaced. Mount its folder");
    expect([readdirSync(folder), readFileSync(file, "utf8")]).toEqual([["shop.db"], "precious"]);
  },
);
