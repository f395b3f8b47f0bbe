/**
 * Heap limits of threads. Each thread has its own heap, whose young generation could grow to tens of megabytes although
 * most threads hold very little, and a host has several threads. Buffers are outside the heap and not limited.
 */
import type { ResourceLimits } from "node:worker_threads";

/** For a thread that forwards bytes and stores little: more frequent garbage collection, a quarter of the memory. */
export const SMALL_THREAD_HEAP: ResourceLimits = { maxYoungGenerationSizeMb: 2, maxOldGenerationSizeMb: 128 };

/** For a thread that runs pools. An application may need much memory; if it exceeds the limit, only its own thread ends. */
export const EXECUTOR_THREAD_HEAP: ResourceLimits = { maxYoungGenerationSizeMb: 8 };
