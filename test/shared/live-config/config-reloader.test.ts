import { mkdirSync, renameSync, rmSync, symlinkSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { afterEach, beforeEach, expect, it } from "vitest";
import type { Config } from "../../../shared/config/settings/config.ts";
import { ConfigReloader } from "../../../shared/live-config/config-reloader.ts";
import type { ConfigStatus } from "../../../shared/live-config/config-status.ts";
import type { ConfigOwner } from "../../../shared/live-config/running-config.ts";
import { loadConfig } from "../../../shared/config/load-config.ts";
import { parseNodeId } from "../../../shared/ids.ts";
import { silentLog, type Log } from "../../../shared/log.ts";
import { quickClock } from "../../quick-clock.ts";
import { until } from "../../until.ts";
import { EXAMPLE, temporaryFolder } from "../config/example-config.ts";

const folder = temporaryFolder();
let file: string;
let keeper: ConfigReloader;
let applied: ConfigStatus[];
let errors: object[];
/** The interval that applied when a change was announced. */
let announced: number[];
let effective: (config: Config) => Config;
let files = 0;

beforeEach(() => {
  file = join(folder, `hotspare-${files++}.yaml`);
  write("250ms");
  begin();
});
afterEach(() => keeper.stop());

function begin(owner: ConfigOwner = { kind: "host", id: parseNodeId("host-a") }): void {
  applied = [];
  errors = [];
  effective = (config) => config;
  const log: Log = { ...silentLog, error: (fields) => errors.push(fields) };
  const given = { config: loadConfig(file, {}), owner, env: {}, clock: quickClock, log };
  announced = [];
  const onChangeSeen = (): void => void announced.push(keeper.status.config.health.intervalMs);
  keeper = new ConfigReloader({
    ...given,
    onChangeSeen,
    effective: (config) => effective(config),
    apply: (to) => applied.push(to),
  });
  keeper.start();
}

const text = (interval: string): string => `${EXAMPLE}health: { interval: ${interval} }\n`;
const write = (interval: string, to = file): void => writeFileSync(to, text(interval));
const last = (): ConfigStatus | undefined => applied.at(-1);
const has = (intervalMs: number): Promise<unknown> => until(() => last()?.config.health.intervalMs === intervalMs);

it("the reloader takes a file that is edited in place or replaced, again and again", async () => {
  write("300ms");
  await has(300);
  write("350ms", `${file}.new`);
  renameSync(`${file}.new`, file);
  await has(350);
  rmSync(file);
  write("400ms");
  await has(400);
  write("450ms");
  await has(450);
  expect(last()).toMatchObject({ problem: null, pendingRestart: [] });
});

it("the reloader announces a change before it applies it", async () => {
  write("300ms");
  await has(300);
  announced = [];
  write("350ms", `${file}.new`);
  renameSync(`${file}.new`, file);
  await has(350);
  expect(announced).toEqual([300]);
});

it("the reloader takes another file when the link to it changes", async () => {
  await keeper.stop();
  const [one, two] = [join(folder, "one"), join(folder, "two")];
  for (const [place, interval] of [
    [one, "250ms"],
    [two, "600ms"],
  ] as const) {
    mkdirSync(place);
    write(interval, join(place, "hotspare.yaml"));
  }
  const link = join(folder, "current");
  symlinkSync(one, link);
  file = join(link, "hotspare.yaml");
  begin();
  symlinkSync(two, `${link}.new`);
  renameSync(`${link}.new`, link);
  await has(600);
});

it("the reloader changes nothing for an invalid file, and reports it once, until it is valid again", async () => {
  write("soon");
  await until(() => typeof last()?.problem === "string");
  expect(last()?.problem).toContain("health.interval");
  expect(last()?.config.health.intervalMs).toBe(250);
  rmSync(file);
  await until(() => last()?.problem?.includes("does not exist") === true);
  write("250ms");
  await until(() => last()?.problem === null);
  expect(last()?.config.health.intervalMs).toBe(250);
  expect(errors).toHaveLength(2);
});

it("the reloader applies no part of a setting that needs a restart, and names it until it is taken back", async () => {
  writeFileSync(file, text("300ms").replace("7101", "7109"));
  await has(300);
  expect(last()?.pendingRestart).toEqual(["hosts[host-a].control"]);
  expect(last()?.config.hosts[0]?.control.port).toBe(7101);
  write("300ms");
  await until(() => last()?.pendingRestart.length === 0);
  expect(keeper.status).toBe(last());
});

it.each([
  ["proxy", "proxy-1", "127.0.0.1:8090", "10.0.0.11:8090", "proxies[].admin"],
  ["host", "host-a", "127.0.0.1:7100", '0.0.0.0:7101", advertise: "127.0.0.1:7100', "hosts[].control"],
] as const)("the reloader of a %s reports a file with which it could not restart", async (kind, id, from, to, key) => {
  await keeper.stop();
  begin({ kind, id: parseNodeId(id) });
  writeFileSync(file, text("300ms").replace(from, to));
  await has(300);
  expect(last()?.problem).toContain(`${key}: found`);
  expect(errors).toHaveLength(1);
  write("300ms");
  await until(() => last()?.problem === null);
});

it("the reloader reports no file with which only another node could not restart", async () => {
  writeFileSync(file, text("300ms").replace("127.0.0.1:8090", "10.0.0.11:8090"));
  await has(300);
  expect(last()?.problem).toBeNull();
});

it("the reloader applies changed decisions of operators, and keeps them after an edit of the file", async () => {
  effective = (config) => ({ ...config, rejoin: "manual" });
  keeper.refresh();
  expect(last()?.config.rejoin).toBe("manual");
  write("300ms");
  await has(300);
  expect(last()?.config.rejoin).toBe("manual");
  effective = (config) => config;
  keeper.refresh();
  expect(last()?.config.rejoin).toBe("auto");
  expect(last()?.config.hash).toBe(loadConfig(file, {}).hash);
});
