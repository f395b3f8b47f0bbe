/** What `status` says of a proxy that sees the cluster otherwise. */
import { expect, test } from "vitest";
import { differenceText } from "../../../deploy/cli/cluster/merged-view.ts";
import type { View } from "../../../proxy/status/status-view.ts";

test("many pools that a proxy sees at the same other host take one remark", () => {
  const pools = Array.from({ length: 100 }, (_, at) => ({ id: `p${at}`, epoch: 2, primary: "host-b" }));
  const shown = { hosts: [], pools } as unknown as View;
  const seen = pools.map((pool, at) => ({ ...pool, epoch: 1, primary: at < 98 ? null : "host-a" }));
  expect(differenceText({ hosts: [], pools: seen }, shown)).toBe(
    "it sees otherwise: no host serves p0, p1 and 96 others, host-a serves p98 in epoch 1, host-a serves p99 in epoch 1",
  );
});

test("a proxy that has started while nobody serves sees the same as the others", () => {
  const shown = { hosts: [], pools: [{ id: "main", epoch: 4, primary: null }] } as unknown as View;
  expect(differenceText({ hosts: [], pools: [{ id: "main", epoch: 0, primary: null }] }, shown)).toBeNull();
});
