/** `hotspare upgrade` with a scripted host, over real signed messages. */
import { readFileSync, writeFileSync } from "node:fs";
import type { AddressInfo } from "node:net";
import { join } from "node:path";
import Fastify, { type FastifyInstance } from "fastify";
import { afterEach, beforeEach, describe, expect, test } from "vitest";
import { sendError } from "../../../deploy/cli/cluster/command-client.ts";
import { HotspareError } from "../../../shared/errors.ts";
import { RECORD_FORMATS, rangeOf } from "../../../shared/formats/journal/record-versions.ts";
import { programVersion } from "../../../shared/runtime/program-version.ts";
import { systemClock } from "../../../shared/system-clock.ts";
import { freePorts } from "../../cluster/free-ports.ts";
import { mountMessages } from "../../mount-messages.ts";
import type { NodeId } from "../../../shared/ids.ts";
import type { Answer, Request } from "../../../shared/wire/messages.ts";
import type { HostReport } from "../../../shared/wire/reports.ts";
import { POOL, STANDBY } from "../../host/control/control-report.ts";
import { temporaryFolder } from "../../shared/config/example-config.ts";
import { HANDLERS, HOST, HOST_BOOT, REPORT, SECRET, startServer } from "../../shared/wire/nodes.ts";
import { hotspare, type Shown } from "../console.ts";

const folder = temporaryFolder();
const file = join(folder, "hotspare.yaml");

let server: FastifyInstance;
let report: HostReport;
let asked: Request<"finish-upgrade">[];
let finish: () => Answer<"finish-upgrade">;

beforeEach(async () => {
  asked = [];
  const formats = { records: RECORD_FORMATS };
  const pools = [{ ...POOL, format: RECORD_FORMATS.max }];
  report = { ...REPORT, version: programVersion(), node: process.versions.node, formats, pools };
  finish = () => ({ from: 1, to: 2, raised: true, slot: 13 });
  server = Fastify();
  await mountMessages(server, {
    self: HOST,
    cluster: "demo",
    secret: SECRET,
    bootId: HOST_BOOT,
    clock: systemClock,
    handlers: {
      heartbeat: async ({ originMs }) => ({ report, originMs, receivedMs: 0, sentMs: 0 }),
      "finish-upgrade": async (request) => {
        asked.push(request);
        return finish();
      },
    },
    onRefused: () => undefined,
  });
  await server.listen({ host: "127.0.0.1", port: 0 });
  writeFileSync(join(folder, "cluster.key"), `${SECRET.toString("hex")}\n`, { mode: 0o600 });
  writeConfig((server.server.address() as AddressInfo).port);
});
afterEach(async () => {
  server.server.closeAllConnections();
  await server.close();
});

function writeConfig(control: number, pools = ["main"]): void {
  report = { ...report, pools: pools.map((pool) => ({ ...POOL, pool, format: RECORD_FORMATS.max })) };
  const entries = pools.map((id) => `  - { id: ${id}, app: spaces, routes: [{ path: /${id} }] }`);
  writeFileSync(
    file,
    `cluster: demo
secret: { file: cluster.key }
vault: { directory: ./vault }
proxies: []
hosts: [{ id: ${HOST}, listen: "127.0.0.1:61001", control: "127.0.0.1:${control}", data: ./data }]
pools:
${entries.join("\n")}
`,
  );
}

const run = (...args: readonly string[]): Promise<Shown> =>
  hotspare(["upgrade", ...args, "--config", file], { clock: systemClock });

describe("upgrade check", () => {
  test("shows versions, formats, and that nothing is left to do", async () => {
    const { code, out, err } = await run("check");
    expect([code, err]).toEqual([0, ""]);
    expect(out).toMatch(
      new RegExp(`${HOST} +primary of main +${report.version} +${report.node} +1 +${rangeOf(RECORD_FORMATS)} +another`),
    );
    expect(out).toMatch(/^main +host-a +2 +1 to 2$/m);
    expect(out).toMatch(new RegExp(`^records +${rangeOf(RECORD_FORMATS)} `, "m"));
    for (const name of ["revisions", "cluster.json", "checkpoints", "receipts"])
      expect(out).toMatch(new RegExp(`^${name} +1 `, "m"));
    expect(out).toContain("there is nothing left to do");
  });

  test("does not say that nothing is left to do while a host tries new schema entries", async () => {
    report = {
      ...report,
      pools: report.pools.map((pool) => ({ ...pool, untried: "it still tries schema entry big" })),
    };
    const { out } = await run("check");
    expect(out).toContain("keep a host with the old one running");
    expect(out).not.toContain("nothing left to do");
  });

  test("does not say that nothing is left to do while the application of a host is too old", async () => {
    const schemaProblem = "The pool's state contains the schema entry big, which this application does not know";
    report = { ...report, pools: report.pools.map((pool) => ({ ...pool, schemaProblem })) };
    const { out } = await run("check");
    expect(out).toContain(`pool main: ${schemaProblem}`);
    expect(out).toContain(`is upgraded, but ${HOST} cannot take over`);
    expect(out).not.toContain("nothing left to do");
  });

  test.each([
    [1, "0.1.0 (first)"],
    [2, "0.1.0 (second)"],
  ])("tells a 0.1.0 that reads records up to %i from the other one", async (max, name) => {
    report = { ...report, version: "0.1.0", formats: { records: { min: 1, max } } };
    const { out } = await run("check");
    expect(out).toContain(` ${name}  `);
    expect(out).toContain(`1. ${HOST}: stop it`);
    const { nodes } = JSON.parse((await run("check", "--json")).out) as { nodes: readonly object[] };
    expect(nodes).toMatchObject([{ program: "0.1.0", release: name }]);
  });

  test("says to install Node.js first where a node runs on an older line", async () => {
    report = { ...report, version: "0.0.1" };
    expect((await run("check")).out).not.toContain("install Node.js");
    report = { ...report, node: "24.21.0" };
    expect((await run("check")).out).toContain(`install Node.js ${process.versions.node} on each machine just before`);
  });

  test("names a node of 0.1.0 that has restarted on Node.js 26", async () => {
    report = { ...report, version: "0.1.0", node: "24.21.0" };
    expect((await run("check")).out).not.toContain("0.1.0 fails on this Node.js");
    report = { ...report, node: "26.15.1" };
    expect((await run("check")).out).toContain("0.1.0 fails on this Node.js");
  });

  test("says what to do next, and with exit code 69 what stands in its way", async () => {
    report = { ...report, version: "0.0.1" };
    const { code, out, err } = await run("check");
    expect(out).toContain(`1. ${HOST}: stop it with SIGTERM (hands over main as it stops), then start the new program`);
    expect(out).toContain("stop a host before you replace its files");
    expect(out).toContain(`- no host could take over pool main from ${HOST}`);
    expect([code, err]).toEqual([69, expect.stringContaining("HS_UPGRADE_WAITS")]);
  });

  test("prints its result as JSON", async () => {
    const shown = JSON.parse((await run("check", "--json")).out) as unknown;
    expect(shown).toMatchObject({
      own: { program: report.version, records: RECORD_FORMATS },
      formats: [{ name: "records" }, { name: "revisions" }, {}, {}, {}, {}],
      nodes: [{ id: HOST, protocol: { min: 1, max: 1 }, records: RECORD_FORMATS, configHash: "c" }],
      pools: [{ pool: "main", primary: HOST, format: RECORD_FORMATS.max }],
      steps: [],
      inTheWay: [],
    });
  });

  test("says with exit code 69 that no standby could take over, though every program is new", async () => {
    const unfit = "it cannot take over: Cannot apply the schema entry entry-code: UNIQUE constraint failed";
    const other = { ...report, host: "host-b", pools: [{ ...STANDBY, format: RECORD_FORMATS.max, unfit }] };
    const heartbeat: typeof HANDLERS.heartbeat = async ({ originMs }) => ({
      report: other,
      originMs,
      receivedMs: 0,
      sentMs: 0,
    });
    const standby = await startServer({ self: "host-b" as NodeId, handlers: { ...HANDLERS, heartbeat } });
    const entry = `{ id: host-b, listen: "127.0.0.1:61002", control: "127.0.0.1:${standby.address.port}", data: ./data-b }`;
    writeFileSync(file, readFileSync(file, "utf8").replace("data: ./data }]", `data: ./data }, ${entry}]`));
    const { code, out, err } = await run("check").finally(() => standby.stop());
    expect(out).toContain(`- no host could take over pool main from ${HOST} (host-b: ${unfit})`);
    expect([code, err]).toEqual([69, expect.stringContaining("HS_UPGRADE_WAITS")]);
  });

  test("names a host that does not answer", async () => {
    server.server.closeAllConnections();
    await server.close();
    const { code, out, err } = await run("check");
    expect(code).toBe(69);
    expect(`${out}\n${err}`).toContain(`${HOST} does not answer (refused`);
    expect(out).toContain("no host serves pool main");
  });
});

test("a command that an older host does not know names the host's program as the cause", () => {
  const details = { field: "message", found: "drills", accepted: "heartbeat, promote" };
  const failure = {
    type: "failed",
    kind: "rejected",
    code: "HS_MESSAGE_INVALID",
    reason: "",
    details,
    proof: "signed",
  } as const;
  const error = sendError({ id: HOST, control: { host: "127.0.0.1", port: 1 } }, failure);
  expect([error.code, error.message]).toEqual(["HS_MESSAGE_INVALID", expect.stringContaining(`${HOST} is too old`)]);
});

describe("upgrade finish", () => {
  test("tells the primary of each pool, and says what came of it", async () => {
    writeConfig((server.server.address() as AddressInfo).port, ["main", "other"]);
    const { code, out } = await run("finish");
    expect([code, out.split("\n")]).toEqual([
      0,
      ["main", "other"].map(
        (pool) => `pool ${pool} is written in version 2 from slot 13 on, instead of 1 (by ${HOST})`,
      ),
    ]);
    expect(asked.map(({ pool, dryRun }) => [pool, dryRun])).toEqual([
      ["main", false],
      ["other", false],
    ]);
  });

  test("raises only the pool that is named, and prints JSON", async () => {
    writeConfig((server.server.address() as AddressInfo).port, ["main", "other"]);
    const { out } = await run("finish", "--pool", "other", "--json");
    const pool = { pool: "other", host: HOST, from: 1, to: 2, raised: true, slot: 13 };
    expect(JSON.parse(out)).toEqual({ pools: [pool] });
    expect(asked).toHaveLength(1);
  });

  test("with --dry-run asks the same without raising anything", async () => {
    finish = () => ({ from: 1, to: 2, raised: false, slot: 0 });
    expect((await run("finish", "--dry-run")).out).toContain("would be written in version 2 instead of 1");
    expect(asked).toEqual([{ pool: "main", dryRun: true }]);
  });

  test("says so if the upgrade is finished already", async () => {
    finish = () => ({ from: 2, to: 2, raised: false, slot: 0 });
    expect((await run("finish")).out).toContain("is already written in version 2");
  });

  test("names a stopped host, also if there is nothing to raise", async () => {
    finish = () => ({ from: 2, to: 2, raised: false, slot: 0 });
    const [listen, control] = await freePorts(2);
    const stopped = `{ id: stopped, listen: "127.0.0.1:${listen}", control: "127.0.0.1:${control}", data: ./other }`;
    writeFileSync(file, readFileSync(file, "utf8").replace("./data }]", `./data }, ${stopped}]`));
    const { code, err } = await run("finish");
    expect([code, err]).toEqual([69, expect.stringContaining("stopped does not answer")]);
  });

  test("names a host whose older program reads the newest records, too", async () => {
    finish = () => ({ from: 2, to: 2, raised: false, slot: 0 });
    expect((await run("finish")).out).not.toContain("upgrade check");
    report = { ...report, version: "0.1.0" };
    const { code, err } = await run("finish");
    expect(err).toContain(`${HOST} runs Hotspare 0.1.0 (second), not ${programVersion()}`);
    expect(code).toBe(69);
  });

  test.each([[[]], [["--dry-run"]]])(
    "waits for a forgotten primary, which would call the upgrade finished: %j",
    async (options) => {
      report = { ...report, version: "0.1.0", formats: { records: { min: 1, max: 1 } } };
      finish = () => ({ from: 1, to: 1, raised: false, slot: 0 });
      const { code, err } = await run("finish", ...options);
      expect(code).toBe(69);
      expect(err).toContain(
        `${HOST} (Hotspare 0.1.0 (first)) reads records of version 1, not ${RECORD_FORMATS.max}: update it`,
      );
      expect(asked).toEqual([]);
    },
  );

  test("shows whom the primary waits for", async () => {
    finish = () => {
      throw new HotspareError("HS_UPGRADE_WAITS", { reason: "host-b cannot be asked" });
    };
    const { code, err } = await run("finish");
    expect([code, err]).toEqual([
      69,
      "hotspare: The upgrade cannot continue yet: host-b cannot be asked (HS_UPGRADE_WAITS)",
    ]);
  });
});
