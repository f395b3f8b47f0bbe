/** The admin listener, asked from another machine: who may look, who may operate, and when that ends. */
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import type { Server } from "node:http";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { Registry } from "prom-client";
import { afterAll, beforeAll, expect, test } from "vitest";
import { Actions } from "../../../deploy/admin/actions.ts";
import { makeSpaceToken, operatorEntryText } from "../../../deploy/cli/init/make-token.ts";
import { Admin } from "../../../proxy/admin/admin.ts";
import { UNDER_SYSTEMD } from "../../../proxy/status/findings/judged-view.ts";
import { DayHistory } from "../../../proxy/status/day-history.ts";
import { EventLog } from "../../../proxy/status/event-log.ts";
import { systemClock } from "../../../shared/system-clock.ts";
import { systemSockets } from "../../../shared/net/sockets.ts";
import { followed } from "../../pictures/screens.ts";
import { statusOf } from "../../proxy/admin/status-of.ts";
import { EXAMPLE } from "../../shared/config/example-config.ts";
import { chance, SILENT } from "../console.ts";

const folder = mkdtempSync(join(tmpdir(), "hotspare-elsewhere-"));
const file = join(folder, "hotspare.yaml");
const [watcher, operator] = [makeSpaceToken(chance), makeSpaceToken(chance)];
const operators = [
  operatorEntryText("screen", watcher.sha256, "look"),
  operatorEntryText("kim", operator.sha256, "operate"),
];
let admin: Admin;
let url: string;

/** All its connections seem to come from another machine. */
const elsewhere = {
  ...systemSockets,
  listen: (server: Server, ...rest: [never, never]) => {
    server.on("connection", (socket) => Object.defineProperty(socket, "remoteAddress", { value: "10.9.9.9" }));
    return systemSockets.listen(server, ...rest);
  },
};

beforeAll(async () => {
  writeFileSync(join(folder, "cluster.key"), "ab".repeat(32), { mode: 0o600 });
  writeFileSync(file, `${EXAMPLE}operators:\n  ${operators.join("\n  ")}\n`);
  const actions = new Actions({ config: file, context: SILENT });
  admin = new Admin({
    actions: {
      answer: (asked) => actions.answer(asked),
      refuse: (asked) => actions.refuse(asked),
      past: () => actions.past(),
      startCommand: UNDER_SYSTEMD.startCommand,
    },
    self: "proxy-1",
    status: () => statusOf(followed()),
    ready: () => true,
    metrics: async () => new Registry(),
    eventLog: new EventLog(systemClock),
    day: new DayHistory(),
    pages: () => [],
    clock: systemClock,
    sockets: elsewhere,
  });
  const { port } = await admin.listen({ host: "127.0.0.1", port: 0 }, null);
  url = `http://127.0.0.1:${port}`;
});
afterAll(async () => {
  await admin.stop();
  rmSync(folder, { recursive: true });
});

const ask = (path: string, headers: Readonly<Record<string, string>> = {}, body?: string) =>
  fetch(`${url}${path}`, { headers, redirect: "manual", ...(body === undefined ? {} : { method: "POST", body }) });

async function signIn(token: string): Promise<Readonly<Record<string, string>>> {
  const body = new URLSearchParams({ token }).toString();
  const answer = await ask("/hotspare/operate/sign-in", { origin: url }, body);
  return { cookie: (answer.headers.get("set-cookie") ?? "").split(";")[0]! };
}

test.each([
  ["/live", 200],
  ["/ready", 200],
  ["/", 303],
  ["/hotspare/", 401],
  ["/hotspare/takeover/1", 401],
  ["/api/v1/status", 401],
  ["/api/v1/events", 401],
  ["/metrics", 401],
])("the admin listener answers %s without a token with %i", async (path, status) =>
  expect((await ask(path)).status).toBe(status),
);

test("a token reads what a program needs", async () => {
  const headers = { authorization: `Bearer ${watcher.text}`, accept: "application/json" };
  for (const path of ["/api/v1/status", "/api/v1/events", "/metrics"])
    expect((await ask(path, headers)).status).toBe(200);
  expect((await ask("/metrics", { authorization: "Bearer hst_none" })).status).toBe(401);
});

test("a person signs in with a token and sees the page", async () => {
  const page = await ask("/hotspare/", await signIn(watcher.text));
  expect([page.status, await page.text()]).toEqual([200, expect.stringContaining("host-a serves main.")]);
  expect(await signIn("hst_none")).toEqual({ cookie: "" });
});

test("the role look operates nothing, neither by a form nor by the API", async () => {
  const cookie = await signIn(watcher.text);
  const form = await (await ask("/hotspare/operate/maintenance/off", cookie)).text();
  const guard = /name="hotspare-guard" value="(\w+)"/.exec(form)?.[1] ?? "";
  const body = new URLSearchParams({ "hotspare-guard": guard }).toString();
  const posted = await ask("/hotspare/operate/maintenance/off", { ...cookie, origin: url }, body);
  expect([posted.status, await posted.text()]).toEqual([
    403,
    expect.stringContaining("screen may look at the cluster"),
  ]);
  const asked = await ask("/api/v1/maintenance/off", { authorization: `Bearer ${watcher.text}` }, "{}");
  expect([asked.status, await asked.json()]).toMatchObject([403, { error: { code: "HS_ROLE_NEEDED" } }]);
});

test("a session ends with its token", async () => {
  const cookie = await signIn(operator.text);
  expect((await ask("/hotspare/", cookie)).status).toBe(200);
  const before = readFileSync(file, "utf8");
  writeFileSync(file, before.replace(operators[1]!, ""));
  expect((await ask("/hotspare/", cookie)).status).toBe(401);
  writeFileSync(file, before);
});

test.each(["/hotspare/sign-out", "/hotspare/operate/sign-out"])(
  "%s ends a session that either path began",
  async (path) => {
    const ended: string[] = [];
    for (let at = path; at.startsWith("/hotspare/");) {
      const answer = await ask(at);
      expect(answer.status).toBe(303);
      ended.push(answer.headers.get("set-cookie") ?? "");
      at = new URL(answer.headers.get("location") ?? "", `${url}${at}`).pathname;
    }
    expect(ended.at(-1)).toMatch(/^hotspare-session-\w+=; Max-Age=0; Path=\/hotspare\/$/);
    if (path === "/hotspare/sign-out") expect(ended[0]).toMatch(/Max-Age=0$/);
  },
);
