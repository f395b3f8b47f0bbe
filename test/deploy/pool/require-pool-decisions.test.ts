/** Decisions about pools wait until every node that answers has a program that knows them. */
import { expect, it } from "vitest";
import { requirePoolFormat } from "../../../deploy/cli/pool/require-pool-decisions.ts";
import type { DecisionChange } from "../../../shared/formats/revisions/decisions.ts";
import { REVISION_FORMATS } from "../../../shared/formats/revisions/revision.ts";
import { hostReport } from "../../proxy/fake-host.ts";
import { configOf, EXAMPLE } from "../../shared/config/example-config.ts";
import { orders } from "../../shared/config/registrations.ts";
import { hex } from "../../proxy/fake-host.ts";

/** The released program knows decisions about pools, but no floating addresses. */
const RELEASED = { min: 1, max: 2 };
const ADDRESSES = [{ ip: "10.0.0.101/24", on: "eth0" }];
const config = configOf(EXAMPLE);

/** Resolves with the reason for which the decision has to wait; `null`: it does not. */
async function whyNot(change: DecisionChange, old: readonly string[]): Promise<string | null> {
  const readsOf = (id: string) => (old.includes(id) ? RELEASED : REVISION_FORMATS);
  const client = {
    config,
    knowledgeOf: async ({ id }: { readonly id: string }) => ({ revision: 1, format: readsOf(id).max, reason: null }),
  };
  const hosts = config.hosts.map((host) => ({
    host,
    report: hostReport(host.id, hex(1), {}, { formats: { records: RELEASED, revisions: readsOf(host.id) } }),
    clock: { offsetMs: 0, errorMs: 0 },
    reason: null,
  }));
  return await requirePoolFormat(client, { hosts }, change).then(
    () => null,
    (error: Error) => error.message,
  );
}

const [host = "", proxy = ""] = [config.hosts[0]?.id, config.proxies[0]?.id];

it.each([
  ["a new pool", { type: "pool-add", pool: orders({ addresses: ADDRESSES }) }],
  ["an exported pool", { type: "pool-attach", pool: "orders", readdressed: { former: "", addresses: ADDRESSES } }],
] as const)("%s gets floating addresses when no node is older than they are", async (_, change) => {
  expect(await whyNot(change as DecisionChange, [])).toBeNull();
  const reason = `the program of ${host}, ${proxy} is too old for floating addresses of pools. Upgrade it first`;
  expect(await whyNot(change as DecisionChange, [host, proxy])).toContain(reason);
});

it("a decision about a pool without floating addresses is accepted beside the released program", async () => {
  expect(await whyNot({ type: "pool-add", pool: orders() }, [host, proxy])).toBeNull();
  expect(await whyNot({ type: "pool-attach", pool: "orders" }, [host, proxy])).toBeNull();
});
