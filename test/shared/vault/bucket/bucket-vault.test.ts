/** A vault in an object store in this process, which can simulate every failure. `npm run test:s3` uses a real one. */
import { mkdtempSync, rmSync, truncateSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterEach, beforeEach, describe, expect, it, vi } from "vitest";
import type { PoolId, Sha256 } from "../../../../shared/ids.ts";
import { slot } from "../../../../shared/position.ts";
import { systemRandom } from "../../../../shared/random.ts";
import type { Clock } from "../../../../shared/clock.ts";
import { systemClock } from "../../../../shared/system-clock.ts";
import { bucketError } from "../../../../shared/vault/bucket/bucket-errors.ts";
import { BucketVault } from "../../../../shared/vault/bucket/bucket-vault.ts";
import { formatBucketUrl, parseBucketUrl } from "../../../../shared/vault/bucket-url.ts";
import { checkpointImageName, recordFolder, recordName } from "../../../../shared/vault/layout.ts";
import { mayAppear } from "../../../../host/vault/host-vault.ts";
import { probeVault } from "../../../../shared/vault/probe-vault.ts";
import { vaultContract } from "../../../contract/vault-contract.ts";
import { CREDENTIALS, FakeStore } from "../fake-store.ts";

const pool = "main" as PoolId;
const name = recordName(pool, slot(1));
const bytes = Buffer.from("a record");
const CHANCES = { clock: systemClock, random: systemRandom };

beforeEach(() => {
  for (const [key, value] of Object.entries(CREDENTIALS)) vi.stubEnv(key, value);
});
afterEach(() => void vi.unstubAllEnvs());

vaultContract(
  "in a bucket",
  async () => {
    const store = await FakeStore.start();
    const [vault, other] = [new BucketVault(store.place, CHANCES), new BucketVault(store.place, CHANCES)];
    const close = async (): Promise<void> => {
      for (const each of [vault, other]) each.close();
      await store.stop();
    };
    return { vault, other, close };
  },
  { watches: false },
);

describe("a vault in a bucket", () => {
  let store: FakeStore;
  let vault: BucketVault;
  beforeEach(async () => {
    store = await FakeStore.start();
    vault = new BucketVault(store.place, CHANCES);
  });
  afterEach(async () => {
    vault.close();
    await store.stop();
  });

  it.each([
    ["cuts its connections", { type: "cut" }],
    ["lies behind a proxy", { type: "before", status: 502, code: "BadGateway" }],
  ] as const)("confirms nothing in a store that %s, and comes back empty", async (_, trouble) => {
    const range = { offset: 0, maxBytes: 100 };
    store.objects.set("demo/cluster.json", bytes);
    await vault.put(name, bytes);
    const disk = new Map(store.objects);
    store.objects.clear();
    store.trouble("PUT", trouble);
    const [second, third] = [recordName(pool, slot(2)), recordName(pool, slot(3))];
    const missing = { code: "HS_VAULT_MISSING", message: expect.stringContaining("has lost its vault") };
    expect(await vault.put(second, bytes)).toMatchObject({ type: "unknown", error: missing });
    await expect(vault.get(second, range)).rejects.toMatchObject(missing);
    await expect(vault.get(name, range)).rejects.toMatchObject(missing);
    await vault.put(third, bytes);
    expect(store.objects.has(`demo/${third}`)).toBe(false);
    store.objects.clear();
    for (const [key, value] of disk) store.objects.set(key, value);
    expect(await vault.get(second, range)).toBeNull();
    expect(await vault.put(second, bytes)).toEqual({ type: "created" });
  });

  it("looks for the vault once a minute while nothing happens, and so finds a bucket that was emptied", async () => {
    let nowMs = 0;
    const calm = new BucketVault(store.place, { ...CHANCES, clock: { ...systemClock, monotonicMs: () => nowMs } });
    store.objects.set("demo/cluster.json", bytes);
    for (const at of [1, 2, 3]) await calm.put(recordName(pool, slot(at)), bytes);
    expect(store.asked.filter((asked) => asked.includes("cluster.json"))).toHaveLength(1);
    store.objects.clear();
    nowMs = 61_000;
    expect(await calm.put(name, bytes)).toMatchObject({ type: "unknown", error: { code: "HS_VAULT_MISSING" } });
    calm.close();
  });

  it("names the file of credentials that lacks its profile", () => {
    const url = { ...store.place, credentials: "/etc/hotspare/bucket-key" };
    const { message } = bucketError({ name: "CredentialsProviderError" }, { url, action: "read", name });
    expect(message).toMatch(/no credentials in \/etc\/hotspare\/bucket-key\. .* \[default\], aws_access_key_id = /);
  });

  it("touches nothing outside its prefix", async () => {
    store.objects.set("cluster.json", bytes);
    store.objects.set("demo-2/cluster.json", bytes);
    await vault.put(name, bytes);
    await vault.list(recordFolder(pool, slot(1)));
    expect(store.asked.filter((asked) => !asked.includes(" demo/"))).toEqual([]);
    expect([...store.objects.keys()].at(-1)).toBe(`demo/${name}`);
  });

  it.each([
    ["an error after the put took effect", { type: "after", status: 500, code: "InternalError" }],
    ["an answer that never came", { type: "cut" }],
  ] as const)(
    "reports that the name exists when its next attempt finds its own object, after %s",
    async (_, trouble) => {
      store.trouble("PUT", trouble);
      expect(await vault.put(name, bytes)).toEqual({ type: "exists" });
      expect(await vault.get(name, { offset: 0, maxBytes: 100 })).toEqual(bytes);
    },
  );

  it("repeats a put after an error without effect, or after a conflict with another put", async () => {
    store.trouble("PUT", { type: "before", status: 503, code: "SlowDown" });
    store.trouble("PUT", { type: "before", status: 409, code: "ConditionalRequestConflict" });
    expect(await vault.put(name, bytes)).toEqual({ type: "created" });
  });

  it("reads an object whose length a proxy in between has left out", async () => {
    await vault.put(name, bytes);
    for (const maxBytes of [100, bytes.length, 3]) {
      store.trouble("GET", { type: "chunked" });
      expect(await vault.get(name, { offset: 0, maxBytes })).toEqual(bytes.subarray(0, maxBytes));
    }
  });

  it("reports an unknown outcome when a refusal follows an attempt that may have taken effect", async () => {
    store.trouble("PUT", { type: "after", status: 500, code: "InternalError" });
    store.trouble("PUT", { type: "before", status: 409, code: "ConditionalRequestConflict" });
    store.trouble("PUT", { type: "before", status: 403, code: "AccessDenied" });
    expect(await vault.put(name, bytes)).toMatchObject({ type: "unknown" });
    expect(await vault.get(name, { offset: 0, maxBytes: 100 })).toEqual(bytes);
  });

  it("reports an unknown outcome when the store fails again and again", async () => {
    for (let tries = 0; tries < 10; tries += 1)
      store.trouble("PUT", { type: "after", status: 500, code: "InternalError" });
    store.objects.clear();
    const result = await vault.put(name, bytes);
    expect(["unknown", "exists"]).toContain(result.type);
  });

  it.each([
    ["AccessDenied", 403, "HS_VAULT_UNWRITABLE", "do not allow to write"],
    ["InvalidAccessKeyId", 403, "HS_VAULT_UNSUITABLE", "does not know this access key"],
    ["SignatureDoesNotMatch", 403, "HS_VAULT_UNSUITABLE", "secret key"],
    ["NoSuchBucket", 404, "HS_VAULT_UNSUITABLE", "there is no bucket vaults"],
  ])("reports %s as a refusal, with advice", async (code, status, expected, text) => {
    store.trouble("PUT", { type: "before", status, code });
    const result = await vault.put(name, bytes);
    expect(result).toMatchObject({ type: "refused", error: { code: expected } });
    expect("error" in result && result.error.message).toContain(text);
  });

  it.each([
    ["InvalidAccessKeyId", 403, true],
    ["SignatureDoesNotMatch", 403, false],
    ["RequestTimeTooSkewed", 403, true],
    ["NoSuchBucket", 404, false],
    // What a repetition gets if the answer to the winner was lost.
    ["PreconditionFailed", 412, true],
  ])("lets a host that starts wait after %s (%i): %s", async (code, status, waits) => {
    for (let put = 0; put < 8; put += 1) store.trouble("PUT", { type: "before", status, code });
    const error = await probeVault({ vault, directory: "s3://vaults/demo" }, systemRandom).catch((one: unknown) => one);
    expect([error instanceof Error, mayAppear(error)]).toEqual([true, waits]);
  });

  it("repeats a read whose answer ends in the middle", async () => {
    await vault.put(name, bytes);
    store.trouble("GET", { type: "half" });
    expect(await vault.get(name, { offset: 0, maxBytes: 100 })).toEqual(bytes);
  });

  it("rejects a store that ignores conditions before it is used", async () => {
    const place = { vault, directory: "s3://vaults/demo" };
    await expect(probeVault(place, systemRandom)).resolves.toBeUndefined();
    store.ignoresConditions = true;
    await expect(probeVault(place, systemRandom)).rejects.toMatchObject({ code: "HS_VAULT_UNSUITABLE" });
  });

  it("reads replaced credentials from their file again, even if that is missing for a while", async () => {
    for (const key of Object.keys(CREDENTIALS)) vi.stubEnv(key, undefined);
    const folder = mkdtempSync(join(tmpdir(), "hotspare-credentials-"));
    const file = join(folder, "credentials");
    const write = (key: string): void =>
      writeFileSync(file, `[default]\naws_access_key_id = ${key}\naws_secret_access_key = secret\n`);
    let nowMs = 0;
    const clock: Clock = { ...systemClock, monotonicMs: () => nowMs };
    const vault = new BucketVault({ ...store.place, credentials: file }, { ...CHANCES, clock });
    const keyOfNext = async (): Promise<string | undefined> => {
      nowMs += 60_000;
      await vault.get(name, { offset: 0, maxBytes: 1 });
      return store.accessKeys.at(-1);
    };
    write("first");
    expect(await keyOfNext()).toBe("first");
    write("second");
    expect(await keyOfNext()).toBe("second");
    rmSync(file);
    expect(await keyOfNext()).toBe("second");
    write("third");
    expect(await keyOfNext()).toBe("third");
    vault.close();
    rmSync(folder, { recursive: true });
  });

  it("asks the store for its region when none is configured", async () => {
    for (const name of ["AWS_REGION", "AWS_DEFAULT_REGION"]) vi.stubEnv(name, undefined);
    vi.stubEnv("AWS_CONFIG_FILE", "/none");
    const lost = new BucketVault({ ...store.place, region: null }, CHANCES);
    await expect(lost.get(name, { offset: 0, maxBytes: 1 })).rejects.toThrow(/vault\.s3\.region/);
    lost.close();
  });

  it("is not taken for empty when the bucket is missing", async () => {
    const elsewhere = new BucketVault({ ...store.place, bucket: "none" }, CHANCES);
    await expect(elsewhere.get(name, { offset: 0, maxBytes: 1 })).rejects.toMatchObject({
      code: "HS_VAULT_UNSUITABLE",
    });
    await expect(elsewhere.list(recordFolder(pool, slot(1)))).rejects.toMatchObject({ code: "HS_VAULT_UNSUITABLE" });
    elsewhere.close();
  });

  it("lists all names, in however many pages the store returns them", async () => {
    store.pageSize = 2;
    for (let at = 1; at <= 5; at += 1) await vault.put(recordName(pool, slot(at)), bytes);
    expect(await vault.list(recordFolder(pool, slot(1)))).toHaveLength(5);
  });

  it("stores a large file in parts, whole", async () => {
    const folder = mkdtempSync(join(tmpdir(), "hotspare-bucket-"));
    const file = join(folder, "image");
    writeFileSync(file, bytes);
    truncateSync(file, 40 * 1024 * 1024 + 7);
    const image = checkpointImageName(pool, slot(1), "0".repeat(64) as Sha256);
    expect(await vault.put(image, { file })).toEqual({ type: "created" });
    expect(await vault.put(image, { file })).toEqual({ type: "exists" });
    const end = await vault.get(image, { offset: 40 * 1024 * 1024, maxBytes: 100 });
    expect([end?.length, store.asked.filter((asked) => asked.startsWith("PUT")).length]).toEqual([7, 3]);
    rmSync(folder, { recursive: true });
  });
});

it("the place of a bucket is read back from its text", () => {
  const place = {
    bucket: "b.c",
    prefix: "a/b",
    region: "eu-central-1",
    endpoint: "http://[::1]:9000",
    pathStyle: true,
    encryption: "aws:kms",
    credentials: "/etc/a b",
    profile: "p",
    pollMs: 5000,
  } as const;
  expect(parseBucketUrl(formatBucketUrl(place))).toEqual(place);
  const plain = { ...place, prefix: "", region: null, endpoint: null, pathStyle: false, encryption: null };
  const bare = { ...plain, credentials: null, profile: null, pollMs: 2000 };
  expect(formatBucketUrl(bare)).toBe("s3://b.c");
  expect(parseBucketUrl("s3://b.c")).toEqual(bare);
});
