/** The jobs of a real pool in the admin API, and on the page with and without script. */
import { appendFileSync, existsSync, readFileSync } from "node:fs";
import { join } from "node:path";
import type { Browser, Page } from "playwright-core";
import { afterAll, beforeAll, describe, expect, test } from "vitest";
import { makeSpaceToken, operatorEntryText } from "../../deploy/cli/init/make-token.ts";
import { chance } from "../deploy/console.ts";
import { until } from "../until.ts";
import { startChromium, whyNoBrowser } from "./chromium.ts";
import { Nodes } from "./nodes.ts";

const APP = join(import.meta.dirname, "..", "host", "app", "jobs", "job-app.ts");
const [kim, screen] = [makeSpaceToken(chance), makeSpaceToken(chance)];

let nodes: Nodes;
let site: string;

beforeAll(async () => {
  nodes = await Nodes.make({ hosts: 2, extra: `pools: [{ id: main, app: ${APP}, preferred: [host-b, host-a] }]` });
  const operators = [
    operatorEntryText("kim", kim.sha256, "operate"),
    operatorEntryText("screen", screen.sha256, "look"),
  ];
  appendFileSync(nodes.config, `\noperators:\n  ${operators.join("\n  ")}\n`);
  nodes.startAll();
  await nodes.served();
  site = `http://127.0.0.1:${nodes.proxies.get("proxy-1")?.control}`;
});
afterAll(() => nodes.end());

async function add(name: string, count: number, options: object = {}, data?: string): Promise<void> {
  const body = JSON.stringify({ name, count, options, data });
  const answer = await fetch(`${nodes.url()}/jobs`, {
    method: "POST",
    headers: { "content-type": "application/json" },
    body,
  });
  expect([answer.status, await answer.json()]).toEqual([200, { added: count }]);
}

async function ask(path: string, { body, token = kim.text }: { readonly body?: object; readonly token?: string } = {}) {
  const headers = { authorization: `Bearer ${token}` };
  const more = body === undefined ? {} : { method: "POST", body: JSON.stringify(body) };
  const answer = await fetch(`${site}/api/v1/${path}`, { headers, ...more });
  return { status: answer.status, body: (await answer.json()) as Readonly<Record<string, unknown>> };
}

interface Row {
  readonly name: string;
  readonly waiting: number;
  readonly running: number;
  readonly later: number;
  readonly failed: number;
  readonly donePerMinute: number;
  readonly paused: boolean;
}

async function row(name: string): Promise<Row | undefined> {
  return ((await ask("jobs?pool=main")).body["jobs"] as readonly Row[]).find((one) => one.name === name);
}

describe("the admin API", () => {
  test("has the rows of the command, for those who may look", async () => {
    await add("count", 20);
    await add("wrong", 2);
    await until(async () => (await row("count"))?.donePerMinute === 20 && (await row("wrong"))?.failed === 2);
    const { status, body } = await ask("jobs", { token: screen.text });
    expect([status, body]).toEqual([200, JSON.parse(await nodes.command("jobs", "--json"))]);
    expect(body).toMatchObject({
      pool: "main",
      primary: await nodes.primary(),
      preferred: "host-b",
      donePerMinute: 20,
    });
    expect(await ask("jobs", { token: "none" })).toMatchObject({ status: 401 });
    expect(await ask("jobs?pol=main")).toMatchObject({ status: 400 });
    expect(await ask("jobs", { body: {} })).toMatchObject({ status: 405 });
  });

  test("has a schedule with its next run before it has run", async () => {
    const [leapDay] = [2028, 2032, 2036].map((year) => Date.UTC(year, 1, 29, 1)).filter((ms) => ms > Date.now());
    expect(await row("leap")).toMatchObject({ waiting: 0, donePerMinute: 0, nextRunMs: leapDay });
    expect(await nodes.command("jobs")).toMatch(/^leap +20\d\d-0[23]-\d\d \d\d:/m);
  });

  test("pauses and resumes jobs of a name, after a dry run that changes nothing", async () => {
    const about = { pool: "main", name: "count" };
    expect(await ask("jobs/pause?dryRun=true", { body: about })).toMatchObject({
      body: { question: "Pause the jobs of count?", command: "hotspare jobs --pool main --pause count" },
    });
    expect((await row("count"))?.paused).toBe(false);
    expect(await ask("jobs/pause", { body: about, token: screen.text })).toMatchObject({ status: 403 });
    expect(await ask("jobs/pause", { body: about })).toMatchObject({ body: { result: "jobs of count are paused." } });
    await add("count", 3);
    await add("slow", 1);
    await until(async () => (await row("slow"))?.donePerMinute === 1);
    expect(await row("count")).toMatchObject({ waiting: 3, paused: true });
    expect(await ask("jobs/resume?dryRun=true", { body: { name: "slow" } })).toMatchObject({
      body: { error: { message: "name: found slow, but only count are paused" } },
    });
    expect(await nodes.command("jobs", "--resume", "count", "--dry-run")).toContain("3 of them wait now");
    await ask("jobs/resume", { body: about });
    await until(async () => (await row("count"))?.waiting === 0);
  });

  test("deletes a job by its id, and says what it was", async () => {
    await add("count", 1, { key: "one", after: "1h" });
    const about = { pool: "main", id: "count one" };
    expect(await ask("jobs/cancel?dryRun=true", { body: about })).toMatchObject({
      body: { effects: ["It is one of count, and has not begun.", expect.anything()] },
    });
    expect(await ask("jobs/cancel", { body: about })).toMatchObject({ body: { result: "job count one is deleted." } });
    expect(await ask("jobs/cancel?dryRun=true", { body: about })).toMatchObject({
      status: 400,
      body: {
        error: { message: "id: there is no job count one. hotspare jobs --list <name> shows the ids of a name" },
      },
    });
  });

  test("runs one job again only if it was set aside", async () => {
    await add("count", 1, { key: "late", after: "1h" });
    const about = { pool: "main", id: "count late" };
    expect(await ask("jobs/retry-job?dryRun=true", { body: about })).toMatchObject({
      status: 400,
      body: { error: { message: "id: job count late is not set aside" } },
    });
    expect(await nodes.command("jobs", "--retry-job", about.id)).toContain("job count late is not set aside");
    expect(await row("count")).toMatchObject({ later: 1 });
    await ask("jobs/cancel", { body: about });
    await expect(nodes.command("jobs", "--retry-job", about.id)).rejects.toThrow("there is no job count late");
  });

  test("stops a job that runs, which completes nothing more and does not run again", async () => {
    const said = join(nodes.folder, "said");
    await add("stubborn", 1, { key: "one" }, said);
    await until(async () => (await row("stubborn"))?.running === 1);
    const about = { pool: "main", id: "stubborn one" };
    expect(await ask("jobs/cancel?dryRun=true", { body: about })).toMatchObject({
      body: {
        question: "Cancel job stubborn one?",
        effects: [
          expect.stringContaining("runs"),
          expect.stringContaining("never runs again"),
          expect.stringContaining("a key"),
        ],
      },
    });
    expect(await ask("jobs/cancel", { body: about })).toMatchObject({
      body: { result: "job stubborn one is cancelled, and its worker stops it now." },
    });
    await until(() => existsSync(said) && readFileSync(said, "utf8").includes("it was cancelled"));
    const jobs = (await (await fetch(`${nodes.url()}/jobs`)).json()) as readonly { readonly id: string }[];
    expect(jobs.find(({ id }) => id === "stubborn one")).toMatchObject({ state: "done", error: "it was cancelled" });
    const effects = (await (await fetch(`${nodes.url()}/effects`)).json()) as readonly object[];
    expect(effects).not.toContainEqual({ job: "stubborn one" });
  });

  test("deletes all failed or all waiting jobs of a name, after saying how many", async () => {
    await add("hasty", 3);
    await add("hasty", 1200, { after: "1h" });
    await until(async () => (await row("hasty"))?.failed === 3);
    const about = { pool: "main", name: "hasty" };
    expect(await ask("jobs/cancel-waiting?dryRun=true", { body: about })).toMatchObject({
      body: { effects: ["0 that may begin and 1200 for later are deleted, and never run."] },
    });
    expect(await nodes.command("jobs", "--cancel-failed", "hasty", "--dry-run")).toContain("3 of them are deleted");
    expect(await nodes.command("jobs", "--cancel-failed", "hasty")).toContain("3 failed jobs of hasty are deleted");
    expect(await row("hasty")).toMatchObject({ failed: 0, later: 1200 });
    expect(await ask("jobs/cancel-waiting", { body: about })).toMatchObject({
      body: { result: "1200 waiting jobs of hasty are deleted." },
    });
    expect(await row("hasty")).toBeUndefined();
  });
});

describe("the page, without a browser", () => {
  /** Signs in as a person does, and returns a page. */
  const look = async (path: string, token: string): Promise<string> => {
    const signIn = await fetch(`${site}/hotspare/operate/sign-in`, {
      method: "POST",
      headers: { origin: site },
      body: new URLSearchParams({ token }).toString(),
      redirect: "manual",
    });
    const cookie = (signIn.headers.get("set-cookie") ?? "").split(";")[0]!;
    return await (await fetch(`${site}/hotspare/operate/${path}`, { headers: { cookie } })).text();
  };

  test("shows the jobs to those who have signed in, and operations to those who may operate", async () => {
    expect(await (await fetch(`${site}/hotspare/operate/jobs?pool=main`)).text()).toContain("Sign in");
    const [seen, operated] = [await look("jobs?pool=main", screen.text), await look("jobs?pool=main", kim.text)];
    expect(seen).toContain("no such table: nowhere");
    expect(seen).not.toContain("Pause…");
    expect(operated).toContain("Pause…");
  });

  test("offers only names for which an operation makes sense", async () => {
    const offered = async (path: string): Promise<readonly string[]> =>
      [...(await look(path, kim.text)).matchAll(/<option[^>]*>([^<]*)</g)].map(([, name = ""]) => name);
    await ask("jobs/pause", { body: { name: "slow" } });
    expect(await offered("jobs/retry?pool=main")).toEqual(["wrong"]);
    expect(await offered("jobs/resume?pool=main")).toEqual(["slow"]);
    const others = await offered("jobs/pause?pool=main");
    expect(others).toContain("wrong");
    expect(others).not.toContain("slow");
    await ask("jobs/resume", { body: { name: "slow" } });
  });
});

const why = whyNoBrowser();

describe.skipIf(why !== null).each([true, false])(
  `the page in a browser, with script: %s${why === null ? "" : ` (${why})`}`,
  (javaScriptEnabled) => {
    let browser: Browser;
    let page: Page;

    beforeAll(async () => {
      browser = await startChromium();
      page = await browser.newPage({ javaScriptEnabled });
      await page.goto((await nodes.command("dashboard")).trim());
    });
    afterAll(() => browser.close());

    const rowOf = (name: string) => page.getByRole("row").filter({ has: page.getByText(name, { exact: true }) });

    test("leads from the overview to the jobs, with their last error", async () => {
      await page.getByLabel("More for main").click();
      await page.getByRole("link", { name: "Jobs", exact: true }).click();
      await page.getByRole("heading", { name: "2 jobs have failed." }).waitFor();
      expect(await rowOf("wrong").innerText()).toContain("no such table: nowhere");
      expect(await page.locator("dl").innerText()).toMatch(/Primary\s+(?:Preferred.*\s+)?host-/);
    });

    test("pauses the jobs of a name, leads back to them, and lets them begin again", async () => {
      await rowOf("slow").getByRole("link", { name: "Pause…" }).click();
      await page.getByRole("button", { name: "Pause slow", exact: true }).click();
      await page.getByRole("heading", { name: "jobs of slow are paused." }).waitFor();
      await page.getByRole("link", { name: "Back" }).click();
      await rowOf("slow").getByRole("link", { name: "Resume…" }).click();
      await page.getByRole("button", { name: "Resume slow", exact: true }).click();
      await page.getByRole("heading", { name: "jobs of slow begin again." }).waitFor();
      expect((await row("slow"))?.paused).toBe(false);
    });

    test("runs failed jobs again, and follows them", async () => {
      await page.getByRole("link", { name: "Back" }).click();
      await rowOf("wrong").getByRole("link", { name: "Run again…" }).click();
      await page.getByRole("button", { name: "Run wrong again" }).click();
      await page.getByRole("heading", { name: "2 jobs of wrong run again." }).waitFor();
      await page.getByRole("link", { name: "Back" }).click();
      // They fail again, and the page shows it by itself.
      await page.getByRole("heading", { name: "2 jobs have failed." }).waitFor();
    });

    test("lists each failed job, runs one of them again, and deletes one", async () => {
      const id = "wrong <b>a & b</b>";
      await add("wrong", 1, { key: "<b>a & b</b>" });
      await rowOf(id).waitFor();
      expect(await rowOf(id).innerText()).toContain("no such table: nowhere");
      await ask("jobs/pause", { body: { name: "wrong" } });
      await rowOf(id).getByRole("link", { name: "Retry…" }).click();
      await page.getByRole("button", { name: `Retry ${id}` }).click();
      await page.getByRole("heading", { name: `job ${id} runs again.` }).waitFor();
      expect(await row("wrong")).toMatchObject({ waiting: 1, failed: 2 });
      await ask("jobs/resume", { body: { name: "wrong" } });
      await until(async () => (await row("wrong"))?.failed === 3);
      await page.getByRole("link", { name: "Back" }).click();
      await rowOf(id).getByRole("link", { name: "Delete…" }).click();
      await page.getByRole("button", { name: `Delete ${id}` }).click();
      await page.getByRole("heading", { name: `job ${id} is deleted.` }).waitFor();
      expect(await row("wrong")).toMatchObject({ waiting: 0, failed: 2 });
    });
  },
);
