/**
 * All certificates expire while the cluster serves, and then the primary dies. Connections that are open go on, so the hosts
 * look well, but no order to take over arrives until somebody renews the certificates.
 */
import { copyFileSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { expect, onTestFinished, test } from "vitest";
import { Authority } from "../certificates.ts";
import { WallClocks } from "../chaos/wall-clocks.ts";
import { describeWith } from "../faults/requirement.ts";
import { until } from "../until.ts";
import { Nodes, ON_LOOPBACK } from "./nodes.ts";

const DAY_S = 86_400;

describeWith(["faketime"], "a primary that dies after all certificates have expired", () => {
  test("is replaced as soon as they are renewed, and the events say why not before", async () => {
    const authority = new Authority("lasting CA", 90);
    onTestFinished(() => authority.remove());
    const clocks = new WallClocks();
    onTestFinished(() => clocks.remove());
    const placement = { ...ON_LOOPBACK, environment: (id: string) => clocks.environment(id) };
    const extra = `tls: { control: { cert: node.crt, key: node.key, ca: "${authority.ca}" } }`;
    const nodes = await Nodes.make({ hosts: 3, proxies: 2, copies: true, placement, extra });
    onTestFinished(() => nodes.end());
    const install = (days: number): void => {
      const { cert, key } = authority.issue(`for-${days}-days`, { days });
      for (const id of [...nodes.ids, "."]) {
        copyFileSync(cert, join(nodes.folder, id, "node.crt"));
        copyFileSync(key, join(nodes.folder, id, "node.key"));
      }
    };
    install(30);
    nodes.startAll();
    const primary = await nodes.served();
    const standbys = async (): Promise<number> => (await nodes.status()).pools[0]?.standbys.length ?? 0;
    await until(async () => (await standbys()) === 2);

    for (const id of nodes.ids) clocks.move(id, 31 * DAY_S);
    await until(() => nodes.ids.every((id) => /certificate .* expired on/.test(nodes.log(id))));
    expect(await nodes.served()).toBe(primary);
    await nodes.signal(primary, "SIGKILL");
    const reason = /"event":"order-ended".*"reason":"rejected: .*certificate has expired"/;
    await until(() => [...nodes.proxies.keys()].some((id) => reason.test(nodes.log(id))));

    install(60);
    await until(async () => ![primary, null].includes(await nodes.primary()));
  });
});

describeWith(["faketime"], "a primary whose certificate for requests expires", () => {
  test("loses its pool to a host whose certificate has not, and such a proxy is not ready", async () => {
    const authority = new Authority("lasting CA", 90);
    onTestFinished(() => authority.remove());
    const clocks = new WallClocks();
    onTestFinished(() => clocks.remove());
    const placement = { ...ON_LOOPBACK, environment: (id: string) => clocks.environment(id) };
    const extra = `tls: { data: { cert: node.crt, key: node.key, ca: "${authority.ca}" } }`;
    const nodes = await Nodes.make({ hosts: 3, proxies: 2, copies: true, placement, extra });
    onTestFinished(() => nodes.end());
    for (const [at, id] of [...nodes.ids, "."].entries()) {
      const { cert, key } = authority.issue(`node-${at}`, {
        days: ["host-a", "host-b", "proxy-2"].includes(id) ? 30 : 60,
      });
      copyFileSync(cert, join(nodes.folder, id, "node.crt"));
      copyFileSync(key, join(nodes.folder, id, "node.key"));
    }
    nodes.startAll();
    await until(async () => (await nodes.status().catch(() => null))?.pools[0]?.standbys.length === 2);
    if ((await nodes.served()) === "host-c") await nodes.command("switchover", "--to", "host-a");
    await until(async () => !["host-c", null].includes(await nodes.primary()));

    for (const id of nodes.ids) clocks.move(id, 31 * DAY_S);
    await until(async () => (await nodes.primary()) === "host-c");
    const headers = { "content-type": "application/json" };
    expect((await fetch(`${nodes.url()}/spaces/after`, { method: "PUT", headers, body: "{}" })).status).toBe(201);

    const ready = async (id: string): Promise<number> =>
      (await fetch(`http://127.0.0.1:${nodes.proxies.get(id)?.control}/ready`)).status;
    const seen = async () => (await nodes.status("proxy-2")).pools[0];
    await until(async () => (await seen())?.primary === "host-c" && (await seen())?.state === "waiting");
    expect([await ready("proxy-1"), await ready("proxy-2")]).toEqual([200, 503]);
  });
});

test("a machine that lacks the new CA is named while its old connections still work, until it has that CA", async () => {
  const [old, next] = [new Authority("old CA"), new Authority("new CA")];
  onTestFinished(() => void [old.remove(), next.remove()]);
  const extra = "tls: { control: { cert: node.crt, key: node.key, ca: ca.crt } }";
  const nodes = await Nodes.make({ hosts: 2, copies: true, extra });
  onTestFinished(() => nodes.end());
  const trust = (id: string, ...authorities: readonly Authority[]): void =>
    writeFileSync(join(nodes.folder, id, "ca.crt"), authorities.map(({ ca }) => readFileSync(ca, "utf8")).join(""));
  const install = (id: string, authority: Authority): void => {
    const { cert, key } = authority.issue("node");
    copyFileSync(cert, join(nodes.folder, id, "node.crt"));
    copyFileSync(key, join(nodes.folder, id, "node.key"));
  };
  for (const id of [...nodes.ids, "."]) {
    install(id, old);
    trust(id, old, ...(id === "host-b" ? [] : [next]));
  }
  nodes.startAll();
  await nodes.served();
  await until(async () => (await nodes.status()).pools[0]?.standbys.length === 1);

  install("proxy-1", next);
  const isSaid = async (): Promise<boolean> => (await nodes.output("status")).includes("no new connection to host-b");
  await until(isSaid);
  expect(await nodes.output("status")).not.toContain("no new connection to host-a");
  expect(await nodes.output("doctor")).toContain("put the CAs of the certificates of all machines into tls.control.ca");
  trust("host-b", old, next);
  await until(async () => !(await isSaid()));
});

test("a key that does not fit the certificate of the page makes no pool unserved and no proxy down", async () => {
  const authority = new Authority("page CA");
  onTestFinished(() => authority.remove());
  const page = authority.issue("page");
  const nodes = await Nodes.make({ hosts: 2, extra: `tls: { admin: { cert: "${page.cert}", key: "${page.key}" } }` });
  onTestFinished(() => nodes.end());
  nodes.startAll();
  await until(async () => /main +serving/.test(await nodes.output("status")));

  copyFileSync(authority.issue("next").key, page.key);
  const doctor = await nodes.output("doctor");
  expect(doctor).toContain("it does not belong to");
  expect(doctor).not.toContain("is not served");
  expect(await nodes.output("status")).toMatch(/proxy-1 +unknown/);
});

test.each([
  ["CA", "is not signed by tls.data.ca"],
  ["name", "issue a certificate for that host that names this address"],
])("a machine that starts with the wrong %s for requests gets no pool and no clients", async (wrong, advice) => {
  const [right, other] = [new Authority("right CA"), new Authority("other CA")];
  onTestFinished(() => void [right.remove(), other.remove()]);
  const extra = `tls: { data: { cert: node.crt, key: node.key, ca: "${right.ca}" } }`;
  const nodes = await Nodes.make({ hosts: 3, proxies: 3, copies: true, extra });
  onTestFinished(() => nodes.end());
  const install = (id: string, { cert, key }: { readonly cert: string; readonly key: string }): void => {
    copyFileSync(cert, join(nodes.folder, id, "node.crt"));
    copyFileSync(key, join(nodes.folder, id, "node.key"));
  };
  for (const id of [...nodes.ids, "."]) install(id, right.issue("node"));
  // The first host is the first choice for a new pool, too.
  install("host-a", wrong === "CA" ? other.issue("node") : right.issue("node", { names: "IP:192.0.2.9" }));
  install("proxy-3", wrong === "CA" ? other.issue("node") : right.issue("node", { usages: "serverAuth" }));
  nodes.startAll();
  const put = async (space: string): Promise<number> => {
    const headers = { "content-type": "application/json" };
    return (await fetch(`${nodes.url()}/spaces/${space}`, { method: "PUT", headers, body: "{}" })).status;
  };
  const pool = async (proxy = "proxy-1") => (await nodes.status(proxy).catch(() => null))?.pools[0];
  await until(async () => ["host-b", "host-c"].includes((await pool())?.primary ?? ""));
  expect(await put("first")).toBe(201);

  const ready = async (id: string): Promise<number> =>
    (await fetch(`http://127.0.0.1:${nodes.proxies.get(id)?.control}/ready`)).status;
  await until(async () => JSON.stringify((await pool("proxy-3")) ?? {}).includes("one rejects the certificate"));
  expect([await ready("proxy-1"), await ready("proxy-3")]).toEqual([200, 503]);
  await until(async () => (await nodes.output("status")).includes("requests get no new connection to host-a"));
  const trySwitchover = (): Promise<string> => nodes.command("switchover", "--to", "host-a", "--dry-run").catch(String);
  await until(async () => (await trySwitchover()).includes("cannot connect to its address for requests"));

  await until(async () => (await pool())?.standbys.length === 2);
  const primary = await nodes.served();
  await nodes.signal(primary, "SIGKILL");
  expect(await put("second")).toBe(201);
  expect((await pool())?.primary).toBe(primary === "host-b" ? "host-c" : "host-b");

  if (wrong === "name") expect(await nodes.output("doctor")).toContain("key usages serverAuth and clientAuth");
  install("proxy-3", right.issue("node"));
  await until(async () => (await ready("proxy-3")) === 200);
  await until(async () => (await nodes.output("doctor")).includes(advice));
  install("host-a", right.issue("node"));
  await until(async () => !(await trySwitchover()).includes("cannot connect"));
  await nodes.command("switchover", "--to", "host-a");
  expect(await put("third")).toBe(201);
});

test("a proxy that has never heard the primary, because of its certificate, lets another host take over", async () => {
  const [old, next] = [new Authority("old CA"), new Authority("new CA")];
  onTestFinished(() => void [old.remove(), next.remove()]);
  const files = "{ cert: node.crt, key: node.key, ca: ca.crt }";
  const nodes = await Nodes.make({
    hosts: 2,
    proxies: 1,
    copies: true,
    extra: `tls: { control: ${files}, data: ${files} }`,
  });
  onTestFinished(({ task }) => nodes.end({ keep: task.result?.state === "fail" }));
  const install = (id: string, authority: Authority): void => {
    const { cert, key } = authority.issue("node");
    for (const [name, file] of Object.entries({ "node.crt": cert, "node.key": key, "ca.crt": authority.ca }))
      copyFileSync(file, join(nodes.folder, id, name));
  };
  for (const id of [...nodes.ids, "."]) install(id, old);
  nodes.startAll();
  const primary = await nodes.served();
  const renewed = nodes.ids.filter((id) => id !== primary);
  await Promise.all(renewed.map((id) => nodes.signal(id, "SIGKILL")));
  for (const id of renewed) {
    install(id, next);
    nodes.start(id);
  }
  await until(async () => ![primary, null].includes(await nodes.primary().catch(() => null)));
  expect((await fetch(`${nodes.url()}/spaces/after`, { method: "PUT" })).status).toBe(201);
});

describeWith(["faketime"], "a proxy whose certificate expires before that of the primary", () => {
  test("agrees to a takeover, for which the other proxy needs its vote", async () => {
    const authority = new Authority("lasting CA", 90);
    onTestFinished(() => authority.remove());
    const clocks = new WallClocks();
    onTestFinished(() => clocks.remove());
    const placement = { ...ON_LOOPBACK, environment: (id: string) => clocks.environment(id) };
    const files = `{ cert: node.crt, key: node.key, ca: "${authority.ca}" }`;
    const extra = `tls: { control: ${files}, data: ${files} }`;
    const nodes = await Nodes.make({ hosts: 2, proxies: 3, copies: true, placement, extra });
    onTestFinished(() => nodes.end());
    for (const [at, id] of [...nodes.ids, "."].entries()) {
      const { cert, key } = authority.issue(`node-${at}`, { days: { "proxy-2": 15, "host-a": 30 }[id] ?? 60 });
      copyFileSync(cert, join(nodes.folder, id, "node.crt"));
      copyFileSync(key, join(nodes.folder, id, "node.key"));
    }
    nodes.startAll();
    await until(async () => (await nodes.status().catch(() => null))?.pools[0]?.standbys.length === 1);
    if ((await nodes.served()) !== "host-a") await nodes.command("switchover", "--to", "host-a");
    await until(async () => (await nodes.primary()) === "host-a");
    await nodes.signal("proxy-3", "SIGTERM");

    for (const id of nodes.ids) clocks.move(id, 16 * DAY_S);
    const seen = async (): Promise<string> => JSON.stringify(await nodes.status("proxy-2"));
    await until(async () => (await seen()).includes("requests get no new connection to host-b"), { everyMs: 200 });
    for (const id of nodes.ids) clocks.move(id, 31 * DAY_S);
    await until(async () => (await nodes.primary()) === "host-b");
    expect((await fetch(`${nodes.url()}/spaces/after`, { method: "PUT" })).status).toBe(201);
  });
});
