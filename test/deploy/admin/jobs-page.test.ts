/** What the page of a pool's jobs says first, and whether it stays readable and honest. */
import { expect, test } from "vitest";
import { jobsPage, type JobsPageParts } from "../../../deploy/admin/jobs-page.ts";
import { FAILED, jobsNamed, jobsOf, manyJobs, someJobs } from "../../pictures/many-jobs.ts";
import { MAIN } from "../../proxy/core/world.ts";

const pageOf = (found: JobsPageParts["found"], actions: string | null = "/do/"): string =>
  jobsPage({ cluster: "shop", pool: MAIN, found, actions });
const headline = (found: JobsPageParts["found"]): string => /<h1>(.*?)<\/h1>/.exec(pageOf(found))?.[1] ?? "";

test.each([
  [jobsOf(), "No job of main waits."],
  [jobsOf(jobsNamed("mail", { waiting: 3, waitMs: 120_000, running: 1 })), "The jobs of main run."],
  [jobsOf(jobsNamed("mail", { waiting: 3, waitMs: 120_000 })), "Jobs wait, and no worker runs them."],
  [jobsOf(jobsNamed("mail", { waiting: 3, waitMs: 120_000, paused: true })), "The jobs of main run."],
  [jobsOf(jobsNamed("mail", { failed: 1 })), "1 job has failed."],
  [
    jobsOf(jobsNamed("mail", { failed: 10_000 }), jobsNamed("report", { failed: 2 })),
    "10002 or more jobs have failed.",
  ],
  [
    jobsOf(jobsNamed("mail", { waiting: 3, waitMs: 120_000 }), jobsNamed("report", { running: 1, runMs: 180_000 })),
    "Jobs wait for a busy worker.",
  ],
  [
    jobsOf(jobsNamed("mail", { waiting: 3, waitMs: 120_000 }), jobsNamed("film", { running: 1, alone: true })),
    "Jobs wait while another one runs alone.",
  ],
  [jobsOf(jobsNamed("mail", { waiting: 3, waitMs: 120_000, limited: true })), "The jobs of main run."],
  [
    { ...jobsOf(jobsNamed("mail", { failed: 1 })), problems: ["host-b: no such file"] },
    "The jobs of main are held up.",
  ],
  ["host-a: refused", "Nobody knows the jobs of main now."],
])("the page of jobs judges %j: %s", (found, text) => expect(headline(found)).toBe(text));

test("the page of jobs shows nothing as well while no host reports on the jobs", () => {
  const page = pageOf("host-a: refused");
  expect(page).toContain("host-a: refused");
  expect(page.slice(page.indexOf("<main"))).not.toMatch(/aria-label="well"|<table/);
});

test("jobs behind a busy worker are not called unknown, and the page says what it does", () => {
  const page = pageOf(
    jobsOf(
      jobsNamed("mail", { waiting: 3, waitMs: 120_000 }),
      jobsNamed("report", { running: 1, runMs: 180_000 }),
      jobsNamed("sync", { running: 1, runMs: 300_000 }),
    ),
  );
  expect(page).toContain("The workers run sync for 5 min, report for 3 min.");
  expect(page).toContain("wait for a busy worker");
  expect(page).not.toContain("no worker runs them");
  expect(page).toContain("/do/jobs/cancel-running?pool=main&amp;name=report");
});

test("the page names an error of the jobs file, and cuts a name of any length", () => {
  const found = { ...jobsOf(jobsNamed("n".repeat(300))), problems: ["host-b: the worker jobs.ts ends: <b>x</b>"] };
  const page = pageOf(found);
  expect(page).toContain("host-b: the worker jobs.ts ends: &lt;b&gt;x&lt;/b&gt;.");
  expect(page).toContain(`>${"n".repeat(60)}…<`);
});

test("a job that failed long ago does not hide that no worker runs others", () => {
  const waiting = jobsNamed("order", { waiting: 3, waitMs: 120_000 });
  expect(headline(jobsOf(jobsNamed("mail", { failed: 1 }), waiting))).toBe("Jobs wait, and no worker runs them.");
});

test("the page of jobs does not show jobs as well that failed and run again", () => {
  const page = pageOf(jobsOf(jobsNamed("mail", { later: 2, retrying: 2, lastError: "no answer" })));
  expect(page).toContain("Some named mail have failed, and run again by themselves.");
  expect(page).toContain("run again after an error");
});

test("a job that hangs is named with its age, and a schedule with its next run", () => {
  const slow = jobsNamed("mail", { running: 1, runMs: 720_000, usualMs: 3000 });
  const usual = jobsNamed("report", { running: 1, runMs: 720_000, nextRunMs: Date.UTC(2026, 4, 18, 2) });
  expect(headline(jobsOf(slow, usual))).toBe("A job takes much longer than others of its name.");
  expect(pageOf(jobsOf(slow, usual))).toContain("one runs for 12 min, others took 3 s");
  expect(pageOf(jobsOf(usual))).toContain(
    'one runs for 12 min, next run <time datetime="2026-05-18T02:00:00.000Z">05-18 02:00 UTC</time>',
  );
});

test("names and errors stay text, and an error of any length takes one line until somebody opens it", () => {
  const page = pageOf(manyJobs());
  expect(page).not.toContain("<b>no answer");
  expect(page).toContain("&lt;b&gt;no answer");
  const summaries = [...page.matchAll(/<summary data-name="[^"]*">(.*?)<\/summary>/gs)].map(
    ([, text = ""]) => text.length,
  );
  expect(summaries.length).toBe(6);
  expect(Math.max(...summaries)).toBeLessThan(250);
});

test("each name has the operations that make sense for it, also with signs that an address cannot hold", () => {
  const page = pageOf(jobsOf(jobsNamed("a&b", { failed: 1 }), jobsNamed("c", { paused: true })));
  const links = [...page.matchAll(/href="\/do\/jobs\/([\w-]+\?[^"]*)"/g)].map(([, link]) => link);
  expect(links).toEqual([
    "cancel?pool=main",
    "retry?pool=main&amp;name=a%26b",
    "pause?pool=main&amp;name=a%26b",
    "cancel-failed?pool=main&amp;name=a%26b",
    "resume?pool=main&amp;name=c",
  ]);
});

test("a person who may only look gets no operation", () => {
  expect(pageOf(someJobs(), null)).not.toContain("jobs/");
});

test("a failed job has its id and its error as text, and operations only for those who may operate", () => {
  const failed = FAILED.map((job) => ({ ...job, id: '"><i>&pool=other', error: "<i>".repeat(50) }));
  const page = pageOf({ ...someJobs(), failed });
  expect(page).not.toContain("<i>");
  expect(page).toContain('href="/do/jobs/retry-job?pool=main&amp;id=%22%3E%3Ci%3E%26pool%3Dother"');
  expect(page).toContain("Only the newest.");
  expect(pageOf({ ...someJobs(), failed }, null)).not.toContain("Retry…");
  expect(pageOf({ ...jobsOf(jobsNamed("invoice", { failed: 2 })), failed })).not.toContain("Only the newest.");
});
