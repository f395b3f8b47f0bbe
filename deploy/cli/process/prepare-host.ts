/** What a host can do before `hotspare up --watch` lets it begin. None of it depends on the code that is being edited. */
import { registerHooks } from "node:module";
import { isAbsolute } from "node:path";
import Fastify from "fastify";
import { CONTROL_THREAD } from "../../../host/control/control.ts";
import type { Env } from "../../../shared/config/env-substitution.ts";
import { loadConfig } from "../../../shared/config/load-config.ts";
import { prepareThread } from "../../../shared/runtime/threads/spare-threads.ts";
import { VAULT_THREAD } from "../../../shared/vault/open/threaded-vault.ts";
import { preloadPackages } from "./preload-packages.ts";

/** Returns a function that says whether this process has loaded packages that were replaced since. */
export async function prepareHost(file: string, env: Env): Promise<() => boolean> {
  prepareThread(CONTROL_THREAD);
  prepareThread(VAULT_THREAD);
  await loadTypeScript();
  // Fastify loads its compilers with the first server.
  await Fastify()
    .get("/:id", () => "")
    .close();
  // Each application imports it.
  await import("../../../host/api/public.ts");
  const app = appOfMainThread(file, env);
  return app === null ? () => false : await preloadPackages(app);
}

/** Several pools run in threads, each of which loads its own modules. */
function appOfMainThread(file: string, env: Env): string | null {
  try {
    const [only, other] = loadConfig(file, env).pools;
    return only !== undefined && other === undefined && only.run === null && isAbsolute(only.app) ? only.app : null;
  } catch {
    // The host reads the file again when it begins, and then says what is wrong.
    return null;
  }
}

/** Node.js compiles its reader of TypeScript with the first module. `stripTypeScriptTypes` would print a warning. */
async function loadTypeScript(): Promise<void> {
  const sample = "data:text/javascript,";
  // The compile cache must not know the text.
  const source = `export const add = (all: readonly number[]): number => all.length + ${process.pid};`;
  const hooks = registerHooks({
    load: (url, context, next) =>
      url === sample ? { format: "module-typescript", source, shortCircuit: true } : next(url, context),
  });
  // It fails if somebody has turned TypeScript off.
  await import(sample).catch(() => undefined);
  hooks.deregister();
}
