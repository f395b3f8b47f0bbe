/**
 * A full disk: that of the vault, by bytes and by files, slowly and at once, also during a takeover; and a host's own.
 * Writes that cannot be stored are rejected with a correct reason. When there is space again, everything continues by
 * itself.
 */
import { mkdirSync, rmSync, statfsSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { expect, onTestFinished, test } from "vitest";
import { lockDataFolder } from "../../host/platform/data-lock.ts";
import { CopyWatch } from "../../host/replica/copy-watch.ts";
import { systemClock } from "../../shared/system-clock.ts";
import { ON_LOOPBACK } from "../cluster/nodes.ts";
import { until } from "../until.ts";
import { Ballast, MEGABYTE } from "./ballast.ts";
import { FaultedCluster } from "./faulted-cluster.ts";
import { mountMemory } from "./mount.ts";
import { describeWith } from "./requirement.ts";
import { shellCommand } from "./shell-command.ts";

const inMemory = (options: string): Promise<FaultedCluster> =>
  FaultedCluster.make({ disk: (point) => mountMemory(point, options) });

const untilRefused = (cluster: FaultedCluster): Promise<void> => {
  const before = cluster.clients.refused.length;
  return until(() => cluster.clients.refused.length > before + 10);
};

const FULL: readonly (readonly [string, string, (ballast: Ballast) => void, (ballast: Ballast) => void])[] = [
  ["bytes", "size=96m", (ballast) => ballast.leaveBytes(40 * MEGABYTE), (ballast) => ballast.leaveBytes(0)],
  ["files", "size=200m,nr_inodes=4000", (ballast) => ballast.leaveFiles(500), (ballast) => ballast.leaveFiles(0)],
];

describeWith(["tmpfs"], "a vault without room", () => {
  test.each(FULL)(
    "too few %s are left: writes are refused, a fence and a checkpoint still fit, with room again writes go on",
    async (_, options, low) => {
      const cluster = await inMemory(options);
      await cluster.begin();
      const ballast = new Ballast(cluster.vault);
      low(ballast);
      await untilRefused(cluster);
      await until(async () => (await cluster.nodes.status()).pools[0]?.state === "read-only");
      await expect(cluster.nodes.command("status")).rejects.toThrow(/ended with 69: .*refuses writes: HS_VAULT_FULL/s);
      await expect(cluster.nodes.command("vault", "check")).rejects.toThrow(/stay reserved.*HS_VAULT_FULL/s);
      expect(await cluster.nodes.command("pool", "list")).toContain(" read-only ");
      const primary = await cluster.nodes.served();
      await cluster.nodes.signal(primary, "SIGKILL");
      await cluster.servedByOther(primary);
      await untilRefused(cluster);
      await cluster.nodes.command("checkpoint");
      ballast.drop();
      await cluster.progress();
      cluster.nodes.start(primary);
      await cluster.follow();
      expect(cluster.clients.refusals).toEqual(["HS_VAULT_FULL"]);
      await cluster.check();
    },
  );

  test.each(FULL)(
    "no %s at all are left, from one moment to the next: nothing is half there, nobody takes over who cannot, with room again somebody does",
    async (_, options, _low, none) => {
      const cluster = await inMemory(options);
      await cluster.begin({ size: 20_000 });
      const primary = await cluster.nodes.served();
      const ballast = new Ballast(cluster.vault);
      none(ballast);
      await untilRefused(cluster);
      // The hosts themselves may have freed space meanwhile.
      none(ballast);
      for (const host of cluster.nodes.hosts.keys()) await cluster.seesVault(host, "bad");
      await cluster.nodes.signal(primary, "SIGKILL");
      const state = async (): Promise<string | undefined> => (await cluster.nodes.status()).pools[0]?.state;
      const isOther = async (): Promise<boolean> => ![null, primary].includes(await cluster.nodes.primary());
      // The dead host may have freed enough space for a fence. Then another host serves, but only reads.
      await until(async () => (await state()) === "vault-unavailable" || (await isOther()));
      ballast.drop();
      await cluster.progress();
      cluster.nodes.start(primary);
      await cluster.follow();
      await cluster.check();
    },
  );
});

const SERVER = join(import.meta.dirname, "..", "..", "examples", "notes", "server.js");

describeWith(["tmpfs"], "a vault without room, and an ordinary server", () => {
  test("the server answers reads, also after a takeover, and clients learn why writes fail", async () => {
    const pools = `pools: [{ id: main, run: "exec node ${SERVER}", data: ./notes }]`;
    const { nodes, vault } = await FaultedCluster.make({
      disk: (point) => mountMemory(point, "size=96m"),
      extra: pools,
    });
    mkdirSync(join(nodes.folder, "notes"));
    const ask = async (method: "GET" | "POST"): Promise<number> =>
      (await fetch(`${nodes.url()}/notes`, { method, ...(method === "POST" && { body: "a note" }) })).status;
    nodes.startAll();
    await nodes.served();
    expect(await ask("POST")).toBe(201);

    const ballast = new Ballast(vault);
    ballast.leaveBytes(40 * MEGABYTE);
    await until(async () => (await ask("POST")) === 507);
    expect(await ask("GET")).toBe(200);
    const primary = await nodes.served();
    await nodes.signal(primary, "SIGKILL");
    await until(async () => ![null, primary].includes(await nodes.primary()));
    expect([await ask("GET"), await ask("POST")]).toEqual([200, 507]);
    ballast.drop();
    await until(async () => (await ask("POST")) === 201);
  });
});

describeWith(["tmpfs"], "a host's own disk without room", () => {
  test("the primary's: it answers nobody and ends, another serves, with room again it follows", async () => {
    const cluster = await FaultedCluster.make();
    for (const host of cluster.nodes.hosts.keys()) {
      const mount = await mountMemory(join(cluster.nodes.folder, "data", host), "size=160m");
      onTestFinished(() => mount.end());
    }
    await cluster.begin({ size: 20_000 });
    const primary = await cluster.nodes.served();
    const ballast = new Ballast(join(cluster.nodes.folder, "data", primary));
    ballast.leaveBytes(0);
    await cluster.ended(primary);
    expect(cluster.said(primary, "the host kills itself")).toHaveLength(1);
    await cluster.servedByOther(primary);
    await cluster.progress();
    const data = join(cluster.nodes.folder, "data", primary);
    const says = async (folder: string): Promise<boolean> =>
      (await cluster.nodes.output("status")).includes(`the disk of ${folder}`);
    expect(await says(`${data} is full: 0 B free`)).toBe(true);
    ballast.drop();
    cluster.nodes.start(primary);
    await cluster.follow();
    await cluster.check();
  });

  test("a standby's, whose log cannot be moved into the database: it stays, says so, and follows with room again", async () => {
    const cluster = await FaultedCluster.make({ hosts: 2 });
    const { nodes } = cluster;
    const data = join(nodes.folder, "data", "host-b");
    const mount = await mountMemory(data, "size=160m");
    onTestFinished(() => mount.end());
    nodes.startAll();
    expect(await nodes.served()).toBe("host-a");
    await cluster.follow();
    const put = async (path: string, value: object): Promise<number> => {
      const request = { method: "PUT", body: JSON.stringify(value), headers: { "content-type": "application/json" } };
      return (await fetch(`${nodes.url()}/spaces/x${path}`, request)).status;
    };
    expect(await put("", {})).toBe(201);
    const write = async (name: string): Promise<void> => {
      for (let at = 0; at < 60; at += 1) {
        expect(await put(`/documents/${name}-${at}`, { text: "x".repeat(200_000) })).toBe(201);
        // The standby looks at its log between two readings of the journal.
        await sleep(30);
      }
    };
    // The log keeps its size after it was moved. So it takes further records, for which the database has no room.
    await write("before");
    await cluster.follow();
    const ballast = new Ballast(data);
    ballast.leaveBytes(0);
    await write("after");
    await until(async () => !nodes.runs("host-b") || (await nodes.output("status")).includes("is full. Make room"));
    ballast.drop();
    await until(async () => !nodes.runs("host-b") || !(await nodes.output("status")).includes("is full"));
    expect(nodes.unexpectedEnds).toEqual([]);
    await cluster.follow();
    await nodes.command("switchover", "--to", "host-b");
    expect((await fetch(`${nodes.url()}/spaces/x/documents/after-59`)).status).toBe(200);
    expect(nodes.unexpectedEnds).toEqual([]);
  });

  test("a disk with little room counts as full from a failed write until its reserve is free again", async () => {
    const { nodes } = await FaultedCluster.make();
    const mount = await mountMemory(join(nodes.folder, "disk"), "size=160m");
    onTestFinished(() => mount.end());
    const file = join(mount.point, "state.db");
    writeFileSync(file, "");
    const watch = new CopyWatch(() => file, systemClock);
    expect(watch.lookAfterFailure()).toBeNull();
    const ballast = new Ballast(mount.point);
    ballast.leaveBytes(7 * MEGABYTE);
    expect(watch.look()).toBeNull();
    expect(watch.lookAfterFailure()?.error.message).toContain("is full");
    expect(watch.look()?.error.message).toContain("is full");
    ballast.drop();
    expect(watch.look()).toBeNull();
  });

  test("a host whose disk has bytes but few inodes reports a shortage until files are deleted", async () => {
    const { nodes } = await FaultedCluster.make();
    const mount = await mountMemory(join(nodes.folder, "disk"), "size=160m,nr_inodes=400");
    onTestFinished(() => mount.end());
    const file = join(mount.point, "state.db");
    writeFileSync(file, "");
    const watch = new CopyWatch(() => file, systemClock);
    const ballast = new Ballast(mount.point);
    ballast.leaveFiles(20);
    expect([watch.look(), watch.shortage]).toEqual([null, expect.stringContaining("fewer than 100 inodes left")]);
    ballast.drop();
    expect([watch.look(), watch.shortage]).toEqual([null, null]);
  });
});

const GROWING = join(import.meta.dirname, "growing-server.js");

describeWith(["tmpfs"], "a disk that gets full under an ordinary server", () => {
  test.each(["the folder of the server", "the data folder of the host"])(
    "a primary whose disk gets full under %s hands over before a request fails",
    async (where) => {
      const pools = `pools: [{ id: main, run: "exec node ${GROWING}", data: ./kept }]`;
      const { nodes } = await FaultedCluster.make({ hosts: 2, copies: true, extra: pools });
      const folders = [...nodes.hosts.keys()].map((host) => {
        const kept = join(nodes.folder, host, "kept");
        mkdirSync(kept, { recursive: true });
        return [host, where.startsWith("the folder") ? kept : join(nodes.folder, "data", host)] as const;
      });
      for (const [, folder] of folders) {
        const mount = await mountMemory(folder, "size=256m");
        onTestFinished(() => mount.end());
      }
      nodes.startAll();
      const primary = await nodes.served();
      const post = async (bytes: number): Promise<string> => {
        const answer = await fetch(nodes.url(), { method: "POST", body: Buffer.alloc(bytes, "x") });
        return `${answer.status} ${await answer.text()}`;
      };
      expect(await post(1)).toBe("200 1");
      await until(async () => (await nodes.status()).pools[0]?.standbys.length === 1);
      new Ballast(new Map(folders).get(primary) ?? "").leaveBytes(4 * MEGABYTE);
      await until(async () => ![null, primary].includes(await nodes.primary()));
      // More than the first host has room for.
      expect(await post(8 * MEGABYTE)).toBe("200 2");
    },
  );

  test.each(["repaired", "still broken"])(
    "a primary whose disk is full tries a standby on which the server has failed, and which is %s",
    async (state) => {
      const pools = `pools: [{ id: main, run: "test ! -e $DATA/../broken && exec node ${GROWING}", data: ./kept }]`;
      const { nodes } = await FaultedCluster.make({ hosts: 2, copies: true, extra: pools });
      for (const host of nodes.hosts.keys()) {
        mkdirSync(join(nodes.folder, host, "kept"), { recursive: true });
        const mount = await mountMemory(join(nodes.folder, host, "kept"), "size=128m");
        onTestFinished(() => mount.end());
      }
      nodes.startAll();
      const primary = await nodes.served();
      const standby = [...nodes.hosts.keys()].find((host) => host !== primary) ?? "";
      const answer = async (init?: RequestInit): Promise<string> => {
        const response = await fetch(nodes.url(), init);
        return `${response.status} ${await response.text()}`;
      };
      const epoch = async (): Promise<number> => (await nodes.status()).pools[0]?.epoch ?? 0;
      const isBack = async (after: number): Promise<boolean> => {
        const [pool] = (await nodes.status()).pools;
        return pool?.primary === primary && pool.epoch > after && pool.standbys.length === 1;
      };
      expect(await answer({ method: "POST", body: "x" })).toBe("200 1");
      await until(() => isBack(0));
      writeFileSync(join(nodes.folder, standby, "broken"), "");
      await expect(nodes.command("switchover", "--to", standby)).rejects.toThrow(standby);
      await until(() => isBack(1));
      expect(await answer()).toBe("200 1");
      const before = await epoch();

      if (state === "repaired") rmSync(join(nodes.folder, standby, "broken"));
      const ballast = new Ballast(join(nodes.folder, primary, "kept"));
      ballast.leaveBytes(0);
      await until(async () => (await epoch()) > before);
      expect(await answer()).toBe("200 1");
      expect(await nodes.primary()).toBe(state === "repaired" ? standby : primary);
      if (state !== "repaired") ballast.drop();
      expect(await answer({ method: "POST", body: Buffer.alloc(MEGABYTE, "x") })).toBe("200 2");
    },
  );
});

describeWith(["tmpfs"], "a standby whose folder for an ordinary server cannot be used", () => {
  test("status, doctor and switchover name a full or read-only one, until it is repaired", async () => {
    const pools = `pools: [{ id: main, run: "exec node ${GROWING}", data: ./kept }]`;
    const { nodes } = await FaultedCluster.make({ hosts: 2, copies: true, extra: pools });
    const keptOf = (host: string): string => join(nodes.folder, host, "kept");
    for (const host of nodes.hosts.keys()) {
      const mount = await mountMemory(keptOf(host), "size=128m");
      onTestFinished(() => mount.end());
    }
    nodes.startAll();
    const primary = await nodes.served();
    const standby = primary === "host-a" ? "host-b" : "host-a";
    const post = async (): Promise<string> => await (await fetch(nodes.url(), { method: "POST", body: "x" })).text();
    const isSaid = async (text: string): Promise<boolean> => (await nodes.output("status")).includes(text);
    expect(await post()).toBe("1");

    await shellCommand("mount", "-o", "remount,ro", keptOf(standby));
    await until(() => isSaid(`no failover is possible now (${standby}: it cannot take over: it cannot write to`));
    expect(await nodes.output("doctor")).toMatch(/cannot write to the data folder of the program, \S+kept \(EROFS\)/);
    await expect(nodes.command("switchover")).rejects.toThrow(/kept \(EROFS\)/);
    await shellCommand("mount", "-o", "remount,rw", keptOf(standby));
    await until(async () => !(await isSaid("EROFS")));

    const ballast = new Ballast(keptOf(standby));
    ballast.leaveBytes(4 * MEGABYTE);
    await until(() => isSaid("kept has less than 32 MiB left. Other hosts come first"));
    expect(await nodes.output("doctor")).toContain(`${standby} is the last to take over`);
    await expect(nodes.command("switchover", "--to", standby)).rejects.toThrow(/32 MiB left. Make room there/);
    expect(await nodes.primary()).toBe(primary);
    ballast.drop();
    await until(async () => !(await isSaid("MiB left")));
    await nodes.command("switchover", "--to", standby);
    expect(await post()).toBe("2");
  });
});

describeWith(["tmpfs"], "a data folder on a read-only disk, as /etc is under the shipped units", () => {
  test("the host names the disk, where Node.js says that the folder does not exist", async () => {
    const mount = await mountMemory(join(tmpdir(), "read-only"), "ro");
    onTestFinished(() => mount.end());
    expect(() => lockDataFolder(join(mount.point, "data/host-d"))).toThrow(
      `${mount.point} is read-only for this process`,
    );
  });
});

const VERSIONED = join(import.meta.dirname, "../cluster/versioned-app.ts");

describeWith(["tmpfs"], "a schema entry whose rows do not fit into the vault", () => {
  test.each([
    ["a standby that has tried it", 2, 40],
    ["the only host, with an entry of several records,", 1, 70],
  ])("%s says how much room it needs, uses none, and runs it when there is enough", async (_, hosts, size) => {
    let version = "1";
    const cluster = await FaultedCluster.make({
      hosts,
      extra: `pools: [{ id: main, app: "${VERSIONED}" }]`,
      placement: { ...ON_LOOPBACK, environment: () => ({ HOTSPARE_TEST_APP: version }) },
      disk: (point) => mountMemory(point, "size=400m"),
    });
    const { nodes, vault } = cluster;
    nodes.startAll();
    const primary = await nodes.served();
    const ballast = new Ballast(vault);
    ballast.leaveBytes(100 * MEGABYTE);
    const next = [...nodes.hosts.keys()].find((id) => id !== primary) ?? primary;
    await nodes.signal(next, "SIGTERM");
    version = `${size} MiB`;
    nodes.start(next);
    const need = `it writes ${size + 1} MiB, so the vault needs ${size + 65} MiB of free space`;
    await until(async () => (await nodes.output("status")).includes(need));
    if (next !== primary) await nodes.signal(primary, "SIGTERM");
    await until(async () => (await nodes.output("doctor")).includes("make that much room in the vault"));
    const { bavail, bsize } = statfsSync(vault);
    expect(bavail * bsize).toBeGreaterThan(90 * MEGABYTE);
    ballast.drop();
    await until(async () => (await nodes.primary()) === next);
    expect(nodes.unexpectedEnds).toEqual([]);
  });

  test("a standby adds up the entries of three pools that fit one by one, and all run them when there is that much room", async () => {
    let version = "1";
    const entries = ["a", "b", "c"].map((id) => `{ id: ${id}, app: "${VERSIONED}", routes: [{ host: ${id}.test }] }`);
    const { nodes, vault } = await FaultedCluster.make({
      hosts: 2,
      extra: `pools: [${entries.join(", ")}]`,
      placement: { ...ON_LOOPBACK, environment: () => ({ HOTSPARE_TEST_APP: version }) },
      disk: (point) => mountMemory(point, "size=400m"),
    });
    const servedBy = async (host: string): Promise<boolean> => {
      const { pools = [] } = (await nodes.status().catch(() => null)) ?? {};
      return pools.filter(({ state, primary }) => state === "serving" && primary === host).length === entries.length;
    };
    nodes.startAll();
    await until(
      async () => (await nodes.status().catch(() => null))?.pools.every(({ standbys }) => standbys.length > 0) === true,
    );
    const ballast = new Ballast(vault);
    ballast.leaveBytes(100 * MEGABYTE);
    await nodes.signal("host-b", "SIGTERM");
    await until(() => servedBy("host-a"));
    version = "20 MiB";
    nodes.start("host-b");
    await until(async () =>
      /beside the entries of other pools, so the vault needs 12\d MiB/.test(await nodes.output("status")),
    );
    await nodes.signal("host-a", "SIGTERM");
    const { bavail, bsize } = statfsSync(vault);
    expect(bavail * bsize).toBeGreaterThan(90 * MEGABYTE);
    ballast.drop();
    await until(() => servedBy("host-b"));
    expect(nodes.unexpectedEnds).toEqual([]);
  });
});
