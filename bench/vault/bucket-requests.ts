/**
 * Counts the requests with which a cluster of two hosts and two proxies uses its bucket: at rest, and for each write of a
 * client that writes once in a while. Prints what they cost at Amazon's prices. The bucket is in an object store in this
 * process, since only the number of requests matters.
 *
 *     node bench/vault/bucket-requests.ts [--after 120] [--minutes 10] [--writes 60]
 *
 * `--after`: seconds of rest before it counts.
 */
import { parseArgs } from "node:util";
import { plainTable } from "../../deploy/cli/terminal/plain-table.ts";
import { formatBucketUrl } from "../../shared/vault/bucket-url.ts";
import { Nodes } from "../../test/cluster/nodes.ts";
import { numberOption } from "../../test/number-option.ts";
import { CREDENTIALS, FakeStore } from "../../test/shared/vault/fake-store.ts";

const { values } = parseArgs({
  options: {
    after: { type: "string", default: "120" },
    minutes: { type: "string", default: "10" },
    writes: { type: "string", default: "60" },
  },
});
const after = numberOption("--after", values.after, { least: 0, most: 86_400 });
const minutes = numberOption("--minutes", values.minutes, { least: 1, most: 1440 });
const writes = numberOption("--writes", values.writes, { least: 1, most: 100_000 });

/** In US dollars for a million, in the region us-east-1. */
const PRICES = { PUT: 5, LIST: 5, GET: 0.4, HEAD: 0.4, DELETE: 0 } as const;
type Kind = keyof typeof PRICES;
const KINDS = Object.keys(PRICES) as readonly Kind[];
const HOURS_A_MONTH = 730;
/** So seldom that no two writes share a record. */
const WRITE_GAP_MS = 500;

const store = await FakeStore.start();
Object.assign(process.env, CREDENTIALS);
process.env["HOTSPARE_TEST_BUCKET"] = formatBucketUrl({ ...store.place, pollMs: 2000 });
const nodes = await Nodes.make({ hosts: 2, proxies: 2 });
try {
  nodes.startAll();
  await nodes.served();
  const put = async (path: string): Promise<void> => {
    const request = { method: "PUT", headers: { "content-type": "application/json" }, body: "{}" };
    const { status } = await fetch(`${nodes.url()}/spaces/${path}`, request);
    if (status !== 201) throw new Error(`PUT ${path} got ${status}`);
  };
  await put("notes");
  await rest(after);
  const atRest = await counted(() => rest(minutes * 60));
  const busy = await counted(async () => {
    for (let write = 0; write < writes; write += 1) {
      await put(`notes/documents/${write}`);
      await rest(WRITE_GAP_MS / 1000);
    }
  });
  const hourly = timesOf(atRest, 60 / minutes);
  const perWrite = timesOf(busy, 1 / writes);
  const rows = [
    ["an hour at rest", ...cellsOf(hourly), `${(costOf(hourly) * HOURS_A_MONTH).toFixed(2)} $ a month`],
    ["a write", ...cellsOf(perWrite), `${(costOf(perWrite) * 1e6).toFixed(2)} $ a million`],
  ];
  process.stdout.write(`${plainTable(["requests", ...KINDS, "price"], rows)}\n`);
} finally {
  await nodes.end();
  await store.stop();
}

type Counts = Readonly<Record<Kind, number>>;

async function counted(act: () => Promise<void>): Promise<Counts> {
  const from = store.asked.length;
  await act();
  const kinds = store.asked.slice(from).map((asked) => asked.split(" ")[0]);
  return countsOf((kind) => kinds.filter((one) => one === kind).length);
}

function countsOf(count: (kind: Kind) => number): Counts {
  return Object.fromEntries(KINDS.map((kind) => [kind, count(kind)])) as Counts;
}

function timesOf(counts: Counts, factor: number): Counts {
  return countsOf((kind) => counts[kind] * factor);
}

function cellsOf(counts: Counts): readonly string[] {
  return KINDS.map((kind) => String(Number(counts[kind].toFixed(1))));
}

function costOf(counts: Counts): number {
  return KINDS.reduce((sum, kind) => sum + (counts[kind] * PRICES[kind]) / 1e6, 0);
}

async function rest(seconds: number): Promise<void> {
  await new Promise((resolve) => setTimeout(resolve, seconds * 1000));
}
