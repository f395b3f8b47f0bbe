/**
 * Follows the doctor's advice word by word: something happens to a cluster of real processes, the doctor's first error has
 * a cure, a function does exactly what its words say, and the doctor is content. Each node has files of its own, as if it
 * were alone on its machine.
 */
import { randomBytes } from "node:crypto";
import { once } from "node:events";
import { copyFileSync, cpSync, readFileSync, renameSync, rmSync, writeFileSync } from "node:fs";
import { createServer, type Server } from "node:https";
import { join } from "node:path";
import { DatabaseSync } from "node:sqlite";
import { afterAll, beforeAll, describe, expect, test } from "vitest";
import { awayText } from "../../../deploy/cli/vault-reader/unconfigured-text.ts";
import { systemClock } from "../../../shared/system-clock.ts";
import { Authority } from "../../certificates.ts";
import { WallClocks } from "../../chaos/wall-clocks.ts";
import { freePorts } from "../../cluster/free-ports.ts";
import { Nodes, ON_LOOPBACK } from "../../cluster/nodes.ts";
import { describeWith } from "../../faults/requirement.ts";
import { until } from "../../until.ts";
import { hotspare } from "../console.ts";

interface Found {
  readonly level: string;
  readonly text: string;
  readonly mend: string;
  readonly cause: string | null;
}

const HOSTS = ["host-a", "host-b"];
const JSON_TYPE = { "content-type": "application/json" };

const PATIENTLY = { everyMs: 500 } as const;
/** Like `cp -anT`. */
const ONLY_NEW = { recursive: true, force: false, preserveTimestamps: true } as const;
const authority = new Authority();
let nodes: Nodes;
let clocks: WallClocks | null = null;
/** The program that took the place of host-b. */
let stranger: Server | null = null;

const fileOf = (machine: string, name: string): string => join(nodes.folder, machine, name);

/** Runs the doctor on the machine of that node. */
async function findingsAt(machine: string): Promise<readonly Found[]> {
  const context = { clock: systemClock, env: process.env };
  const { out } = await hotspare(["doctor", "--json", "--config", nodes.configOf(machine)], context);
  return (JSON.parse(out) as { readonly findings: readonly Found[] }).findings;
}

const errorsAt = async (machine: string): Promise<readonly Found[]> =>
  (await findingsAt(machine)).filter(({ level }) => level === "error");

const contentAt = (machine: string): Promise<void> =>
  until(async () => (await errorsAt(machine)).length === 0, PATIENTLY);

function install(machine: string, { cert, key }: { readonly cert: string; readonly key: string }, days = 30): void {
  const issued = authority.issue(`${machine}-${randomBytes(4).toString("hex")}`, { days });
  copyFileSync(issued.cert, cert);
  copyFileSync(issued.key, key);
}

const filesOf = (machine: string) => ({ cert: fileOf(machine, "node.crt"), key: fileOf(machine, "node.key") });

const tlsOf = (machine: string) => {
  const { cert, key } = filesOf(machine);
  return { cert: readFileSync(cert), key: readFileSync(key) };
};

async function start(placement = ON_LOOPBACK): Promise<void> {
  const tls = `{ cert: node.crt, key: node.key, ca: "${authority.ca}" }`;
  nodes = await Nodes.make({ hosts: 2, proxies: 2, copies: true, placement, extra: `tls: { control: ${tls} }` });
  for (const id of nodes.ids) {
    const text = readFileSync(nodes.configOf(id), "utf8");
    writeFileSync(nodes.configOf(id), text.replace(join(nodes.folder, "cluster.key"), "cluster.key"));
    copyFileSync(join(nodes.folder, "cluster.key"), fileOf(id, "cluster.key"));
    install(id, filesOf(id));
  }
  nodes.startAll();
  expect(await nodes.served()).toBe("host-a");
  await contentAt("host-a");
}

const put = (path: string, body: string): Promise<Response> =>
  fetch(`${nodes.url()}/spaces/${path}`, { method: "PUT", body, headers: JSON_TYPE });

/** Gives the only pool this id in these copies; default: in all. */
const namePool = (
  id: string,
  files: readonly string[] = [...nodes.ids.map((node) => nodes.configOf(node)), nodes.config],
): void =>
  files.forEach((file) =>
    writeFileSync(file, `${readFileSync(file, "utf8").replace(/^pools: .*\n/m, "")}pools: [{ id: ${id} }]\n`),
  );

const unconfigured = async (): Promise<Found | undefined> =>
  (await findingsAt("host-a")).find(({ text }) => text.startsWith("the vault has pool"));

const edit = (machine: string, from: string | RegExp, to: string): void =>
  writeFileSync(nodes.configOf(machine), readFileSync(nodes.configOf(machine), "utf8").replace(from, to));

async function restart(id: string): Promise<void> {
  await nodes.signal(id, "SIGKILL");
  nodes.start(id);
}

/** Does exactly what the advice says, on the machine of `here`. */
const CURES: readonly (readonly [words: RegExp, follow: (words: readonly string[], here: string) => unknown])[] = [
  [
    /^replace (\S+) and (\S+) by a new certificate and its key: nodes apply them within seconds(?:\. If today is not|$)/,
    ([, cert = "", key = ""], here) => install(here, { cert, key }),
  ],
  [
    /^replace the certificate and key of tls.control on the machine of (\S+): nodes apply them within seconds$/,
    ([, there = ""]) => install(there, filesOf(there)),
  ],
  [
    /^copy the secret from the machine of (\S+) to (\S+): nodes apply it within seconds$/,
    ([, there = "", to = ""]) => copyFileSync(fileOf(there, "cluster.key"), to),
  ],
  [
    /^copy the secret of this machine \((\S+)\) to the machine of (\S+): nodes apply it within seconds$/,
    ([, from = "", there = ""]) => copyFileSync(from, fileOf(there, "cluster.key")),
  ],
  [
    /^stop the process that listens at \S+, and start (\S+); or /,
    async ([, id = ""]) => {
      stranger?.closeAllConnections();
      await new Promise((resolve) => stranger?.close(resolve));
      nodes.start(id);
    },
  ],
  [
    /^write id: (\S+) in place of id: (\S+) in (\S+), and make the rest of that entry as it is at \S+$/,
    ([, right = "", wrong = "", file = ""]) =>
      writeFileSync(file, readFileSync(file, "utf8").replace(`id: ${wrong} `, `id: ${right} `)),
  ],
  [/^copy (\S+) to the machines of (\S+)$/, ([, file = "", there = ""]) => copyFileSync(file, nodes.configOf(there))],
  [
    /^if you have changed `cluster` in the file, write the old name again, and restart nothing/,
    (_, here) => edit(here, "cluster: new-", "cluster: "),
  ],
  [/^correct the file on each machine, before any restart$/, (_, here) => edit(here, "0.0.0.0", "127.0.0.1")],
  [/^start (\S+) and check its log, or /, ([, id = ""]) => nodes.start(id)],
  [/^set the clock of the machine of (\S+) and enable NTP there: /, ([, there = ""]) => clocks?.move(there, 0)],
  [/^set the clock of this machine and enable NTP there: /, (_, here) => clocks?.move(here, 0)],
];

/** Waits until the doctor names the cause first, follows its advice, and waits until the doctor finds no error. */
async function follow(here: string, cause: RegExp): Promise<void> {
  let first: Found | undefined;
  await until(async () => cause.test(([first] = await errorsAt(here))[0]?.text ?? ""), PATIENTLY);
  const mend = first?.mend ?? "";
  const cure = CURES.find(([words]) => words.test(mend));
  expect(cure, `the test can follow "${mend}"`).toBeDefined();
  await cure?.[1](cure[0].exec(mend) ?? [], here);
  await contentAt(here);
  expect(await nodes.primary()).toBe("host-a");
}

afterAll(() => authority.remove());

describe("the doctor's first advice helps when", () => {
  beforeAll(() => start());
  afterAll(() => nodes.end());

  test.each(["host-b", "host-a"])("the certificate of host-b has expired, asked on the machine of %s", async (here) => {
    install("host-b", filesOf("host-b"), -1);
    await restart("host-b");
    await follow(here, /expired/);
  });

  test.each(["host-b", "host-a"])("host-b has an old secret, asked on the machine of %s", async (here) => {
    writeFileSync(fileOf("host-b", "cluster.key"), randomBytes(32).toString("hex"));
    await restart("host-b");
    await follow(here, /another.* (?:secret|one) than/);
  });

  test("the name of the cluster was changed", async () => {
    edit("host-b", "cluster: ", "cluster: new-");
    await follow("host-b", /another name of the cluster/);
  });

  test("a proxy could not start again with its admin address", async () => {
    edit("host-b", /admin: "127.0.0.1/, 'admin: "0.0.0.0');
    const mends = (await findingsAt("host-b")).filter(({ level }) => level !== "ok").map(({ mend }) => mend);
    expect(mends.filter((mend) => mend.startsWith("restart "))).toEqual([]);
    await follow("host-b", /could not start: .*proxies\[\]\.admin/);
  });

  test("the admin addresses were changed in the file, and the proxies still run with the old ones", async () => {
    const file = nodes.configOf("host-b");
    const [before, ports] = [readFileSync(file, "utf8"), await freePorts(2)];
    writeFileSync(
      file,
      before.replaceAll(/(?<=admin: "127.0.0.1:)\d+/g, () => String(ports.pop())),
    );
    const { out } = await hotspare(["status", "--config", file], { clock: systemClock });
    writeFileSync(file, before);
    for (const proxy of ["proxy-1", "proxy-2"])
      expect(out).toMatch(new RegExp(`${proxy} +up .*it runs, but not at the admin`));
    await contentAt("host-b");
  });

  test("the id of a pool was changed, so that it is empty", async () => {
    const document = `${nodes.url()}/spaces/shop/documents/a`;
    await put("shop", "{}");
    expect((await put("shop/documents/a", '{"n":1}')).status).toBe(201);
    const words =
      /write id: (\S+) into every copy of the configuration again, .* move the folder (\S+) out of the vault$/;

    namePool("renamed");
    await until(async () => (await fetch(document)).status === 404, PATIENTLY);
    // The other host may still have the old copy.
    let lost: Found | undefined;
    await until(async () => (lost = await unconfigured()) !== undefined, PATIENTLY);
    expect(lost?.level).toBe("error");
    expect(lost?.text).toMatch(/pool main, which no configuration has: \d+ records.*, last written 20/);
    const { out } = await hotspare(["status", "--config", nodes.configOf("host-a")]);
    expect(out).toContain("the vault still holds pool main, which no configuration names");
    const page = async (): Promise<string> =>
      await (await fetch(`http://127.0.0.1:${nodes.proxies.get("proxy-1")?.control}/`)).text();
    await until(async () => (await page()).includes("The vault still holds pool main"), PATIENTLY);
    expect(await page()).not.toContain("Nothing for you to do.");
    const metrics = await fetch(`http://127.0.0.1:${nodes.proxies.get("proxy-1")?.control}/metrics`);
    expect(await metrics.text()).toContain('hotspare_pool_unconfigured{pool="main"} 1');
    namePool(words.exec(lost?.mend ?? "")?.[1] ?? "");
    await until(async () => (await fetch(document)).status === 200, PATIENTLY);

    await until(async () => !(await page()).includes("The vault still holds"), PATIENTLY);

    // The other host may still have it open.
    let left: Found | undefined;
    await until(async () => (left = await unconfigured()) !== undefined, PATIENTLY);
    expect(left?.text).toMatch(/pool renamed/);
    expect((await hotspare(["status", "--config", nodes.configOf("host-a")])).out).not.toContain(
      "the vault still holds",
    );
    const [, folder = ""] =
      /^no client has written to it: move the folder (\S+) out of the vault$/.exec(left?.mend ?? "") ?? [];
    renameSync(join(nodes.folder, "vault", folder), join(nodes.folder, "renamed"));
    expect(await unconfigured()).toBeUndefined();
    await contentAt("host-a");
  });

  test.each(["host-b", "host-a"])(
    "the copy of host-b has a typing error in the id of a pool, asked on the machine of %s",
    async (here) => {
      namePool("main");
      await put("shop", "{}");
      await put("shop/documents/a", '{"n":1}');
      await contentAt("host-a");
      namePool("mian", [nodes.configOf("host-b")]);
      const config = (command: string, node: string): ReturnType<typeof hotspare> =>
        hotspare(["config", command, "--config", nodes.configOf(node)], { clock: systemClock });
      expect((await config("check", "host-b")).err).toMatch(
        /data of pool main \(\d+ writes\), and pool mian begins empty/,
      );
      expect((await config("check", "host-a")).err).toBe("");
      const odd =
        here === "host-b" ? /hotspare.yaml is the odd copy: it lacks/ : /the copy of host-b is the odd one: it lacks/;
      await until(async () => odd.test((await config("diff", here)).err), PATIENTLY);
      await follow(here, odd);
      expect((await config("diff", here)).code).toBe(0);
    },
  );

  test("a pool began by mistake, got writes, and was replaced by the right one", async () => {
    const statusOf = async (path: string): Promise<number> => (await fetch(`${nodes.url()}/spaces/${path}`)).status;
    namePool("main");
    await put("old", "{}");
    await until(async () => (await statusOf("old")) === 200, PATIENTLY);
    namePool("mian");
    await until(async () => (await statusOf("old")) === 404, PATIENTLY);
    for (const name of ["a", "b", "c"]) expect((await put(name, "{}")).status).toBe(201);
    const both = /write id: main into .* pool mian .* hotspare restore --pool mian/;
    await until(async () => both.test((await unconfigured())?.mend ?? ""), PATIENTLY);
    namePool("main");
    await until(async () => (await statusOf("old")) === 200, PATIENTLY);

    let left: Found | undefined;
    await until(async () => /pool mian/.test((left = await unconfigured())?.text ?? ""), PATIENTLY);
    const words =
      /^3 writes were made there, by clients or by later schema entries: get the data with hotspare (restore .*)\.db, then move the folder (\S+) out/;
    const [, command = "", folder = ""] = words.exec(left?.mend ?? "") ?? [];
    expect(left).toMatchObject({ level: "warning", mend: expect.stringMatching(words) });
    const file = join(nodes.folder, "mian.db");
    await nodes.command(...command.split(" ").slice(0, -1), file);
    const database = new DatabaseSync(file, { readOnly: true });
    expect(database.prepare("select count(*) as n from spaces").get()).toEqual({ n: 3 });
    database.close();
    renameSync(join(nodes.folder, "vault", folder), join(nodes.folder, "mian"));
    expect(await unconfigured()).toBeUndefined();
    await contentAt("host-a");
  });

  test("a pool that began by mistake is forgotten, as in a vault from which nobody can move it", async () => {
    const statusOf = async (path: string): Promise<number> => (await fetch(`${nodes.url()}/spaces/${path}`)).status;
    const page = async (): Promise<string> =>
      await (await fetch(`http://127.0.0.1:${nodes.proxies.get("proxy-1")?.control}/`)).text();
    namePool("stray");
    await until(async () => (await statusOf("old")) === 404, PATIENTLY);
    expect((await put("a", "{}")).status).toBe(201);
    const words = awayText("stray", "s3://bucket/prefix").split(" ").slice(2, 5);
    const forget = () =>
      hotspare([...words, "--yes", "--config", nodes.configOf("host-a")], { clock: systemClock, env: process.env });
    expect((await forget()).err).toContain("Export it first");
    namePool("main");
    await until(async () => (await page()).includes("The vault still holds pool stray"), PATIENTLY);
    expect(await forget()).toMatchObject({ code: 0, out: expect.stringContaining("is forgotten") });
    await until(async () => !(await page()).includes("The vault still holds"), PATIENTLY);
    expect(await unconfigured()).toBeUndefined();
    expect(await statusOf("old")).toBe(200);
    const history = ["history", "--config", nodes.configOf("host-a")];
    expect(await hotspare(history, { clock: systemClock, env: process.env })).toMatchObject({ code: 0, err: "" });
    const two = join(nodes.folder, "two-pools.yaml");
    const pools = "pools: [{ id: main }, { id: second, routes: [{ path: /second }] }]";
    writeFileSync(
      two,
      `${readFileSync(nodes.configOf("host-a"), "utf8").replace(/^pools:.*(?:\n +.*)*/m, "")}\n${pools}\n`,
    );
    const { err } = await hotspare(["history", "--config", two], { clock: systemClock, env: process.env });
    expect(err).toContain("it has main, second (");
  });

  test("a pool was replaced by an import of its data, as after a backup of the vault", async () => {
    namePool("main");
    await contentAt("host-a");
    const file = join(nodes.folder, "main.db");
    expect((await put("saved", "{}")).status).toBe(201);
    await nodes.command("restore", "--pool", "main", "--to", file);
    for (const id of HOSTS) await nodes.signal(id, "SIGTERM");
    namePool("again");
    await nodes.command("import", "--pool", "again", file);
    for (const id of HOSTS) nodes.start(id);
    await until(async () => (await fetch(`${nodes.url()}/spaces/saved`)).status === 200, PATIENTLY);

    let left: Found | undefined;
    await until(async () => /pool main/.test((left = await unconfigured())?.text ?? ""), PATIENTLY);
    expect(left).toMatchObject({ level: "warning", text: expect.stringMatching(/pool again was imported later$/) });
    const [, folder = ""] = /have its data, move the folder (\S+) out of the vault; /.exec(left?.mend ?? "") ?? [];
    renameSync(join(nodes.folder, "vault", folder), join(nodes.folder, "replaced"));
    await contentAt("host-a");
    expect((await fetch(`${nodes.url()}/spaces/saved`)).status).toBe(200);
  });

  test("host-b has stopped", async () => {
    await nodes.signal("host-b", "SIGTERM");
    await follow("host-a", /^host-b does not answer at /);
  });

  test("another program has the address of host-b", async () => {
    await nodes.signal("host-b", "SIGTERM");
    stranger = createServer(tlsOf("host-b"), (_, response) => response.end("hello"));
    await new Promise((resolve) =>
      stranger?.listen(nodes.hosts.get("host-b")?.control, "127.0.0.1", () => resolve(null)),
    );
    await follow("host-a", /^host-b: at its control address .* a process that is not a host answers/);
  });

  test("a web server has the public port of a proxy", async () => {
    await nodes.signal("proxy-1", "SIGTERM");
    const web = createServer().listen(Number(new URL(nodes.url("proxy-1")).port), "127.0.0.1");
    await once(web, "listening");
    const advice = (await errorsAt("proxy-1")).map(({ text, mend }) => `${text}: ${mend}`).join("\n");
    await new Promise((resolve) => web.close(resolve));
    nodes.start("proxy-1");
    expect(advice).toMatch(/^proxy-1: another program seems to listen at .* and stop it/m);
    expect(advice).not.toContain("tls.admin");
    await contentAt("proxy-1");
  });

  test("an old copy of the vault was put back", async () => {
    // An earlier test gives the pool of this cluster another id.
    const pool = String((await nodes.status()).pools[0]?.id);
    const vault = join(nodes.folder, "vault");
    const newest = join(nodes.folder, "newest");
    const stop = (): Promise<unknown> => Promise.all(HOSTS.map((id) => nodes.signal(id, "SIGTERM")));
    const start = (): void => HOSTS.forEach((id) => nodes.start(id));
    cpSync(vault, join(nodes.folder, "backup"), { recursive: true });
    for (const name of ["b", "c", "d"])
      await fetch(`${nodes.url()}/spaces/${name}`, { method: "PUT", body: "{}", headers: JSON_TYPE });
    await stop();
    renameSync(vault, newest);
    renameSync(join(nodes.folder, "backup"), vault);
    start();

    // Everything else follows from it as soon as all hosts have looked.
    let causes: readonly Found[] = [];
    const isAlone = async (): Promise<boolean> => {
      causes = (await errorsAt("host-a")).filter(({ cause }) => cause === null);
      return causes.length === 1 && causes[0]?.text.startsWith("the vault is older") === true;
    };
    await until(isAlone, PATIENTLY);
    expect(causes[0]?.mend).toMatch(
      new RegExp(`^keep both vaults, stop all hosts, add what this vault lacks of pools/${pool} from the newest one`),
    );
    await stop();
    cpSync(join(newest, "pools", pool), join(vault, "pools", pool), ONLY_NEW);
    start();
    await contentAt("host-a");
    expect((await fetch(`${nodes.url()}/spaces/d`)).status).toBe(200);
  });
});

describe("the doctor's advice keeps the writes of two vaults", () => {
  afterAll(() => nodes.end());

  test("one pool has stopped on an old copy of the vault, and another one has written to it", async () => {
    const extra = "pools: [{ id: main, routes: [{ path: / }] }, { id: other, routes: [{ path: /spaces/since }] }]";
    nodes = await Nodes.make({ hosts: 2, proxies: 1, extra });
    nodes.startAll();
    await nodes.served();
    const [vault, newest, backup] = ["vault", "newest", "backup"].map((name) => join(nodes.folder, name)) as [
      string,
      string,
      string,
    ];
    const whileStopped = async (work: () => void): Promise<void> => {
      await Promise.all(HOSTS.map((id) => nodes.signal(id, "SIGTERM")));
      work();
      for (const id of HOSTS) nodes.start(id);
    };
    const main = (folder: string): string => join(folder, "pools", "main");
    await whileStopped(() => cpSync(main(vault), backup, { recursive: true }));
    const lsn = Number((await put("before", "{}")).headers.get("hotspare-lsn"));
    expect(lsn).toBeGreaterThan(0);
    // A standby without this write would serve the old copy.
    for (const id of HOSTS) await until(async () => ((await nodes.report(id))?.lsn ?? 0) >= lsn);
    await whileStopped(() => {
      cpSync(vault, newest, { recursive: true });
      rmSync(main(vault), { recursive: true });
      renameSync(backup, main(vault));
    });
    expect((await put("since", "{}")).ok).toBe(true);

    const cure =
      "run hotspare checkpoint --pool other, stop all hosts, add what this vault lacks of pools/main from the newest one with cp -anT, and start the hosts";
    await until(async () => (await errorsAt("host-a")).some(({ mend }) => mend.includes(cure)), PATIENTLY);
    const words = ["checkpoint", "--pool", "other", "--config", nodes.configOf("host-a")];
    expect(await hotspare(words, { clock: systemClock, env: process.env })).toMatchObject({ code: 0 });
    await whileStopped(() => cpSync(main(newest), main(vault), ONLY_NEW));
    await contentAt("host-a");
    for (const name of ["before", "since"]) expect((await fetch(`${nodes.url()}/spaces/${name}`)).status).toBe(200);
  });
});

describe("the doctor's advice repairs a vault", () => {
  afterAll(() => nodes.end());

  test("the vault has lost the content of a file", async () => {
    nodes = await Nodes.make({ hosts: 2, proxies: 1, onMembers: false });
    nodes.startAll();
    await nodes.served();
    for (const path of ["shop", "shop/files/cat.json"]) expect((await put(path, "{}")).ok).toBe(true);
    const [files, copy] = [join(nodes.folder, "vault/pools/main/files"), join(nodes.folder, "copy")];
    renameSync(files, copy);

    const cure = "hotspare vault verify names them. Copy them from another copy of the vault";
    await until(async () => (await errorsAt("host-a")).some(({ mend }) => mend.startsWith(cure)), PATIENTLY);
    const verify = () =>
      hotspare(["vault", "verify", "--config", nodes.config], { clock: systemClock, env: process.env });
    expect(await verify()).toMatchObject({ code: 65, out: expect.stringContaining('belongs to the file "cat.json"') });
    cpSync(copy, files, ONLY_NEW);
    await contentAt("host-a");
    expect(await verify()).toMatchObject({ code: 0 });
  });

  test("hosts were started on a vault that was copied", async () => {
    const stop = (): Promise<unknown> => Promise.all(nodes.ids.map((id) => nodes.signal(id, "SIGTERM")));
    const [old, first] = [join(nodes.folder, "old.yaml"), readFileSync(nodes.config, "utf8")];
    await stop();
    writeFileSync(old, first);
    writeFileSync(nodes.config, first.replace(/^vault: .*$/m, `vault: { directory: ${nodes.folder}/second }`));
    await nodes.command("init", "--yes");
    await nodes.command("vault", "copy", "--from", old);
    const second = readFileSync(nodes.config, "utf8");
    writeFileSync(nodes.config, first);
    nodes.startAll();

    const cure = "stop all nodes, run the same hotspare vault copy again";
    await until(async () => (await errorsAt("host-a")).some(({ mend }) => mend.startsWith(cure)), PATIENTLY);
    await stop();
    writeFileSync(nodes.config, second);
    await nodes.command("vault", "copy", "--from", old);
    nodes.startAll();
    await contentAt("host-a");
    expect((await fetch(`${nodes.url()}/spaces/shop/files/cat.json`)).status).toBe(200);
  });
});

describeWith(["faketime"], "the doctor's first advice helps when a clock is wrong", () => {
  beforeAll(async () => {
    const moved = (clocks = new WallClocks());
    await start({ ...ON_LOOPBACK, environment: (id) => moved.environment(id) });
  });
  afterAll(async () => {
    await nodes.end();
    clocks?.remove();
  });

  test("the clock of host-b is so slow that certificates are not valid yet by it", async () => {
    clocks?.move("host-b", -7200);
    await follow("host-a", /^the certificate of this machine is not valid yet by the clock of host-b/);
  });

  test("the clock of proxy-2 is a day ahead", async () => {
    clocks?.move("proxy-2", 86_400);
    await follow("host-a", /^the clocks of proxy-2 and this machine differ/);
  });
});
