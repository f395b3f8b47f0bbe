/** The commands that docs/hooks.md shows, with the little that the shipped unit allows: no privileges, and one folder. */
import { existsSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { expect, test } from "vitest";
import { callHook } from "../../../host/hooks/call-hook.ts";
import { systemClock } from "../../../shared/system-clock.ts";
import { configOf, EXAMPLE, temporaryFolder } from "../../shared/config/example-config.ts";
import { hookCall } from "./hook-event.ts";

const STATE = "/var/lib/hotspare";
const IS_ROOT = process.platform === "linux" && process.getuid?.() === 0;
const UNPRIVILEGED = IS_ROOT ? ["setpriv", "--no-new-privs", "--bounding-set", "-all", "--inh-caps", "-all"] : [];
const folder = temporaryFolder();

test("the commands of docs/hooks.md work without privileges, and touch only the folder of the unit", async () => {
  const text = readFileSync(new URL("../../../docs/hooks.md", import.meta.url), "utf8");
  const { hooks } = configOf(`${EXAMPLE}${/```yaml\n(hooks:[^`]*)```/.exec(text)?.[1]}`);
  const run = async (event: "primary" | "fenced" | "before-handover"): Promise<string> => {
    const action = hooks.find(({ on }) => on.includes(event))?.action;
    const words = action?.type === "command" ? action.command : [];
    expect(words.filter((word) => word.includes("/"))).toEqual([expect.stringMatching(`^${STATE}/`)]);
    const command = [...UNPRIVILEGED, ...words.map((word) => word.replace(STATE, folder))];
    const call = hookCall({ type: "command", command: command as [string, ...string[]] }, { folder });
    return (await callHook(call, { clock: systemClock, env: { PATH: process.env["PATH"] } })).type;
  };
  const serves = (): boolean => existsSync(join(folder, "serves-main"));
  expect([await run("primary"), serves()]).toEqual(["done", true]);
  expect([await run("fenced"), serves()]).toEqual(["done", false]);
  expect(await run("before-handover")).toBe("done");
  writeFileSync(join(folder, "backup-runs"), "");
  expect(await run("before-handover")).toBe("failed");
});
