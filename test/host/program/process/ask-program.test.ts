/** The host's own request changes nothing in servers as people write them. */
import { once } from "node:events";
import { createServer, type RequestListener } from "node:http";
import type { AddressInfo } from "node:net";
import { expect, onTestFinished, test } from "vitest";
import { askProgram, type ProgramAnswer } from "../../../../host/program/process/ask-program.ts";
import { ProgramProcess } from "../../../../host/program/process/program-process.ts";
import { systemClock } from "../../../../shared/system-clock.ts";
import { quickClock } from "../../../quick-clock.ts";

async function ask(listener: RequestListener, clock = systemClock): Promise<ProgramAnswer> {
  const server = createServer(listener).listen(0, "127.0.0.1");
  onTestFinished(() => server.close().closeAllConnections());
  await once(server, "listening");
  return await askProgram({ port: (server.address() as AddressInfo).port, limitMs: 60_000, clock });
}

test("a server that counts visits of its page, and takes each other method for a write, writes nothing", async () => {
  let writes = 0;
  const answer = await ask(({ method, url }, response) => {
    if (method !== "GET" || url === "/") writes += 1;
    response.end();
  });
  expect([answer, writes]).toEqual(["ready", 0]);
});

test("the runtime answers for a server that ignores a path that it does not know", async () => {
  expect(await ask(() => undefined, quickClock)).toBe("runtime");
});

test.each([
  [502, "none"],
  [200, "ready"],
])("nginx is asked for a page, too, and with %i its program is %s", async (status, expected) => {
  const answer = await ask(({ url }, response) => {
    response.writeHead(url === "/" ? status : 404, { server: "nginx/1.26.0" }).end();
  });
  expect(answer).toBe(expected);
});

test("the host names its own request if the program ends with it", async () => {
  const run = {
    data: "",
    run: `ask-${process.pid}`,
    env: {},
    unsetEnv: [],
    clock: systemClock,
    onLine: () => undefined,
  };
  const server = `require("node:http").createServer(() => process.exit(1)).listen(process.env.PORT, "127.0.0.1")`;
  const program = await ProgramProcess.start({ ...run, command: `exec "${process.execPath}" -e '${server}'` });
  onTestFinished(() => program.stop());
  await expect(program.ready()).rejects.toThrow("before it answered its host's GET /favicon.ico on $PORT");
});
