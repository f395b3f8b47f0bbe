/** A server has answered writes in a transaction that it never ends. The nodes are fakes. */
import { afterEach, beforeEach, expect, test } from "vitest";
import { parsePoolId } from "../../../shared/ids.ts";
import { systemClock } from "../../../shared/system-clock.ts";
import { OPEN_TRANSACTION } from "../../../shared/wire/program-report.ts";
import { fenceOf, hex, poolReport } from "../../proxy/fake-host.ts";
import { temporaryFolder } from "../../shared/config/example-config.ts";
import { FakeNodes } from "../fake-nodes.ts";

const POOLS = ["main", "users"];
const WARNING = /On host-a the program of pool \w+ has left a transaction open\. A move discards its writes/;
const folder = temporaryFolder();
let nodes: FakeNodes;
beforeEach(async () => {
  const lines = POOLS.map((id) => `  - { id: ${id}, routes: [{ path: /${id} }] }`);
  nodes = await FakeNodes.start(folder, { extra: ["pools:", ...lines].join("\n") });
  leaveOpen(POOLS);
});
afterEach(() => nodes.stop());

/** Lets host-a serve all pools. */
function leaveOpen(open: readonly string[]): void {
  for (const host of ["host-a", "host-b", "host-c"]) {
    const serving = host === "host-a";
    const pools = POOLS.map((id) =>
      poolReport({
        pool: parsePoolId(id),
        fence: fenceOf("host-a", 1, hex(1)),
        serving,
        role: serving ? "primary" : "standby",
        ...(serving && open.includes(id) && { workerProblem: `${OPEN_TRANSACTION} in app.db` }),
      }),
    );
    nodes.report(host, {}, { pools });
  }
}

const run = (line: string) => nodes.run(line.split(" "));
const MOVES = [
  "switchover --pool main",
  "failover --pool main --yes",
  "node offline host-a --no-wait",
  "pool rebalance",
];

test.each([...MOVES, "pool export main"])(
  "%s --dry-run names the loss, and does not promise the opposite",
  async (line) => {
    const { out, err } = await run(`${line} --dry-run`);
    expect(out + err).toMatch(WARNING);
    expect(out + err).not.toMatch(/No (?:acknowledged )?write is lost/);
  },
);

test.each(MOVES)("%s names the loss, and goes on", async (line) => {
  expect(await run(line)).toMatchObject({ code: 0, err: expect.stringMatching(WARNING) });
});

test("a drill is left out", async () => {
  const hurried = { ...systemClock, monotonicMs: () => 10 * systemClock.monotonicMs() };
  const { err } = await nodes.run(["drill", "--yes"], undefined, hurried);
  expect(err).toContain(`not safe now: pool main has a problem on host-a: ${OPEN_TRANSACTION}`);
  expect(nodes.toldOf("handover")).toEqual([]);
});

test("a move of another pool does not warn", async () => {
  leaveOpen(["users"]);
  expect(await run("switchover --pool main")).toMatchObject({ code: 0, err: expect.not.stringMatching(WARNING) });
});
