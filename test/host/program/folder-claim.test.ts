import { mkdirSync, symlinkSync } from "node:fs";
import { join } from "node:path";
import { expect, test } from "vitest";
import { claimFolder, otherClusterOn } from "../../../host/program/data/folder-claim.ts";
import { temporaryFolder } from "../../shared/config/example-config.ts";
import { until } from "../../until.ts";

const base = temporaryFolder();

test.runIf(process.platform === "linux")(
  "another cluster sees the claim of a host on a folder, also one that is made later or reached by a link",
  async () => {
    const data = join(base, "srv", "data");
    const [own, copy] = [join(base, "hotspare.yaml"), join(base, "trial", "hotspare.yaml")];
    const end = claimFolder({ data, file: own });
    await until(() => otherClusterOn({ data, file: copy }) === process.pid);
    mkdirSync(data, { recursive: true });
    symlinkSync(data, join(base, "link"));
    expect(otherClusterOn({ data: join(base, "link"), file: copy })).toBe(process.pid);
    expect(otherClusterOn({ data, file: own })).toBeNull();
    expect(otherClusterOn({ data: join(base, "srv", "other"), file: copy })).toBeNull();
    for (const other of [join(data, "blog"), join(base, "srv")])
      expect(otherClusterOn({ data: other, file: copy })).toBe(process.pid);
    end();
    await until(() => otherClusterOn({ data, file: copy }) === null);
  },
);
