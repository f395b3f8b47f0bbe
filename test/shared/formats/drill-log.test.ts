/** A vault gives each run of a schedule to one proxy, whatever hosts see of one another's files. */
import { afterEach, beforeEach, describe, expect, it } from "vitest";
import { copyDrills, DrillLog } from "../../../shared/formats/drills/drill-log.ts";
import type { DrillBegin, DrillEnd } from "../../../shared/formats/drills/drill.ts";
import { drillName, drillsFolder } from "../../../shared/vault/layout.ts";
import type { Vault } from "../../../shared/vault/vault.ts";
import { TestDirectory } from "../vault/test-vaults.ts";

let directory: TestDirectory;
let vault: Vault;
beforeEach(() => {
  directory = new TestDirectory();
  vault = directory.open();
});
afterEach(() => directory.remove());

const begun = (id: number, dueMs: number | null = null): DrillBegin => ({
  id: String(id).padStart(32, "0"),
  atMs: 1,
  kind: "planned",
  by: `proxy-${id}`,
  reason: "",
  due: dueMs === null ? null : { every: "0 10 * * 2#1", atMs: dueMs },
});
const PASSED: DrillEnd = { outcome: "passed", text: "well", pauseMs: 40, requests: { answered: 3, failed: 0 } };

const seenAs = (own: Partial<Vault>): DrillLog =>
  new DrillLog({ put: (...all) => vault.put(...all), get: (...all) => vault.get(...all), ...own } as Vault);

describe("the log of drills", () => {
  it("notes one drill when five proxies begin the same run at once", async () => {
    const answers = await Promise.all([1, 2, 3, 4, 5].map((id) => new DrillLog(vault).begin(begun(id, 1000))));
    const drills = await new DrillLog(vault).newest();
    expect(drills).toHaveLength(1);
    expect(answers).toEqual(Array.from({ length: 5 }, () => drills));
  });

  it("finds the drill of another host although its listing is old", async () => {
    await new DrillLog(vault).begin(begun(1, 1000));
    const behind = seenAs({ list: async () => [] });
    expect((await behind.begin(begun(2, 1000))).map(({ by }) => by)).toEqual(["proxy-1"]);
    expect((await behind.begin(begun(3, 2000))).map(({ number }) => number)).toEqual([1, 2]);
  });

  it("begins none beside a drill that it cannot read yet", async () => {
    await new DrillLog(vault).begin(begun(1, 1000));
    const blind = seenAs({ list: async () => [], get: async () => null });
    await expect(blind.begin(begun(2, 1000))).rejects.toMatchObject({ code: "HS_OPERATION_BUSY" });
    expect(await vault.list(drillsFolder)).toHaveLength(1);
  });

  it("keeps the first beginning and the first result if their messages are repeated", async () => {
    const log = new DrillLog(vault);
    await log.begin(begun(1));
    await log.begin(begun(1));
    await log.end(1, PASSED);
    await log.end(1, { ...PASSED, outcome: "failed" });
    expect(await log.newest()).toEqual([{ number: 1, ...begun(1), end: PASSED }]);
  });

  it("shows the last twelve without a damaged one, and keeps two hundred", async () => {
    const log = new DrillLog(vault);
    for (let id = 1; id <= 202; id += 1) await log.begin(begun(id));
    await vault.put(drillName(203), Buffer.from("{"));
    const numbers = (await log.begin(begun(204))).map(({ number }) => number);
    expect(numbers.slice(-3)).toEqual([201, 202, 204]);
    expect(numbers).toHaveLength(12);
    expect((await vault.list(drillsFolder)).map(Number).slice(0, 2)).toEqual([3, 5]);
  });

  it("goes on in the vault to which it was copied", async () => {
    const other = new TestDirectory();
    await new DrillLog(vault).begin(begun(1, 1000));
    await new DrillLog(vault).end(1, PASSED);
    const to = other.open();
    await copyDrills(vault, to);
    await copyDrills(vault, to);
    expect(await new DrillLog(to).begin(begun(2, 1000))).toEqual(await new DrillLog(vault).newest());
    other.remove();
  });
});
