import { expect, test } from "vitest";
import { observe, withWork } from "../../../../proxy/core/notices/matter.ts";
import { enteringText, isWork } from "../../../../shared/wire/work.ts";

test("the notice of an outage tells of the long entry that a host has begun since", () => {
  const steps = [{ order: "See why no host takes over.", because: "", command: null }];
  const down = { about: "main", headline: "main is not served.", detail: "It waits.", steps, isBad: true, lastsMs: 1 };
  const other = { ...down, about: "address", detail: "No proxy has it." };
  const entry = { what: "runs schema entry orders", forMs: 69_000 };
  const work = enteringText([{ host: "host-c", role: "taking-over", work: entry }]);
  expect([isWork(work), isWork("refused: 3 proxies agree")]).toEqual([true, false]);
  const later = observe(
    withWork(observe(new Map(), [{ ...down, awaitsHost: true }, other], false, 0), work),
    [],
    true,
    60_000,
  );
  expect(later.get("main")?.notice).toMatchObject({
    detail: expect.stringContaining("host-c runs schema entry orders for 69 s"),
    steps: [{ order: "Wait." }],
  });
  expect(later.get("address")?.notice).toEqual(other);
});
