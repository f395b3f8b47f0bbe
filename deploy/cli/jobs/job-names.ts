/** Refuses names of jobs that are misspelt, so that no command reports success for jobs that do not exist. */
import { COUNT_JOBS } from "../../../host/app/jobs/job-counts.ts";
import { didYouMean } from "../../../shared/config/did-you-mean.ts";
import { HotspareError } from "../../../shared/errors.ts";
import type { PoolId } from "../../../shared/ids.ts";
import type { ClusterClient } from "../cluster/cluster-client.ts";
import { reading, send } from "./ask-jobs.ts";

const MOST_NAMED = 10;
/** So many take some 30 ms in the thread that commits, so they are asked only for names that are not present. */
const MOST_ENDED = 100_000;
const PRESENT = `select name from (${COUNT_JOBS})`;
const ENDED = `select distinct name from (
  select name from jobs where state = 'done' order by ended_ms desc limit ${MOST_ENDED})`;

/** @param hints sentences on what else a person can do. @throws {HotspareError} HS_USAGE if the pool has and had no job of this name. */
export async function requireKnown(
  client: ClusterClient,
  pool: PoolId,
  name: string,
  ...hints: readonly string[]
): Promise<void> {
  const names = async (query: string): Promise<readonly string[]> => {
    const [rows = []] = (await send(client, pool, reading(query))) as readonly (readonly { readonly name: string }[])[];
    return rows.map((row) => row.name);
  };
  const present = await names(PRESENT);
  if (present.includes(name)) return;
  const known = [...new Set([...present, ...(await names(ENDED))])].toSorted();
  if (known.includes(name)) return;
  const reason = [`name: there is no job named ${name}; ${suggestion(name, known)}`, ...hints].join(" ");
  throw new HotspareError("HS_USAGE", { reason });
}

function suggestion(name: string, known: readonly string[]): string {
  const meant = didYouMean(name, known);
  // The pool knows only the names of jobs that were added, and the slip may be in one of those.
  if (meant !== null)
    return `did you mean ${meant}? If ${name} is right, the application has added no such job lately.`;
  return known.length === 0 ? "the pool has no jobs." : `there is ${namesText(known)}.`;
}

/** `a, b and 3 more`. */
export function namesText(names: readonly string[]): string {
  const others = names.length > MOST_NAMED ? ` and ${names.length - MOST_NAMED} more` : "";
  return `${names.slice(0, MOST_NAMED).join(", ")}${others}`;
}
