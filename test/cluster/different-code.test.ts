/** An operator has deployed a new application to one host only, so a takeover would change the version. */
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, onTestFinished, test } from "vitest";
import { until } from "../until.ts";
import { Nodes } from "./nodes.ts";

const APP = `import { version } from "./version.mjs";\nexport * from "./version.mjs";\nexport default (app) => void app.get("/", () => version);\n`;
const DIFFERENT = /the hosts run different code for pool main: \w{8} \(host-a\); \w{8} \(host-b\)/;

test("status, doctor and upgrade check name hosts with different code, until the cure is followed", async () => {
  const folder = mkdtempSync(join(tmpdir(), "hotspare-code-"));
  const deploy = (version: string, more = ""): void =>
    writeFileSync(join(folder, "version.mjs"), `export const version = "${version}";\n${more}`);
  writeFileSync(join(folder, "app.mjs"), APP);
  deploy("v1");
  const nodes = await Nodes.make({ hosts: 2, proxies: 1, app: join(folder, "app.mjs") });
  onTestFinished(async () => {
    await nodes.end();
    rmSync(folder, { recursive: true });
  });
  const opened = (id: string): Promise<void> => until(async () => (await nodes.report(id)) !== null);
  const restart = async (id: string): Promise<void> => {
    await nodes.signal(id, "SIGTERM");
    nodes.start(id);
    await opened(id);
  };
  nodes.startAll();
  await Promise.all([nodes.served(), opened("host-a"), opened("host-b")]);
  expect(await nodes.output("doctor")).not.toContain("different code");

  deploy("v2");
  await until(async () => (await nodes.output("status")).includes("on the disk since the start of host-a, host-b"));
  await restart("host-b");
  expect(await nodes.output("doctor")).toMatch(DIFFERENT);
  expect(await nodes.output("upgrade", "check")).toMatch(DIFFERENT);
  await until(async () => DIFFERENT.test(await nodes.output("status")));

  // The cure must not lead the operator to the last host that can serve.
  deploy("v3", `export const schema = [{ id: "typo", sql: "create tabel t (a)" }];\n`);
  await restart("host-b");
  await until(async () => (await nodes.output("doctor")).includes("schema entry typo: near"));
  const advice = async (): Promise<string> => (await nodes.output("doctor")).replaceAll(/\s+/g, " ");
  expect(await advice()).not.toContain("different code");
  expect(await advice()).toMatch(/only the code that runs in host-a suits pool main.* put the former files back there/);
  expect(await nodes.output("upgrade", "check")).toContain("only the code that runs in host-a suits pool main");
  deploy("v1");
  await until(async () => !(await advice()).includes("only the code that runs"));
  await until(async () => /host-b still runs the code from before .* only restart it/.test(await advice()));
  await restart("host-a");
  expect(await nodes.served()).toBe("host-a");

  deploy("v2");
  await restart("host-b");
  await restart("host-a");
  expect(await nodes.output("doctor")).not.toContain("different code");
  await until(async () => (await nodes.output("upgrade", "check")).includes("there is nothing left to do"));
  await until(async () => !(await nodes.output("status")).includes("different code"));
});
