/** What people read of a pool in the vault that no configuration has. Pure. */
import type { UnconfiguredPool } from "../../../host/vault/unconfigured-pools.ts";
import { isFolder } from "../../../shared/vault/vault-place.ts";
import { formatBytes } from "../terminal/format-bytes.ts";
import { formatTime } from "../../../shared/runtime/output/time-text.ts";

export function unconfiguredText({ pool, records, stateBytes, writtenMs }: UnconfiguredPool): string {
  const size = stateBytes === null ? "" : ` and a state of ${formatBytes(stateBytes)}`;
  const written = writtenMs === null ? "" : `, last written ${formatTime(writtenMs)}`;
  return `the vault has pool ${pool}, which no configuration has: ${records} records${size}${written}`;
}

/** Stands for the newer pool if there are several, because the vault does not say which of them it is. */
export const ONE_OF_SEVERAL = "<new id>";

/**
 * An id without data is not worth writing back. Neither is that of a pool that began by mistake in the place of one that
 * serves again, because that one would be lost in turn. `newer`: the pool that may have taken its place; `null`: none has.
 * `place`: that of the vault. `app`: the application that it probably had. `isNewerServer`: the newer pool runs a server.
 */
export function unconfiguredAdvice(
  lost: UnconfiguredPool,
  newer: string | null,
  place: string,
  app: string | null = null,
  isNewerServer = false,
): string {
  const { pool, hasData, isServer } = lost;
  const away = awayText(pool, place);
  if (lost.isPartial)
    return `its beginning is missing, as while hotspare pool attach --from copies it. If that command was interrupted, run it again; if nobody needs the pool here, ${away}`;
  // Hosts report only pools with data, and `pool forget` takes no others.
  if (!hasData)
    return isFolder(place) ? `no client has written to it: ${away}` : "nothing, because no client has written to it";
  if (newer !== null) {
    const [which, that, unrelated] =
      newer === ONE_OF_SEVERAL
        ? ["one of them", "that pool", "they are other pools, leave them as they are"]
        : [newer, `pool ${newer}`, `${newer} is another pool, leave it as it is`];
    return `if ${which} is only a new id for it, write id: ${pool} into every copy of the configuration again, in place of that id; what ${that} has got meanwhile stays in the vault: get it with ${restore(newer, isNewerServer)}; if ${unrelated}, and add the former entry of ${pool} to every copy, or get its data with ${restore(pool, isServer)}; if nobody needs the data of ${pool}, ${away}`;
  }
  if (isServer)
    return `it has the files of a server: get them with ${restore(pool, true)}, then ${away}; ${SERVE_BESIDE}`;
  // Without routes of its own it would have those of the pool that serves now, which no configuration may.
  const line = `- { id: ${pool}, ${app === null ? "" : `app: ${JSON.stringify(app)}, `}routes: [{ path: /${pool} }] }`;
  return `${originText(lost)}: get the data with ${restore(pool)}, then ${away}; ${SERVE_BESIDE}. For example, if it ran ${app ?? "spaces"}, add the line \`${line}\` to every copy`;
}

function originText({ writes, isImported }: UnconfiguredPool): string {
  if (isImported) return "it has the rows of an import, and any later writes";
  if (writes === null) return "clients wrote to it";
  return `${writes} ${writes === 1 ? "write was" : "writes were"} made there, by clients or by later schema entries`;
}

const SERVE_BESIDE =
  "to serve it beside the other pools, write its former entry into every copy of the configuration, with a route that is free";

/** Only in a folder can people move the files of a pool. */
export const awayText = (pool: string, place: string): string =>
  isFolder(place)
    ? `move the folder pools/${pool} out of the vault`
    : `run hotspare pool forget ${pool} as soon as hotspare status names that pool`;

const restore = (pool: string, isServer = false): string =>
  `hotspare restore --pool ${pool} --to ${pool === ONE_OF_SEVERAL ? "new" : pool}${isServer ? "-files" : ".db"}`;
