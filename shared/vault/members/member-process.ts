/** A member in a process of its own, because a host may have to end at any time, and its machine's member must live on. */
import { existsSync, renameSync } from "node:fs";
import { mkdir } from "node:fs/promises";
import { rest, type Clock } from "../../clock.ts";
import { isHotspareError, reasonOf } from "../../errors.ts";
import type { Address } from "../../net/address.ts";
import type { Sockets } from "../../net/sockets.ts";
import { accessProblem } from "../access-problem.ts";
import { unsuitable } from "../data-failure.ts";
import { directoryIo } from "../directory/directory-io.ts";
import { programVersion } from "../../runtime/program-version.ts";
import type { MembersPlace } from "../members-place.ts";
import { checkDisk, regainVote } from "./check-disk.ts";
import { followMember } from "./follow-members.ts";
import { MemberServer, type MemberServerOptions } from "./member-server.ts";
import { Member } from "./member.ts";
import { connectMembers } from "./open-members.ts";
import { DamagedLog } from "./segment-log.ts";

export interface MemberProcessOptions extends Omit<MemberServerOptions, "cluster" | "program" | "member"> {
  readonly place: MembersPlace;
  /** Where the member keeps its part of the vault. */
  readonly folder: string;
  readonly listen: Address;
  readonly sockets: Sockets;
}

interface RunningMember {
  /** Logs that it listens. A script may answer that line with a signal, so the process must handle signals by then. */
  readonly announce: () => void;
  readonly stop: () => Promise<void>;
}

const FOLDER_MODE = 0o700;
const LOOK_MS = 1000;
const EXCHANGED = "the vault's member ends, and continues with the folder that is there now";

/** @throws {HotspareError} HS_PORT_TAKEN; a system error. */
export async function startMember(options: MemberProcessOptions): Promise<RunningMember> {
  const { id, place, listen, sockets, clock, random, log } = options;
  const member = await openMember(options);
  const die = (thrown: unknown): void => {
    const isThere = existsSync(options.folder);
    const lost = (): string => accessProblem(options.folder) ?? "it is gone, as after its disk was unmounted";
    const error = isThere ? thrown : unsuitable(options.folder, lost(), thrown);
    log.error(
      { reason: reasonOf(error) },
      isHotspareError(error) ? EXCHANGED : "the disk of the vault's member failed",
    );
    options.die(error);
  };
  const own = { program: programVersion(), wasDamaged: existsSync(`${options.folder}.damaged-1`) };
  const server = new MemberServer({ ...options, ...own, cluster: place.cluster, member, die });
  member.isUnchecked = member.configuration !== null;
  const address = await sockets.listen(server, listen, "the vault's member");
  const links = connectMembers(place, { clock, random });
  const others = links.filter((link) => link.member !== id);
  const stopping = new AbortController();
  const onRepaired = (name: string): void =>
    log.warn({ name }, "this disk had damaged a value: the member copied it again from another one");
  const copying = { member, clock, signal: stopping.signal, onRepaired };
  const checking = { ...copying, id, links, log, onBehind: () => server.tellChange() };
  // Copying gives the disk new numbers, which would hide those that it lacks.
  const following = checkDisk(checking)
    .then(() => Promise.all([regainVote(checking), ...others.map((other) => followMember(other, copying))]))
    .catch(die);
  const looking = lookAtFolder(member, clock, stopping.signal).catch(die);
  const votes = member.configuration?.disks.some(({ disk }) => disk === member.disk) ?? false;
  const stop = async (): Promise<void> => {
    stopping.abort();
    for (const link of links) link.close();
    await Promise.all([server.stop(), looking, following]);
    member.close();
  };
  return { announce: () => log.info({ address, disk: member.disk, votes }, "the vault's member listens"), stop };
}

/** Each request looks whether the folder is still in its place. A member that has none must notice it, too. */
async function lookAtFolder(member: Member, clock: Clock, signal: AbortSignal): Promise<void> {
  while (!signal.aborted) {
    member.perform([]);
    await rest(clock, LOOK_MS, signal).catch(() => undefined);
  }
}

/** A disk that has forgotten something must not vote any more, so the member begins anew beside it. */
async function openMember({ folder, clock, random, log }: MemberProcessOptions): Promise<Member> {
  const options = { folder, io: directoryIo, clock, random };
  await mkdir(folder, { recursive: true, mode: FOLDER_MODE });
  try {
    return new Member(options);
  } catch (error) {
    if (!(error instanceof DamagedLog)) throw error;
    const aside = asideOf(folder);
    renameSync(folder, aside);
    log.error(
      { reason: reasonOf(error), folder: aside },
      "this disk has lost a part of the vault, so it votes no more: run hotspare vault replace",
    );
    await mkdir(folder, { recursive: true, mode: FOLDER_MODE });
    return new Member(options);
  }
}

function asideOf(folder: string): string {
  for (let count = 1; ; count += 1) if (!existsSync(`${folder}.damaged-${count}`)) return `${folder}.damaged-${count}`;
}
