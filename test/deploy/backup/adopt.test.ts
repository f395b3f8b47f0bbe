/** `hotspare adopt` on files: which vaults it refuses, what it changes, and that an interrupted run can be repeated. */
import {
  appendFileSync,
  cpSync,
  existsSync,
  mkdirSync,
  readdirSync,
  readFileSync,
  rmSync,
  statSync,
  writeFileSync,
} from "node:fs";
import { join } from "node:path";
import { afterEach, beforeEach, expect, test } from "vitest";
import { PublishedFolder } from "../../../host/program/data/published-folder.ts";
import { programFolderOf } from "../../../host/replica/pool-data-folder.ts";
import { loadConfig } from "../../../shared/config/load-config.ts";
import { writeHostStatusFile } from "../../../shared/formats/host-status-file.ts";
import { requireOwnVault } from "../../../shared/formats/vault-home.ts";
import { NO_DECISIONS } from "../../../shared/formats/revisions/decisions.ts";
import { NO_POOL_DECISIONS } from "../../../shared/formats/revisions/pool-decisions.ts";
import { RevisionLog } from "../../../shared/formats/revisions/revision-log.ts";
import { parseNodeId, parsePoolId, randomId, type RecordId } from "../../../shared/ids.ts";
import { systemRandom } from "../../../shared/random.ts";
import { systemClock } from "../../../shared/system-clock.ts";
import { DirectoryVault } from "../../../shared/vault/directory/directory-vault.ts";
import { NO_LARGE_FILES } from "../../host/program/no-large-files.ts";
import { TestDirectory } from "../../shared/vault/test-vaults.ts";
import { hotspare, type Shown } from "../console.ts";

const CONFIG = `cluster: shop
secret: { file: cluster.key }
vault: { directory: ./vault }
proxies:
  - { id: proxy-1, listen: "127.0.0.1:1100", admin: "127.0.0.1:1110" }
hosts:
  - { id: host-a, listen: "127.0.0.1:1120", control: "127.0.0.1:1121", data: ./data/host-a } # the first one
  - { id: host-c, listen: "127.0.0.1:1140", control: "127.0.0.1:1141", data: /elsewhere/host-c }
backup: [{ to: ./backups }]
`;
const ADDRESS = `addresses: [{ ip: 192.0.2.7/24, on: eth0 }]
tokens: [{ id: everybody, sha256: none, spaces: "*", rights: [read] }]
`;
const JOINED = {
  kind: "host",
  id: "host-c",
  listen: "127.0.0.1:1140",
  control: "127.0.0.1:1141",
  advertise: "127.0.0.1:1140",
  data: "/elsewhere/host-c",
  candidate: true,
} as const;

let directory: TestDirectory;
let [original, copy] = ["", ""];

const run = (...args: readonly string[]): Promise<Shown> => hotspare(args, { clock: systemClock });
const adopt = (folder: string, ...more: readonly string[]): Promise<Shown> =>
  run("adopt", "--yes", "--config", join(folder, "hotspare.yaml"), ...more);
const configIn = (folder: string) => loadConfig(join(folder, "hotspare.yaml"), {});
const vaultIn = (folder: string): DirectoryVault =>
  new DirectoryVault({ directory: join(folder, "vault"), random: systemRandom, clock: systemClock });

/** Everything in a folder, with its contents. */
const contentsOf = (folder: string): readonly string[] =>
  readdirSync(folder, { recursive: true, withFileTypes: true })
    .map((entry) => join(entry.parentPath, entry.name))
    .toSorted()
    .map((path) => (statSync(path).isFile() ? `${path}: ${readFileSync(path, "hex")}` : path));

/** Makes a cluster whose host-a ran, and in which host-c joined and pool `old` was exported. */
beforeEach(async () => {
  directory = new TestDirectory();
  [original, copy] = [join(directory.path, "original"), join(directory.path, "copy")];
  mkdirSync(join(original, "backups"), { recursive: true });
  writeFileSync(join(original, "hotspare.yaml"), CONFIG);
  expect(await run("init", "--yes", "--config", join(original, "hotspare.yaml"))).toMatchObject({ code: 0 });
  const vault = vaultIn(original);
  const decided = { by: "kim", atMs: 1, reason: "" };
  const pools = { ...NO_POOL_DECISIONS, exported: [{ pool: "old", ...decided }] };
  const decisions = { ...NO_DECISIONS, revision: 1, added: [JOINED], pools };
  const change = { type: "add", node: JOINED } as const;
  await new RevisionLog(vault).publish({
    id: randomId<RecordId>(systemRandom),
    writtenBy: "host-a",
    ...decided,
    change,
    decisions,
  });
  const config = configIn(original);
  const [self] = config.hosts;
  const home = await requireOwnVault({ vault, directory: config.vault.directory, config, self: self! });
  const host = parseNodeId("host-a");
  await writeHostStatusFile(vault, { host, bootId: "0".repeat(32), version: "1", tick: 1, wallMs: 0, pools: [], home });
  const data = join(original, "data/host-a");
  mkdirSync(join(data, "pools"), { recursive: true });
  const { dev, ino } = statSync(data);
  writeFileSync(join(data, "boot"), `${"0".repeat(32)} start ${dev} ${ino}\n`);
});
afterEach(() => directory.remove());

/** Copies the cluster, and gives the copy other ports. */
function makeCopy(): void {
  cpSync(original, copy, { recursive: true });
  writeFileSync(
    join(copy, "hotspare.yaml"),
    readFileSync(join(copy, "hotspare.yaml"), "utf8").replaceAll(":11", ":12"),
  );
}

test("a copy gets a name, a secret and a vault id of its own, and forgets joined nodes, backups and the data of its hosts", async () => {
  makeCopy();
  const before = contentsOf(original);
  expect(await adopt(copy)).toMatchObject({ code: 0, out: expect.stringContaining("hotspare resume") as string });
  expect(contentsOf(original)).toEqual(before);
  const [old, own] = [configIn(original), configIn(copy)];
  expect(own).toMatchObject({ cluster: "shop-copy", copyOf: "shop", backup: [] });
  expect(own.hosts.map(({ id }) => id)).toEqual(["host-a"]);
  expect(readFileSync(own.file, "utf8")).toContain("# the first one");
  expect(own.vault.id).not.toBe(old.vault.id);
  expect(readFileSync((own.secret as { file: string }).file, "utf8")).not.toBe(
    readFileSync((old.secret as { file: string }).file, "utf8"),
  );
  expect(JSON.parse(readFileSync(join(copy, "vault/cluster.json"), "utf8"))).toMatchObject({
    cluster: "shop-copy",
    vaultId: own.vault.id,
  });
  const { decisions } = (await new RevisionLog(vaultIn(copy)).newest())!;
  expect(decisions).toMatchObject({ revision: 2, added: [], pools: { exported: [{ pool: "old" }] } });
  expect([existsSync(join(copy, "data/host-a/pools")), readdirSync(join(copy, "vault/hosts"))]).toEqual([false, []]);
  expect(await adopt(copy)).toMatchObject({ code: 0, out: expect.stringContaining("already") as string });
});

test("a run that was interrupted continues with the id and the secret that it has chosen", async () => {
  makeCopy();
  await adopt(copy);
  const done = configIn(copy);
  // As after a power cut between the two steps of the last change.
  rmSync(join(copy, "vault/cluster.json"));
  expect(await adopt(copy)).toMatchObject({ code: 0 });
  // As after one right after the first change.
  cpSync(join(original, "vault"), join(copy, "vault"), { recursive: true });
  rmSync((done.secret as { file: string }).file);
  expect(await adopt(copy)).toMatchObject({ code: 0 });
  expect(configIn(copy)).toEqual(done);
  expect(readFileSync(join(copy, "vault/cluster.json"), "utf8")).toContain(done.vault.id);
  expect(existsSync((done.secret as { file: string }).file)).toBe(true);
});

test("the original is refused, also by a file with other ports that names its vault or its data", async () => {
  const before = contentsOf(join(original, "vault"));
  expect(await adopt(original)).toMatchObject({ code: 64, err: expect.stringContaining("is a copy") as string });
  makeCopy();
  const file = join(copy, "hotspare.yaml");
  const text = readFileSync(file, "utf8");
  writeFileSync(file, text.replace("./vault", join(original, "vault")));
  expect(await adopt(copy)).toMatchObject({ code: 64, err: expect.stringContaining("nothing shows") as string });
  writeFileSync(file, text.replace("./data/host-a", join(original, "data/host-a")));
  expect(await adopt(copy)).toMatchObject({ code: 64, err: expect.stringContaining("that of the original") as string });
  expect(contentsOf(join(original, "vault"))).toEqual(before);
  expect(existsSync(join(original, "data/host-a/pools"))).toBe(true);
});

test("a cluster that was moved with other ports keeps its secret and its id, and only forgets where it ran", async () => {
  makeCopy();
  const before = readFileSync(join(copy, "hotspare.yaml"), "utf8");
  expect(await adopt(copy, "--moved")).toMatchObject({ code: 0 });
  expect(readFileSync(join(copy, "hotspare.yaml"), "utf8")).toBe(before);
  const config = configIn(copy);
  const [self] = config.hosts;
  await requireOwnVault({ vault: vaultIn(copy), directory: config.vault.directory, config, self: self! });
});

test("resume removes the mark of a copy, and names the addresses that it takes", async () => {
  makeCopy();
  await adopt(copy);
  const file = join(copy, "hotspare.yaml");
  const text = readFileSync(file, "utf8").replace('"127.0.0.1:1200"', '"0.0.0.0:1200", advertise: "127.0.0.1:1200"');
  writeFileSync(file, `${text}${ADDRESS}`);
  expect(await run("resume", "--yes", "--config", file)).toMatchObject({
    code: 0,
    out: expect.stringContaining("take 192.0.2.7/24, also from shop") as string,
  });
  expect(configIn(copy).copyOf).toBeNull();
  expect(await run("resume", "--yes", "--config", file)).toMatchObject({
    out: expect.stringContaining("Nothing rests") as string,
  });
});

test.each([
  {
    what: "has the same folder",
    run: "true",
    data: "../shared",
    isNoted: true,
    said: "which is the data of the original",
  },
  {
    what: "may have the same folder",
    run: "true",
    data: "../shared",
    isNoted: false,
    said: "which may be the data of",
  },
  {
    what: "runs beside that folder",
    run: 'cd "$HOTSPARE_FOLDER/.." && true',
    data: "../new",
    isNoted: true,
    said: "Copy the whole project",
  },
  { what: "has a new folder", run: "true", data: "../new", isNoted: true, said: null },
  { what: "has a copy of the folder", run: "true", data: "./own", isNoted: true, said: null },
])(
  "adopt keeps a copy from the data of the original's server, if its own $what",
  async ({ run: command, data, isNoted, said }) => {
    const served = data === "./own" ? join(original, "own") : join(directory.path, "shared");
    mkdirSync(served);
    writeFileSync(join(served, "shop.db"), "real");
    const program = programFolderOf(join(original, "data/host-a"), parsePoolId("main"));
    if (isNoted) new PublishedFolder(program, { files: NO_LARGE_FILES, folders: [] }).own(served);
    appendFileSync(join(original, "hotspare.yaml"), `pools: [{ id: main, run: '${command}', data: ${data} }]\n`);
    makeCopy();
    const { code, err } = await adopt(copy);
    expect([code, err]).toEqual(said === null ? [0, ""] : [64, expect.stringContaining(said)]);
    expect(configIn(copy).copyOf).toBe(said === null ? "shop" : null);
  },
);
