/** Shows the large commits next to a past state, so that people see whether it still has what they miss. */
import type { Clock } from "../../../shared/clock.ts";
import type { Config } from "../../../shared/config/settings/config.ts";
import { readLargeCommits } from "../../../shared/formats/receipt/large-commit-file.ts";
import type { PoolId } from "../../../shared/ids.ts";
import { largeCommitText, type LargeCommit } from "../../../shared/wire/large-commit.ts";
import { formatTime } from "../../../shared/runtime/output/time-text.ts";
import { safeText } from "../terminal/safe-text.ts";
import { withVault, type VaultChoice } from "./open-vault.ts";

/** Older ones are not looked for. */
const READ = 200;
const SHOWN = 3;

interface PastState extends VaultChoice {
  readonly pool: PoolId;
  /** The last commit that it has. */
  readonly lsn: number;
  readonly clock: Clock;
}

/** Returns no text if there are none, or the vault cannot be read: the state itself may be from a backup. */
export async function nearbyCommits(config: Config, { pool, lsn, ...options }: PastState): Promise<readonly string[]> {
  const read = withVault(config, options, async ({ vault }) => await readLargeCommits(vault, pool, READ));
  const all = await read.catch((): readonly LargeCommit[] => []);
  const before = all.filter((commit) => commit.lsn <= lsn).slice(-SHOWN);
  const after = all.filter((commit) => commit.lsn > lsn).slice(0, SHOWN);
  return [
    ...linesOf("the last large commits before:", before),
    ...linesOf("the first large commits since then:", after),
  ];
}

const linesOf = (title: string, commits: readonly LargeCommit[]): readonly string[] =>
  commits.length === 0
    ? []
    : [title, ...commits.map((one) => `  ${formatTime(one.atMs)}  ${safeText(largeCommitText(one))}`)];
