import { afterAll, expect, test } from "vitest";
import { reasonToKeep } from "../../../shared/tls/reason-to-keep.ts";
import { certificatesIn, readTlsMaterial, type TlsMaterial } from "../../../shared/tls/tls-material.ts";
import { Authority } from "../../certificates.ts";

const DAY_MS = 24 * 3_600_000;
const ours = new Authority("ours");
const others = new Authority("others");
afterAll(() => [ours, others].forEach((one) => one.remove()));

const issue = (name: string, days: number): Promise<TlsMaterial> =>
  readTlsMaterial("control", ours.issue(name, { days }));
const [short, long] = [await issue("short", 5), await issue("long", 20)];
const validFromMs = ({ cert }: TlsMaterial): number => certificatesIn(cert)[0]!.validFromDate.getTime();

test.each([
  ["an expired certificate does not replace a valid one", long, short, 10, /CN=short expired on/],
  ["a valid certificate replaces an expired one", short, long, 10, null],
  [
    "a certificate does not replace one that ends later when both have expired, as by a clock that is ahead",
    long,
    short,
    40,
    /CN=short expired on/,
  ],
  ["a certificate replaces one that ends earlier when both have expired", short, long, 40, null],
  [
    "a certificate does not replace one that ends later when neither is valid yet, as by a clock that is behind",
    long,
    short,
    -10,
    /CN=short is not valid/,
  ],
  ["a new CA replaces the old one without a new certificate", short, { ...short, ca: long.ca }, 10, null],
])("%s", (_, used, found, days, reason) => {
  const kept = reasonToKeep(used, found, Date.now() + days * DAY_MS);
  if (reason === null) expect(kept).toBeNull();
  else expect(kept).toMatch(reason);
});

test("a certificate of another CA does not replace one that the nodes trust", async () => {
  const foreign = { ...(await readTlsMaterial("control", others.issue("foreign"))), ca: long.ca };
  expect(reasonToKeep(long, foreign, Date.now())).toMatch(/is not signed by tls\.control\.ca/);
  expect(reasonToKeep(foreign, long, Date.now())).toBeNull();
  // A CA alone would reject the certificate that stays.
  expect(reasonToKeep(long, { ...long, ca: foreign.cert }, Date.now())).toMatch(/is not signed by/);
});

test("a certificate without an address of the node does not replace one that has it", async () => {
  const elsewhere = await readTlsMaterial("control", ours.issue("elsewhere", { names: "IP:10.0.0.9" }));
  const kept = (used: TlsMaterial, found: TlsMaterial, address: string): string | null =>
    reasonToKeep(used, found, Date.now(), [address]);
  expect(kept(long, elsewhere, "127.0.0.1")).toMatch(/does not name 127\.0\.0\.1/);
  expect(kept(long, elsewhere, "localhost")).toMatch(/does not name localhost/);
  expect([kept(long, elsewhere, "10.0.0.9"), kept(long, elsewhere, "10.0.0.8")]).toEqual([null, null]);
});

test("a certificate that is not valid yet does not replace a valid one", async () => {
  let later = long;
  // Certificates begin at whole seconds.
  while (validFromMs(later) === validFromMs(long)) later = await issue("later", 25);
  expect(reasonToKeep(long, later, validFromMs(later) - 1)).toMatch(/CN=later is not valid before/);
  expect(reasonToKeep(long, later, validFromMs(later))).toBeNull();
});

test("a certificate that is only for servers does not replace that of a node, which also connects to others", async () => {
  const web = await readTlsMaterial("control", ours.issue("web", { usages: "serverAuth" }));
  expect(reasonToKeep(long, web, Date.now())).toMatch(/lacks the extended key usage clientAuth/);
  expect(reasonToKeep({ ...long, section: "public" }, { ...web, section: "public" }, Date.now())).toBeNull();
});

test.each([
  ["control", "clientAuth", "serverAuth"],
  ["data", "clientAuth", "serverAuth"],
  ["data", "serverAuth", "clientAuth"],
] as const)(
  "a renewal for tls.%s with %s alone does not replace a certificate that has %s",
  async (section, usages, lost) => {
    const narrow = await readTlsMaterial(section, ours.issue("narrow", { usages }));
    expect(reasonToKeep({ ...long, section }, narrow, Date.now())).toContain(`lacks the extended key usage ${lost}`);
    expect(reasonToKeep(narrow, narrow, Date.now())).toBeNull();
    // The old one has expired, so nothing is lost.
    expect(reasonToKeep({ ...short, section }, narrow, Date.now() + 10 * DAY_MS)).toBeNull();
  },
);
