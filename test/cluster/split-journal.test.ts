/** An older vault was mounted under a busy primary, whose machine then died. Neither vault has all records. */
import { execFileSync } from "node:child_process";
import { cpSync, readdirSync, rmSync } from "node:fs";
import { join } from "node:path";
import { expect, onTestFinished, test } from "vitest";
import { until } from "../until.ts";
import { Nodes } from "./nodes.ts";

const filesIn = (folder: string): readonly string[] =>
  readdirSync(folder, { recursive: true, withFileTypes: true })
    .filter((entry) => entry.isFile())
    .map(({ parentPath, name }) => join(parentPath, name));

test("the doctor's cure keeps the writes of both vaults", async () => {
  const nodes = await Nodes.make({ hosts: 2 });
  onTestFinished(() => nodes.end());
  nodes.startAll();
  const primary = await nodes.served();
  const standby = primary === "host-a" ? "host-b" : "host-a";
  const [pool, newest] = [join(nodes.folder, "vault/pools/main"), join(nodes.folder, "newest")];
  const write = async (name: string): Promise<number> => {
    const headers = { "content-type": "application/json" };
    const answer = await fetch(`${nodes.url()}/spaces/${name}`, { method: "PUT", body: "{}", headers });
    expect(answer.status).toBe(201);
    return Number(answer.headers.get("hotspare-lsn"));
  };

  await write("both");
  const older = filesIn(pool);
  const lsn = await write("newest");
  await until(async () => ((await nodes.report(standby))?.lsn ?? 0) >= lsn);
  await nodes.signal(standby, "SIGTERM");
  cpSync(pool, newest, { recursive: true });
  const lacking = filesIn(pool).filter((file) => !older.includes(file));
  await write("older");
  await nodes.signal(primary, "SIGKILL");
  for (const file of lacking) rmSync(file, { force: true });
  nodes.start(standby);

  const cure = "stop all hosts, add what this vault lacks of pools/main from the newest one with cp -anT, and start";
  await until(async () => (await nodes.output("doctor", "--json")).includes(cure), { everyMs: 500 });
  await nodes.signal(standby, "SIGTERM");
  execFileSync("cp", ["-anT", newest, pool]);
  nodes.start(standby);
  await until(async () => (await nodes.primary()) === standby);
  for (const name of ["both", "newest", "older"])
    expect((await fetch(`${nodes.url()}/spaces/${name}`)).status).toBe(200);
});
