/**
 * Findings that need only the view of the cluster, so that commands can judge them as proxies do. Each one here reaches the
 * page, notifications, events, `hotspare status` and `hotspare doctor`. Pure.
 */
import { backupText, LATE_BACKUP_CURE } from "../backup-status.ts";
import { copyText, RESTING, RESUME } from "../copy-text.ts";
import type { HostStatus, PoolStatus, View } from "../status-view.ts";
import { namesOf, sentence, step, warn, withEvents, type Finding } from "./finding.ts";

/** A finding in a terminal. */
export interface FindingLine {
  /** What the doctor has checked, in a word or two. */
  readonly subject: string;
  readonly text: string;
  /** What to do. */
  readonly mend: string;
  /** Whether the doctor ends with an error. */
  readonly isError?: true;
}

export interface CommonFinding extends Finding {
  readonly lines: readonly FindingLine[];
}

/** What proxies and commands both have. Commands merge what several proxies see, so they have no `self`. */
interface Judged extends Omit<View, "pools" | "hosts" | "proxies" | "addresses"> {
  readonly pools: readonly PoolStatus[];
  readonly hosts: readonly HostStatus[];
}

/** Returns the worst first. */
export const commonFindings = (view: Judged): readonly CommonFinding[] =>
  [lateBackups, clockDispute, untold, resting].flatMap((check) => check(view) ?? []);

export const setClockOf = (machine: string): string =>
  `set the clock of ${machine} and enable NTP there: timedatectl, chronyc tracking`;

function lateBackups({ backups = [] }: Judged): CommonFinding | null {
  const late = backups.filter(({ isLate }) => isLate);
  if (late.length === 0) return null;
  const headline = `A backup of ${namesOf(late.map(({ pool: id }) => ({ id })))} is late.`;
  const texts = late.map(backupText);
  return {
    ...warn(headline, `${texts.join("; ")}.`, step(sentence(LATE_BACKUP_CURE), "", "hotspare doctor")),
    lines: texts.map((text) => ({ subject: "backup", text, mend: LATE_BACKUP_CURE, isError: true })),
  };
}

/** Blames no node, because it is unknown whose clock is wrong. */
function clockDispute({ clockDispute: text = null }: Judged): CommonFinding | null {
  if (text === null) return null;
  const same = step("Let all machines take their time from the same source.", "", "timedatectl");
  return {
    ...withEvents(warn("Two clocks differ.", `${text}.`, same)),
    lines: [{ subject: "clocks", text, mend: setClockOf("the one that is wrong") }],
  };
}

function untold({ untold: texts = [], self = "a proxy" }: Judged): CommonFinding | null {
  if (texts.length === 0) return null;
  const test = step(`Try it on the machine of ${self}.`, "", "hotspare notify --test");
  const mend = `run ${test.command} on the machines of the proxies`;
  return {
    ...warn("People could not be told.", `${texts.join("; ")}.`, test),
    lines: texts.map((text) => ({ subject: "configuration", text: `people could not be told: ${text}`, mend })),
  };
}

function resting({ copyOf = null }: Judged): CommonFinding | null {
  if (copyOf === null) return null;
  const resume = step("Let them begin when they may write to customers.", "", RESUME);
  const text = `${copyText(copyOf)} until ${RESUME}`;
  return {
    ...warn(`This cluster is a copy of ${copyOf}.`, `Its ${RESTING}.`, resume),
    lines: [{ subject: "configuration", text, mend: `run ${RESUME} when they may begin` }],
  };
}
