/** What `hotspare config check` finds on this machine beside a valid file, also in a vault on the disks of members. */
import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { afterAll, beforeAll, expect, test } from "vitest";
import { loadConfig } from "../../../shared/config/load-config.ts";
import { parsePoolId } from "../../../shared/ids.ts";
import { formatAddress } from "../../../shared/net/address.ts";
import { systemClock } from "../../../shared/system-clock.ts";
import { recordName } from "../../../shared/vault/layout.ts";
import { createVaultIdentity } from "../../../shared/vault/vault-identity.ts";
import { Chain } from "../../shared/formats/journal/records.ts";
import { LocalMembers } from "../../shared/vault/members/local-members.ts";
import { hotspare, type Shown } from "../console.ts";

let members: LocalMembers;

/** Writes a file whose only pool has this id, and returns its name. */
function fileWith(pool: string): string {
  const file = join(members.folder, "hotspare.yaml");
  const hosts = members.place.members.map(({ id, address }, at) => {
    const [listen, control] = [`127.0.0.1:${61_001 + at}`, `127.0.0.1:${61_011 + at}`];
    return `  - { id: ${id}, listen: "${listen}", control: "${control}", member: "${formatAddress(address)}", data: ./data/${id} }`;
  });
  writeFileSync(
    file,
    `cluster: test
secret: { file: cluster.key }
vault: { members: [${members.ids.join(", ")}] }
proxies: []
hosts:
${hosts.join("\n")}
pools: [{ id: ${pool} }]
`,
  );
  return file;
}

const check = (pool: string): Promise<Shown> =>
  hotspare(["config", "check", "--config", fileWith(pool)], { clock: systemClock });

beforeAll(async () => {
  members = await LocalMembers.start();
  const vault = members.open();
  const { id: vaultId, directory } = loadConfig(fileWith("orders"), {}).vault;
  await createVaultIdentity({ vault, directory }, { cluster: "test", vaultId: vaultId! });
  const chain = new Chain();
  chain.fence("m-1");
  chain.batch([], 3);
  for (const { record, bytes } of chain.records)
    await vault.put(recordName(parsePoolId("orders"), record.header.slot), bytes);
});
afterAll(() => members.close());

test("config check warns of a file that begins an empty pool in the place of one with data", async () => {
  const { code, err } = await check("ordres");
  expect([code, err]).toEqual([
    0,
    expect.stringContaining("nobody serves the data of pool orders (2 writes), and pool ordres begins empty"),
  ]);
  expect(await check("orders")).toMatchObject({ code: 0, err: "" });
});

test("config check does not call the pool of a server empty, because that begins with its folder", async () => {
  const { err } = await check("blog, run: node server.js, data: ./blog");
  expect(err).toContain(`and pool blog begins with what ${join(members.folder, "blog")} has`);
});

test("config check accepts a file whose members do not answer", async () => {
  for (const id of members.ids) await members.stop(id);
  expect(await check("ordres")).toMatchObject({ code: 0, err: "" });
});

test("config check accepts a file whose secret this machine lacks, and says that no node can start here", async () => {
  const file = fileWith("orders");
  const text = readFileSync(file, "utf8");
  writeFileSync(
    file,
    text.replace("cluster.key", "missing.key").replace("vault: {", `vault: { id: "${"5".repeat(32)}",`),
  );
  const { code, err } = await hotspare(["config", "check", "--config", file], { clock: systemClock });
  expect([code, err]).toEqual([0, expect.stringMatching(/^no node can start here: .*missing\.key.* does not exist/)]);
});
