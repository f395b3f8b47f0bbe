/** Lasting trouble becomes an event, once, and so does its end. */
import { expect, test } from "vitest";
import type { ChangeEvent } from "../../../proxy/core/change-events.ts";
import { noticesOf } from "../../../proxy/notify/notices-of.ts";
import { attentionOf } from "../../../proxy/status/findings/attention-of.ts";
import { findings } from "../../../proxy/status/findings/findings.ts";
import { parsePoolId } from "../../../shared/ids.ts";
import type { JobReport } from "../../../shared/wire/job-report.ts";
import { LOST_FILES } from "../../../shared/wire/stranded.ts";
import { NO_JOBS } from "../../deploy/diagnose/example-facts.ts";
import { C } from "../core/world.ts";
import { followed } from "../../pictures/screens.ts";
import { statusOf } from "./status-of.ts";

const told: ChangeEvent[] = [];
const { look, glance } = attentionOf((event) => told.push(event));
const next = (status: ReturnType<typeof statusOf>): readonly ChangeEvent[] => {
  look(status);
  return told.splice(0);
};

test("a backup that fails for a minute is told once, and when it works again; what passes is not", () => {
  const well = statusOf(followed());
  const late = { pool: "main", to: "/mnt/b", ageMs: 1000, problem: "EROFS", isLate: true };
  const bad = { ...well, backups: [late] };
  expect([next(well), next(bad), next(well)]).toEqual([[], [], []]);
  expect(next(bad)).toEqual([]);
  expect(next(bad)).toEqual([
    {
      type: "attention",
      headline: "A backup of main is late.",
      detail: expect.stringContaining("EROFS"),
      isOver: false,
    },
  ]);
  expect(next(bad)).toEqual([]);
  expect(next(well)).toEqual([{ type: "attention", headline: "A backup of main is late.", detail: "", isOver: true }]);
});

test("a host that is down is not told a second time", () => {
  const down = statusOf(followed().dead(C));
  expect([next(down), next(down), next(down)]).toEqual([[], [], []]);
});

test("two short troubles a minute apart are not told as one that lasts", () => {
  const well = statusOf(followed());
  const bad = { ...well, backups: [{ pool: "main", to: "/mnt/b", ageMs: 1000, problem: "EROFS", isLate: true }] };
  next(well);
  expect(next(bad)).toEqual([]);
  glance(() => well);
  expect(next(bad)).toEqual([]);
  glance(() => bad);
  expect(next(bad)).toMatchObject([{ type: "attention", isOver: false }]);
});

test("a pool without a successor gets no all-clear when it is not served at all", () => {
  const well = statusOf(followed());
  const lone = { ...well, pools: well.pools.map((pool) => ({ ...pool, next: null })) };
  const down = { ...well, pools: lone.pools.map((pool) => ({ ...pool, state: "waiting" as const, primary: null })) };
  const headline = "main is served, but no other host could take over.";
  const { worsensTo } = noticesOf(lone).found.find((notice) => notice.headline === headline) ?? {};
  expect(noticesOf(down).found.map(({ kind }) => kind ?? "none")).toContain(worsensTo);
  const ofLone = (status: typeof well) =>
    next(status).filter((event) => "headline" in event && event.headline === headline);
  expect([lone, lone, down, lone, well].map(ofLone)).toMatchObject([
    [],
    [{ isOver: false }],
    [],
    [],
    [{ isOver: true }],
  ]);
});

test("a pool without a successor gets its all-clear also while it moves again and again, as under up --watch", () => {
  const well = statusOf(followed());
  const lone = { ...well, pools: well.pools.map((pool) => ({ ...pool, next: null })) };
  const moved = { ...well, pools: well.pools.map((pool) => ({ ...pool, epoch: pool.epoch + 1 })) };
  expect([lone, lone, moved].map(next)).toMatchObject([[], [{ isOver: false }], [{ isOver: true }]]);
});

test("lost files that two hosts report are one line of doctor", () => {
  const well = statusOf(followed());
  const hosts = well.hosts.map((host) => ({ ...host, alarms: [`main: ${LOST_FILES}: 1 or more, such as a`] }));
  const lines = findings({ ...well, hosts }).flatMap((finding) => finding.lines ?? []);
  expect(lines.filter(({ text }) => text.startsWith(`pool main: ${LOST_FILES}`))).toHaveLength(1);
});

test("lost files get no all-clear during a takeover, nor before the new primary has looked for them", () => {
  const well = statusOf(followed());
  const alarms = [`main: ${LOST_FILES}: 1 or more, such as a`];
  const lost = { ...well, hosts: well.hosts.map((host, at) => (at === 0 ? { ...host, alarms } : host)) };
  const down = { ...well, pools: well.pools.map((pool) => ({ ...pool, state: "waiting" as const, primary: null })) };
  const moved = { ...well, pools: well.pools.map((pool) => ({ ...pool, epoch: pool.epoch + 1 })) };
  const ofFiles = (status: typeof well) =>
    next(status).filter((event) => "headline" in event && event.headline === "The vault has lost stored files.");
  expect([lost, lost, down, moved, moved].map(ofFiles)).toMatchObject([
    [],
    [{ isOver: false }],
    [],
    [],
    [{ isOver: true }],
  ]);
});

test("jobs that wait get no all-clear while a new primary has not counted them, or its worker does not start", () => {
  const well = statusOf(followed());
  const withJobs = (jobs: JobReport | null, alarms: string[] = []): typeof well => ({
    ...well,
    pools: well.pools.map((pool) => ({ ...pool, jobs })),
    hosts: well.hosts.map((host) => ({ ...host, alarms })),
  });
  const jobs = { ...NO_JOBS, waiting: 1, waitMs: 90_000, unclaimed: ["mial"] };
  const waits = withJobs(jobs, ["main: jobs named mial wait, and no worker runs them"]);
  const events = [waits, waits, withJobs(null), withJobs(jobs), waits, withJobs(NO_JOBS)].map(next);
  expect(events).toMatchObject([[], [{ headline: "Jobs of main wait." }], [], [], [], [{ isOver: true }]]);
});

test("many pools that are not served are one matter, however many are left", () => {
  const well = statusOf(followed());
  const matterOf = (left: number): string | undefined => {
    const ids = Array.from({ length: left }, (_, at) => parsePoolId(`p${left + at}`));
    const waiting = ids.map((id) => ({ ...well.pools[0]!, id, state: "waiting" as const, primary: null }));
    return noticesOf({ ...well, pools: [...well.pools, ...waiting] }).found[0]?.about;
  };
  const several = "Several pools are not served.";
  expect([87, 49, 1].map(matterOf)).toEqual([several, several, "p1 is not served."]);
});

test("the trouble of a host gets no all-clear while that host is down", () => {
  const well = statusOf(followed());
  const alarms = ["main: it cannot take over: an older schema"];
  const troubled = { ...well, hosts: well.hosts.map((host) => (host.id === C ? { ...host, alarms } : host)) };
  const down = statusOf(followed().dead(C));
  const ofHost = (status: typeof well) =>
    next(status).filter((event) => "headline" in event && event.headline === `${C} needs a look.`);
  expect([troubled, troubled, down, down, well].map(ofHost)).toMatchObject([
    [],
    [{ isOver: false }],
    [],
    [],
    [{ isOver: true }],
  ]);
});

test("nodes whose file names another vault need attention, also if all files are alike", () => {
  const well = statusOf(followed());
  const headlines = (key: string): readonly string[] =>
    noticesOf({ ...well, hosts: well.hosts.map((host) => ({ ...host, pendingRestart: [key] })) }).found.map(
      ({ headline }) => headline,
    );
  expect(headlines("vault.id")).toEqual(["The configuration names another vault than the one in use."]);
  expect(headlines("pools[main].app")).toEqual([]);
});
