/** Findings about the cluster as a whole. No table has a row for them, so `hotspare status` prints them first. Pure. */
import { backupText, lateBackupCure } from "../backup-status.ts";
import { copyText, RESTING, RESUME } from "../copy-text.ts";
import { cureOfCode, isLastCode } from "../differing-code.ts";
import { namesOf, sentence, step, warn, withEvents, type Finding } from "./finding.ts";
import { passingError, setClockOf, trouble, warning } from "./finding-line.ts";
import type { JudgedView } from "./judged-view.ts";
import type { MaintenanceStatus } from "../status-view.ts";
import { SOURCE_AWAY } from "../../../shared/wire/backup-report.ts";
import { formatTime } from "../../../shared/runtime/output/time-text.ts";

type Whole = Pick<
  JudgedView,
  "backups" | "clockDispute" | "untold" | "self" | "copyOf" | "maintenance" | "differingCode"
>;

/** Returns the worst first. */
export const clusterFindings = (view: Whole): readonly Finding[] =>
  [lateBackups, clockDispute, untold, resting, maintenance, otherCode].flatMap((check) => check(view) ?? []);

function lateBackups({ backups = [] }: Whole): Finding | null {
  const late = backups.filter(({ isLate }) => isLate);
  if (late.length === 0) return null;
  const headline = `A backup of ${namesOf(late.map(({ pool: id }) => ({ id })))} is late.`;
  const texts = late.map(backupText);
  const steps = [...new Set(late.map(lateBackupCure))].map((cure) => step(sentence(cure), "", "hotspare doctor"));
  return {
    ...warn(headline, `${texts.join("; ")}.`, ...steps),
    lines: late.map((one) =>
      passingError("backup", backupText(one), lateBackupCure(one), {
        follows: one.problem?.includes(SOURCE_AWAY) === true ? [[trouble.vault]] : [],
      }),
    ),
  };
}

/** Blames no node, because it is unknown whose clock is wrong. */
function clockDispute({ clockDispute: text = null }: Whole): Finding | null {
  if (text === null) return null;
  const same = step("Let all machines take their time from the same source.", "", "timedatectl");
  return {
    ...withEvents(warn("Two clocks differ.", `${text}.`, same)),
    lines: [warning("clocks", text, setClockOf("the one that is wrong"))],
  };
}

function untold({ untold: texts = [], self = "a proxy" }: Whole): Finding | null {
  if (texts.length === 0) return null;
  const test = step(`Try it on the machine of ${self}.`, "", "hotspare notify --test");
  const mend = `run ${test.command} on the machines of the proxies`;
  return {
    ...warn("People could not be told.", `${texts.join("; ")}.`, test),
    lines: texts.map((text) => warning("configuration", `people could not be told: ${text}`, mend)),
  };
}

function resting({ copyOf = null }: Whole): Finding | null {
  if (copyOf === null) return null;
  const resume = step("Let them begin when they may write to customers.", "", RESUME);
  const text = `${copyText(copyOf)} until ${RESUME}`;
  return {
    ...warn(`This cluster is a copy of ${copyOf}.`, `Its ${RESTING}.`, resume),
    lines: [warning("configuration", text, `run ${RESUME} when they may begin`)],
  };
}

function maintenance({ maintenance: present = null }: Whole): Finding | null {
  if (present === null) return null;
  const { by, reason, untilMs } = present;
  const end = untilMs === null ? "" : ` until ${new Date(untilMs).toISOString().slice(11, 16)} UTC`;
  const effect = "no host takes over by itself";
  const off = step("End it when the work is done.", "", "hotspare maintenance off");
  const mend = `run ${off.command}: until then ${effect}`;
  return {
    ...withEvents(warn(`Maintenance${end}: ${effect}.`, `${by}: ${reason}`, off)),
    lines: [warning("operations", maintenanceText(present), mend, { states: [trouble.maintenance] })],
  };
}

function otherCode({ differingCode: texts = [] }: Whole): Finding | null {
  if (texts.length === 0) return null;
  const order = texts.some(isLastCode)
    ? "Restart no host that still works, until another one can take over."
    : "Restart all hosts with the same version, standbys first.";
  const same = step(order, "", "hotspare upgrade check");
  return {
    ...warn("The hosts have several versions of the application.", sentence(texts.join("; ")), same),
    lines: texts.map((text) => warning("versions", text, cureOfCode(text))),
  };
}

export function maintenanceText({ by, atMs, reason, untilMs }: MaintenanceStatus): string {
  const end = untilMs === null ? "" : `, until ${formatTime(untilMs)}`;
  return `maintenance by ${by} since ${formatTime(atMs)}${end}: ${reason}`;
}
