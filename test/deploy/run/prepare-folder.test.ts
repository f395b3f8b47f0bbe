/** What `hotspare up` refuses, or finds, before it starts anything. */
import {
  appendFileSync,
  cpSync,
  existsSync,
  mkdirSync,
  readdirSync,
  readFileSync,
  renameSync,
  rmSync,
  symlinkSync,
  writeFileSync,
} from "node:fs";
import { execFileSync } from "node:child_process";
import { once } from "node:events";
import { createServer } from "node:net";
import { dirname, join } from "node:path";
import { afterEach, expect, onTestFinished, test } from "vitest";
import { initCluster } from "../../../deploy/cli/init/init-cluster.ts";
import { localClusterText, PORTS_IN_BLOCK } from "../../../deploy/cli/init/local-cluster.ts";
import { prepareFolder, usualFolder } from "../../../deploy/cli/run/prepare-folder.ts";
import { watchedFolders } from "../../../deploy/cli/run/watch/watched-files.ts";
import { PublishedFolder } from "../../../host/program/data/published-folder.ts";
import { folderVariable } from "../../../shared/config/server-folder.ts";
import { freePorts } from "../../cluster/free-ports.ts";
import { temporaryFolder } from "../../shared/config/example-config.ts";
import { hotspare, SILENT } from "../console.ts";

const base = temporaryFolder();
let clusters = 0;
const newFolder = (): string => join(base, `shop-${++clusters}`, "hotspare-data");

/** Makes a cluster as `up` does. */
async function cluster(pools = ""): Promise<string> {
  const folder = newFolder();
  const [a = 0, b = 0, c = 0, d = 0] = await freePorts(4);
  const template = `${localClusterText({ proxies: [[a, b]], hosts: [[c, d]] })}${pools}`;
  await initCluster({ ...SILENT, file: join(folder, "hotspare.yaml"), template });
  return folder;
}

/** As a host does that has run. */
function leaveState(folder: string): void {
  mkdirSync(join(folder, "data", "host-a", "pools", "main", "1"), { recursive: true });
  writeFileSync(join(folder, "data", "host-a", "pools", "main", "1", "state.db"), "");
}

const SERVER = "pools:\n  - { id: main, run: node server.js, data: ../data }\n";

/** Tests really leave it, because `npm start` may have made a cluster there. */
const HOME = process.cwd();
afterEach(() => process.chdir(HOME));

test("up refuses --load for a server, whose data the load would change", async () => {
  const folder = newFolder();
  const server = { run: "node server.js", data: join(dirname(folder), "data") };
  const refusal = { code: "HS_USAGE", message: expect.stringContaining("pool main runs a server, which would get") };
  await expect(prepareFolder({ folder, ...server, load: true }, SILENT)).rejects.toMatchObject(refusal);
  expect(existsSync(folder)).toBe(false);
  await expect(prepareFolder({ folder: await cluster(SERVER), load: true }, SILENT)).rejects.toMatchObject(refusal);
});

test.each([
  "gunicorn -b 127.0.0.1: shop:app",
  "php -S localhost:",
  "php -S [::1]: -t public",
  "npm start -- --port",
  "flask run --port= --debug",
])("up refuses %s, whose $PORT the shell has replaced, and makes nothing", async (run) => {
  const folder = newFolder();
  const server = { run, data: join(dirname(folder), "data") };
  await expect(prepareFolder({ folder, ...server }, SILENT)).rejects.toMatchObject({
    code: "HS_USAGE",
    message: expect.stringContaining("put the command into single quotes"),
  });
  expect(existsSync(folder)).toBe(false);
});

test("up accepts --load beside a server if the documents go to another pool", async () => {
  const folder = await cluster(`${SERVER}  - { id: documents, routes: [{ path: /spaces }] }\n`);
  const { config } = await prepareFolder({ folder, load: true }, SILENT);
  expect(config.pools).toHaveLength(2);
});

test("up starts no member of the vault beside a cluster that runs, and leaves no file", async () => {
  const folder = newFolder();
  const ports = await freePorts(11);
  const taken = createServer().listen(ports.at(-1), "127.0.0.1");
  onTestFinished(() => void taken.close());
  await once(taken, "listening");
  const at = (...keys: string[]): string => keys.map((key) => `${key}: "127.0.0.1:${ports.pop()}"`).join(", ");
  const hosts = ["host-a", "host-b", "host-c"];
  const config = `cluster: test
vault: { members: [${hosts.join(", ")}] }
proxies: [{ id: proxy-1, ${at("listen", "admin")} }]
hosts: [${hosts.map((host) => `{ id: ${host}, ${at("listen", "control", "member")}, data: ./${host} }`).join(", ")}]
`;
  mkdirSync(folder, { recursive: true });
  writeFileSync(join(folder, "hotspare.yaml"), config);
  expect((await hotspare(["up", "--folder", folder])).err).toContain("HS_PORT_TAKEN");
  expect(readdirSync(folder)).toEqual(["hotspare.yaml"]);
});

test("up says that it has replaced a secret that was deleted, and only then", async () => {
  const folder = await cluster();
  const secret = join(folder, "cluster.key");
  const notes = async (): Promise<string> => (await prepareFolder({ folder }, SILENT)).notes.join("\n");
  rmSync(secret);
  expect(await notes()).toContain(`created the secret ${secret}, because there was none`);
  expect(await notes()).not.toContain("secret");
});

test("up refuses a data folder that contains the cluster's, or lies in it, also by a link, and makes nothing", async () => {
  const folder = newFolder();
  const project = dirname(folder);
  mkdirSync(project);
  symlinkSync(project, `${project}-link`);
  const start = (data: string) => prepareFolder({ folder, run: "node server.js", data }, SILENT);
  for (const data of [project, `${project}-link`, base, folder])
    await expect(start(data)).rejects.toMatchObject({
      code: "HS_USAGE",
      message: expect.stringMatching(/contains the cluster's folder .* move it into a folder of its own.* --folder/),
    });
  await expect(start(join(`${project}-link`, "hotspare-data", "shop"))).rejects.toMatchObject({
    message: expect.stringContaining("lies in the cluster's folder"),
  });
  expect(existsSync(folder)).toBe(false);
});

test("up refuses a data folder in which another cluster has its vault, and makes nothing", async () => {
  const folder = newFolder();
  const other = join(dirname(folder), "shop");
  const vault = join(other, "hotspare-data", "vault");
  mkdirSync(join(vault, "pools"), { recursive: true });
  writeFileSync(join(vault, "cluster.json"), "{}");
  const refusal = { code: "HS_DATA_UNSUITABLE", message: expect.stringContaining(`contains the vault ${vault}`) };
  const run = { folder, run: "node server.js", data: other };
  await expect(prepareFolder(run, SILENT)).rejects.toMatchObject(refusal);
  expect(existsSync(folder)).toBe(false);
});

test("up refuses a file as the data folder of a server, and makes nothing", async () => {
  const folder = newFolder();
  mkdirSync(dirname(folder));
  const data = join(dirname(folder), "server.js");
  writeFileSync(data, "");
  const refusal = { code: "HS_DATA_UNSUITABLE", message: expect.stringContaining(`${data}: it is a file`) };
  await expect(prepareFolder({ folder, run: "node server.js", data }, SILENT)).rejects.toMatchObject(refusal);
  expect(existsSync(folder)).toBe(false);
  const known = await cluster(SERVER);
  writeFileSync(join(dirname(known), "data"), "");
  await expect(prepareFolder({ folder: known }, SILENT)).rejects.toMatchObject({ code: "HS_DATA_UNSUITABLE" });
});

test("up without its vault says what brings the data of a server back, and that works", async () => {
  const folder = await cluster(SERVER);
  const data = join(dirname(folder), "data");
  mkdirSync(data);
  rmSync(join(folder, "vault"), { recursive: true });
  await expect(prepareFolder({ folder }, SILENT)).rejects.toMatchObject({
    code: "HS_VAULT_MISSING",
    exit: 78,
    message: expect.stringContaining(`still in ${data}. Move ${folder} away, and start again with the same --run`),
  });
  renameSync(folder, `${folder}-old`);
  const [port] = await freePorts(PORTS_IN_BLOCK);
  const { notes } = await prepareFolder({ folder, run: "node server.js", data, port: port! }, SILENT);
  expect(notes).toEqual([`created a new cluster in ${folder}`]);
});

test("up where hosts have left the rest of a deleted cluster says what to move, and that works", async () => {
  const folder = newFolder();
  mkdirSync(join(folder, "vault", "hosts"), { recursive: true });
  writeFileSync(join(folder, "vault", "hosts", "host-a"), "");
  const [port] = await freePorts(PORTS_IN_BLOCK);
  const server = { run: "node server.js", data: join(dirname(folder), "data"), port: port! };
  await expect(prepareFolder({ folder, ...server }, SILENT)).rejects.toMatchObject({
    code: "HS_VAULT_UNSUITABLE",
    message: expect.stringContaining(`Move ${folder} away, and start again with the same options`),
  });
  renameSync(folder, `${folder}-old`);
  await prepareFolder({ folder, ...server }, SILENT);
});

test("up without its vault sends the owner of documents to the hosts' data, and not to init", async () => {
  const folder = await cluster();
  leaveState(folder);
  rmSync(join(folder, "vault"), { recursive: true });
  const error = await prepareFolder({ folder }, SILENT).catch(String);
  expect(error).toMatch(/is gone: .* "When the vault is gone"$/);
  expect(error).not.toContain("init");
});

test("up names the vault that lies beside a mistyped one", async () => {
  const folder = await cluster();
  renameSync(join(folder, "vault"), join(folder, "valt"));
  await expect(prepareFolder({ folder }, SILENT)).rejects.toThrow(/valt has one\. Check vault\.directory in /);
});

test("up without its vault and the hosts' data says what else to delete, and that works", async () => {
  const folder = await cluster();
  rmSync(join(folder, "vault"), { recursive: true });
  const error = await prepareFolder({ folder }, SILENT).catch(String);
  expect(error).toContain(`To begin anew without data, delete ${join(folder, "hotspare.yaml")}, and start`);
  expect(error).not.toContain("still have");
  rmSync(join(folder, "hotspare.yaml"));
  const [port] = await freePorts(PORTS_IN_BLOCK);
  expect((await prepareFolder({ folder, port: port! }, SILENT)).notes).toEqual([`created a new cluster in ${folder}`]);
});

test("up makes no new vault beside the hosts' data of an earlier cluster, says what to delete, and that works", async () => {
  const folder = newFolder();
  leaveState(folder);
  const [port] = await freePorts(PORTS_IN_BLOCK);
  const data = join(folder, "data", "host-a");
  await expect(prepareFolder({ folder, port: port! }, SILENT)).rejects.toMatchObject({
    code: "HS_VAULT_MISSING",
    message: expect.stringMatching(new RegExp(`earlier cluster.* To begin anew without that data, delete ${data}\\.`)),
  });
  expect(["vault", "hotspare.yaml"].filter((name) => existsSync(join(folder, name)))).toEqual([]);
  rmSync(data, { recursive: true });
  await prepareFolder({ folder, port: port! }, SILENT);
});

test("up and config check name the configuration whose application does not exist", async () => {
  const folder = await cluster("pools: [{ id: main, app: ./ap.ts }]\n");
  const [file, app] = [join(folder, "hotspare.yaml"), join(folder, "ap.ts")];
  expect((await prepareFolder({ folder }, SILENT)).notes).toContain(
    `pool main: This machine has no ${app}. No host can serve the pool without it. Check \`app\` in ${file}`,
  );
  const check = () => hotspare(["config", "check", "--config", file], { clock: SILENT.clock });
  expect(await check()).toMatchObject({
    code: 0,
    err: expect.stringContaining(`pool main: This machine has no ${app}`),
  });
  writeFileSync(app, "");
  expect(await check()).toMatchObject({ code: 0, err: "" });
});

test("up takes a corrected --run if the first command has never answered, and only then", async () => {
  const folder = newFolder();
  const [port] = await freePorts(PORTS_IN_BLOCK);
  const start = (run: string) =>
    prepareFolder({ folder, run, data: join(dirname(folder), "data"), port: port! }, SILENT);
  const refusal = { code: "HS_USAGE", message: expect.stringContaining("change it there") };
  await start("node sever.js");
  await expect(start("node server.js")).rejects.toMatchObject(refusal);
  mkdirSync(join(folder, "logs"));
  writeFileSync(join(folder, "logs", "host-a.log"), '{"msg":"role changed"}\n');
  const { notes, config } = await start("node server.js");
  expect(notes).toContainEqual(expect.stringMatching(/^wrote node server.js into .* node sever.js has never answered/));
  expect(config.pools[0]?.run).toMatch(/node server\.js$/);
  writeFileSync(join(folder, "logs", "host-b.log"), '{"msg":"the program answers"}\n');
  await expect(start("node other.js")).rejects.toMatchObject(refusal);
});

test("up takes --run in the place of an --app that has never served, and only then", async () => {
  const app = "pools:\n  - { id: main, app: ../server.js }\n";
  const [unused, used] = [await cluster(app), await cluster(app)];
  const start = (folder: string) =>
    prepareFolder({ folder, run: "node server.js", data: join(dirname(folder), "data") }, SILENT);
  const { notes, config } = await start(unused);
  expect(notes).toContainEqual(expect.stringMatching(/^wrote the server into .* has never served/));
  expect(config.pools).toMatchObject([{ run: expect.stringMatching(/node server\.js$/) }]);
  expect(existsSync(join(dirname(unused), "data"))).toBe(true);
  mkdirSync(join(used, "vault", "pools", "main"), { recursive: true });
  await expect(start(used)).rejects.toThrow("as an application, and runs no server");
});

test("up without its configuration says that the cluster runs a server, and finds it with --run and --data", async () => {
  const folder = await cluster(SERVER);
  mkdirSync(join(folder, "data", "host-a", "pools", "main", "program"), { recursive: true });
  rmSync(join(folder, "hotspare.yaml"));
  await expect(prepareFolder({ folder }, SILENT)).rejects.toMatchObject({
    code: "HS_USAGE",
    message: expect.stringMatching(/runs a server, but its hotspare.yaml is gone. Start it with --run and --data/),
  });
  expect(existsSync(join(folder, "hotspare.yaml"))).toBe(false);
  const [port] = await freePorts(PORTS_IN_BLOCK);
  const server = { run: "node server.js", data: join(dirname(folder), "data") };
  const { notes } = await prepareFolder({ folder, ...server, port: port! }, SILENT);
  expect(notes[0]).toBe(`wrote a new hotspare.yaml for the cluster in ${folder}`);
});

test("a project that is copied or moved with its cluster runs its own code on its own data", async () => {
  const folder = newFolder();
  const project = dirname(folder);
  mkdirSync(project);
  const [port] = await freePorts(PORTS_IN_BLOCK);
  process.chdir(project);
  await prepareFolder({ folder, run: "pwd > $DATA/where", data: join(project, "data"), port: port! }, SILENT);
  process.chdir(HOME);
  const copy = join(base, "it's a copy");
  cpSync(project, copy, { recursive: true });
  for (const place of [project, copy]) {
    const { config } = await prepareFolder({ folder: join(place, "hotspare-data") }, SILENT);
    const [{ run, data } = { run: null, data: null }] = config.pools;
    expect(data).toBe(join(place, "data"));
    execFileSync("sh", ["-c", run!], { env: { ...process.env, DATA: data!, ...folderVariable(config.file) } });
    expect(readFileSync(join(data!, "where"), "utf8")).toBe(`${place}\n`);
    expect(watchedFolders(config)).toEqual([place]);
  }
});

test("up refuses a copied or moved project whose file names the original, says what to write, and that works", async () => {
  const folder = await cluster();
  const [original, file] = [dirname(folder), join(folder, "hotspare.yaml")];
  const pools = `pools:\n  - { id: main, run: "cd '${original}' && node server.js", data: ${original}/data }\n`;
  writeFileSync(file, `${readFileSync(file, "utf8")}${pools}`);
  mkdirSync(join(original, "data"));
  writeFileSync(join(original, "server.js"), "");
  const copy = `${original}-copy`;
  cpSync(original, copy, { recursive: true });
  await expect(prepareFolder({ folder }, SILENT)).resolves.toBeDefined();
  const start = () => prepareFolder({ folder: join(copy, "hotspare-data") }, SILENT);
  const refusal = { code: "HS_USAGE", message: expect.stringContaining(`the code and the data in ${original}. Write`) };
  await expect(start()).rejects.toMatchObject(refusal);
  rmSync(original, { recursive: true });
  await expect(start()).rejects.toMatchObject(refusal);
  expect(existsSync(original)).toBe(false);
  // What an older version has made of a moved project.
  mkdirSync(join(original, "data"), { recursive: true });
  const [, advice = ""] = /for pool main: (.*)$/.exec(await start().then(() => "", String)) ?? [];
  const moved = join(copy, "hotspare-data", "hotspare.yaml");
  writeFileSync(moved, readFileSync(moved, "utf8").replace(pools, `pools:\n  - { id: main, ${advice} }\n`));
  const { config } = await start();
  expect([config.pools[0]?.data, watchedFolders(config)]).toEqual([join(copy, "data"), [copy]]);
});

test("up names the command for the cluster of the working folder each time it runs another one", async () => {
  const other = dirname(await cluster());
  const folder = await cluster();
  process.chdir(join(other, "hotspare-data"));
  const { notes } = await prepareFolder({ folder }, SILENT);
  const own = await prepareFolder({ folder: "." }, SILENT);
  expect(notes.at(-1)).toMatch(/^\S+hotspare\.yaml is another cluster, .* hotspare up --folder \.$/);
  expect(own.notes).toEqual([`found the cluster in ${join(other, "hotspare-data")}`]);
});

test("up without a folder runs the cluster of the working folder if that is the only one, or has the named application", async () => {
  const own = await cluster();
  const app = join(own, "app.ts");
  writeFileSync(app, "");
  process.chdir(own);
  const found = (options: Parameters<typeof usualFolder>[0]) => usualFolder(options, {});
  expect([found({}), found({ port: 9000 }), found({ app: "./app.ts" }), found({ app: "spaces" })]).toEqual([
    ".",
    "./hotspare-data",
    "./hotspare-data",
    ".",
  ]);
  process.chdir(dirname(own));
  expect(found({})).toBe("./hotspare-data");
});

test("an interrupted first start leaves no cluster without the data folder of its server", async () => {
  const folder = newFolder();
  const data = join(dirname(folder), "data");
  const [port] = await freePorts(PORTS_IN_BLOCK);
  const options = { folder, run: "node server.js", data, port: port! };
  const random = {
    bytes: (count: number) => {
      expect(existsSync(data)).toBe(true);
      return SILENT.random.bytes(count);
    },
  };
  const { notes } = await prepareFolder(options, { ...SILENT, random });
  expect(notes).toContain(`created the folder ${data}, because there was none`);
});

test("up refuses the data of a server that another cluster runs, names that cluster, and makes nothing", async () => {
  const [first, second] = [newFolder(), newFolder()];
  const data = join(dirname(first), "data");
  const start = async (folder: string, link = data) => {
    const [port] = await freePorts(PORTS_IN_BLOCK);
    return prepareFolder({ folder, run: "node server.js", data: link, port: port! }, SILENT);
  };
  await start(first);
  symlinkSync(dirname(first), join(base, "link"));
  for (const name of [data, join(base, "link", "data")])
    await expect(start(second, name)).rejects.toMatchObject({
      code: "HS_DATA_LOCKED",
      message: `The server's data in ${name} is in use by the cluster of ${join(first, "hotspare.yaml")}. Stop that one, or name another folder with --data`,
    });
  expect(existsSync(second)).toBe(false);
  await expect(start(second, join(base, "other-data"))).resolves.toBeDefined();
});

test("up leaves a variable in braces in --run to the shell of the server", async () => {
  const folder = newFolder();
  const [port] = await freePorts(PORTS_IN_BLOCK);
  const server = { run: "node server.js ${PORT}", data: join(dirname(folder), "data"), port: port! };
  expect((await prepareFolder({ folder, ...server }, SILENT)).config.pools[0]?.run).toMatch(/server\.js \$\{PORT\}$/);
});

test("up --watch without an application creates nothing", async () => {
  const folder = newFolder();
  await expect(prepareFolder({ folder, watch: true }, SILENT)).rejects.toThrow("--watch needs an application");
  expect(existsSync(folder)).toBe(false);
});

test("up asks whether a name that is no package means a file, and creates nothing", async () => {
  const folder = newFolder();
  mkdirSync(dirname(folder), { recursive: true });
  process.chdir(dirname(folder));
  writeFileSync("shop.ts", "");
  await expect(prepareFolder({ folder, app: "shop" }, SILENT)).rejects.toThrow("Did you mean ./shop.ts?");
  expect(existsSync(folder)).toBe(false);
});

test("up keeps a folder that it makes out of git, and leaves a project's own folder as it is", async () => {
  const [made, own] = [newFolder(), newFolder()];
  mkdirSync(own, { recursive: true });
  const [port = 0] = await freePorts(PORTS_IN_BLOCK);
  for (const folder of [made, own]) await prepareFolder({ folder, port }, SILENT);
  expect([readFileSync(join(made, ".gitignore"), "utf8"), existsSync(join(own, ".gitignore"))]).toEqual(["*\n", false]);
});

test("up refuses a corrected `data` whose files the pool would replace, and takes them with another id", async () => {
  const folder = await cluster(SERVER);
  const [file, mistyped, data] = [join(folder, "hotspare.yaml"), join(folder, "../date"), join(folder, "../data")];
  for (const made of [mistyped, data]) mkdirSync(made);
  new PublishedFolder(join(folder, "data/host-a/pools/main/program"), undefined as never).own(mistyped);
  writeFileSync(join(data, "shop.db"), "old");
  await expect(prepareFolder({ folder }, SILENT)).rejects.toThrow(/would replace the files .* another id/);
  writeFileSync(file, readFileSync(file, "utf8").replace("id: main", "id: shop"));
  await prepareFolder({ folder }, SILENT);
});

test("up with a renamed application says to correct the configuration, and makes no second cluster", async () => {
  const own = await cluster();
  appendFileSync(join(own, "hotspare.yaml"), "pools: [{ id: main, app: ./app.ts }]\n");
  writeFileSync(join(own, "server.ts"), "");
  process.chdir(own);
  const options = { app: "server.ts" };
  await expect(prepareFolder({ ...options, folder: usualFolder(options, {}) }, SILENT)).rejects.toThrow(
    "correct `app`",
  );
});
