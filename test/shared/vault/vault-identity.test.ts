import fs from "node:fs";
import path from "node:path";
import { afterEach, beforeEach, expect, test } from "vitest";
import { parseNodeId, type VaultId } from "../../../shared/ids.ts";
import { formatMembersPlace } from "../../../shared/vault/members-place.ts";
import { checkDataFolder } from "../../../shared/vault/data-folder.ts";
import { probeVault } from "../../../shared/vault/probe-vault.ts";
import { checkVaultIdentity, createVaultIdentity, type VaultLocation } from "../../../shared/vault/vault-identity.ts";
import { seededRandom, systemError, TestDirectory } from "./test-vaults.ts";

const identity = { cluster: "demo", vaultId: "0123456789abcdef0123456789abcdef" as VaultId };
const other = { cluster: "demo", vaultId: "ffffffffffffffffffffffffffffffff" as VaultId };
const random = seededRandom(5);

let directory: TestDirectory;
let place: VaultLocation;
beforeEach(() => {
  directory = new TestDirectory();
  place = { vault: directory.open(), directory: directory.path };
});
afterEach(() => directory.remove());
const put = (text: string): void => fs.writeFileSync(path.join(directory.path, "cluster.json"), text);

test("the identity of a vault is written once, and a second init keeps it", async () => {
  expect(await createVaultIdentity(place, identity)).toEqual(identity);
  expect(await createVaultIdentity(place, other)).toEqual(identity);
  expect(await checkVaultIdentity(place, identity.vaultId)).toEqual(identity);
  expect(await checkVaultIdentity(place, null)).toEqual(identity);
});

test("an empty folder, as of an unmounted share, is no vault, and stays empty", async () => {
  await expect(checkVaultIdentity(place, identity.vaultId)).rejects.toMatchObject({
    code: "HS_VAULT_MISSING",
    message: expect.stringContaining(directory.path) as string,
  });
  expect(fs.readdirSync(directory.path)).toEqual([]);
});

test("only a configuration without the id of a vault is advised to create one", async () => {
  await expect(checkVaultIdentity(place, null)).rejects.toThrow("hotspare init");
  await expect(checkVaultIdentity(place, identity.vaultId)).rejects.toThrow(/Check that the share is mounted$/);
});

test("another vault at the same path is refused by its id", async () => {
  await createVaultIdentity(place, other);
  await expect(checkVaultIdentity(place, identity.vaultId)).rejects.toMatchObject({
    code: "HS_VAULT_FOREIGN",
    details: { directory: directory.path, found: other.vaultId, accepted: identity.vaultId },
  });
});

test("members that keep the vault of another name say that name, and blame no share", async () => {
  await createVaultIdentity(place, other);
  const members = [{ id: parseNodeId("host-a"), address: { host: "127.0.0.1", port: 7102 } }];
  const renamed = formatMembersPlace({ cluster: "library", members, secret: { file: "/key" }, tls: null });
  await expect(checkVaultIdentity({ ...place, directory: renamed }, identity.vaultId)).rejects.toThrow(
    /belongs to the cluster demo .* write the former value again$/,
  );
});

test("a vault of a later format is refused with its number", async () => {
  put(JSON.stringify({ ...identity, format: 2 }));
  await expect(checkVaultIdentity(place, null)).rejects.toMatchObject({
    code: "HS_VAULT_FORMAT",
    details: { found: "2" },
  });
});

for (const text of ["", "{", "null", "[]", '{"format":1}', '{"format":1,"cluster":"x","vaultId":"../x"}']) {
  test(`an identity that reads ${JSON.stringify(text)} is neither believed nor replaced`, async () => {
    put(text);
    await expect(checkVaultIdentity(place, null)).rejects.toMatchObject({ code: "HS_VAULT_FORMAT" });
    await expect(createVaultIdentity(place, identity)).rejects.toMatchObject({ code: "HS_VAULT_FORMAT" });
    expect(fs.readFileSync(path.join(directory.path, "cluster.json"), "utf8")).toBe(text);
  });
}

test("an unwritable folder is named when a vault is created there", async () => {
  const readOnly = directory.open({
    mkdirSync: () => {
      throw systemError("EROFS", "mkdir");
    },
  });
  await expect(createVaultIdentity({ ...place, vault: readOnly }, identity)).rejects.toMatchObject({
    code: "HS_VAULT_UNWRITABLE",
    details: { directory: directory.path },
  });
});

test("the identity of a vault is not used while a power failure may still remove it", async () => {
  const vault = directory.open({
    fsyncSync: () => {
      throw systemError("EIO", "fsync");
    },
  });
  await expect(createVaultIdentity({ ...place, vault }, identity)).rejects.toMatchObject({
    code: "HS_VAULT_UNDURABLE",
  });
});

test("a share that creates each name exactly once passes the probe, which leaves nothing there", async () => {
  const vault = directory.open();
  await probeVault({ ...place, vault }, random);
  vault.close();
  expect(fs.readdirSync(path.join(directory.path, "tmp"))).toEqual([]);
});

test("a share without hard links is unsuitable", async () => {
  const vault = directory.open({
    linkSync: () => {
      throw systemError("EOPNOTSUPP", "link");
    },
  });
  await expect(probeVault({ ...place, vault }, random)).rejects.toMatchObject({ code: "HS_VAULT_UNSUITABLE" });
});

test("a share whose link replaces an existing file is unsuitable", async () => {
  const vault = directory.open({
    linkSync: (existing, name) => {
      fs.rmSync(name, { force: true });
      fs.linkSync(existing, name);
    },
  });
  await expect(probeVault({ ...place, vault }, random)).rejects.toMatchObject({ code: "HS_VAULT_UNSUITABLE" });
});

test("a share that becomes full during the probe is not unsuitable", async () => {
  let links = 0;
  const vault = directory.open({
    linkSync: (existing, name) => {
      if ((links += 1) > 8) throw systemError("ENOSPC", "link");
      fs.linkSync(existing, name);
    },
  });
  await expect(probeVault({ ...place, vault }, random)).rejects.toMatchObject({ code: "HS_VAULT_FULL" });
});

test("a share that cannot sync folders is unsuitable", async () => {
  const vault = directory.open({
    fsyncSync: () => {
      throw systemError("EINVAL", "fsync");
    },
  });
  await expect(probeVault({ ...place, vault }, random)).rejects.toMatchObject({ code: "HS_VAULT_UNSUITABLE" });
});

test("a share that cannot be written to at the start of a host is not unsuitable", async () => {
  const vault = directory.open({
    fdatasyncSync: () => {
      throw systemError("EIO", "fdatasync");
    },
  });
  await expect(probeVault({ ...place, vault }, random)).rejects.toMatchObject({ code: "HS_VAULT_IO", exit: 74 });
});

test.each([
  ["read-only now", "EROFS"],
  ["failing now", "EIO"],
  ["full now", "EDQUOT"],
] as const)("a share whose folders are %s is not unsuitable: trying again may help", async (_, code) => {
  const vault = directory.open({
    fsyncSync: () => {
      throw systemError(code, "fsync");
    },
  });
  await expect(probeVault({ ...place, vault }, random)).rejects.toMatchObject({ code: "HS_VAULT_UNDURABLE", exit: 74 });
});

test("a full share is full, not unsuitable", async () => {
  const vault = directory.open({
    writeSync: () => {
      throw systemError("ENOSPC", "write");
    },
  });
  await expect(probeVault({ ...place, vault }, random)).rejects.toMatchObject({ code: "HS_VAULT_FULL" });
});

test("the data folder of a host may neither be in the vault nor contain it", () => {
  const inside = path.join(directory.path, "data");
  expect(() => checkDataFolder(inside, directory.path)).toThrow(/inside the vault/);
  expect(() => checkDataFolder(directory.path, inside)).toThrow(/lies inside it/);
  const link = `${directory.path}-link`;
  fs.symlinkSync(directory.path, link);
  try {
    expect(() => checkDataFolder(path.join(link, "data"), directory.path)).toThrow(/inside the vault/);
  } finally {
    fs.unlinkSync(link);
  }
  checkDataFolder(`${directory.path}-data`, directory.path);
});

test("the data folders of two servers may not be one by a link", () => {
  const [shop, blog, host] = ["shop", "blog", "host"].map((name) => path.join(directory.path, name)) as [
    string,
    string,
    string,
  ];
  fs.mkdirSync(shop);
  checkDataFolder(host, "s3://vault", [shop, blog]);
  fs.symlinkSync(shop, blog);
  expect(() => checkDataFolder(host, "s3://vault", [shop, blog])).toThrow(/a link makes it a part of/);
});

test("the data folder of a server may neither contain that of a host, nor lie in its pools or the vault, also by a link", () => {
  const base = path.join(directory.path, "shop");
  const [data, vault] = [path.join(base, "cluster", "host-a"), path.join(base, "cluster", "vault")];
  fs.mkdirSync(data, { recursive: true });
  const link = path.join(directory.path, "link");
  fs.symlinkSync(base, link);
  const check = (server: string) => () => checkDataFolder(data, vault, [server]);
  for (const server of [base, link, data, path.join(link, "cluster")]) expect(check(server)).toThrow(/: it contains /);
  for (const server of [path.join(data, "pools"), path.join(link, "cluster", "vault", "shop")])
    expect(check(server)).toThrow(/: it (?:contains|lies in) .* move it into a folder of its own/);
  for (const server of [path.join(base, "data"), path.join(data, "shop"), `${base}-data`]) check(server)();
});

test("members without a vault are told to run init, and nothing of a share", async () => {
  const members = { ...place, directory: "members:host-a=127.0.0.1:1?cluster=demo&env=KEY" };
  await expect(checkVaultIdentity(members, null)).rejects.toThrow(
    "The members host-a have no vault. If the cluster is new",
  );
});
