/** Checks the vault from this machine: the right one, writable, enough space, with checkpoints and a complete journal. Pure. */
import { lostFenceCure } from "../../../../proxy/status/backup-status.ts";
import { fullMembers, roomCure, membersRemark, strangersHere } from "../../../../shared/vault/members/member-states.ts";
import { MAJORITY } from "../../../../shared/vault/members/register.ts";
import type { UnconfiguredPool } from "../../../../host/vault/unconfigured-pools.ts";
import { isBucket } from "../../../../shared/vault/bucket-url.ts";
import { CURE } from "../../../../shared/vault/access-problem.ts";
import { isNetwork, type FileSystem } from "../../../../shared/vault/mount.ts";
import { isFolder } from "../../../../shared/vault/vault-place.ts";
import { formatDuration } from "../../../../shared/config/settings/duration.ts";
import { formatBytes } from "../../terminal/format-bytes.ts";
import {
  awayText,
  ONE_OF_SEVERAL,
  unconfiguredAdvice,
  unconfiguredText,
} from "../../vault-reader/unconfigured-text.ts";
import { respondingHosts, type DoctorFacts, type PoolFileFacts, type VaultFacts } from "./evidence/facts.ts";
import {
  passingError,
  ok,
  orOk,
  trouble,
  warning,
  lastingError,
  type FindingLine,
} from "../../../../proxy/status/findings/finding-line.ts";
import { isOnMembers } from "../../../../shared/vault/members-place.ts";
import { MEMBERS_WITHOUT_VAULT } from "../../../../shared/vault/vault-identity.ts";
import { poolsOf } from "./evidence/odd-copy.ts";
import { viewLines } from "./view-lines.ts";

type Seen = Extract<VaultFacts, { seen: true }>;

const SUBJECT = "vault";
/** A host rejects writes below this. */
const MIN_BYTES = 64 * 1024 ** 2;
const MIN_INODES = 1000;
const LITTLE_BYTES = 1024 ** 3;
/** Operators edit one copy of the configuration after the other, so an old pool may outlive the start of its successor. */
const OVERLAP_MS = 3_600_000;
/** Well above the cache time of a network file system. */
const NETWORK_CLEAN_DELAY_MS = 3_600_000;

export function vaultFindings(facts: DoctorFacts): readonly FindingLine[] {
  const { vault } = facts;
  const votes = facts.members.filter(({ state }) => state === "votes").length;
  // `memberFindings` says why. A reader must write, too, if it finds a name that is not decided yet.
  const full = !vault.seen && vault.code === "HS_VAULT_IO" ? fullMembers(facts.members).length : 0;
  if (!vault.seen && facts.members.length > 0 && votes - full < MAJORITY) return [];
  if (!vault.seen) return [unseen(vault, facts)];
  const { directory, mount } = vault;
  return [
    ...orOk(
      fitness(vault, facts),
      SUBJECT,
      `${directory} is this cluster's${facts.members.length > 0 ? "" : `, on ${mount.type}`}; a name is created exactly once`,
    ),
    ...mountFindings(mount, facts),
    ...space(vault, facts),
    ...vault.pools.flatMap((pool) => orOk(poolFindings(pool, facts), SUBJECT, poolText(pool))),
    ...unread(vault, facts),
    ...unconfiguredPools(vault, facts),
  ];
}

/** Pools without data are one finding, so that the others can be seen among them. */
function unconfiguredPools(vault: Seen, facts: DoctorFacts): readonly FindingLine[] {
  // The finding on the copies of the configuration names these, and nobody may remove them.
  const elsewhere = new Set([...facts.differences.values()].flatMap((differences) => poolsOf({ differences }).missing));
  const lost = vault.unconfigured.filter(({ pool }) => !elsewhere.has(pool));
  const idle = lost.filter(({ hasData }) => !hasData);
  const isOne = idle.length > 1;
  const single = isOne ? lost.filter(({ hasData }) => hasData) : lost;
  const names = idle.map(({ pool }) => pool).join(", ");
  const text = `the vault has at least ${idle.length} pools that no configuration has, and to which no client has written: ${names}`;
  const ofIdle = isFolder(facts.config.vault.directory)
    ? warning(SUBJECT, text, "move their folders out of pools/ in the vault")
    : ok(SUBJECT, text);
  return [...single.map((pool) => unconfigured(pool, vault, facts)), ...(isOne ? [ofIdle] : [])];
}

/**
 * It is an error if clients may get an empty pool instead, as after a change of the id: their data looks lost. After an
 * import the operator has replaced pools on purpose, and the old id would undo that.
 */
function unconfigured(lost: UnconfiguredPool, vault: Seen, facts: DoctorFacts): FindingLine {
  const { config } = facts;
  const place = config.vault.directory;
  const app = config.pools.find(({ run }) => run === null)?.app ?? null;
  const text = unconfiguredText(lost);
  const replacing = successorsOf(lost, vault, facts);
  const [newer] = replacing;
  if (lost.isPartial) return warning(SUBJECT, text, unconfiguredAdvice(lost, null, place));
  // Nobody could do anything about it.
  if (!lost.hasData && !isFolder(place)) return ok(SUBJECT, `${text}; no client has written to it`);
  if (newer === undefined || !lost.hasData) return warning(SUBJECT, text, unconfiguredAdvice(lost, null, place, app));
  const imported = replacing.find(({ isImported }) => isImported);
  // A proxy with an older copy of the configuration goes on sending writes to the old pool.
  if (imported !== undefined && (lost.writtenMs ?? 0) > (imported.beganMs ?? Infinity))
    return warning(
      SUBJECT,
      `${text}; pool ${imported.pool} was imported before that, and may lack the last writes`,
      unconfiguredAdvice(lost, null, place, app),
    );
  if (imported !== undefined)
    return warning(
      SUBJECT,
      `${text}; pool ${imported.pool} was imported later`,
      `if the pools that serve now have its data, ${awayText(lost.pool, place)}; otherwise ${unconfiguredAdvice(lost, null, place, app)}`,
    );
  const isServer = replacing.every(({ pool }) => config.pools.some(({ id, run }) => id === pool && run !== null));
  // The vault does not say which of several new pools has the routes of this one.
  if (replacing.length > 1) {
    const names = replacing.map(({ pool }) => pool).join(", ");
    return lastingError(
      SUBJECT,
      `${text}; the pools ${names} are newer`,
      unconfiguredAdvice(lost, ONE_OF_SEVERAL, place, null, isServer),
    );
  }
  const advice = unconfiguredAdvice(lost, newer.pool, place, null, isServer);
  // Nor does it say for which of several old pools a new one stands.
  const isRival = (other: UnconfiguredPool): boolean =>
    other !== lost && other.hasData && successorsOf(other, vault, facts).includes(newer);
  if (vault.unconfigured.some(isRival))
    return lastingError(SUBJECT, `${text}; pool ${newer.pool} is newer, but may stand for another old pool`, advice);
  const what = stateOf(newer.pool, facts) === "serving" ? "serves now" : "takes its place";
  return lastingError(SUBJECT, `${text}; pool ${newer.pool}, which ${what}, is newer`, advice);
}

const stateOf = (pool: string, { status }: DoctorFacts): string | undefined =>
  status.pools.find(({ id }) => id === pool)?.state;

/** Returns the pools that may have taken the place of one that no configuration has. */
function successorsOf(lost: UnconfiguredPool, { pools }: Seen, facts: DoctorFacts): readonly PoolFileFacts[] {
  const overlapping = pools.filter((one) => stateOf(one.pool, facts) !== "exported" && isNewer(one, lost));
  const later = overlapping.filter((one) => !beganTogether(one, lost));
  return later.length > 0 ? later : overlapping;
}

function isNewer(
  { beganMs, checkpointMs, recordsSince, broken }: PoolFileFacts,
  { beganMs: lostBeganMs, writtenMs }: UnconfiguredPool,
): boolean {
  const isEmpty = checkpointMs === null && recordsSince === 0 && broken === null;
  if (beganMs === null) return isEmpty;
  return writtenMs !== null && beganMs > Math.max(writtenMs - OVERLAP_MS, lostBeganMs ?? 0);
}

/** In a cluster's first hour, the overlap includes all pools. These began nearer to its beginning than to its last write. */
const beganTogether = ({ beganMs }: PoolFileFacts, lost: UnconfiguredPool): boolean =>
  beganMs !== null &&
  lost.beganMs !== null &&
  lost.writtenMs !== null &&
  beganMs - lost.beganMs < lost.writtenMs - beganMs;

/** A slow share is no error: hosts read their journal record by record as it grows. */
function unread({ pools }: Seen, { config }: DoctorFacts): readonly FindingLine[] {
  const late = config.pools.map(({ id }) => id).filter((id) => !pools.some(({ pool }) => pool === id));
  if (late.length === 0) return [];
  const text = `the journal of ${late.join(", ")} was not checked, because the vault answers slowly`;
  return [warning(SUBJECT, text, "run hotspare vault verify, which has no time limit")];
}

function unseen({ directory, code, reason }: Extract<VaultFacts, { seen: false }>, facts: DoctorFacts): FindingLine {
  const { config, own } = facts;
  const links = {
    states: [...[...own].map(trouble.unmounted), ...(isWritten(facts) ? [] : [trouble.vault])],
    follows: [[trouble.network]],
  };
  const lasting = (mend: string): FindingLine => lastingError(SUBJECT, reason, mend, links);
  if (config.vault.id === null)
    return lasting(
      `check that the share is mounted at ${directory}, then run hotspare init: it writes the id of the vault there`,
    );
  if (code === "HS_VAULT_FOREIGN" && isOnMembers(config.vault.directory))
    return lasting(
      "write the former cluster and vault.id into the file of each machine, and restart the nodes that have started without them",
    );
  if (code === "HS_VAULT_FOREIGN" || code === "HS_VAULT_FORMAT")
    return lasting("mount the right share there; never change vault.id to avoid this error");
  if (code === "HS_VAULT_KEY")
    return lasting(
      "give this machine a key file with all keys of the vault, old and new, which the user of the hosts may read; see docs/errors.md, HS_VAULT_KEY",
    );
  const needed = config.hosts.some(({ id }) => own.has(id));
  if (!isBucket(directory) && facts.members.length === 0 && STALE.test(reason))
    return passingError(SUBJECT, reason, STALE_CURE, links);
  if (code === "HS_VAULT_IO") {
    const cure = `${vaultCure(facts, "bring the server of the share and the network to it back")}. ${needed ? "Hosts go on by themselves then" : ""}`;
    return passingError(SUBJECT, reason, cure.trim(), links);
  }
  if (code === "HS_VAULT_MISSING" && isBucket(directory))
    return lasting(
      "check that the store runs with its disk, and that vault.directory and vault.s3.endpoint name the right place; hosts then go on by themselves. Do not run hotspare init to avoid this error",
    );
  const [denied = "", command] = reason.split(CURE);
  if (command !== undefined) return lastingError(SUBJECT, denied, `run ${command}`, links);
  if (needed && !isBucket(directory) && /EACCES|permission denied/i.test(reason))
    return lasting(`give all folders of ${directory} to the user of the hosts, and run the doctor as that user`);
  if (needed)
    return lasting(
      `${isBucket(directory) ? BUCKET_CURE : `mount the share at ${directory}, or at the folder above it where it was before`}; do not run hotspare init to avoid this error${isBucket(directory) ? "" : MADE_BELOW}`,
    );
  return warning(SUBJECT, `not checked from here: ${reason}`, "also run hotspare doctor on the machine of a host");
}

/** Whether a host can still write to the vault, so that only this machine has lost it. */
const isWritten = (facts: DoctorFacts): boolean => respondingHosts(facts).some(({ report }) => report.probe.ok);

function fitness({ unfit, directory }: Seen, { own }: DoctorFacts): readonly FindingLine[] {
  if (unfit === null) return [];
  const [problem = "", command] = unfit.split(CURE);
  const mend = unfit.includes("EROFS")
    ? "mount the share writable on this machine. Hosts go on by themselves then"
    : command === undefined
      ? isBucket(directory)
        ? BUCKET_CURE
        : shareCure(unfit, "check the share: hard links, sync, space, permissions")
      : `run ${command}`;
  return [passingError(SUBJECT, `${directory}: ${problem}`, mend, { states: [...own].map(trouble.unmounted) })];
}

function mountFindings(mount: FileSystem, { config }: DoctorFacts): readonly FindingLine[] {
  const { type, options, mountPoint } = mount;
  const found = MOUNTS.filter(({ types, option }) => types.test(type) && options.some((one) => option.test(one)));
  const risks = found.map(({ text, mend }) => warning("mount", text, mend));
  if (isNetwork(mount) && !isBucket(mountPoint) && config.cleanDelayMs < NETWORK_CLEAN_DELAY_MS) {
    const text = `cleanDelay is ${config.cleanDelayMs / 1000} s on a network file system`;
    risks.push(warning("mount", text, "set cleanDelay to 1h or more"));
  }
  if (/^(?:tmpfs|ramfs|overlay)$/.test(type)) {
    const text = `${type} loses its data in a power failure`;
    risks.push(warning("mount", text, "use a real file system or share for the vault"));
  }
  return risks;
}

/** Mount options that break a share's guarantees. */
const MOUNTS: readonly {
  readonly types: RegExp;
  readonly option: RegExp;
  readonly text: string;
  readonly mend: string;
}[] = [
  {
    types: /^nfs4?$/,
    option: /^soft/,
    text: "NFS is mounted soft: a slow call fails, although the server may still execute it",
    mend: "mount it hard",
  },
  {
    types: /^nfs4?$/,
    option: /^nocto$/,
    text: "NFS is mounted nocto: writes of other hosts may appear late",
    mend: "mount it without nocto",
  },
  {
    types: /^(?:cifs|smb3|9p)$/,
    option: /^cache=(?:loose|fscache|mmap)$/,
    text: "the share is cached without asking the server: writes of other hosts may appear late",
    mend: "mount it with cache=strict, 9p with cache=none",
  },
  {
    types: /^(?:ext[34]|xfs)$/,
    option: /^(?:nobarrier|barrier=0)$/,
    text: "the file system does not flush the disk's cache: a power failure may lose synced data",
    mend: "mount it without nobarrier, unless the cache is safe",
  },
];

function space({ space: { freeBytes, freeInodes }, pools }: Seen, { config }: DoctorFacts): readonly FindingLine[] {
  const inodes = Number.isFinite(freeInodes) ? `, ${freeInodes} inodes` : "";
  const where = config.vault.members.length > 0 ? " on a majority of the members" : "";
  const text = `${formatBytes(freeBytes)}${inodes} free${where}`;
  // The state may have grown since its last checkpoint, and one that does not fit only takes the last room.
  const [largest] = pools.toSorted((a, b) => (b.checkpointBytes ?? 0) - (a.checkpointBytes ?? 0));
  const least =
    largest?.checkpointBytes === undefined ? "" : `, at least ${formatBytes(2 * largest.checkpointBytes + MIN_BYTES)}`;
  const command = `hotspare checkpoint${pools.length > 1 ? " --pool <pool>" : ""}`;
  if (freeBytes < MIN_BYTES || freeInodes < MIN_INODES)
    return [
      passingError(
        "space",
        `${text}: hosts reject writes`,
        `free some ${freeBytes < MIN_BYTES ? "space" : "inodes: delete files on that disk, but none of the vault"}; hosts then accept writes again by themselves. To shorten the journal, first make room for twice the size of the state and ${formatBytes(MIN_BYTES)}${least}. Then run ${command} twice: hosts delete the older part after ${formatDuration(config.cleanDelayMs)}`,
        { states: [trouble.full] },
      ),
    ];
  if (freeBytes < LITTLE_BYTES)
    return [warning("space", `only ${text}`, "free some space before hosts reject writes, at 64 MiB")];
  return [ok("space", text)];
}

function poolFindings(
  { pool, checkpointMs, recordsSince, broken, lostFence }: PoolFileFacts,
  { config, wallMs }: DoctorFacts,
): readonly FindingLine[] {
  if (lostFence !== undefined)
    return [
      lastingError(
        SUBJECT,
        `pool ${pool}: the vault has lost record ${lostFence}, the fence of a takeover`,
        lostFenceCure(pool),
      ),
    ];
  const found =
    broken === null
      ? []
      : [lastingError(SUBJECT, `pool ${pool}: ${broken}`, "run hotspare vault verify to see the damage")];
  const limit = config.pools.find(({ id }) => id === pool)?.checkpoint.intervalMs ?? Number.POSITIVE_INFINITY;
  const ageMs = wallMs - (checkpointMs ?? wallMs);
  if (recordsSince === 0 || ageMs <= 2 * limit) return found;
  const text = `pool ${pool}: the newest checkpoint is ${Math.round(ageMs / 60_000)} min old, with ${recordsSince} records after it`;
  const mend = `run hotspare checkpoint --pool ${pool}, which says why if it fails. After a takeover or a long stop, the next one may only be late`;
  return [...found, warning(SUBJECT, text, mend)];
}

const poolText = ({ pool, recordsSince, checkpointMs }: PoolFileFacts): string =>
  `pool ${pool}: its journal is complete; ${recordsSince} records ${checkpointMs === null ? "and no checkpoint yet" : "since the newest checkpoint"}`;

/** Whether all members vote, if the vault lies on the disks of three machines. */
export const memberFindings = (facts: DoctorFacts): readonly FindingLine[] =>
  facts.members.length === 0 ? [] : orOk(viewLines(facts, "members"), "members", membersRemark(facts.members).text);

/**
 * Returns what brings a vault back that hosts cannot reach: its share, its bucket, or the members on whose disks it lies. @param ofShare
 * the advice for a vault in a folder
 */
export function vaultCure(facts: DoctorFacts, ofShare: string): string {
  const { members, config } = facts;
  const reasons = respondingHosts(facts).map(({ report }) => report.probe.reason);
  if (isBucket(config.vault.directory)) return BUCKET_CURE;
  if (members.length === 0) return shareCure(reasons.join(" "), ofShare);
  const strangers = strangersHere(members);
  const missing = members.filter((one) => one.state !== "votes" && !strangers.includes(one)).map(({ id }) => id);
  // A member that the others do not trust cannot vote either.
  if (missing.length > 0 && strangers.length === 0)
    return `bring the missing members of the vault back: ${missing.join(" and ")}`;
  // A write that only one member could store waits for a second one, as it would without a network.
  const full = fullMembers(members);
  const room = roomCure(members.filter(({ id }) => full.includes(id)));
  if (room !== null && members.length - full.length < MAJORITY) return room;
  // This command has just read the vault, and hosts look for it only every few seconds.
  if (facts.vault.seen && strangers.length === 0 && reasons.some((reason) => reason?.includes(MEMBERS_WITHOUT_VAULT)))
    return "wait some seconds, because the vault is there now";
  // Members that answer with a refusal have a network.
  const ofStrangers = strangers.length > 0 ? membersRemark(members).mend : null;
  return ofStrangers ?? `check the network to the members of the vault: ${members.map(({ id }) => id).join(", ")}`;
}

/** Returns what lets hosts write to a share again that has refused for this reason. */
const shareCure = (reason: string, otherwise: string): string =>
  /The vault is full|ENOSPC|EDQUOT/.test(reason)
    ? "free space and inodes on the disk of the vault, but delete nothing in its folder"
    : otherwise;

/** Such a mount stays broken when its server is back. libuv has no name for the error 116. */
const STALE = /ESTALE|ENOTCONN|system error -116/;
const STALE_CURE =
  "the mount of the share is stale on this machine: remove it with umount --lazy, and mount the same share again";

const MADE_BELOW =
  ". If init ran before the share was mounted, the vault lies below the mount on that machine: stop the hosts, and move its files into the share";

const BUCKET_CURE =
  "if the store does not answer, bring it or the network back. Otherwise repair what the store has answered: put valid credentials where vault.s3.credentials or the environment names them, or give a full store more room or a higher quota. Hosts read a credentials file again within seconds";
