/**
 * Computes how many threads the pools of a host get. Pure. Each thread loads and compiles the program anew, and has its own
 * connections to the vault. With dozens of pools they share threads anyway, and a small machine would spend minutes on that.
 */
import type { HostConfig } from "../../../shared/config/settings/config.ts";

export type ThreadRules = Pick<HostConfig, "threads" | "areThreadsWritten">;

/** Up to this number of pools, at most two share a thread and its faults. */
const FEW_POOLS = 32;
const THREADS_PER_CORE = 2;
const MIN_THREADS = 4;

/** Returns the number that the operator has written, or the default as far as it suits the machine. */
export const threadLimitOf = ({ threads, areThreadsWritten }: ThreadRules, pools: number, cores: number): number =>
  areThreadsWritten === true || pools <= FEW_POOLS
    ? threads
    : Math.min(threads, Math.max(MIN_THREADS, THREADS_PER_CORE * cores));
