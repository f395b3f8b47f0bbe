import { chmodSync, chownSync, copyFileSync, mkdirSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { expect, test } from "vitest";
import { configurationFindings } from "../../../deploy/cli/diagnose/findings/configuration-findings.ts";
import { missingHooks } from "../../../deploy/cli/diagnose/missing-hooks.ts";
import { missingModule, missingModules } from "../../../deploy/cli/init/chosen-app.ts";
import { parseConfigText } from "../../../shared/config/load-config.ts";
import { DEFAULT_PORTS, localClusterText } from "../../../deploy/cli/init/local-cluster.ts";
import { temporaryFolder } from "../../shared/config/example-config.ts";
import { facts } from "./example-facts.ts";

const folder = temporaryFolder();

async function namedOf(hooks: string, uid?: number): Promise<readonly string[]> {
  const config = parseConfigText(`${localClusterText(DEFAULT_PORTS)}${hooks}`, join(folder, "hotspare.yaml"), {});
  return configurationFindings(facts({ missingHooks: await missingHooks(config, "", uid) })).flatMap(
    ({ text }) => /^hooks\[\d\]/.exec(text) ?? [],
  );
}

test("the doctor names a hook until its program is there and executable", async () => {
  const hooks = "hooks: [{ on: primary, command: [sh] }, { on: primary, command: [./tell.sh] }]";
  expect(await namedOf(hooks)).toEqual(["hooks[1]"]);
  writeFileSync(join(folder, "tell.sh"), "#!/bin/sh\n");
  expect(await namedOf(hooks)).toEqual(["hooks[1]"]);
  chmodSync(join(folder, "tell.sh"), 0o755);
  expect(await namedOf(hooks)).toEqual([]);
});

test("the doctor names a hook until its file has a key that only the owner may read", async () => {
  const hooks = 'hooks: [{ on: primary, url: "https://hooks.example.org/", secret: { file: hook.key } }]';
  const file = join(folder, "hook.key");
  expect(await namedOf(hooks)).toEqual(["hooks[0]"]);
  writeFileSync(file, "secret\n", { mode: 0o600 });
  expect(await namedOf(hooks)).toEqual(["hooks[0]"]);
  writeFileSync(file, `whsec_${Buffer.alloc(32, 7).toString("base64")}\n`);
  expect(await namedOf(hooks)).toEqual([]);
  chmodSync(file, 0o644);
  expect(await namedOf(hooks)).toEqual(["hooks[0]"]);
});

test("the doctor names an application until somebody has copied it to this machine", () => {
  const pools = "pools: [{ id: main, app: ./app.ts }, { id: docs, app: spaces, routes: [{ path: /docs }] }]";
  const config = parseConfigText(`${localClusterText(DEFAULT_PORTS)}${pools}`, join(folder, "hotspare.yaml"), {});
  const named = (): readonly string[] =>
    configurationFindings(facts({ missingApps: missingModules(config) })).flatMap(
      ({ text }) => /has no (\S+)\. /.exec(text)?.[1] ?? [],
    );
  expect(named()).toEqual([join(folder, "app.ts")]);
  writeFileSync(join(folder, "app.ts"), "");
  expect(named()).toEqual([]);
});

test("the doctor names an application that cannot import hotspare, until it is copied into the installation", () => {
  mkdirSync(join(folder, "srv"));
  mkdirSync(join(folder, "opt/node_modules/hotspare"), { recursive: true });
  writeFileSync(join(folder, "opt/node_modules/hotspare/index.js"), "");
  const curesFor = (app: string): readonly unknown[] => {
    const text = `${localClusterText(DEFAULT_PORTS)}pools: [{ id: main, app: ${app} }]`;
    const missingApps = missingModules(parseConfigText(text, join(folder, "hotspare.yaml"), {}));
    const lines = configurationFindings(facts({ missingApps }));
    return lines.filter((line) => line.text.includes("app.ts")).map(({ mend }) => mend);
  };
  const app = join(folder, "srv/app.ts");
  writeFileSync(app, 'import type { App } from "hotspare";\n// import { addJob } from "hotspare";');
  expect(curesFor("./srv/app.ts")).toEqual([]);
  writeFileSync(app, 'import type { Db } from "./db.ts"\nimport {\n  addJob,\n} from "hotspare";');
  expect(curesFor("./srv/app.ts")).toEqual([expect.stringContaining("into the folder in which Hotspare is installed")]);
  copyFileSync(app, join(folder, "opt/app.ts"));
  expect(curesFor("./opt/app.ts")).toEqual([]);
});

test("the doctor names an application that its user may not read", () => {
  writeFileSync(join(folder, "closed.ts"), "", { mode: 0 });
  const isRoot = process.geteuid?.() === 0;
  if (isRoot) process.seteuid?.(1234);
  const text = missingModule("./closed.ts", join(folder, "hotspare.yaml"));
  if (isRoot) process.seteuid?.(0);
  expect(text).toContain("This user may not read");
});

test.runIf(process.geteuid?.() === 0)(
  "the doctor names a key that root has made in the folder of the service",
  async () => {
    const hooks = 'hooks: [{ on: primary, url: "https://hooks.example.org/", secret: { file: service/hook.key } }]';
    const file = join(folder, "service/hook.key");
    mkdirSync(join(folder, "service"));
    chownSync(join(folder, "service"), 850, 850);
    writeFileSync(file, `whsec_${Buffer.alloc(32, 7).toString("base64")}\n`, { mode: 0o600 });
    expect(await namedOf(hooks)).toEqual(["hooks[0]"]);
    expect([await namedOf(hooks, 850), await namedOf(hooks, 0)]).toEqual([["hooks[0]"], []]);
    chmodSync(file, 0o444);
    expect(await namedOf(hooks, 850)).toEqual([]);
    chmodSync(file, 0o600);
    chownSync(file, 850, 850);
    expect(await namedOf(hooks)).toEqual([]);
  },
);
