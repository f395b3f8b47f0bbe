/** A standby answers other hosts, but the proxies cannot connect to its address for requests. No pool is handed to it. */
import { readFileSync, writeFileSync } from "node:fs";
import { expect, onTestFinished, test } from "vitest";
import { until } from "../until.ts";
import { freePorts } from "./free-ports.ts";
import { Nodes } from "./nodes.ts";

test("switchover refuses it, simulate counts it out, and a primary that stops chooses the other standby", async () => {
  const nodes = await Nodes.make({ hosts: 3, proxies: 2 });
  onTestFinished(({ task }) => nodes.end({ keep: task.result?.state === "fail" }));
  const [closed] = await freePorts(1);
  const text = readFileSync(nodes.config, "utf8");
  writeFileSync(nodes.config, text.replace("id: host-b,", `id: host-b, advertise: "127.0.0.1:${closed}",`));
  nodes.startAll();
  expect(await nodes.served()).toBe("host-a");
  const reason = "proxy-1, proxy-2 cannot connect to its address for requests";
  await until(
    async () => {
      const forecast = await nodes.output("simulate", "--kill", "host-a");
      return forecast.includes(reason) && forecast.includes("host-c would serve it");
    },
    { everyMs: 500 },
  );
  await expect(nodes.command("switchover", "--to", "host-b")).rejects.toThrow(reason);
  await nodes.signal("host-a", "SIGTERM");
  await until(async () => (await nodes.primary()) === "host-c");
  expect((await nodes.status()).pools[0]?.epoch).toBe(2);
});
