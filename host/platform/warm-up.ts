/**
 * Runs the code of a first request and a first batch once at the start of a host, on temporary data. A standby that
 * takes over then need not compile that code during its first requests.
 *
 * A failure is logged and has no effect.
 */
import { mkdirSync, rmSync } from "node:fs";
import { join } from "node:path";
import { DialingAgent } from "../../shared/net/dialing-agent.ts";
import { reasonOf } from "../../shared/errors.ts";
import { sha256 } from "../../shared/hash.ts";
import type { BootId, NodeId, OriginId, RecordId } from "../../shared/ids.ts";
import { nextHead, originHash, type Head } from "../../shared/formats/journal/head.ts";
import { FIRST_WRITE_VERSION } from "../../shared/formats/journal/record-versions.ts";
import { decodeRecord, encodeRecord } from "../../shared/formats/journal/record-codec.ts";
import type { Operation, RecordHeader } from "../../shared/formats/journal/record.ts";
import type { Log } from "../../shared/log.ts";
import type { Sockets } from "../../shared/net/sockets.ts";
import { epoch, lsn, slot } from "../../shared/position.ts";
import { WARM_UP } from "../app/route-rules.ts";
import { headerAfter } from "../core/replica/primary.ts";
import { openStore } from "../store/sqlite-store.ts";
import type { Store } from "../store/store.ts";
import type { Address } from "../../shared/net/address.ts";
import { get } from "../../shared/net/node-http.ts";

export interface WarmUpOptions {
  /** Address of the data listener. */
  readonly listen: Address;
  /** The host's data folder, in which a temporary folder is created. */
  readonly data: string;
  /** Sockets for reaching the listener. */
  readonly sockets: Sockets;
  readonly log: Log;
  /** Aborted when the host stops, which closes the listener. */
  readonly signal: AbortSignal;
}

const ROUNDS = 30;
const NOBODY = "warm-up" as NodeId;
const ZERO = "0".repeat(32);

export async function warmUp({ listen, data, sockets, log, signal }: WarmUpOptions): Promise<void> {
  try {
    warmStore(join(data, "warm-up"));
    await warmListener(listen, sockets);
  } catch (error) {
    if (signal.aborted) return;
    log.warn({ reason: reasonOf(error) }, "the warm-up failed: the first requests after a takeover will be slower");
  }
}

/** Commits batches like a primary, and reads records like a standby, in a temporary store. */
function warmStore(folder: string): void {
  rmSync(folder, { recursive: true, force: true });
  mkdirSync(folder);
  const store = openStore({ file: join(folder, "state.db"), pool: "warm-up" });
  try {
    store.openForWriting();
    let head = commit(
      store,
      null,
      store.pendingSchema([
        { id: "warm", sql: "create table warm (id text primary key not null, n integer not null) strict" },
      ]),
    );
    for (let round = 0; round < ROUNDS; round += 1) head = writeOnce(store, head, round);
  } finally {
    store.close();
    rmSync(folder, { recursive: true, force: true });
  }
}

function writeOnce(store: Store, head: Head, round: number): Head {
  const batch = store.begin(lsn(head.lsn + 1), head.logTimeMs);
  batch.execute({
    key: { key: `warm-${round}`, source: "proxy", requestHash: sha256("warm"), firstSentLogTimeMs: null },
    run: (db) =>
      db.prepare("insert into warm values (?, ?) on conflict do update set n = n + 1 returning n").get("x", 1n),
  });
  const { operations } = batch.seal();
  const next = headAfter(head, headerAfter(head, ZERO as RecordId, batch.commits, head.logTimeMs), operations);
  batch.commit(next);
  store.read((db) => db.prepare("select n from warm where id = ?").get("x"));
  return next;
}

function commit(store: Store, head: Head | null, operations: readonly Operation[]): Head {
  const batch = store.beginOperations(operations);
  const next = headAfter(head, firstHeader(), []);
  batch.commit(next);
  return next;
}

/** Encodes and decodes the record, as if it had been published. */
function headAfter(head: Head | null, header: RecordHeader, operations: readonly Operation[]): Head {
  const fence = {
    previous: null,
    schema: [],
    reason: "cold",
    orderedBy: null,
    cause: "",
    votes: [],
    wallMs: 0,
  } as const;
  const { bytes } = encodeRecord(
    head === null ? { kind: "fence", header, fence } : { kind: "batch", header, operations },
  );
  const decoded = decodeRecord(Buffer.from(bytes));
  const extension = decoded.type === "record" ? nextHead(head, decoded.sealed) : null;
  if (!extension?.ok) throw new Error("a record of the warm-up does not follow");
  return extension.head;
}

function firstHeader(): RecordHeader {
  const origin = ZERO as OriginId;
  return {
    version: FIRST_WRITE_VERSION,
    origin,
    slot: slot(1),
    epoch: epoch(1),
    owner: NOBODY,
    bootId: ZERO as BootId,
    id: ZERO as RecordId,
    previousHash: originHash(origin),
    firstLsn: lsn(1),
    commits: 0,
    logTimeMs: 0,
  };
}

/** Sends requests that no application answers, but that pass the listener and the request scope. */
async function warmListener({ host, port }: Address, sockets: Sockets): Promise<void> {
  const agent = new DialingAgent(sockets, { keepAlive: true });
  try {
    for (let round = 0; round < ROUNDS; round += 1) {
      await new Promise<void>((resolve, reject) => {
        get({ host, port, path: `${WARM_UP}${round}`, agent }, (answer) => answer.resume().on("end", resolve)).on(
          "error",
          reject,
        );
      });
    }
  } finally {
    agent.destroy();
  }
}
