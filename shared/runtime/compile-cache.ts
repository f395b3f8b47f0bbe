/**
 * V8 rejects compiled code of a process with other flags, and nodes have their own (`v8-heap.ts`). In one folder nodes,
 * workers and commands would replace each other's code at each start and end. The launcher uses the same name for nodes.
 */
import { join } from "node:path";

/** Returns the variable for the environment of a child; nothing if this process has no cache. */
export const ownCompileCache = (
  { NODE_COMPILE_CACHE: folder }: Readonly<Record<string, string | undefined>>,
  of: "nodes" | "workers",
): { readonly NODE_COMPILE_CACHE?: string } => (folder ? { NODE_COMPILE_CACHE: join(folder, of) } : {});
