/** Tells whether this machine has so much work that a proxy may stall. The load average follows a sudden load late. */
import { cpus, loadavg } from "node:os";

const THREADS_PER_CORE = 2;
let cores: number | undefined;

/** The load is that of the whole machine, also in a container, so all its cores count. */
export const isOverloaded = (): boolean =>
  (loadavg()[0] ?? 0) > THREADS_PER_CORE * (cores ??= Math.max(1, cpus().length));
