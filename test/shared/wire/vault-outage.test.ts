import { expect, test } from "vitest";
import { NO_ANSWER, vaultOutage } from "../../../shared/wire/vault-outage.ts";

const waits = (host: string, reason: string) => ({ host, probe: { ok: false, ageMs: 60_000, reason } });

test("an outage has the reason of a host that got an answer, if there is one", () => {
  const early = waits("host-a", NO_ANSWER);
  expect(vaultOutage([early, waits("host-b", "run init")], 60_000)).toMatch(/^host-b .*: run init$/);
  expect(vaultOutage([early, waits("host-b", NO_ANSWER)], 60_000)).toMatch(/^host-a .*: it does not answer$/);
});
