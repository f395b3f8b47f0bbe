/** Finds the pool that `--pool` names; without the option, the only pool. */
import type { Config } from "../../../shared/config/settings/config.ts";
import { HotspareError } from "../../../shared/errors.ts";
import type { PoolId } from "../../../shared/ids.ts";

/** @throws {HotspareError} HS_USAGE if the pool does not exist, or if there are several and none is named. */
export function choosePool(
  { pools, file }: Pick<Config, "file"> & { readonly pools: readonly { readonly id: PoolId }[] },
  name: string | undefined,
  { isFileAlone = false }: { readonly isFileAlone?: boolean } = {},
): PoolId {
  const known = pools.map(({ id }) => id);
  const [only, ...others] = known;
  const chosen = name === undefined ? only : known.find((id) => id === name);
  if (chosen !== undefined && (name !== undefined || others.length === 0)) return chosen;
  const reason = name === undefined ? "name a pool with --pool" : `${file} has no pool ${name}`;
  const doubt = isFileAlone ? ". No host answers, so pools that operators have added are not known" : "";
  throw new HotspareError("HS_USAGE", { reason: `${reason}; it has ${known.join(", ")}${doubt}` });
}
