/**
 * Loaded with `--import` into a node. Its thread for images then stays between two checkpoints, so that strace can attach
 * to it before the next one begins.
 */
import { applyMutation } from "../simulation/mutation-hook.ts";

applyMutation({
  name: "the thread for images stays",
  edits: [{ file: "host/replica/pool-checkpoints.ts", find: "IDLE_MS = 500;", replace: "IDLE_MS = 3_600_000;" }],
});
