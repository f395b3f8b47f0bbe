/** A machine whose proxy may have a floating address needs `nft`, and the doctor notices if it is missing. */
import { chmodSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { expect, it } from "vitest";
import { addressFindings } from "../../../deploy/cli/diagnose/findings/address-findings.ts";
import { hasNft } from "../../../deploy/cli/takeover/address-program.ts";
import type { FloatingAddress } from "../../../shared/config/settings/config.ts";
import { temporaryFolder } from "../../shared/config/example-config.ts";
import { facts } from "../diagnose/example-facts.ts";

const ADDRESS: FloatingAddress = { ip: "10.0.0.100/24", on: "eth0", move: null };
const folder = temporaryFolder();

const findings = (address: FloatingAddress, own: readonly string[], hasProgram: boolean, local = "127.0.0.1/8") =>
  addressFindings(facts({ config: { ...facts().config, addresses: [address] }, own: new Set(own) }), {
    hasProgram: () => hasProgram,
    addresses: () => [{ on: "lo", cidr: local }],
  });

it("the doctor misses nft on a machine with a proxy", () => {
  expect(findings(ADDRESS, ["proxy-1"], false)).toMatchObject([
    { level: "warning", text: expect.stringContaining("no program nft"), mend: expect.stringContaining("nftables") },
  ]);
  expect(findings(ADDRESS, ["proxy-1"], true)).toEqual([]);
});

it("the doctor does not miss nft on a machine without a proxy, or for an address that a command moves", () => {
  expect(findings(ADDRESS, ["host-a"], false)).toEqual([]);
  expect(findings({ ...ADDRESS, on: null, move: ["./move.sh"] }, ["proxy-1"], false, "10.0.0.100/32")).toEqual([]);
});

it("the doctor misses an address that a command would lead to this machine, unless a cloud may translate it", () => {
  const moved = { ...ADDRESS, on: null, move: ["./move.sh"] } as const;
  expect(findings(moved, ["proxy-1"], true, "10.0.0.11/24")).toMatchObject([
    { level: "warning", mend: expect.stringContaining("ip addr add 10.0.0.100 dev lo") },
  ]);
  expect(findings(moved, ["host-a"], true)).toEqual([]);
  expect(findings({ ...moved, ip: "203.0.113.7/32" }, ["proxy-1"], true)).toEqual([]);
});

it("the doctor counts nft only if it can run", () => {
  expect(hasNft([folder])).toBe(false);
  writeFileSync(join(folder, "nft"), "", { mode: 0o644 });
  expect(hasNft([folder])).toBe(false);
  chmodSync(join(folder, "nft"), 0o755);
  expect(hasNft([join(folder, "none"), folder])).toBe(true);
});
