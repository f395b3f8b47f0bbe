/** The command line when the nodes use TLS: the files that it needs, and its messages about untrusted nodes. */
import { createServer, type Server } from "node:https";
import { readFileSync, writeFileSync } from "node:fs";
import type { AddressInfo } from "node:net";
import { join } from "node:path";
import { afterAll, afterEach, expect, test } from "vitest";
import type { TlsFiles } from "../../shared/config/settings/config.ts";
import { systemClock } from "../../shared/system-clock.ts";
import { Authority } from "../certificates.ts";
import { temporaryFolder } from "../shared/config/example-config.ts";
import { hotspare } from "./console.ts";

const folder = temporaryFolder();
const ours = new Authority("ours");
const theirs = new Authority("theirs");
const machine = ours.issue("machine");
afterAll(() => [ours, theirs].forEach((authority) => authority.remove()));

let server: Server | null = null;
afterEach(() => stop());

async function stop(): Promise<void> {
  server?.closeAllConnections();
  await new Promise((resolve) => (server ? server.close(resolve) : resolve(null)));
  server = null;
}

/** A proxy's admin listener that accepts only clients of its CA. */
async function admin({ cert, key }: TlsFiles, requestCert = true): Promise<number> {
  const shown = { cert: readFileSync(cert), key: readFileSync(key), ca: readFileSync(ours.ca) };
  const pool = { id: "main", state: "serving", epoch: 1, primary: "host-a", slot: 1, standbys: [], parked: 0 };
  server = createServer({ ...shown, requestCert, rejectUnauthorized: requestCert }, (_, response) =>
    response.end(JSON.stringify({ cluster: "demo", pools: [pool], hosts: [] })),
  );
  await new Promise((resolve) => server?.listen(0, "127.0.0.1", () => resolve(null)));
  return (server.address() as AddressInfo).port;
}

function configOf(port: number, tls: string): string {
  const file = join(folder, "hotspare.yaml");
  const lines = [
    "cluster: demo",
    "secret: { env: SECRET }",
    "vault: { directory: ./vault }",
    `proxies: [{ id: proxy-1, listen: "127.0.0.1:8080", admin: "127.0.0.1:${port}" }]`,
    'hosts: [{ id: host-a, listen: "127.0.0.1:1", control: "127.0.0.1:2", data: ./data }]',
    `tls: { admin: ${tls} }`,
  ];
  writeFileSync(file, `${lines.join("\n")}\n`);
  return file;
}

const yamlOf = ({ cert, key, ca }: TlsFiles): string => `{ cert: "${cert}", key: "${key}", ca: "${ca}" }`;
const status = (file: string) => hotspare(["status", "--json", "--config", file]);

test("status asks by TLS, with this machine's certificate", async () => {
  const { code, out } = await status(configOf(await admin(machine), yamlOf(machine)));
  expect([code, JSON.parse(out)]).toMatchObject([0, { source: "proxies", proxies: [{ health: "up" }] }]);
});

test("status trusts a CA of one's own for a listener that browsers use without a certificate", async () => {
  const withoutCa = ({ cert, key }: TlsFiles): string => `{ cert: "${cert}", key: "${key}" }`;
  const own = await status(configOf(await admin(machine, false), withoutCa(machine)));
  expect([own.code, JSON.parse(own.out)]).toMatchObject([0, { proxies: [{ health: "up" }] }]);
  await stop();
  const other = ours.issue("other-machine");
  const far = await status(configOf(await admin(other, false), `${withoutCa(machine)}, control: ${yamlOf(machine)}`));
  expect([far.code, JSON.parse(far.out)]).toMatchObject([0, { proxies: [{ health: "up" }] }]);
});

test("status shows the cluster although its own key and certificate do not match, and names both files", async () => {
  const mixed = { ...machine, key: ours.issue("renewed").key };
  const { code, out, err } = await status(configOf(await admin(machine, false), yamlOf(mixed)));
  expect([code, JSON.parse(out)]).toMatchObject([78, { source: "proxies", pools: [{ primary: "host-a" }] }]);
  expect(err).toContain(mixed.key);
  expect(err).toContain(`does not belong to ${machine.cert}`);
});

test("status says that a proxy's certificate is not trusted", async () => {
  const { code, out } = await status(configOf(await admin(theirs.issue("other")), yamlOf(machine)));
  expect([code, JSON.parse(out)]).toMatchObject([
    69,
    { proxies: [{ health: "unknown", reason: expect.stringContaining("certificate") as string }] },
  ]);
});

test.each([["switchover"], ["failover", "--yes"], ["checkpoint"], ["jobs"]])(
  "%s says that the certificate of this machine has expired, not that the pool is not served",
  async (...command) => {
    const details = { reason: "the client's certificate is not trusted: CERT_HAS_EXPIRED" };
    const message = `The TLS connection was rejected: ${details.reason}`;
    const refusal = JSON.stringify({ from: "", error: { code: "HS_TLS_REFUSED", message, details } });
    const shown = { cert: readFileSync(machine.cert), key: readFileSync(machine.key), ca: readFileSync(ours.ca) };
    server = createServer({ ...shown, requestCert: true, rejectUnauthorized: false }, (_, response) =>
      response.writeHead(403, { "content-type": "application/problem+json" }).end(refusal),
    );
    await new Promise((resolve) => server?.listen(0, "127.0.0.1", () => resolve(null)));
    const { port } = server.address() as AddressInfo;
    const expired = ours.issue("expired", { days: -1 });
    const file = configOf(3, `${yamlOf(machine)}, control: ${yamlOf(expired)}`);
    writeFileSync(file, readFileSync(file, "utf8").replace("127.0.0.1:2", `127.0.0.1:${port}`));
    const context = { env: { SECRET: "5e".repeat(32) }, clock: systemClock };
    const { code, err } = await hotspare([...command, "--config", file], context);
    expect(code).toBe(69);
    expect(err).toMatch(
      /^hotspare: Cannot reach any host at .*(?:certificate of this machine|client's certificate).*expired/i,
    );
    const shownStatus = await status(file);
    expect(JSON.parse(shownStatus.out)).toMatchObject({ hosts: [{ health: "unknown" }] });
    expect(shownStatus.err).toMatch(/host-a listens, but the connection fails: .*expired/i);
    const { out } = await hotspare(["status", "--config", file], context);
    expect(out).toMatch(/^cluster \S+ \(nodes listen, but the connection from this machine fails\)/);
  },
);

test.each([
  ["status", 78],
  ["host --id host-a", 69],
  ["proxy --id proxy-1", 69],
])("%s with files in an absent folder ends with %i and names the file and its key", async (command, exit) => {
  const absent = "{ cert: /absent/node.crt, key: /absent/node.key }";
  const file = configOf(3, `${absent}, control: ${absent}`);
  process.env["SECRET"] = "5e".repeat(32);
  const { code, err } = await hotspare([...command.split(" "), "--config", file]);
  delete process.env["SECRET"];
  expect(code).toBe(exit);
  expect(err).toMatch(/Cannot use \/absent\/node\.crt \(tls\.(?:admin|control)\.cert\): the file does not exist/);
});

test("status asks a proxy that listens at 0.0.0.0 under a name that its certificate has", async () => {
  const file = configOf(await admin(machine), yamlOf(machine));
  const wildcard = 'gossip: "127.0.0.1:3", admin: "0.0.0.0';
  writeFileSync(file, readFileSync(file, "utf8").replace('admin: "127.0.0.1', wildcard));
  const { code, out } = await status(file);
  expect([code, JSON.parse(out)]).toMatchObject([0, { proxies: [{ health: "up" }] }]);
});
