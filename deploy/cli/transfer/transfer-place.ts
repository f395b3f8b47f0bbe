/**
 * Finds the folder of the pool to copy, in another vault or in a copy of one. Checks only names; `transfer-source.ts`
 * checks the contents.
 */
import { readdirSync, statSync } from "node:fs";
import { basename, dirname, join, resolve } from "node:path";
import { HotspareError } from "../../../shared/errors.ts";
import { parsePoolId, type PoolId } from "../../../shared/ids.ts";
import { withoutKey } from "../../../shared/vault/keyed-place.ts";
import { poolFolder, poolsFolder } from "../../../shared/vault/layout.ts";
import { isInside, nearestExistingFolder } from "../../../shared/vault/mount.ts";

export interface TransferPlace {
  /** The other vault's root. */
  readonly directory: string;
  /** The pool's name there. */
  readonly pool: PoolId;
  /** The pool's folder, for messages. */
  readonly folder: string;
}

export interface PlaceOptions {
  /** The pool's folder (`…/pools/<pool>`), or a whole vault. */
  readonly from: string;
  /** The pool's name there. `null`: the name of its folder; in a whole vault `pool`. */
  readonly fromPool: PoolId | null;
  /** Its name in this cluster. */
  readonly pool: PoolId;
  /** The place of this cluster's vault. */
  readonly vaultPlace: string;
}

const MAX_NAMES = 10;

/** @throws {HotspareError} HS_USAGE if there is none, or it is in this cluster's own vault; HS_ID_INVALID. */
export function findTransferPlace({ from, fromPool, pool, vaultPlace }: PlaceOptions): TransferPlace {
  const real = nearestExistingFolder(from);
  const isWhole = isFolder(join(real, poolsFolder));
  const isPool = !isWhole && basename(dirname(real)) === poolsFolder;
  if (!isWhole && !isPool) throw unusable(from, "it is neither a vault nor a pool's folder in one (…/pools/<pool>)");
  const place = isWhole
    ? placeOf(real, fromPool ?? pool)
    : placeOf(dirname(dirname(real)), parsePoolId(basename(real)));
  if (fromPool !== null && place.pool !== fromPool) throw unusable(from, `it is pool ${place.pool}, not ${fromPool}`);
  if (!isFolder(place.folder)) {
    const pools = dirname(place.folder);
    const others = isFolder(pools) ? readdirSync(pools).slice(0, MAX_NAMES).join(", ") : "";
    const advice = `If the pool has another id there, name it with --pool${others === "" ? "" : `. It has: ${others}`}`;
    throw unusable(from, `there is no folder ${place.folder}. ${advice}`);
  }
  const own = nearestExistingFolder(resolve(withoutKey(vaultPlace)));
  if (isInside(place.folder, own)) {
    throw unusable(from, "it is in this cluster's own vault. Attach it without --from");
  }
  return place;
}

const placeOf = (directory: string, pool: PoolId): TransferPlace => ({
  directory,
  pool,
  folder: join(directory, poolFolder(pool)),
});

const isFolder = (path: string): boolean => statSync(path, { throwIfNoEntry: false })?.isDirectory() ?? false;

const unusable = (from: string, why: string): HotspareError =>
  new HotspareError("HS_USAGE", { reason: `Cannot copy a pool from ${from}: ${why}` });
