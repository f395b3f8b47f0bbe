/**
 * Compares the journal with the minimal cost of durability: `node bench/vault/journal.ts [--seconds 30] [--directory D]
 * [--writers 1,16,64,256] [--key] [--s3] [--members [--delay MS]]`.
 *
 * Both sides work alike: writers run in the main thread, one batch is in flight, writes that arrive meanwhile form the
 * next batch, and each batch costs one message to a thread and one back. (a) appends the batch to one file and calls
 * `fdatasync`; (b) publishes it as the next slot through a `ThreadedVault`: created once, durable, fenced. Rounds
 * alternate; figures are medians of rounds. No side writes record headers and checksums.
 *
 * (c) makes only the system calls that no exclusive and durable creation of a name can do without: write and sync a
 * file, link it, sync the folder. It is the limit of the file system for (b).
 *
 * With `--key`, (d) also publishes to an encrypted vault in a folder beside the other.
 *
 * With `--members`, (d) also publishes to a vault on the disks of three members, which are processes on this machine and
 * share its disk, and (e) asks only one of them, without the agreement. With `--delay`, bytes to and from the second and
 * third member need that time for each direction, and (f) measures one round trip.
 *
 * With `--s3`, (d) also publishes to a bucket: of Ceph's gateway, started here, or the one that `HOTSPARE_TEST_BUCKET`
 * names.
 */
import fs from "node:fs";
import { connect, createServer, type AddressInfo } from "node:net";
import path from "node:path";
import { parseArgs } from "node:util";
import { Worker } from "node:worker_threads";
import { generateIdentity } from "age-encryption";
import { loadConfig } from "../../shared/config/load-config.ts";
import type { PoolId, VaultId } from "../../shared/ids.ts";
import { slot } from "../../shared/position.ts";
import { systemRandom } from "../../shared/random.ts";
import { systemClock } from "../../shared/system-clock.ts";
import { withKey } from "../../shared/vault/keyed-place.ts";
import { createVaultIdentity } from "../../shared/vault/vault-identity.ts";
import { recordName } from "../../shared/vault/layout.ts";
import { parseAddress, type Address } from "../../shared/net/address.ts";
import { formatMembersPlace, parseMembersPlace } from "../../shared/vault/members-place.ts";
import { connectMembers } from "../../shared/vault/members/open-members.ts";
import { fileSystemOf } from "../../shared/vault/mount.ts";
import { ThreadedVault } from "../../shared/vault/open/threaded-vault.ts";
import { Forwarder } from "../../test/cluster/forwarder.ts";
import { Lag } from "../../test/cluster/lag.ts";
import { Nodes } from "../../test/cluster/nodes.ts";
import { withBucket } from "../../test/s3/with-bucket.ts";

interface Journal {
  publish(batch: Uint8Array): Promise<void>;
  close(): Promise<void>;
}

interface Figures {
  readonly commitsPerSecond: number;
  readonly p50Ms: number;
  readonly p99Ms: number;
}

const COMMIT_BYTES = 256;
const ROUNDS = 15;
type Kind = "append" | "vault" | "encrypted" | "calls" | "bucket" | "members" | "member" | "trip";

const WRITE_ALL = `
  const writeAll = (fd, bytes) => {
    for (let done = 0; done < bytes.length; ) done += fs.writeSync(fd, bytes, done);
  };`;
const APPEND = `${WRITE_ALL}
  const fd = fs.openSync(own + "/journal", "a");
  const publish = (bytes) => {
    writeAll(fd, bytes);
    fs.fdatasyncSync(fd);
  };`;
/** Temporary files exist before, 1,000 at once, so that no put pays for them. */
const CALLS = `${WRITE_ALL}
  for (const name of ["/calls", "/calls-tmp"]) fs.mkdirSync(own + name);
  const folder = fs.openSync(own + "/calls", "r");
  const ready = [];
  let last = 0;
  const prepare = () => {
    for (let made = 0; made < 1000; made += 1) {
      last += 1;
      ready.push({ name: "/" + last, fd: fs.openSync(own + "/calls-tmp/" + last, "wx") });
    }
  };
  const publish = (bytes) => {
    if (ready.length === 0) prepare();
    const { name, fd } = ready.pop();
    writeAll(fd, bytes);
    fs.fdatasyncSync(fd);
    fs.closeSync(fd);
    fs.linkSync(own + "/calls-tmp" + name, own + "/calls" + name);
    fs.fsyncSync(folder);
  };`;

const { values } = parseArgs({
  options: {
    seconds: { type: "string" },
    directory: { type: "string" },
    key: { type: "boolean", default: false },
    s3: { type: "boolean", default: false },
    members: { type: "boolean", default: false },
    writers: { type: "string", default: "1,16,64,256" },
    delay: { type: "string" },
  },
});
const WRITERS = values.writers.split(",").map(Number);
const KINDS: readonly Kind[] = [
  "append",
  "vault",
  ...(values.key ? ["encrypted" as const] : []),
  // It creates many files at once, for which the next syncs of all others pay.
  ...(values.delay === undefined ? ["calls" as const] : []),
  ...(values.s3 ? ["bucket" as const] : []),
  ...(values.members ? ["members" as const, "member" as const] : []),
  ...(values.delay === undefined ? [] : ["trip" as const]),
];
const seconds = Number(values.seconds ?? 30);
const parent = path.resolve(values.directory ?? ".");
const directory = fs.mkdtempSync(path.join(parent, ".bench-journal-"));
process.on("SIGINT", () => process.exit(130));
process.on("exit", () => fs.rmSync(directory, { recursive: true, force: true }));

const roundMs = (seconds * 1000) / (WRITERS.length * KINDS.length * ROUNDS);

interface Places {
  readonly bucket?: string;
  readonly members?: string;
  readonly lag?: Lag;
}

async function main({ bucket, members, lag }: Places): Promise<void> {
  console.log(`${directory} on ${fileSystemOf(directory).type}; ${ROUNDS} rounds of ${Math.round(roundMs)} ms each`);
  console.log("writers   kind     commits/s    p50 ms    p99 ms   of append (median of rounds; quartiles)");
  const vault = vaultJournal(directory);
  const journals = {
    append: threadJournal(directory, APPEND),
    vault,
    encrypted: values.key ? await encryptedJournal(directory) : vault,
    calls: threadJournal(directory, CALLS),
    bucket: bucket === undefined ? vault : vaultJournal(bucket),
    members: members === undefined ? vault : vaultJournal(members),
    member: members === undefined ? vault : memberJournal(members),
    trip: lag === undefined ? vault : await tripJournal(lag),
  };
  for (const writers of WRITERS) await compare(journals, writers);
  await Promise.all([...new Set(Object.values(journals))].map((journal) => journal.close()));
}

async function compare(journals: Readonly<Record<Kind, Journal>>, writers: number): Promise<void> {
  const figures: Record<Kind, Figures[]> = {
    append: [],
    vault: [],
    encrypted: [],
    calls: [],
    bucket: [],
    members: [],
    member: [],
    trip: [],
  };
  for (let round = 0; round < ROUNDS; round += 1) {
    const order = round % 2 === 0 ? KINDS : KINDS.toReversed();
    for (const kind of order) figures[kind].push(await measure(journals[kind], writers));
  }
  print(writers, "append", figures.append, "");
  for (const kind of KINDS.slice(1)) {
    const ratios = figures[kind].map((each, round) => each.commitsPerSecond / figures.append[round]!.commitsPerSecond);
    const [low, middle, high] = [0.25, 0.5, 0.75].map((share) => quantile(ratios, share).toFixed(2));
    print(writers, kind, figures[kind], `${middle} (${low} to ${high})`);
  }
}

async function measure(journal: Journal, writers: number): Promise<Figures> {
  const commits = new GroupCommit(journal);
  await commits.write();
  const latenciesMs: number[] = [];
  const startMs = performance.now();
  const writer = async (): Promise<void> => {
    for (let beganMs = performance.now(); beganMs - startMs < roundMs;) {
      await commits.write();
      const endedMs = performance.now();
      latenciesMs.push(endedMs - beganMs);
      beganMs = endedMs;
    }
  };
  await Promise.all(Array.from({ length: writers }, writer));
  const elapsedMs = performance.now() - startMs;
  return {
    commitsPerSecond: (latenciesMs.length / elapsedMs) * 1000,
    p50Ms: quantile(latenciesMs, 0.5),
    p99Ms: quantile(latenciesMs, 0.99),
  };
}

/** Keeps one batch in flight. Writes that arrive meanwhile form the next one. */
class GroupCommit {
  readonly #journal: Journal;
  #waiting: (() => void)[] = [];
  #running = false;

  constructor(journal: Journal) {
    this.#journal = journal;
  }

  write(): Promise<void> {
    return new Promise((resolve) => {
      this.#waiting.push(resolve);
      if (this.#running) return;
      this.#running = true;
      setImmediate(() => void this.#run());
    });
  }

  async #run(): Promise<void> {
    while (this.#waiting.length > 0) {
      const batch = this.#waiting;
      this.#waiting = [];
      await this.#journal.publish(new Uint8Array(batch.length * COMMIT_BYTES).fill(7));
      for (const answer of batch) answer();
      // Lets the clients that have just received a response write again before the next batch closes.
      await new Promise((resolve) => setImmediate(resolve));
    }
    this.#running = false;
  }
}

function vaultJournal(own: string): Journal {
  const vault = new ThreadedVault({ directory: own, clock: systemClock });
  let next = 1;
  return {
    publish: async (batch) => {
      const { type } = await vault.put(recordName("main" as PoolId, slot(next)), batch, { isSole: true });
      if (type !== "created") throw new Error(`slot ${next}: ${type}`);
      next += 1;
    },
    close: () => vault.close(),
  };
}

async function encryptedJournal(own: string): Promise<Journal> {
  const [folder, key] = [path.join(own, "encrypted"), path.join(own, "vault.key")];
  fs.mkdirSync(folder);
  fs.writeFileSync(key, await generateIdentity());
  const place = withKey(folder, key);
  const vault = new ThreadedVault({ directory: place, clock: systemClock });
  await createVaultIdentity({ vault, directory: place }, { cluster: "bench", vaultId: "0".repeat(32) as VaultId });
  await vault.close();
  return vaultJournal(place);
}

/** One round trip to one member, and its sync. */
function memberJournal(place: string): Journal {
  const members = connectMembers(parseMembersPlace(place), { clock: systemClock, random: systemRandom });
  const [member] = members;
  if (member === undefined) throw new Error("there is no member");
  let next = 1;
  return {
    publish: async (batch) => {
      await member.tried;
      const configuration = member.welcome?.configuration?.number ?? null;
      const value = next.toString(16).padStart(16, "0");
      const asked = { name: `bench/${next}`, ballot: "", value, size: batch.length };
      const heard = await member.ask("accept", asked, { configuration, body: batch });
      if (heard === null || "refused" in heard.answer) throw new Error("the member has refused a record");
      next += 1;
    },
    close: async () => members.forEach((each) => each.close()),
  };
}

/** One round trip of a few bytes, without a disk. */
async function tripJournal(lag: Lag): Promise<Journal> {
  const echo = createServer({ noDelay: true }, (socket) => socket.on("error", () => undefined).pipe(socket));
  await new Promise<void>((resolve) => void echo.listen(0, "127.0.0.1", resolve));
  const link = await Forwarder.open({ host: "127.0.0.1", port: (echo.address() as AddressInfo).port }, lag);
  const socket = connect({ ...addressOf(link), noDelay: true });
  return {
    publish: (batch) =>
      new Promise((resolve) => {
        socket.once("data", () => resolve());
        socket.write(batch.subarray(0, 1));
      }),
    close: async () => {
      socket.destroy();
      await link.close();
      echo.close();
    },
  };
}

/** Runs `source`, which defines `publish(bytes)` below the folder `own`, in a thread. */
function threadJournal(own: string, source: string): Journal {
  const program = `
    const fs = require("node:fs");
    const { parentPort, workerData: own } = require("node:worker_threads");
    ${source}
    parentPort.on("message", ({ id, bytes }) => {
      if (!bytes) return parentPort.close();
      publish(bytes);
      parentPort.postMessage({ id });
    });`;
  const thread = new Worker(program, { eval: true, workerData: own, execArgv: [] });
  const pending = new Map<number, () => void>();
  let last = 0;
  thread.on("message", ({ id }: { id: number }) => {
    pending.get(id)?.();
    pending.delete(id);
  });
  return {
    publish: (batch) =>
      new Promise((resolve) => {
        last += 1;
        pending.set(last, resolve);
        const bytes = new Uint8Array(batch);
        thread.postMessage({ id: last, bytes }, [bytes.buffer]);
      }),
    close: () =>
      new Promise((resolve) => {
        thread.on("exit", () => resolve());
        thread.postMessage({ id: 0, bytes: null });
      }),
  };
}

function quantile(numbers: readonly number[], share: number): number {
  const sorted = numbers.toSorted((a, b) => a - b);
  return sorted[Math.floor(sorted.length * share)] ?? 0;
}

function print(writers: number, kind: Kind, rounds: readonly Figures[], ratio: string): void {
  const median = (pick: (figures: Figures) => number): number => quantile(rounds.map(pick), 0.5);
  const columns = [
    String(writers).padStart(7),
    kind.padEnd(6),
    median((figures) => figures.commitsPerSecond)
      .toFixed(0)
      .padStart(11),
    median((figures) => figures.p50Ms)
      .toFixed(3)
      .padStart(9),
    median((figures) => figures.p99Ms)
      .toFixed(3)
      .padStart(9),
    ratio,
  ];
  console.log(columns.join("   "));
}

if (values.members) {
  const nodes = await Nodes.make({ hosts: 3, proxies: 0, onMembers: true });
  const lag = values.delay === undefined ? undefined : new Lag(Number(values.delay));
  const links: Forwarder[] = [];
  try {
    const members = loadConfig(nodes.config, process.env).vault.directory;
    await main(lag === undefined ? { members } : { members: await apart(members, lag, links), lag });
  } finally {
    await Promise.all(links.map((link) => link.close()));
    await lag?.end();
    await nodes.end();
  }
} else if (values.s3) await withBucket((bucket) => main({ bucket }));
else await main({});

/** Returns the place of the vault as the first member's machine sees it: the two others are away. */
async function apart(place: string, lag: Lag, links: Forwarder[]): Promise<string> {
  const { members, ...rest } = parseMembersPlace(place);
  const [near, ...others] = members;
  const seen = others.map(async ({ id, address }) => {
    const link = await Forwarder.open(address, lag);
    links.push(link);
    return { id, address: addressOf(link) };
  });
  return formatMembersPlace({ ...rest, members: [...(near ? [near] : []), ...(await Promise.all(seen))] });
}

function addressOf({ address }: Forwarder): Address {
  const found = parseAddress(address);
  if (found === null) throw new Error(`${address} is no address`);
  return found;
}
