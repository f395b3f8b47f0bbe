/** An operator adds TLS between the nodes to a cluster whose vault is on its own machines, and does what the doctor says. */
import { appendFileSync, readFileSync, writeFileSync } from "node:fs";
import { expect, onTestFinished, test } from "vitest";
import { Authority } from "../certificates.ts";
import { until } from "../until.ts";
import { Nodes } from "./nodes.ts";

interface Found {
  readonly level: string;
  readonly mend: string;
  readonly cause: string | null;
}

const IN_ORDER = "reload all proxies, stop all hosts, restart all members of the vault, and start the hosts";
const PATIENTLY = { everyMs: 500 };

test("the doctor names each restart that TLS needs, also that of members which the operator has forgotten", async () => {
  const authority = new Authority();
  onTestFinished(() => authority.remove());
  const { cert, key, ca } = authority.issue("node");
  const nodes = await Nodes.make({ hosts: 2, proxies: 1, onMembers: true });
  onTestFinished(() => nodes.end());
  nodes.startAll();
  await nodes.served();
  const cures = async (): Promise<readonly string[]> => {
    const { findings } = JSON.parse(await nodes.output("doctor", "--json")) as { readonly findings: readonly Found[] };
    return findings.filter(({ level, cause }) => level === "error" && cause === null).map(({ mend }) => mend);
  };
  const restart = async (ids: readonly string[]): Promise<void> => {
    await Promise.all(ids.map((id) => nodes.signal(id, "SIGTERM")));
    for (const id of ids) nodes.start(id);
  };

  appendFileSync(nodes.config, `tls: { control: { cert: "${cert}", key: "${key}", ca: "${ca}" } }\n`);
  await until(() => nodes.ids.every((id) => nodes.log(id).includes("restart this node")));
  await until(async () => JSON.stringify(await nodes.status()).includes("tls.control"));
  expect(await cures()).toEqual([expect.stringContaining(IN_ORDER)]);
  // With TLS at the admin address, too, the doctor can ask no node.
  const text = readFileSync(nodes.config, "utf8");
  writeFileSync(nodes.config, text.replace("tls: { ", `tls: { admin: { cert: "${cert}", key: "${key}" }, `));
  expect(await cures()).toEqual([expect.stringContaining(IN_ORDER)]);
  writeFileSync(nodes.config, text);

  await restart(nodes.ids);
  await until(() => nodes.log("host-a").includes("the host waits for its vault"));
  await until(async () => (await cures())[0]?.includes("restart the member of the vault on each") === true, PATIENTLY);
  expect((await cures()).join()).not.toContain("check the network");

  await restart(nodes.members);
  await nodes.served();
  await until(async () => (await cures()).length === 0, PATIENTLY);
});
