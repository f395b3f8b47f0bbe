/** `hotspare proxy`: runs one proxy in the foreground of this process. */
import { resolve } from "node:path";
import type { Command } from "commander";
import { parseNodeId } from "../../../shared/ids.ts";
import { tellingFailedStart } from "../../../shared/runtime/systemd-notify.ts";
import { runProxy } from "../../../proxy/main.ts";
import { takePredecessor } from "../../../proxy/successor/predecessor.ts";
import { HotspareError, reasonOf } from "../../../shared/errors.ts";
import { withConfig, withExample, type CommandContext, type ConfigOption } from "../terminal/command.ts";
import type { AdminActions } from "../../../proxy/admin/admin.ts";
import type { DrillTimerOptions } from "../../../proxy/drills/drill-timer.ts";
import type { Actions } from "../../admin/actions.ts";
import { commandLine } from "../terminal/command-line.ts";
import { nodeConfig } from "./node-config.ts";
import { awaitOwnVault } from "./own-vault.ts";
import { stopWithParent } from "./stop-with-parent.ts";

interface ProxyOptions extends ConfigOption {
  readonly id: string;
}

export function proxyCommand(command: Command, context: CommandContext): void {
  command
    .description("Runs one proxy of the configuration in the foreground until SIGTERM or SIGINT.")
    .requiredOption("--id <proxy>", "id of this proxy in the configuration");
  withExample(withConfig(command, context), "hotspare proxy --id proxy-1 --config hotspare.yaml").action(
    async ({ config, id }: ProxyOptions) => {
      stopWithParent(context.env);
      // Loaded when somebody operates the cluster, so that an idle proxy stays small.
      let loading: Promise<Actions> | null = null;
      let loaded: Actions | null = null;
      const load = async (): Promise<Actions> => {
        const { Actions: Loaded } = await import("../../admin/actions.ts").catch(replaced);
        return (loaded = new Loaded({ config, context }));
      };
      const actions: AdminActions = {
        answer: async (request) => await (await (loading ??= load())).answer(request),
        refuse: async (request) => await (await (loading ??= load())).refuse(request),
        past: () => loaded?.past() ?? [],
        startCommand: (kind, node) =>
          context.env["INVOCATION_ID"] === undefined
            ? commandLine("hotspare", kind, "--id", node, "--config", resolve(config))
            : `systemctl restart hotspare-${kind}@${node}`,
      };
      const makeDrill: DrillTimerOptions["make"] = async (due) => await (await (loading ??= load())).drill(id, due);
      const predecessor = takePredecessor(context.env, process, context.clock);
      const run = async (): Promise<void> => {
        const own = await nodeConfig(config, context);
        // The predecessor has looked.
        const isOriginal = predecessor !== null || (await awaitOwnVault(own, context));
        await runProxy(own, parseNodeId(id), { actions, makeDrill, predecessor, isOriginal });
      };
      if (predecessor === null) return await tellingFailedStart(context, run);
      // The status line belongs to the predecessor, which goes on.
      await run().catch(async (error: unknown) => {
        await predecessor.fail(reasonOf(error));
        throw error;
      });
    },
  );
}

/** An upgrade has taken the files of this process away. */
function replaced(cause: unknown): never {
  if ((cause as NodeJS.ErrnoException).code !== "ERR_MODULE_NOT_FOUND") throw cause;
  const reason =
    "the files of Hotspare were replaced since this proxy began: reload or restart it, or use the command line";
  throw new HotspareError("HS_USAGE", { reason }, { cause });
}
