/** The present database of an existing server. `undo` writes to it like any other program that opens the file. */
import { join, relative } from "node:path";
import { DatabaseSync } from "node:sqlite";
import { runStatement } from "../../../../host/store/sqlite/connection.ts";
import type { Config } from "../../../../shared/config/settings/config.ts";
import { HotspareError, isHotspareError, reasonOf } from "../../../../shared/errors.ts";
import type { PoolId } from "../../../../shared/ids.ts";
import { servingHost } from "../../cluster/cluster-client.ts";
import { nodesOnThisMachine, thisMachine } from "../../cluster/machine/nodes-on-this-machine.ts";
import { withClient } from "../../cluster/with-client.ts";
import type { CommandContext } from "../../terminal/command.ts";
import { findTriggerWrites, formerValues, withoutTriggers } from "./insert-triggers.ts";
import { count, type Look, type Present, type Writing } from "./lost-rows.ts";
import { putRowsBack } from "./put-rows-back.ts";
import { ADD_PARENTS } from "./dropped-parts.ts";

const LOCK_TIMEOUT_MS = 10_000;

interface ServerDatabase {
  readonly pool: PoolId;
  /** The data folder of the server. */
  readonly data: string;
  /** The restored folder, and the database in it. */
  readonly past: string;
  readonly file: string;
}

export function openServer(
  { pool, data, past, file }: ServerDatabase,
  config: Config,
  context: CommandContext,
): Present {
  const db = new DatabaseSync(join(data, relative(past, file)), { timeout: LOCK_TIMEOUT_MS });
  const write = async (look: Look, how: Writing): Promise<number> => {
    // The pool may have moved while the state was restored, and while the user read what was lost.
    await requirePrimaryHere(pool, config, context);
    return putBack(db, look, how);
  };
  return { db, leftAlone: [], canSkipTriggers: true, mayHaveOrphans: true, write };
}

/** Only the primary's server has the present data, and only its host publishes what is written there. @throws {HotspareError} HS_USAGE */
export async function requirePrimaryHere(pool: PoolId, config: Config, context: CommandContext): Promise<void> {
  const { host } = await withClient(config, context, async (client) => servingHost(await client.snapshot(), pool));
  if ((await nodesOnThisMachine(config, thisMachine(context.clock))).has(host.id)) return;
  throw new HotspareError("HS_USAGE", { reason: `run this on the machine of ${host.id}, which serves pool ${pool}` });
}

/** Looks again inside the transaction, because the server has gone on meanwhile. Returns how many rows came back. */
export function putBack(db: DatabaseSync, look: Look, { withChanges, skipsTriggers, movesOrphans }: Writing): number {
  try {
    // SQLite only counts violations, and miscounts if some were there before.
    if (movesOrphans) db.exec("pragma foreign_keys = off");
    // Tables may refer to one another in any order.
    db.exec("begin immediate; pragma defer_foreign_keys = on");
    const violations = (): number =>
      movesOrphans ? count(db, "select count(*) from main.pragma_foreign_key_check") : 0;
    const before = violations();
    const lost = look({ isRacing: false });
    const skipped = skipsTriggers ? findTriggerWrites(db, lost).map(({ trigger }) => trigger) : [];
    const corrections = skipsTriggers ? [] : formerValues(db, lost, withChanges);
    const back = withoutTriggers(db, skipped, () => putRowsBack(db, lost, withChanges));
    for (const [sql, ...values] of corrections) runStatement(db.prepare(sql), ...values);
    if (violations() > before) throw new Error("rows would refer to missing ones");
    db.exec("commit");
    return back;
  } catch (error) {
    if (isHotspareError(error)) throw error;
    const next = /FOREIGN KEY|refer to missing/.test(reasonOf(error))
      ? ADD_PARENTS
      : "Try fewer tables with --table, those that others refer to first";
    const reason = `nothing was put back: ${reasonOf(error)}. ${next}. hotspare restore --at writes the earlier state, from which your own program can copy rows`;
    throw new HotspareError("HS_USAGE", { reason }, { cause: error });
  }
}
