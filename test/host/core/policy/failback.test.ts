/** A pool goes back only to a preferred host that is stable, and never quickly back and forth. */
import { describe, expect, test } from "vitest";
import { parseNodeId } from "../../../../shared/ids.ts";
import { bindingOrder } from "../../../../host/core/policy/balance-move.ts";
import { stepFailback, type FailbackView } from "../../../../host/core/policy/failback.ts";
import { preferredOver } from "../../../../host/core/policy/balance-move.ts";
import { NONE_ELIGIBLE } from "../../../../host/core/policy/eligibility-history.ts";

const [A, B, C] = ["host-a", "host-b", "host-c"].map(parseNodeId) as [
  ReturnType<typeof parseNodeId>,
  ReturnType<typeof parseNodeId>,
  ReturnType<typeof parseNodeId>,
];
const STABLE_MS = 100;

/** The eligible hosts at one time, with their boot ids. */
type Seen = readonly [atMs: number, fit: readonly string[], more?: Partial<FailbackView>];

/** Returns the host to which the pool is handed over at each time. */
function play(...seen: readonly Seen[]): readonly (string | null)[] {
  let fitSince = NONE_ELIGIBLE;
  return seen.map(([atMs, fit, more]) => {
    const hosts = fit.map((life) => ({ host: parseNodeId(life.slice(0, 6)), bootId: life.slice(6) }));
    const sight: FailbackView = { eligible: hosts, servingSinceMs: 0, inMaintenance: false, ...more };
    const step = stepFailback(fitSince, sight, atMs, STABLE_MS);
    fitSince = step.eligibleSince;
    return step.to;
  });
}

describe("a primary with failback", () => {
  const cases: readonly (readonly [string, readonly Seen[], readonly (string | null)[]])[] = [
    [
      "hands over to a preferred host that was fit for long enough",
      [
        [500, [A]],
        [599, [A]],
        [600, [A]],
      ],
      [null, null, A],
    ],
    [
      "hands over to the most preferred of two fit hosts",
      [
        [500, [A, B]],
        [600, [A, B]],
      ],
      [null, A],
    ],
    [
      "hands over to the second preferred host while the first has been fit only briefly",
      [
        [500, [B]],
        [590, [A, B]],
        [600, [A, B]],
      ],
      [null, null, B],
    ],
    [
      "does not hand over to a host that was away in between",
      [
        [500, [A]],
        [550, []],
        [600, [A]],
        [699, [A]],
      ],
      [null, null, null, null],
    ],
    [
      "does not hand over to a host that restarted in between",
      [
        [500, [A]],
        [600, [`${A}2`]],
        [700, [`${A}2`]],
      ],
      [null, null, A],
    ],
    [
      "does not hand over soon after the start of its own term",
      [
        [0, [A]],
        [99, [A]],
        [100, [A]],
      ],
      [null, null, A],
    ],
    [
      "does not hand over soon after its own takeover, however long the other host was fit",
      [
        [500, [A], { servingSinceMs: 450 }],
        [549, [A], { servingSinceMs: 450 }],
        [600, [A], { servingSinceMs: 450 }],
      ],
      [null, null, A],
    ],
    [
      "does not hand over during maintenance, and does so at once afterwards",
      [
        [500, [A]],
        [600, [A], { inMaintenance: true }],
        [601, [A]],
      ],
      [null, null, A],
    ],
    [
      "does not hand over when no host is fit",
      [
        [500, []],
        [900, []],
      ],
      [null, null],
    ],
  ];

  test.each(cases)("%s", (_, seen, told) => {
    expect(play(...seen)).toEqual(told);
  });
});

test.each([
  ["the most preferred host has none before it", A, [A, B, C], []],
  ["a host in the middle of the order has the first one before it", B, [A, B, C], [A]],
  ["a host outside the order has all of the order before it", C, [A, B], [A, B]],
])("the hosts preferred over a host: %s", (_, self, preferred, over) => {
  expect(preferredOver(self, preferred)).toEqual(over);
});

test.each([
  ["in the effective order when automatic balancing is off", "manual", [], [A, B]],
  ["to no host when automatic balancing is on and no order is configured", "auto", [], []],
  ["in the configured order when automatic balancing is on", "auto", [B], [B]],
] as const)("a pool fails back %s", (_, balance, writtenPreferred, told) => {
  const preferred = writtenPreferred.length > 0 ? writtenPreferred : [A, B];
  expect(bindingOrder({ preferred, writtenPreferred }, { failback: "auto", balance })).toEqual(told);
});
