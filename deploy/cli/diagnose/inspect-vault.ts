/** Checks the vault from this machine: whether it is the right one, whether it works, and how soon the writes of each host appear. */
import { readHostStatusFile } from "../../../shared/formats/host-status-file.ts";
import { readManifest } from "../../../shared/formats/checkpoint/read-manifest.ts";
import type { Config } from "../../../shared/config/settings/config.ts";
import type { Decisions } from "../../../shared/formats/revisions/decisions.ts";
import { isHotspareError, reasonOf } from "../../../shared/errors.ts";
import type { PoolId } from "../../../shared/ids.ts";
import { probeVault } from "../../../shared/vault/probe-vault.ts";
import { placeLabel } from "../../../shared/vault/vault-place.ts";
import type { Vault } from "../../../shared/vault/vault.ts";
import { isImportMark } from "../../../shared/formats/journal/record.ts";
import { knownPools, unconfiguredPools } from "../../../host/vault/unconfigured-pools.ts";
import type { HostReply } from "../cluster/cluster-client.ts";
import type { CommandContext } from "../terminal/command.ts";
import { withTimeout } from "../../../shared/deadline.ts";
import { fenceHistory } from "../vault-reader/fence-history.ts";
import { nextStatusFile } from "../vault-reader/next-status-file.ts";
import { vaultPlace, withVault, type OpenVault } from "../vault-reader/open-vault.ts";
import { listPoolFiles } from "../vault-reader/pool-files.ts";
import type { StatusFileFacts, PoolFileFacts, VaultFacts } from "./findings/evidence/facts.ts";

interface VaultObservers {
  readonly own: ReadonlySet<string>;
  readonly hosts: readonly HostReply[];
  readonly decisions: Decisions;
}

/** Time limit of each check, because the share may hang. */
const PATIENCE_MS = 20_000;

/** Uses the mount point of a host on this machine, if there is one. Never throws. */
export async function gatherVaultFacts(
  config: Config,
  { own, hosts, decisions }: VaultObservers,
  context: CommandContext,
): Promise<VaultFacts> {
  const { clock } = context;
  const host = config.hosts.find(({ id }) => own.has(id))?.id;
  const directory = placeLabel(vaultPlace(config, host));
  const unseen = (code: string, reason: string): VaultFacts => ({ seen: false, directory, code, reason });
  const late = unseen("HS_VAULT_IO", `${directory} does not answer within ${PATIENCE_MS / 1000} s`);
  // Each check has a connection and a limit of its own, so that a slow one hides no other.
  const look = <T>(use: (open: OpenVault) => Promise<T>, otherwise: T): Promise<T> =>
    withTimeout(withVault(config, { host, clock }, use), otherwise, { clock, timeoutMs: PATIENCE_MS });
  try {
    const fitness = await look((open) => readFitness(open, context), null);
    if (fitness === null) return late;
    const pools: PoolFileFacts[] = [];
    const answering = hosts.filter(({ report }) => report !== null);
    const silent = hosts.flatMap((one) => (one.report === null ? [one.host.id] : []));
    const [hints, unconfigured] = await Promise.all([
      look(({ vault }) => Promise.all(answering.map((one) => watch(vault, one, context))), []),
      // Without an answer from a host, pools that operators have added are not known.
      answering.length === 0
        ? []
        : look(({ vault }) => unconfiguredPools(vault, knownPools(config, decisions), silent), []),
      look(async ({ vault }) => {
        for (const { id } of config.pools) pools.push(await poolFiles(vault, id));
      }, undefined),
    ]);
    return { seen: true, directory, ...fitness, pools: [...pools], unconfigured, hints };
  } catch (error) {
    return unseen(isHotspareError(error) ? error.code : "HS_VAULT_IO", reasonOf(error));
  }
}

type Fitness = Pick<Extract<VaultFacts, { seen: true }>, "mount" | "space" | "unfit">;

async function readFitness(open: OpenVault, { random }: CommandContext): Promise<Fitness> {
  const unfit = await probeVault(open, random).then(() => null, reasonOf);
  return { mount: await open.vault.fileSystem(), space: await open.vault.space(), unfit };
}

async function poolFiles(vault: Vault, pool: PoolId): Promise<PoolFileFacts> {
  const { checkpoints, slots } = await listPoolFiles(vault, pool);
  const { fences, broken } = await fenceHistory({ vault, pool });
  const first = broken === null ? fences.findLast(({ isVoid }) => !isVoid) : undefined;
  const [newest] = checkpoints;
  const read = newest ? await readManifest(vault, pool, newest) : null;
  const checkpointMs = read?.type === "manifest" ? read.manifest.wallMs : null;
  const recordsSince = slots.filter((at) => at > (newest?.slot ?? 0)).length;
  const began = { beganMs: first?.wallMs ?? null, isImported: first?.schema.some(isImportMark) ?? false };
  const size = read?.type === "manifest" && { checkpointBytes: read.manifest.fileBytes };
  const missing = broken?.code === "HS_RECORD_MISSING" ? Number(broken.details["slot"]) : Number.POSITIVE_INFINITY;
  const lost = missing <= (newest?.slot ?? 0) && { lostFence: missing };
  return { pool, checkpointMs, ...size, ...lost, recordsSince, ...began, broken: broken?.message ?? null };
}

/** Waits until the host's file changes, and returns the delay by both wall clocks. */
async function watch(vault: Vault, snapshot: HostReply, { clock }: CommandContext): Promise<StatusFileFacts> {
  const { id } = snapshot.host;
  const offsetMs = snapshot.report === null ? 0 : snapshot.clock.offsetMs;
  const first = await readHostStatusFile(vault, id);
  // In a bucket the file may rest for minutes. Then it must be that of this process.
  if (first?.restMs !== undefined && first.bootId === snapshot.report?.bootId)
    return { host: id, moves: true, lateMs: null };
  const next = await nextStatusFile(vault, id, { first, clock });
  if (next !== null) return { host: id, moves: true, lateMs: clock.wallMs() + offsetMs - next.wallMs };
  const isPresent = first !== null && first.bootId === snapshot.report?.bootId;
  return { host: id, moves: false, isPresent, lateMs: null };
}
