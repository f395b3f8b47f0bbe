/**
 * A real S3 server for tests: Ceph's gateway with one monitor and one store in memory, on loopback, from Debian's
 * packages `ceph-mon`, `ceph-osd`, `ceph-common` and `radosgw`.
 */
import { spawnSync } from "node:child_process";
import { randomBytes, randomUUID } from "node:crypto";
import { mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { CreateBucketCommand } from "@aws-sdk/client-s3";
import { systemClock } from "../../shared/system-clock.ts";
import { bucketClient } from "../../shared/vault/bucket/bucket-client.ts";
import type { BucketUrl } from "../../shared/vault/bucket-url.ts";
import { freePorts } from "../cluster/free-ports.ts";
import { until } from "../until.ts";

const STORE_BYTES = 2 * 1024 ** 3;
const PROGRAMS = ["ceph-mon", "ceph-osd", "ceph", "radosgw", "radosgw-admin", "monmaptool", "ceph-authtool"];

/** Returns the missing program; `null`: none. */
export const whyNoGateway = (): string | null =>
  PROGRAMS.find((name) => spawnSync("which", [name]).status !== 0) ?? null;

export class Gateway {
  readonly place: BucketUrl;
  /** Environment variables for its clients. */
  readonly credentials = {
    AWS_ACCESS_KEY_ID: randomBytes(10).toString("hex"),
    AWS_SECRET_ACCESS_KEY: randomBytes(20).toString("hex"),
  };
  readonly #folder = mkdtempSync(join(tmpdir(), "hotspare-gateway-"));

  /** Starts it with an empty bucket. */
  static async start(): Promise<Gateway> {
    const [port = 0, monitor = 0, old = 0] = await freePorts(3);
    const gateway = new Gateway(port);
    try {
      gateway.#startAll(port, [monitor, old]);
      await gateway.#makeBucket();
      return gateway;
    } catch (error) {
      gateway.stop();
      throw error;
    }
  }

  private constructor(port: number) {
    const endpoint = `http://127.0.0.1:${port}`;
    const none = { prefix: "", encryption: null, credentials: null, profile: null };
    this.place = { ...none, bucket: "vaults", region: "us-east-1", endpoint, pathStyle: true, pollMs: 500 };
  }

  /** Ends its processes by their ids. */
  stop(): void {
    const run = join(this.#folder, "run");
    for (const file of readdirSync(run).filter((name) => name.endsWith(".pid"))) {
      const pid = Number(readFileSync(join(run, file), "utf8"));
      if (pid > 0) spawnSync("kill", ["-KILL", String(pid)]);
    }
    rmSync(this.#folder, { recursive: true, force: true });
  }

  #startAll(port: number, monitor: readonly [number, number]): void {
    for (const name of ["mon", "osd", "rgw", "run", "log"]) mkdirSync(join(this.#folder, name));
    const cluster = randomUUID();
    const address = `[v2:127.0.0.1:${monitor[0]},v1:127.0.0.1:${monitor[1]}]`;
    writeFileSync(join(this.#folder, "ceph.conf"), this.#config({ cluster, address, port }));
    this.#makeKeys();
    this.#run("monmaptool", "--create", "--fsid", cluster, "--addv", "a", address, "monmap");
    this.#run("ceph-mon", "--mkfs", "-i", "a", "--monmap", "monmap", "--keyring", "keyring", ...CONFIG);
    this.#run("ceph-mon", "-i", "a", ...CONFIG);
    const store = randomUUID();
    this.#run("ceph", ...CONFIG, "osd", "create", store);
    this.#run("ceph-osd", "-i", "0", "--mkfs", "--osd-uuid", store, ...CONFIG);
    this.#run("ceph-osd", "-i", "0", ...CONFIG);
    this.#run("radosgw", "-n", "client.rgw", ...CONFIG);
  }

  #makeKeys(): void {
    const keys = [
      ["mon.", "mon", "allow *"],
      ["client.admin", "mon", "allow *", "osd", "allow *", "mgr", "allow *"],
      ["client.rgw", "mon", "allow rw", "osd", "allow rwx"],
      ["osd.0", "mon", "allow profile osd", "osd", "allow *"],
    ];
    this.#run("ceph-authtool", "keyring", "--create-keyring");
    for (const [name = "", ...rights] of keys) {
      const caps = rights.flatMap((right, at) => (at % 2 === 0 ? ["--cap", right] : [right]));
      this.#run("ceph-authtool", "keyring", "--gen-key", "-n", name, ...caps);
    }
  }

  async #makeBucket(): Promise<void> {
    const { endpoint, bucket } = this.place;
    const answers = async (): Promise<boolean> => (await fetch(endpoint ?? "").catch(() => null)) !== null;
    await until(answers, { everyMs: 200 });
    const { AWS_ACCESS_KEY_ID: key, AWS_SECRET_ACCESS_KEY: secret } = this.credentials;
    const user = ["--uid=vault", "--display-name=vault", `--access-key=${key}`, `--secret-key=${secret}`];
    this.#run("radosgw-admin", ...CONFIG, "-n", "client.rgw", "user", "create", ...user);
    Object.assign(process.env, this.credentials);
    const client = bucketClient(this.place, systemClock, () => undefined);
    await client.send(new CreateBucketCommand({ Bucket: bucket }));
    client.destroy();
  }

  #config({
    cluster,
    address,
    port,
  }: {
    readonly cluster: string;
    readonly address: string;
    readonly port: number;
  }): string {
    const at = (name: string): string => join(this.#folder, name);
    return `[global]
fsid = ${cluster}
mon host = ${address}
keyring = ${at("keyring")}
run dir = ${at("run")}
pid file = ${at("run")}/$name.pid
admin socket = ${at("run")}/$name.$pid.asok
log file = ${at("log")}/$name.log
public addr = 127.0.0.1
cluster addr = 127.0.0.1
ms bind ipv6 = false
auth allow insecure global id reclaim = false
osd pool default size = 1
osd pool default min size = 1
osd pool default pg num = 4
osd crush chooseleaf type = 0
mon allow pool size one = true
mon data avail crit = 1
mon data avail warn = 2
[mon]
mon data = ${at("mon")}
[osd]
osd data = ${at("osd")}
osd objectstore = memstore
memstore device bytes = ${STORE_BYTES}
[client.rgw]
rgw data = ${at("rgw")}
rgw frontends = beast endpoint=127.0.0.1:${port} tcp_nodelay=1
rgw enable usage log = false
`;
  }

  #run(program: string, ...args: readonly string[]): void {
    const { status, stderr } = spawnSync(program, args, { cwd: this.#folder, encoding: "utf8" });
    if (status !== 0) throw new Error(`${program} ${args.join(" ")} ended with ${status}: ${stderr}`);
  }
}

const CONFIG = ["-c", "ceph.conf"];
