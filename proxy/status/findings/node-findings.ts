/** What nodes report to be wrong with themselves, without what a finding on their pools or on the vault says already. Pure. */
import { lacksNewKeys } from "../../../shared/wire/release-name.ts";
import { mayRunUntried } from "../../../shared/wire/eligibility.ts";
import { isOfSecret } from "../../../shared/live-config/config-status.ts";
import { DENIED_FILES, LOST_FILES, OTHER_HISTORY } from "../../../shared/wire/stranded.ts";
import { bad, namesOf, step, warn, type Finding, type Step } from "./finding.ts";
import { MOVING_GUIDE, nodeRemarks, restartCaution } from "../node-remarks.ts";
import { jobTexts } from "./job-findings.ts";
import { lastingError, setClockOf, trouble, warning, type FindingLine } from "./finding-line.ts";
import { isSilent, type JudgedView } from "./judged-view.ts";
import type { HostStatus, PoolStatus, ProxyNodeStatus } from "../status-view.ts";

/** Work of a host that takes long, such as a schema entry or its trial. */
const PASSING = /^[^:]+: it (?:still tries schema entry |[^:]+ for \d+ s$)/;

/** Only a primary looks for them. */
export const FILES_ARE_LOST = "The vault has lost stored files.";

const OF_NODES =
  /^(?:The disk of )?(.+?) (?:needs? a look|is (?:nearly )?full|(?:is|are) still at work|cannot apply a schema entry)\.$/;
const ENTRY_FAILS = ": it cannot take over: Cannot apply the schema entry ";

/** A host that is down reports nothing, which is no all-clear for what it has reported before. */
export function isOfSilentHost(headline: string, hosts: readonly HostStatus[]): boolean {
  const named = OF_NODES.exec(headline)?.[1]?.split(/, | and /) ?? [];
  return hosts.some((host) => isSilent(host) && named.includes(host.id));
}

export function nodeFindings(status: JudgedView): readonly Finding[] {
  const isExplained = explained(status);
  const troubled = [...status.hosts, ...status.proxies].flatMap((node) => {
    const { quarantined = null, configProblem = null, protocol = null } = node;
    const { alarms = [], hanging = [] }: Partial<HostStatus> = node;
    const own = alarms.filter((text) => !isExplained(text));
    // A deposed primary that is cut off may still report the same files.
    const first = own.filter((text) => status.hosts.find((host) => host.alarms.includes(text))?.id === node.id);
    const wrong = nodeRemarks({ quarantined, configProblem, protocol, hanging, alarms: own });
    return wrong.length === 0
      ? []
      : [
          {
            id: node.id,
            detail: wrong.join("; "),
            lines: [
              ...nodeLines(node),
              ...roomLines(node.id, own),
              ...historyLines(node.id, own),
              ...lostFileLines(first),
            ],
          },
        ];
  });
  // What several nodes report alike has one cause, such as an error in the application.
  const look = step("See what is wrong, and how to solve it.", "", "hotspare doctor");
  return [...Map.groupBy(troubled, ({ detail }) => detail)].map(([detail, nodes]) => {
    const lines = nodes.flatMap((node) => node.lines);
    if (detail.split("; ").every((remark) => PASSING.test(remark))) {
      const wait = step("Wait.", "This ends by itself.", "hotspare status --watch");
      return { ...warn(`${namesOf(nodes)} ${nodes.length === 1 ? "is" : "are"} still at work.`, detail, wait), lines };
    }
    if (detail.includes(LOST_FILES)) return { ...bad(FILES_ARE_LOST, detail, look), lines };
    const room = nodes.flatMap(({ id }) => makeRoom(id, [detail]));
    const needs = nodes.length === 1 ? "needs" : "need";
    const headline =
      room.length > 0
        ? `The disk of ${namesOf(nodes)} is ${FULL_DISK.test(detail) ? "full" : "nearly full"}.`
        : `${namesOf(nodes)} ${detail.includes(ENTRY_FAILS) ? "cannot apply a schema entry" : `${needs} a look`}.`;
    return { ...warn(headline, detail, ...room, look), lines };
  });
}

/** A hook may refuse the handover for as long as it likes, and the host tries again in silence. */
export const stillServing = ({ hosts, pools }: JudgedView): readonly Finding[] =>
  hosts.flatMap(({ id, offline = null }) => {
    const pool = pools.find(({ primary, state }) => primary === id && state === "serving");
    if (offline === null || pool === undefined) return [];
    const text = `${id} should be offline, and still serves ${pool.id}`;
    const why = step("See why no other host gets it.", "A hook may refuse.", `hotspare switchover --pool ${pool.id}`);
    const line = warning("operations", text, `run ${why.command}, which says why no other host gets it`);
    return [{ ...warn(`${text}.`, "Do not stop its machine yet.", why), lines: [line] }];
  });

/** The doctor reads the file itself, and knows which step is next. */
export function awaitingOtherVault({ hosts, proxies }: JudgedView): readonly Finding[] {
  const waiting = [...hosts, ...proxies].filter(({ pendingRestart = [] }) => restartCaution(pendingRestart) !== "");
  if (waiting.length === 0) return [];
  const detail = `${namesOf(waiting)} would start with that vault, and may find no data there.`;
  const ask = step("Restart no node yet.", `The doctor names the next step of ${MOVING_GUIDE}.`, "hotspare doctor");
  return [warn("The configuration names another vault than the one in use.", detail, ask)];
}

/** A route that one copy lacks sends its clients to another pool. The doctor compares the keys itself. */
export function differentConfigurations({ hosts, proxies }: JudgedView): readonly Finding[] {
  const running = [...hosts, ...proxies].filter(({ health = "up", configHash }) => health === "up" && configHash);
  const groups = [...Map.groupBy(running, ({ configHash }) => configHash).values()];
  if (groups.length < 2) return [];
  const [usual = [], ...others] = groups.toSorted((one, other) => other.length - one.length);
  const detail = `The configuration of ${namesOf(others.flat())} is not that of ${namesOf(usual)}.`;
  const compare = step("See what differs, and which copy to change.", "", "hotspare doctor");
  return [warn("The nodes run with different configurations.", detail, compare)];
}

const KEY_TOO_NEW = "take that key out of the file on each machine until no node has 0.1.0, which knows no newer keys";

/** For alarms and threads that hang, the doctor reads the report of the host itself. */
function nodeLines(node: HostStatus | ProxyNodeStatus): readonly FindingLine[] {
  const { id, version = null, configProblem, protocol, quarantined } = node;
  const mayBeNewKey = lacksNewKeys(version) && configProblem?.includes("unknown key") === true;
  const [invalid, correct] = isOfSecret(configProblem)
    ? [`${id}: ${configProblem}`, "correct that file, its owner or its mode"]
    : [`the configuration file of ${id} is not valid: ${configProblem}`, mayBeNewKey ? KEY_TOO_NEW : "correct it"];
  const distrusts = `${id} distrusts its clock: ${quarantined}`;
  const links = { follows: [[trouble.clock(id), trouble.clocks]] };
  return [
    ...(configProblem
      ? [lastingError("configuration", invalid, `${correct}: the node could not restart with it`)]
      : []),
    ...(protocol ? [warning("versions", `${id} ${protocol}`, "upgrade the older one")] : []),
    ...(quarantined ? [warning("clocks", distrusts, setClockOf(`the machine of ${id}`), links)] : []),
  ];
}

const HISTORY_CURE =
  "compare that copy with the pool, and then move its folder out of the data folder. See docs/troubleshooting.md, When the vault has lost writes";

const historyLines = (id: string, alarms: readonly string[]): readonly FindingLine[] =>
  alarms.flatMap((alarm) =>
    alarm.includes(OTHER_HISTORY) ? [warning("pools", `${id}, pool ${alarm}`, HISTORY_CURE)] : [],
  );

const LOST_FILES_CURE =
  "hotspare vault verify names them. Copy them from another copy of the vault, or store the same files again, or delete them; see docs/errors.md, HS_FILE_DAMAGED";

const DENIED_FILES_CURE =
  "give the user of the hosts all files of that pool in the vault, or its credentials the right to read them. The host goes on by itself";

const lostFileLines = (alarms: readonly string[]): readonly FindingLine[] =>
  alarms.flatMap((alarm) => {
    if (alarm.includes(DENIED_FILES)) return [lastingError("pools", `pool ${alarm}`, DENIED_FILES_CURE)];
    return alarm.includes(LOST_FILES) ? [lastingError("pools", `pool ${alarm}`, LOST_FILES_CURE)] : [];
  });

const untriedCure = (host: string, alarm: string): string =>
  `give that machine what the trial lacked: room on its disk, or memory if the trial was killed. Then restart that host, which tries again at once. If the entry itself writes more than the trial allows, run hotspare switchover --pool ${alarm.slice(0, alarm.indexOf(":"))} --to ${host}, and keep the old primary running: it takes the pool back if the entry fails`;
const NO_ROOM_CURE =
  "make the room that it names on that machine; the host tries again by itself. Until then keep a host with the old application";

function roomLines(id: string, alarms: readonly string[]): readonly FindingLine[] {
  const untried = alarms
    .filter((alarm) => alarm.includes(": it could not try schema entry "))
    .map((alarm) =>
      warning(
        "pools",
        `${id} gets no planned takeover of ${alarm}`,
        mayRunUntried(alarm.slice(alarm.indexOf(": ") + 2)) ? untriedCure(id, alarm) : NO_ROOM_CURE,
      ),
    );
  const [shortage, folder] = LITTLE_ROOM.exec(alarms.join("\n")) ?? [];
  if (shortage === undefined) return untried;
  const room = shortage.endsWith("inodes left") ? "delete many files (df -i)" : "make room";
  const mend = `${room} on the disk of ${folder} on the machine of ${id}; the host then goes on by itself`;
  return [
    ...untried,
    warning("space", `${id} is the last to take over: ${shortage}`, mend, { follows: [[trouble.disk(id)]] }),
  ];
}

const FULL_DISK = /HS_DATA_UNSUITABLE: (the disk of .+? is full)/;
const LITTLE_ROOM = /the disk of (.+?) has (?:less than \d+ MiB|fewer than \d+ inodes) left/;

/** @param alarms of the host, which stay the last ones that it has sent if its process has ended. */
export function makeRoom(id: string, alarms: readonly string[]): readonly Step[] {
  const said = alarms.join("\n");
  const full = FULL_DISK.exec(said)?.[1] ?? LITTLE_ROOM.exec(said)?.[0];
  return full === undefined
    ? []
    : [
        step(
          `Make room on ${id}.`,
          `It has said that ${full}. Delete other files than those of Hotspare.`,
          full.endsWith("inodes left") ? "df -i" : "df -h",
        ),
      ];
}

/** Returns whether another finding names the cause of an alarm, and what to do about it. */
function explained({ pools }: JudgedView): (alarm: string) => boolean {
  const has = (wanted: string): boolean => pools.some(({ state }) => state === wanted);
  const codes = has("vault-unavailable") ? ["HS_VAULT_"] : has("waiting") ? ["HS_VAULT_BEHIND"] : [];
  const texts = new Set([...pools.flatMap(jobTexts), ...pools.flatMap(programText)]);
  return (alarm) => texts.has(alarm) || codes.some((code) => alarm.includes(`: ${code}`));
}

/** The trouble of a pool begins with its host, and the alarm of that host with the pool. */
const programText = ({ id, state, primary, trouble: why = null }: PoolStatus): readonly string[] =>
  state !== "failing" || why === null ? [] : [`${id}:${why.slice(String(primary).length + 1)}`];
