/** What a host can do before `hotspare up --watch` lets it begin. None of it depends on the code that is being edited. */
import { stripTypeScriptTypes } from "node:module";
import Fastify from "fastify";
import { CONTROL_THREAD } from "../../../host/control/control.ts";
import type { Env } from "../../../shared/config/env-substitution.ts";
import { loadConfig } from "../../../shared/config/load-config.ts";
import { prepareThread } from "../../../shared/runtime/threads/spare-threads.ts";
import { VAULT_THREAD } from "../../../shared/vault/open/threaded-vault.ts";

export async function prepareHost(file: string, env: Env): Promise<void> {
  prepareThread(CONTROL_THREAD);
  prepareThread(VAULT_THREAD);
  // Node.js compiles its reader of TypeScript with the first module.
  stripTypeScriptTypes("export const sum = (all: readonly number[]): number => all.length satisfies number;");
  // Fastify loads its compilers with the first server.
  await Fastify().close();
  // Each application imports it.
  await import("../../../host/api/public.ts");
  try {
    loadConfig(file, env);
  } catch {
    // The host reads the file again when it begins, and then says what is wrong.
  }
}
