/**
 * Lets an idle primary learn that it may no longer write to its journal, as after a `chown` by mistake. Otherwise the pool
 * would look healthy until a client's write fails. The host's write probe tries only its own folder.
 */
import type { Clock } from "../../shared/clock.ts";
import { nextSlot } from "../../shared/position.ts";
import { RepeatingTask } from "../../shared/runtime/repeating-task.ts";
import { recordFolder } from "../../shared/vault/layout.ts";
import type { Vault } from "../../shared/vault/vault.ts";
import type { Replica } from "../replica/replica.ts";

export interface JournalAccessOptions {
  readonly pool: Pick<Replica, "id" | "servedHead" | "barrier">;
  readonly vault: Vault;
  readonly clock: Clock;
}

const GAP_MS = 10_000;

/** Returns the task that watches, or `null` for a vault that has no rights to ask for. */
export function watchJournalAccess({ pool, vault, clock }: JournalAccessOptions): RepeatingTask | null {
  const forbids = vault.forbids?.bind(vault);
  if (forbids === undefined) return null;
  let wasForbidden = false;
  const work = async (): Promise<void> => {
    const head = pool.servedHead;
    const isForbidden = head !== null && (await forbids(recordFolder(pool.id, nextSlot(head.slot))).catch(() => false));
    // A share may misjudge rights, so one empty record decides. After a refusal the committer keeps trying by itself.
    if (isForbidden && !wasForbidden) await pool.barrier().catch(() => undefined);
    wasForbidden = isForbidden;
  };
  return new RepeatingTask({ clock, gapMs: GAP_MS, work });
}
