/** The certificates of nodes expire: status and page name the node and the reason, also after a restart of the proxy. */
import { copyFileSync } from "node:fs";
import { join } from "node:path";
import { afterAll, afterEach, beforeEach, expect, test } from "vitest";
import { Authority } from "../certificates.ts";
import { until } from "../until.ts";
import { Nodes } from "./nodes.ts";

const authority = new Authority();
const [valid, expired] = [authority.issue("valid"), authority.issue("expired", { days: -1 })];
afterAll(() => authority.remove());

let nodes: Nodes;
beforeEach(async () => {
  const own = `{ cert: node.crt, key: node.key, ca: "${authority.ca}" }`;
  const open = `{ cert: "${expired.cert}", key: "${expired.key}" }`;
  const extra = `tls: { control: ${own}, public: ${open} }`;
  nodes = await Nodes.make({ hosts: 2, proxies: 1, copies: true, extra });
  // Commands have a machine of their own.
  for (const id of [...nodes.ids, "."]) install(id, valid);
  nodes.startAll();
  await nodes.served();
});
afterEach(({ task }) => nodes.end({ keep: task.result?.state === "fail" }));

function install(id: string, { cert, key }: typeof valid): void {
  copyFileSync(cert, join(nodes.folder, id, "node.crt"));
  copyFileSync(key, join(nodes.folder, id, "node.key"));
}

async function restart(id: string): Promise<void> {
  await nodes.signal(id, "SIGKILL");
  nodes.start(id);
}

const page = async (): Promise<string> =>
  await fetch(`http://127.0.0.1:${nodes.proxies.get("proxy-1")?.control}/`).then(
    (answer) => answer.text(),
    () => "",
  );

test("a host with an expired certificate, and then all nodes", async () => {
  const status = (): Promise<string> => nodes.output("status");
  await until(async () => /tls\.public\.cert: the certificate of CN=expired expired on/.test(await status()));
  expect(await page()).toContain("Clients reject a certificate.");

  install("host-b", expired);
  await restart("host-b");
  const rejection = "proxy-1 rejects the certificate of host-b: certificate has expired";
  await until(async () => (await status()).includes(rejection));

  for (const id of nodes.ids) install(id, expired);
  for (const id of nodes.ids) await restart(id);
  await until(async () => (await page()).includes(rejection));
  expect(await page()).toMatch(/<h1[^>]*>[^<]*Nodes reject a certificate\./);

  for (const id of nodes.ids) install(id, valid);
  await nodes.served();
  await until(async () => !(await status()).includes("rejects the certificate"));
});
