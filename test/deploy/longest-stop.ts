import { longestTurnWaitMs } from "../../host/among-pools/turns.ts";
import type { Config } from "../../shared/config/settings/config.ts";

/** Turns, uploads, the last batch, the release, responses and workers: docs/install.md, "Under systemd". */
export const longestHostStopMs = ({ takeover: { finishMs, timeoutMs } }: Config): number =>
  longestTurnWaitMs(Number.POSITIVE_INFINITY) + finishMs + 5000 + timeoutMs + finishMs + 5000;
