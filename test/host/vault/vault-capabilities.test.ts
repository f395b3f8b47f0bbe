/** A vault whose requests cost money is read seldom, but often enough that a healthy host does not look unhealthy. */
import { describe, expect, test } from "vitest";
import { pollIntervalsOf } from "../../../host/core/policy/poll-intervals.ts";
import {
  probeIntervalMs,
  vaultCapabilitiesOf,
  type VaultCapabilities,
} from "../../../host/vault/vault-capabilities.ts";
import { failoverSettings } from "../../../proxy/core/health/timing.ts";
import { formatBucketUrl } from "../../../shared/vault/bucket-url.ts";
import { TUNING } from "../../tuning.ts";
import { inactivityThresholdMs } from "../../../host/voting/standby-vote.ts";

const bucketWith = (pollMs: number): string =>
  formatBucketUrl({
    bucket: "vaults",
    prefix: "demo",
    region: null,
    endpoint: null,
    pathStyle: false,
    encryption: null,
    credentials: null,
    profile: null,
    pollMs,
  });

const shareAt = (mountPoint: string): VaultCapabilities =>
  vaultCapabilitiesOf({ type: "s3", mountPoint, source: "", options: [] });

describe.each([
  ["a folder", "/vault"],
  ...[100, 2000, 10_000, 60_000].map((pollMs) => [`a bucket that is looked at every ${pollMs} ms`, bucketWith(pollMs)]),
])("with a vault in %s", (_, directory = "") => {
  const share = shareAt(directory);

  test("a standby that follows is warm, though a listing takes a second", () => {
    const { maxLagMs } = failoverSettings({ ...TUNING, vault: { directory, members: [], id: null, key: null } });
    expect(Math.max(pollIntervalsOf(1).listIntervalMs, share.pollMs) + 1000).toBeLessThan(maxLagMs);
  });

  test.each([2000, 10_000, 3_600_000])(
    "a host's last write is fresh, with a `health.storage` of %i ms",
    (storageMs) => {
      const { storageFreshMs } = failoverSettings({ ...TUNING, health: { ...TUNING.health, storageMs } });
      expect(2 * probeIntervalMs(share, storageMs)).toBeLessThanOrEqual(storageFreshMs);
    },
  );
});

test("the write probe of a standby is always fresh enough for a vote, however seldom it looks at a bucket", () => {
  expect(probeIntervalMs({ pollMs: 60_000 }, 3_600_000)).toBeLessThan(inactivityThresholdMs(TUNING.health));
});
