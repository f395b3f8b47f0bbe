/** A deployment puts expired files on all machines. The nodes keep their valid certificates, and nothing else changes. */
import { copyFileSync } from "node:fs";
import { join } from "node:path";
import { afterAll, expect, onTestFinished, test } from "vitest";
import { Authority } from "../certificates.ts";
import { until } from "../until.ts";
import { Nodes } from "./nodes.ts";

const authority = new Authority();
const [valid, expired] = [authority.issue("valid"), authority.issue("expired", { days: -1 })];
afterAll(() => authority.remove());

test("nodes that refuse expired files still fail over, and a reload does not make a proxy use them", async () => {
  const extra = `tls: { data: { cert: node.crt, key: node.key, ca: "${authority.ca}" } }`;
  const nodes = await Nodes.make({ hosts: 2, proxies: 1, copies: true, extra });
  onTestFinished(() => nodes.end());
  const install = (id: string, { cert, key }: typeof valid): void => {
    copyFileSync(cert, join(nodes.folder, id, "node.crt"));
    copyFileSync(key, join(nodes.folder, id, "node.key"));
  };
  for (const id of [...nodes.ids, "."]) install(id, valid);
  nodes.startAll();
  await nodes.served();

  for (const id of nodes.ids) install(id, expired);
  await until(async () => (await nodes.output("status")).split("CN=expired expired on").length > nodes.ids.length);
  const ready = await fetch(`http://127.0.0.1:${nodes.proxies.get("proxy-1")?.control}/ready`);
  expect([ready.status, await nodes.primary()]).toEqual([200, "host-a"]);

  await nodes.signal("proxy-1", "SIGUSR2");
  await until(() => /"event":"not-replaced","reason":"[^"]*has refused/.test(nodes.log("proxy-1")));

  await nodes.signal("host-a", "SIGKILL");
  await until(async () => (await nodes.primary()) === "host-b");
});
