/** Collects all facts for the doctor in a limited time. A failed check is a fact, too. */
import { statSync } from "node:fs";
import { dirname } from "node:path";
import type { Config, ProxyConfig, SecretSource, TlsFiles } from "../../../shared/config/settings/config.ts";
import { filesIn } from "../../../shared/config/acme-of.ts";
import { TLS_SECTIONS, type TlsSection } from "../../../shared/config/settings/tls-settings.ts";
import { unwrittenEntries } from "../../../shared/live-config/write-membership.ts";
import { effectiveConfig } from "../../../shared/live-config/effective-config.ts";
import type { Env } from "../../../shared/config/env-substitution.ts";
import { readSecretEntries, readSecretText } from "../../../shared/config/read-secret.ts";
import { reasonOf } from "../../../shared/errors.ts";
import { heirIn } from "../../../shared/vault/folder-owner.ts";
import { programVersion } from "../../../shared/runtime/program-version.ts";
import { NO_DECISIONS, poolDecisions } from "../../../shared/formats/revisions/decisions.ts";
import { systemSockets } from "../../../shared/net/sockets.ts";
import { tlsConcerns } from "../../../shared/tls/tls-concerns.ts";
import { readTlsMaterial } from "../../../shared/tls/tls-material.ts";
import { readKeyNote } from "../vault/key-note.ts";
import { busyText } from "../../../proxy/status/busy-workers.ts";
import { dataProbe } from "../../../proxy/nodes/data-probe.ts";
import type { ClusterSnapshot, HostReply } from "../cluster/cluster-client.ts";
import { askMembers } from "../vault-reader/ask-members.ts";
import { clusterStatus, hasOtherProxies, type ClusterStatus, type StatusQuery } from "../cluster/cluster-status.ts";
import type { CommandContext } from "../terminal/command.ts";
import { socketsIfUsable } from "../cluster/command-networks.ts";
import { nodesOnThisMachine, thisMachine } from "../cluster/machine/nodes-on-this-machine.ts";
import { askCopies } from "../cluster/copies/ask-copies.ts";
import { askRefusals, type Refusals } from "./ask-refusals.ts";
import type { Difference } from "../cluster/copies/config-differences.ts";
import type { DoctorFacts, HostFacts, KeyFacts, ProxyFacts, SecretFacts, TlsFacts } from "./findings/evidence/facts.ts";
import { readUnits } from "./read-units.ts";
import { readOutgoingPorts } from "./outgoing-ports.ts";
import { readMachine, withDiskWaits } from "./own-processes.ts";
import { missingModules } from "../init/chosen-app.ts";
import { missingHooks } from "./missing-hooks.ts";
import { readDisks } from "./read-disks.ts";
import { gatherVaultFacts } from "./inspect-vault.ts";
import type { Address } from "../../../shared/net/address.ts";
import { runningText } from "../jobs/job-problems.ts";
import { readJobs } from "../jobs/pool-jobs.ts";
import type { PoolId } from "../../../shared/ids.ts";
import { withClient } from "../cluster/with-client.ts";
import { readUpLogs } from "../cluster/machine/up-logs.ts";

const TIMEOUT_MS = 2000;

/** Never throws for problems of the cluster. `file`: this machine's copy, which may still contain removed nodes. */
export async function gatherFacts(file: Config, context: CommandContext): Promise<DoctorFacts> {
  const own = await nodesOnThisMachine(file, thisMachine(context.clock));
  const tls = await Promise.all(TLS_SECTIONS.flatMap((section) => tlsFacts(file, section, context) ?? []));
  const network = await socketsIfUsable(file, context);
  const signing = snapshotOf(file, context);
  // Where no proxy answers, as on a machine with only a host, the signed reports have what the probes lack, such as backups.
  const query = network && { sockets: network, clock: context.clock, snapshot: () => signing.then(ifAnswered) };
  const [ofFile, snapshot] = await Promise.all([statusOf(file, query), signing]);
  const config = effectiveConfig(file, snapshot.decisions);
  const status = hasOtherProxies(file, config) ? await statusOf(config, query) : ofFile;
  const isIn = (id: string): boolean => !snapshot.decisions.removed.includes(id);
  const asked = snapshot.hosts.filter(({ host }) => isIn(host.id));
  const silent = asked.flatMap(({ host, report }) => (report === null ? [host] : []));
  // A silent machine costs each question its whole time limit, so the questions run side by side.
  const refusing = askRefusals(config, silent, context);
  const [refusals, hosts, proxies, members, vault] = await Promise.all([
    refusing,
    Promise.all(asked.map((one) => hostFacts(one, refusing, context))),
    Promise.all(config.proxies.filter(({ id }) => isIn(id)).map((one) => proxyFacts(one, refusing, context))),
    askMembers(config, context),
    gatherVaultFacts(config, { own, hosts: asked, decisions: snapshot.decisions }, context),
  ]);
  const hashes = [...asked.map(({ report }) => report), ...status.proxies].map((node) => node?.configHash ?? null);
  const differs = hashes.some((hash) => hash !== null && hash !== config.hash);
  const silentNodes = [...refusals].flatMap(([id, { cause }]) => (cause === "silent" ? [id] : []));
  const machine = await withDiskWaits(readMachine(file, own, new Set(silentNodes)), context.clock);
  const [units, busy, disks, differences] = await Promise.all([
    readUnits(context.env, context.clock),
    busyWorkers(file, snapshot, context),
    readDisks(file, own, machine, context.clock),
    differs ? differencesFrom(config, context) : new Map<string, readonly Difference[]>(),
  ]);
  return {
    config,
    unwritten: unwrittenEntries(file, config),
    undeleted: [...file.hosts, ...file.proxies].map(({ id }) => id).filter((id) => !isIn(id)),
    forgotten: file.pools.map(({ id }) => id).filter((id) => poolDecisions(snapshot.decisions).forgotten.includes(id)),
    wallMs: context.clock.wallMs(),
    own,
    outgoingPorts: readOutgoingPorts(),
    ...units,
    up: readUpLogs(file),
    version: programVersion(),
    runtime: process.versions.node,
    status,
    hosts,
    proxies,
    decisions: snapshot.decisions,
    secret: secretFacts(file, context),
    tls,
    vault,
    members,
    busy,
    disks,
    machine,
    keys: keyFacts(config),
    missingApps: config.hosts.some(({ id }) => own.has(id)) ? missingModules(config) : [],
    missingHooks: config.hosts.some(({ id }) => own.has(id))
      ? await missingHooks(config, context.env["PATH"], machine.processes[0]?.uid)
      : [],
    differences,
  };
}

/** A key that cannot be read stops the host or the backup itself, and another finding reports that. */
function keyFacts({ vault, backup }: Config): readonly KeyFacts[] {
  const files = new Set([vault.key, ...backup.map(({ key }) => key)].filter((key) => key !== null));
  return [...files].flatMap((file) => {
    try {
      return [{ file, of: file === vault.key ? ("vault" as const) : ("backup" as const), copy: readKeyNote(file) }];
    } catch {
      return [];
    }
  });
}

/** Returns none if this machine cannot ask, because other findings say why. */
async function differencesFrom(
  config: Config,
  context: CommandContext,
): Promise<ReadonlyMap<string, readonly Difference[]>> {
  const copies = await askCopies(config, context).catch(() => []);
  return new Map(copies.flatMap(({ node, hash, differences }) => (hash === null ? [] : [[node, differences]])));
}

/** Asks what runs only where jobs wait for it, because that takes time of the thread that commits. */
async function busyWorkers(
  config: Config,
  { hosts }: ClusterSnapshot,
  context: CommandContext,
): Promise<ReadonlyMap<string, string>> {
  const pools = hosts.flatMap(({ report }) => report?.pools ?? []);
  const waiting = pools.filter(
    ({ pool, serving, jobs }) => serving && jobs !== undefined && busyText(pool, jobs) !== null,
  );
  const asked = waiting.map(async ({ pool }): Promise<readonly (readonly [string, string])[]> => {
    try {
      const { jobs } = await withClient(config, context, (client) => readJobs(client, pool as PoolId));
      return [[pool, runningText(jobs)]];
    } catch {
      return [];
    }
  });
  return new Map((await Promise.all(asked)).flat());
}

const ifAnswered = (snapshot: ClusterSnapshot): ClusterSnapshot | null =>
  snapshot.hosts.some(({ report }) => report !== null) ? snapshot : null;

/** `query` is `null` if this machine cannot use its TLS files. */
async function statusOf(config: Config, query: StatusQuery | null): Promise<ClusterStatus> {
  if (query !== null) return await clusterStatus(config, query);
  const { cluster, hash: configHash } = config;
  const nothing = {
    pools: [],
    hosts: [],
    proxies: [],
    addresses: [],
    clockReference: null,
    clockDispute: null,
    maintenance: null,
  };
  return { cluster, configHash, ...nothing, source: "nobody" };
}

async function snapshotOf(config: Config, context: CommandContext): Promise<ClusterSnapshot> {
  try {
    return await withClient(config, context, (client) => client.snapshot());
  } catch (error) {
    const reason = reasonOf(error);
    return { hosts: config.hosts.map((host) => ({ host, report: null, reason })), decisions: NO_DECISIONS };
  }
}

async function hostFacts(reply: HostReply, refusing: Promise<Refusals>, context: CommandContext): Promise<HostFacts> {
  const { host, report } = reply;
  const [refusals, unreached] = await Promise.all([refusing, whyUnreachable(host.advertise, context)]);
  const clock = reply.report === null ? null : reply.clock;
  const refusal = report === null ? (refusals.get(host.id) ?? { cause: "silent", reason: reply.reason }) : null;
  return { host, report, clock, refusal, unreached };
}

async function proxyFacts(
  proxy: ProxyConfig,
  refusing: Promise<Refusals>,
  context: CommandContext,
): Promise<ProxyFacts> {
  const [refusals, unreached] = await Promise.all([refusing, whyUnreachable(proxy.advertise, context)]);
  return { proxy, refusal: refusals.get(proxy.id) ?? null, unreached };
}

function whyUnreachable(address: Address, { clock }: CommandContext): Promise<string | null> {
  const { signal } = new AbortController();
  return dataProbe(address, { clock, sockets: systemSockets, timeoutMs: TIMEOUT_MS, signal });
}

function secretFacts({ secret }: Config, { env }: CommandContext): SecretFacts {
  const isFile = "file" in secret;
  const source = isFile ? secret.file : secret.env;
  try {
    const keys = readSecretEntries(secret, env).length;
    return {
      source,
      isFile,
      trouble: null,
      isKeyInvalid: false,
      keys,
      ...(isFile && { deniedUser: deniedUserOf(source, dirname(source)) }),
    };
  } catch (error) {
    return { source, isFile, trouble: reasonOf(error), isKeyInvalid: hasText(secret, env), keys: 0 };
  }
}

/** Returns the owner of the folder, as whom nodes probably run, if root can read the file and that user cannot. */
function deniedUserOf(file: string, folder: string): number | undefined {
  const [user, { uid, gid, mode }] = [heirIn(folder), statSync(file)];
  const mayBeInGroup = gid !== 0 || user?.gid === 0;
  return uid !== user?.uid && (mode & (mayBeInGroup ? 0o044 : 0o004)) === 0 ? user?.uid : undefined;
}

function deniedFiles({ cert, key, ca }: TlsFiles, folder: string): Pick<TlsFacts, "denied"> {
  const files = [...new Set([cert, key, ca ?? cert])].filter((file) => deniedUserOf(file, folder) !== undefined);
  const user = heirIn(folder)?.uid;
  return user === undefined || files.length === 0 ? {} : { denied: { user, files } };
}

function hasText(secret: SecretSource, env: Env): boolean {
  try {
    return readSecretText(secret, env) !== "";
  } catch {
    return false;
  }
}

/** `null`: no TLS in that section, or no files of this machine. */
function tlsFacts({ tls, file }: Config, section: TlsSection, { clock }: CommandContext): Promise<TlsFacts> | null {
  const files = filesIn(tls[section]);
  if (files === null) return null;
  return readTlsMaterial(section, files)
    .then((material) => ({
      section,
      files,
      trouble: null,
      concerns: tlsConcerns(material, clock.wallMs()),
      openKey: openKey(files.key),
      ...deniedFiles(files, dirname(file)),
    }))
    .catch((error: unknown) => ({ section, files, trouble: reasonOf(error), concerns: [], openKey: null }));
}

/** Members of the file's group may read it, because several users of a machine can share it that way; all others may not. */
const openKey = (file: string): string | null => ((statSync(file).mode & 0o007) === 0 ? null : file);
