/** Jobs of a cluster whose hosts are killed, paused and asked to hand over, again and again. */
import { join } from "node:path";
import { expect, test } from "vitest";
import { until } from "../until.ts";
import { Nodes } from "./nodes.ts";

const APP = join(import.meta.dirname, "..", "host", "app", "jobs", "job-app.ts");
const JOBS = 3000;
const AT_ONCE = 250;
const CAREFUL = 30;

test.each(["primary", "all"] as const)(
  "each job takes effect once, while each host in turn is killed, paused and moved; workers at %s",
  async (on) => {
    const pools = `pools: [{ id: main, app: ${APP}, workers: { on: ${on} } }]`;
    const nodes = await Nodes.make({ hosts: 3, proxies: 1, extra: `health: { stable: 0, damp: 0 }\n${pools}` });
    const ask = async <T>(path: string, body?: object): Promise<T> => {
      const headers = { "content-type": "application/json" };
      const more = body === undefined ? {} : { method: "POST", headers, body: JSON.stringify(body) };
      const answer = await fetch(`${nodes.url()}/${path}`, more);
      if (!answer.ok) throw new Error(`${path}: ${answer.status} ${await answer.text()}`);
      return (await answer.json()) as T;
    };
    const left = async (): Promise<number> =>
      (await ask<readonly { readonly state: string }[]>("jobs")).filter(({ state }) => state !== "done").length;
    const disturb = async (round: number): Promise<void> => {
      const primary = await nodes.served();
      if (round % 3 === 2) return void (await nodes.output("switchover"));
      await nodes.signal(primary, round % 3 === 0 ? "SIGKILL" : "SIGSTOP");
      await until(async () => ![null, primary].includes(await nodes.primary()));
      if (round % 3 === 0) nodes.start(primary);
      else await nodes.signal(primary, "SIGCONT");
    };
    try {
      nodes.startAll();
      await nodes.served();
      await ask("jobs", { name: "where", count: 300 });
      await until(async () => (await left()) === 0, { everyMs: 100 });
      const places = (await ask<readonly { readonly job: string }[]>("effects")).map(({ job }) => job);
      expect([places.length, new Set(places).size]).toEqual([300, on === "all" ? 3 : 1]);
      expect(JSON.parse(await nodes.command("jobs", "--json"))).toMatchObject({
        jobs: [{ name: "leap" }, { name: "where", waiting: 0, running: 0, failed: 0 }],
      });
      await ask("jobs", { name: "wrong" });
      await until(async () => (await nodes.command("jobs")).includes("no such table: nowhere"), { everyMs: 100 });
      const port = nodes.hosts.get(await nodes.served())?.control;
      const metrics = async (): Promise<string> => (await fetch(`http://127.0.0.1:${port}/metrics`)).text();
      await until(async () => (await metrics()).includes('hotspare_jobs_failed{pool="main"} 1'), { everyMs: 500 });
      await until(async () => (await nodes.command("status")).includes("jobs: 1 failed"), { everyMs: 200 });
      expect(await retryPlan(nodes, "wrong")).toMatchObject({
        effects: [expect.stringMatching(/^1 of them begin again at once\..* no such table: nowhere$/)],
        command: "hotspare jobs --pool main --retry wrong",
      });
      expect(await retryPlan(nodes, "count")).toMatchObject({
        error: { message: "name: found count, but only wrong have failed" },
      });
      expect(await nodes.command("jobs", "--retry", "wrong")).toContain("1 job of wrong runs again");
      await until(async () => (await nodes.command("jobs")).includes("no such table: nowhere"), { everyMs: 100 });
      const [job] = (await ask<readonly { readonly id: string; readonly state: string }[]>("jobs")).filter(
        ({ state }) => state === "failed",
      );
      expect(await nodes.command("jobs", "--cancel", job!.id)).toContain("is deleted");
      for (let round = 0; round * AT_ONCE < JOBS; round += 1) {
        await ask("jobs", { name: "careful", count: CAREFUL });
        await ask("jobs", { name: "count", count: AT_ONCE - CAREFUL });
        await disturb(round);
      }
      await until(async () => (await left()) === 0, { everyMs: 200 });
      const effects = (await ask<readonly { readonly job: string }[]>("effects")).map(({ job }) => job);
      const counted = effects.filter((job) => job.includes("-"));
      expect([counted.length, new Set(counted).size]).toEqual([JOBS, JOBS]);
    } finally {
      await nodes.end();
    }
  },
);

/** Asks the admin API what would happen. */
async function retryPlan(nodes: Nodes, name: string): Promise<unknown> {
  const token = (await nodes.command("dashboard", "--token")).trim();
  const url = `http://127.0.0.1:${nodes.proxies.get("proxy-1")?.control}/api/v1/jobs/retry?dryRun=true`;
  const headers = { authorization: `Bearer ${token}` };
  return await (await fetch(url, { method: "POST", headers, body: JSON.stringify({ name }) })).json();
}
