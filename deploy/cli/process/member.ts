/** `hotspare member`: keeps a part of the vault on the disk of this machine, in the foreground of this process. */
import type { Command } from "commander";
import { lockDataFolder } from "../../../host/platform/data-lock.ts";
import { readSecret } from "../../../shared/config/read-secret.ts";
import { waitForFiles } from "../../../shared/config/wait-for-files.ts";
import { HotspareError, isHotspareError } from "../../../shared/errors.ts";
import { parseNodeId } from "../../../shared/ids.ts";
import { watchSecret } from "../../../shared/live-config/secret-reloader.ts";
import { systemSockets } from "../../../shared/net/sockets.ts";
import { killSelf } from "../../../shared/runtime/kill-self.ts";
import { processLog } from "../../../shared/runtime/process-log.ts";
import { nextStopSignal } from "../../../shared/runtime/stop-signal.ts";
import { SystemdNotifier, tellingFailedStart } from "../../../shared/runtime/systemd-notify.ts";
import { KeyRing } from "../../../shared/signature/key-ring.ts";
import { Networks } from "../../../shared/tls/networks.ts";
import { watchNetworks } from "../../../shared/tls/tls-watch.ts";
import { dataFailure } from "../../../shared/vault/data-failure.ts";
import { startMember } from "../../../shared/vault/members/member-process.ts";
import { parseMembersPlace } from "../../../shared/vault/members-place.ts";
import { withConfig, withExample, type CommandContext, type ConfigOption } from "../terminal/command.ts";
import { nodeConfig } from "./node-config.ts";
import { stopWithParent } from "./stop-with-parent.ts";

interface MemberOptions extends ConfigOption {
  readonly id: string;
}

export function memberCommand(command: Command, context: CommandContext): void {
  command
    .description(
      "Keeps a part of the vault on the disk of this machine, in the foreground until SIGTERM or SIGINT. Each machine of `vault.members` runs one.",
    )
    .requiredOption("--id <node>", "id in vault.members");
  withExample(withConfig(command, context), "hotspare member --id host-a --config hotspare.yaml").action(
    async (options: MemberOptions) => {
      stopWithParent(context.env);
      await tellingFailedStart(context, () => runMember(options, context));
    },
  );
}

async function runMember({ config: file, id }: MemberOptions, context: CommandContext): Promise<void> {
  const { clock, random, env } = context;
  const { vault, secret, tls } = await nodeConfig(file, context);
  const own = vault.members.find((member) => member.id === id);
  if (own === undefined) {
    const ids = vault.members.map((member) => member.id).join(", ") || "none";
    throw new HotspareError("HS_USAGE", { reason: `${id} is no member of the vault. vault.members has ${ids}` });
  }
  const log = await processLog(parseNodeId(id));
  const manager = new SystemdNotifier({ env, pid: process.pid, clock, log, status: () => "keeps the vault" });
  const wait = { clock, log, onFileWait: manager.onFileWait };
  const keys = new KeyRing(await waitForFiles(() => readSecret(secret, env), wait), clock);
  const networks = await Networks.open(["control"], { tls, under: systemSockets, waits: true, ...wait });
  const unlock = lockDataFolder(own.folder);
  const starting = startMember({
    id: own.id,
    place: parseMembersPlace(vault.directory),
    folder: own.folder,
    listen: own.address,
    sockets: networks.sockets.control,
    keys,
    clock,
    random,
    log,
    // After a failure of the disk nobody knows what is durable. Another disk in its place is no failure.
    die: (error) => (isHotspareError(error) ? process.exit(error.exit) : killSelf()),
  });
  const { announce, stop } = await starting.catch((error: unknown) => {
    throw dataFailure(error, own.folder);
  });
  const unwatch = [
    watchSecret({ source: secret, keys, clock, log }),
    watchNetworks(networks, { control: own.address }),
  ];
  const stopSignal = nextStopSignal();
  announce();
  manager.ready();
  const signal = await stopSignal;
  log.info({ signal }, "the vault's member stops");
  void nextStopSignal().then(killSelf);
  await Promise.all([manager.stopping(), stop(), ...unwatch.map((end) => end())]);
  unlock();
  process.exit(0);
}
