/** What a starting host says while it waits for its vault. */
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, onTestFinished, test } from "vitest";
import { awaitVault } from "../../../host/vault/await-vault.ts";
import type { NodeId, VaultId } from "../../../shared/ids.ts";
import { systemRandom as random } from "../../../shared/random.ts";
import { formatMembersPlace } from "../../../shared/vault/members-place.ts";
import { openMembersVault } from "../../../shared/vault/members/open-members.ts";
import type { HostVault } from "../../../host/vault/host-vault.ts";
import { NO_ANSWER } from "../../../shared/wire/vault-outage.ts";
import { fasterClock } from "../../quick-clock.ts";

test("a host keeps the reason of a vault that is slow before it fails, such as members without a majority", async () => {
  const folder = mkdtempSync(join(tmpdir(), "await-vault-"));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  // Without its secret, the host dials no member.
  const directory = formatMembersPlace({
    cluster: "shop",
    members: ["a", "b", "c"].map((id) => ({ id: id as NodeId, address: { host: "127.0.0.1", port: 1 } })),
    secret: { file: join(folder, "missing.key") },
    tls: null,
  });
  const clock = fasterClock(100);
  const enough = new Error("three attempts are enough");
  let attempts = 0;
  const open = (): HostVault => {
    if ((attempts += 1) > 3) throw enough;
    return openMembersVault(directory, { clock, random }) as unknown as HostVault;
  };
  const config = { file: "hotspare.yaml", vault: { directory, members: [], id: "v" as VaultId, key: null } };
  const reasons: string[] = [];
  const onWait = (reason: string): void => void reasons.push(reason);

  await expect(awaitVault({ config, directory, open, waits: true, onWait, clock, random })).rejects.toBe(enough);

  const later = reasons.slice(reasons.findIndex((reason) => reason !== NO_ANSWER));
  expect([...new Set(later)]).toEqual([expect.stringContaining("missing.key")]);
});
