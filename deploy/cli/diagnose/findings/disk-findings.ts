/** Checks whether the hosts on this machine have room for their copies of the state and may write there, and whether a disk hangs. Pure. */
import { formatBytes } from "../../terminal/format-bytes.ts";
import { CURE } from "../../../../shared/vault/access-problem.ts";
import { INSTALLED } from "../../terminal/command.ts";
import type { DiskFacts, DoctorFacts, HostFacts } from "./evidence/facts.ts";
import { isLate } from "../../../../shared/vault/members/member-states.ts";
import { passingError, trouble, warning, type FindingLine } from "../../../../proxy/status/findings/finding-line.ts";

/** The same as in the vault: with less, a host soon fails to apply or restore the state. */
const MIN_BYTES = 64 * 1024 ** 2;
/** As long as the doctor waits for a member. */
const HANGS_MS = 3000;
const OF_UNIT = /^\/(?:var\/lib|mnt)\/hotspare(?:\/|$)/;

export const fullDisks = (disks: readonly DiskFacts[]): readonly DiskFacts[] =>
  disks.filter(({ freeBytes, fewInodes }) => freeBytes < MIN_BYTES || fewInodes !== undefined);

/** What a full disk has left of what it lacks. */
export const leftText = ({ freeBytes, fewInodes }: DiskFacts): string =>
  freeBytes < MIN_BYTES || fewInodes === undefined
    ? `${formatBytes(freeBytes)} free`
    : `${fewInodes} inodes free (df -i)`;

export const diskFindings = ({ config, disks, hosts, members }: DoctorFacts): readonly FindingLine[] => [
  ...disks.flatMap(({ host, folder, freeBytes, denied, pool, isOfMember }) => {
    if (isOfMember) return deniedToMember(host, denied, members);
    // Access lists, of which this command knows nothing, may give a host that works well more rights.
    if (denied === null || hosts.some((one) => one.host.id === host && isWell(one, pool))) return [];
    // The file of another user may be the one that fills the disk, and a new owner makes no room.
    if (freeBytes < MIN_BYTES) return [];
    const [reason = "", command = ""] = denied.split(CURE);
    const mend =
      config.file === INSTALLED && !OF_UNIT.test(folder)
        ? `the shipped unit lets the host write only below /var/lib/hotspare, and hides /home. Copy the folder there, give it to the user of the host, write the new place into ${INSTALLED} and restart the host. If your unit has ReadWritePaths= for the folder, run ${command}`
        : `run ${command}; the host then goes on by itself`;
    return [
      passingError(
        "data folders",
        `${host} cannot use ${pool === undefined ? "its data folder" : `the data folder of pool ${pool}`}: ${reason}`,
        mend,
        {
          states: [trouble.disk(host)],
        },
      ),
    ];
  }),
  ...fullDisks(disks).map((disk) =>
    passingError(
      "space",
      `the disk of ${disk.host} is full: ${leftText(disk)}`,
      `make room on the disk of ${disk.folder}; the host then goes on by itself`,
      { states: [trouble.disk(disk.host)] },
    ),
  ),
  ...hosts.flatMap((one) => hangingDisk(one, members)),
];

/** The host still answers, so its machine runs. A loop in the application would not hold up the member. */
function hangingDisk({ host: { id }, report }: HostFacts, members: DoctorFacts["members"]): readonly FindingLine[] {
  const ageMs = Math.max(report?.mainTickAgeMs ?? 0, ...(report?.pools ?? []).map(({ tickAgeMs }) => tickAgeMs ?? 0));
  if (ageMs < HANGS_MS || !members.some((member) => member.id === id && isLate(member))) return [];
  const text = `the disk of ${id} seems to hang: that host has stood still for ${Math.round(ageMs / 1000)} s, and its member does not answer`;
  const mend =
    "look at dmesg and at the load of its machine, and repair the disk; both then go on by themselves. A restart of the nodes does not help while the disk hangs";
  return [warning("data folders", text, mend, { states: [trouble.hungDisk(id)] })];
}

function deniedToMember(id: string, denied: string | null, members: DoctorFacts["members"]): readonly FindingLine[] {
  if (denied === null || members.some((one) => one.id === id && one.state === "votes")) return [];
  const [reason = "", command = ""] = denied.split(CURE);
  const text = `the vault's member ${id} cannot use its folder: ${reason}`;
  const mend = `run ${command}, then start hotspare member --id ${id}, unless a supervisor does`;
  return [passingError("members", text, mend, { states: [trouble.memberFolder] })];
}

const isWell = ({ report }: HostFacts, server: string | undefined): boolean =>
  report !== null &&
  report.pools.every(({ alarm, unfit }) => alarm === null && unfit === null) &&
  (server === undefined || report.pools.some(({ pool, program }) => pool === server && program?.state === "answers"));
