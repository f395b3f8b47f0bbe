/** Each host runs the timers that the top of a module starts, so a mistake there would end all of them. */
import { join } from "node:path";
import { expect, it } from "vitest";
import { until } from "../../../until.ts";
import { CarelessHost } from "./careless-host.ts";

const careless = new CarelessHost(join(import.meta.dirname, "top-level-app.ts"));
const { logged, errors, post, start } = careless;

it.each([
  ["typo", 20],
  ["async-typo", 15],
  ["path", 22],
])("a host survives a %s in a timer of the module, and the log has its line", async (mistake, line) => {
  await post(`/${mistake}`);
  await until(() => logged.some(({ err }) => err !== undefined) || careless.host.exitCode !== null);
  expect(logged.find(({ err }) => err !== undefined)?.place).toContain(`top-level-app.ts:${line}:`);
  expect(await post("/none")).toBe("200");
});

it.each(["throw", "rejection"])("a host ends after a %s on purpose in a timer of the module", async (mistake) => {
  if (careless.host.exitCode !== null) await start();
  errors.splice(0);
  await post(`/${mistake}`).catch(() => undefined);
  await until(() => careless.host.exitCode !== null && errors.some((line) => /\(HS_\w+\)/.test(line)));
  expect(careless.host.exitCode).toBe(70);
  expect(errors.join("\n")).toMatch(/top-level-app\.ts:\d+.*no connection.*\(HS_APP_CRASHED\)/);
});
