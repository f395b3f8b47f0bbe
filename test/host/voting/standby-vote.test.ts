/** A standby's votes, with a vault in memory, hosts that may not answer, and a manual clock. */
import { afterEach, beforeEach, describe, expect, test } from "vitest";
import { writeHostStatusFile } from "../../../shared/formats/host-status-file.ts";
import { parseNodeId, parsePoolId } from "../../../shared/ids.ts";
import { MemoryVault } from "../../shared/vault/memory/memory-vault.ts";
import type { Sending } from "../../../shared/wire/transport/message-client.ts";
import type { Answer } from "../../../shared/wire/messages.ts";
import { HostStatusFiles } from "../../../host/vault/host-status-files.ts";
import type { ReplicaState } from "../../../host/core/replica/state.ts";
import type { PeerResult } from "../../../shared/wire/transport/peer-client.ts";
import { voteTimeoutMs, StandbyVoter } from "../../../host/voting/standby-vote.ts";
import { FaultyVault } from "../../faulty-vault.ts";
import { seededRandom } from "../../shared/vault/test-vaults.ts";
import { TUNING } from "../../tuning.ts";
import { POOL } from "../replica/cluster.ts";
import { headAt, history, PoolScript, SELF } from "../core/replica/pool-script.ts";
import { POOL as ENTRY, reportOf } from "../control/control-report.ts";
import { HandClock } from "../replica/hand-clock.ts";

const OWNER = parseNodeId("host-a");
const BOUND_MS = 2500;
const head = headAt(history(3), 3);
const { fence } = head;

let clock: HandClock;
let vault: FaultyVault;
let voting: StandbyVoter;
/** Answers of the owner to heartbeats; `null`: none before the timeout. */
let answers: (PeerResult<"heartbeat"> | null)[];
let asked: number;
let state: ReplicaState;
let probeOk: boolean;
let ticks: number;
/** Time between the looks at the journal that the standby makes by itself. */
let pollMs: number;
let looks: number;
/** Ticks of the thread that runs the pool; `null`: the main thread runs it. */
let poolTicks: number | null;

const refused: PeerResult<"heartbeat"> = { type: "failed", kind: "refused", reason: "ECONNREFUSED" };
const rejected: PeerResult<"heartbeat"> = { type: "failed", kind: "rejected", reason: "another secret" };
const serving = (changes: Partial<typeof ENTRY> = {}): PeerResult<"heartbeat"> => {
  const report = { ...reportOf([{ ...ENTRY, fence, ...changes }]), bootId: fence.bootId };
  return { type: "answer", answer: { report, originMs: 0, receivedMs: 0, sentMs: 0 } };
};

/** Writes the owner's status file until the test ends, or stops changing it. */
async function write(): Promise<void> {
  ticks += 1;
  const thread = poolTicks === null ? {} : { tick: poolTicks };
  const pools = [{ pool: POOL, role: "primary", slot: 3, lsn: 2, ...thread, stateHashes: [], restored: [] }];
  await writeHostStatusFile(vault, {
    host: OWNER,
    bootId: fence.bootId,
    version: "test",
    tick: ticks,
    wallMs: 0,
    pools,
  });
}

async function writeFor(durationMs: number): Promise<void> {
  for (let passedMs = 0; passedMs < durationMs; passedMs += 1000) {
    await write();
    await clock.pass(1000);
  }
}

function look(): void {
  looks += 1;
  state = { ...state, atHeadMs: clock.monotonicMs() };
}

/** Reports repeatedly that the pool is at the head. */
const follow = (): void => {
  look();
  clock.after(pollMs, follow);
};

async function send(_: "heartbeat", sending: Sending<"heartbeat">): Promise<PeerResult<"heartbeat">> {
  asked += 1;
  const { to, timeoutMs, body } = sending;
  expect([to, body.bootId]).toEqual([OWNER, null]);
  const answer = answers.shift() ?? null;
  if (answer) return answer;
  await new Promise<void>((resolve) => void clock.after(timeoutMs, resolve));
  return { type: "failed", kind: "timeout", reason: "silent" };
}

/** Returns the answer and its duration. */
async function vote(about: string | null = fence.id): Promise<Answer<"vote"> & { readonly tookMs: number }> {
  const beganMs = clock.monotonicMs();
  let tookMs = 0;
  const voted = voting.vote(pool, about).finally(() => (tookMs = clock.monotonicMs() - beganMs));
  await clock.pass(1000);
  return { ...(await voted), tookMs };
}

let confirmLeadership: () => Promise<void>;

const pool = {
  id: POOL,
  get state() {
    return state;
  },
  confirmLeadership: () => confirmLeadership(),
  notify: () => look(),
};
/** Another pool of the same owner. */
const another = {
  id: parsePoolId("another"),
  get state() {
    return state;
  },
  confirmLeadership: () => confirmLeadership(),
  notify: () => look(),
};

beforeEach(async () => {
  clock = new HandClock();
  vault = new FaultyVault(new MemoryVault({ random: seededRandom(1) }));
  [answers, asked, probeOk, ticks, poolTicks] = [[], 0, true, 0, null];
  [pollMs, looks] = [100, 0];
  state = PoolScript.standby(head).state;
  confirmLeadership = () => Promise.reject(new Error("no primary"));
  follow();
  voting = new StandbyVoter({
    self: SELF,
    hosts: () => [
      { id: OWNER, control: { host: "10.0.0.1", port: 1 } },
      { id: SELF, control: { host: "10.0.0.2", port: 1 } },
    ],
    health: () => TUNING.health,
    pools: () => [pool, another],
    readStatusFile: new HostStatusFiles(vault, clock).read,
    probe: {
      report: () => ({ ok: probeOk, ageMs: 0, latencyMs: 1, reason: null, distrusted: false }),
    },
    client: { send },
    clock,
  });
  await writeFor(3000);
});
afterEach(() => voting.stop());

describe("a standby that is asked to vote", () => {
  test('votes "alive" without asking the owner when the owner\'s status file changes', async () => {
    expect(await vote()).toMatchObject({ verdict: "alive", reason: "the status file of host-a changes", tookMs: 0 });
    expect(asked).toBe(0);
  });

  test('votes "down" when the owner is silent for the whole bound, and not earlier', async () => {
    const verdicts = new Map<number, string>();
    for (let passedMs = 0; passedMs <= 5000; passedMs += 1000) {
      const { verdict, tookMs } = await vote();
      verdicts.set(passedMs, verdict);
      expect(tookMs).toBeLessThan(2 * TUNING.health.timeoutMs + 100);
    }
    const at = [...verdicts].find(([, verdict]) => verdict === "down")?.[0] ?? 0;
    expect(at).toBeGreaterThanOrEqual(BOUND_MS - 1000);
    expect([...verdicts].filter(([passedMs]) => passedMs < at).every(([, verdict]) => verdict === "alive")).toBe(true);
    expect([...verdicts].filter(([passedMs]) => passedMs >= at).every(([, verdict]) => verdict === "down")).toBe(true);
  });

  test("asks the owner twice after a refused connection, within its time, and once after a timeout", async () => {
    await clock.pass(2 * BOUND_MS);
    answers = [refused, null];
    const refusedOnce = await vote();
    expect(refusedOnce).toMatchObject({ verdict: "down", reason: "host-a: it does not answer: timeout: silent" });
    expect(refusedOnce.tookMs).toBe(TUNING.health.timeoutMs + 20);
    expect(refusedOnce.tookMs).toBeLessThan(voteTimeoutMs(TUNING.health));
    expect(asked).toBe(2);
    expect(await vote()).toMatchObject({ verdict: "down", tookMs: TUNING.health.timeoutMs });
    expect(asked).toBe(3);
  });

  test("follows the owner's answer to the second question, as after a restart", async () => {
    await clock.pass(2 * BOUND_MS);
    answers = [refused, serving()];
    expect(await vote()).toMatchObject({ verdict: "alive", reason: "host-a: it answers that it serves", tookMs: 20 });
  });

  test('votes "down" when the status file and the owner both say that the pool thread hangs', async () => {
    poolTicks = 7;
    await writeFor(2 * BOUND_MS);
    answers = [serving({ tickAgeMs: TUNING.health.hangMs })];
    const reason = "host-a: its thread for the pool has not ticked for 10000 ms";
    expect(await vote()).toMatchObject({ verdict: "down", reason });
    answers = [serving({ tickAgeMs: TUNING.health.hangMs - 1 })];
    await writeFor(1000);
    expect(await vote()).toMatchObject({ verdict: "alive", reason: "host-a: it answers that it serves" });
  });

  test('votes "alive" without asking the owner when the pool thread ticks in the status file', async () => {
    for (poolTicks = 0; poolTicks < 5; poolTicks += 1) await writeFor(1000);
    expect(await vote()).toMatchObject({ verdict: "alive", reason: "the status file of host-a changes" });
    expect(asked).toBe(0);
  });

  test('votes "down" when the main thread of the owner stands still, whatever the file last said of the pool thread', async () => {
    poolTicks = 7;
    await write();
    await clock.pass(2 * BOUND_MS);
    expect((await vote()).verdict).toBe("down");
  });

  test('votes "unsure" when the owner rejects the question', async () => {
    await clock.pass(2 * BOUND_MS);
    answers = [rejected];
    expect(await vote()).toMatchObject({ verdict: "unsure", reason: "host-a: rejected: another secret" });
  });

  test("asks the owner once for many simultaneous questions, even about several pools", async () => {
    await clock.pass(2 * BOUND_MS);
    const voted = Promise.all([pool, pool, another].map((doubted) => voting.vote(doubted, fence.id)));
    await clock.pass(1000);
    expect((await voted).map(({ verdict }) => verdict)).toEqual(["down", "down", "down"]);
    expect(asked).toBe(1);
  });

  test('votes "alive" when the owner\'s status file changes during the question', async () => {
    // Just before the next check, which comes before the owner's time to answer is over.
    await clock.pass(2 * BOUND_MS + 400);
    clock.after(50, () => void write());
    expect(await vote()).toMatchObject({ verdict: "alive", reason: "the status file of host-a changes" });
    expect(asked).toBe(1);
  });

  test("watches for the whole bound again after a pause of its process", async () => {
    await clock.pass(2 * BOUND_MS);
    expect((await vote()).verdict).toBe("down");
    await clock.sleep(60_000);
    expect((await vote()).verdict).toBe("unsure");
    await clock.pass(BOUND_MS);
    expect((await vote()).verdict).toBe("down");
  });

  test('votes "unsure" while it cannot read the vault, and then watches for the whole bound again', async () => {
    await clock.pass(2 * BOUND_MS);
    vault.always("get", { type: "EIO" });
    await clock.pass(500);
    expect((await vote()).verdict).toBe("unsure");
    expect(asked).toBe(0);
    vault.heal();
    await clock.pass(500);
    expect((await vote()).verdict).toBe("unsure");
    await clock.pass(BOUND_MS);
    expect((await vote()).verdict).toBe("down");
  });

  test('votes "unsure" while a read of the vault hangs, and does not read again meanwhile', async () => {
    await clock.pass(2 * BOUND_MS);
    vault.once("get", { type: "hang" });
    const reads = (): number => vault.calls.filter((call) => call.startsWith("get hosts/")).length;
    await clock.pass(500);
    const before = reads();
    await clock.pass(2 * BOUND_MS);
    expect(reads()).toBe(before);
    expect((await vote()).verdict).toBe("unsure");
    expect(asked).toBe(0);
    vault.heal();
  });

  test('votes "unsure" when the owner\'s status file is missing or invalid', async () => {
    await clock.pass(2 * BOUND_MS);
    await vault.hint("hosts/host-a.json" as Parameters<typeof vault.hint>[0], Buffer.from("{"));
    await clock.pass(2 * BOUND_MS);
    expect(await vote()).toMatchObject({ verdict: "unsure", reason: "the status file of host-a cannot be read" });
  });

  test('votes "unsure" when its own write probe fails', async () => {
    await clock.pass(2 * BOUND_MS);
    probeOk = false;
    expect((await vote()).verdict).toBe("unsure");
    expect(asked).toBe(0);
  });

  test("reads nothing while it is not a standby, and watches for the whole bound again afterwards", async () => {
    await clock.pass(2 * BOUND_MS);
    const standby = state;
    state = { ...standby, phase: { type: "fenced", reason: "test", unrecoverable: false } };
    await clock.pass(500);
    const before = vault.calls.length;
    await clock.pass(BOUND_MS);
    expect(vault.calls.length).toBe(before);
    state = { ...standby, atHeadMs: clock.monotonicMs() };
    await clock.pass(500);
    expect((await vote()).verdict).toBe("unsure");
  });

  test("votes by the vault alone when the owner is no longer in the configuration", async () => {
    const other = headAt(history(3, "host-z"), 3);
    state = { ...state, applied: other, newestFence: other.fence };
    const hint = { host: "host-z", bootId: other.fence.bootId, version: "test", tick: 1, wallMs: 0, pools: [] };
    await writeHostStatusFile(vault, hint);
    await clock.pass(2 * BOUND_MS);
    expect(await vote(other.fence.id)).toMatchObject({
      verdict: "down",
      reason: "host-z: it does not answer: it is not configured",
    });
    expect(asked).toBe(0);
  });

  test("asks and reads nothing after it was stopped", async () => {
    await clock.pass(2 * BOUND_MS);
    voting.stop();
    const before = vault.calls.length;
    expect(await vote()).toMatchObject({ verdict: "unsure", reason: "host-a: aborted: this host stops" });
    await clock.pass(BOUND_MS);
    expect([asked, vault.calls.length]).toEqual([0, before]);
  });
});

describe("a standby that seldom looks at the journal, as in a bucket", () => {
  /** Asks four times a second, as a proxy does. */
  async function votesDuring(durationMs: number): Promise<readonly Answer<"vote">[]> {
    const votes: Promise<Answer<"vote">>[] = [];
    for (let passedMs = 0; passedMs < durationMs; passedMs += 250) {
      answers = [refused, refused];
      votes.push(voting.vote(pool, fence.id));
      await clock.pass(250);
    }
    return await Promise.all(votes);
  }

  test.each([2000, 2600, 60_000])('votes "down" soon after the bound with %i ms between its own looks', async (ms) => {
    pollMs = ms;
    await writeFor(9000);
    expect((await votesDuring(BOUND_MS + 1000)).at(-1)?.verdict).toBe("down");
  });

  test("dates the last record of a dead owner before its death, however late it finds that record", async () => {
    pollMs = 2000;
    await writeFor(4000);
    const diedMs = clock.monotonicMs();
    const lookedMs = state.atHeadMs!;
    await clock.pass(lookedMs + pollMs - diedMs - 1);
    state = { ...state, applied: headAt(history(4), 4) };
    await clock.pass(1);
    const askedMs = clock.monotonicMs();
    const [{ reason, signAgeMs = 0 } = {}] = await votesDuring(250);
    expect(reason).toBe("the journal grows");
    expect(askedMs - signAgeMs).toBeLessThanOrEqual(diedMs);
  });

  test("dates the sign of an owner that works by the look before its last change", async () => {
    pollMs = 2000;
    await writeFor(6000);
    const [{ verdict, signAgeMs } = {}] = await votesDuring(250);
    expect(verdict).toBe("alive");
    expect(signAgeMs).toBeLessThanOrEqual(1500);
  });

  test("looks twice a second while it is asked, and not afterwards", async () => {
    pollMs = 60_000;
    await writeFor(1000);
    looks = 0;
    await votesDuring(5000);
    await clock.pass(5000);
    expect(looks).toBe(10);
  });
});

describe("a primary that is asked to vote about another fence", () => {
  const OTHER = "e".repeat(32);
  beforeEach(() => {
    const chain = history(3, SELF);
    state = PoolScript.standby(headAt(chain, 3)).toServing(chain).state;
  });

  test("names its own fence if it proves its leadership after the question", async () => {
    confirmLeadership = () => Promise.resolve();
    expect((await vote(OTHER)).proven).toEqual(state.newestFence);
    expect((await vote(state.newestFence!.id)).proven).toBeUndefined();
    expect((await vote(null)).proven).toBeUndefined();
  });

  test("names no fence if it was deposed and does not know that", async () => {
    expect(await vote(OTHER)).toMatchObject({ verdict: "unsure" });
    expect((await vote(OTHER)).proven).toBeUndefined();
  });

  test("names no fence if its term ended meanwhile, even if it serves again", async () => {
    confirmLeadership = async () => {
      const { phase } = state;
      if (phase.type !== "primary") throw new Error("it serves");
      const fence = { ...phase.primary.fence, id: "f".repeat(32) as never };
      state = { ...state, phase: { ...phase, primary: { ...phase.primary, fence } } };
      await Promise.resolve();
    };
    expect((await vote(OTHER)).proven).toBeUndefined();
  });
});
