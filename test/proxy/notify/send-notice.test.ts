/** Messages to a real mail server and a real HTTP server: texts stay texts, and no error shows a secret. */
import { execFileSync } from "node:child_process";
import { networkInterfaces } from "node:os";
import { afterEach, beforeEach, describe, expect, it } from "vitest";
import type { NotifyConfig } from "../../../shared/config/settings/config.ts";
import { systemClock } from "../../../shared/system-clock.ts";
import { heartbeatCaller } from "../../../proxy/notify/call-heartbeat.ts";
import { nameOf, noticeSender } from "../../../proxy/notify/send-notice.ts";
import { configOf, EXAMPLE } from "../../shared/config/example-config.ts";
import { MailBox } from "./mail-box.ts";
import { WebHook } from "./web-hook.ts";

const send = noticeSender(systemClock);
const TEXT = { id: "msg_1", subject: "[shop] No host serves.", body: "Start host-a.\n", isUrgent: true };
const { signal } = new AbortController();

const wayOf = (entry: string): NotifyConfig => {
  const [way] = configOf(`${EXAMPLE}notify: [{ ${entry} }]\n`).notify;
  if (way === undefined) throw new Error(entry);
  return way;
};

describe("a mail", () => {
  let box: MailBox;
  const logins: string[] = [];
  beforeEach(async () => {
    box = await MailBox.open({
      onAuth: ({ username = "", password = "" }, _, ended) => {
        logins.push(`${username} ${password}`);
        if (password === "wrong-password") ended(new Error(`no such user with ${password}`));
        else ended(null, { user: username });
      },
    });
  });
  afterEach(async () => {
    logins.length = 0;
    await box.close();
  });
  const mail = (login: string, to = "ops@example.org"): NotifyConfig =>
    wayOf(`mail: ${to}, smtp: "smtp://${login}127.0.0.1:${box.port}"`);

  it("arrives with its subject, text and id, from the user who hands it in", async () => {
    expect(await send(mail("cluster@example.org:p@ss:w%rd#1@"), TEXT, signal)).toBeNull();
    expect(logins).toEqual(["cluster@example.org p@ss:w%rd#1"]);
    const [arrived = ""] = box.mails;
    for (const line of [
      "From: cluster@example.org",
      "To: ops@example.org",
      "Subject: [shop] No host serves.",
      "Message-ID: <msg_1@example.org>",
      "Start host-a.",
    ])
      expect(arrived.split("\r\n")).toContain(line);
  });

  const hasIPv6 = Object.values(networkInterfaces()).some((own) => own?.some(({ address }) => address === "::1"));
  it.runIf(hasIPv6)("has a valid sender if its server has only an IPv6 address", async () => {
    await box.close();
    box = await MailBox.open({}, 0, "::1");
    expect(await send(wayOf(`mail: ops@example.org, smtp: "smtp://[::1]:${box.port}"`), TEXT, signal)).toBeNull();
    expect(box.mails[0]).toMatch(/^From: <?hotspare@\[IPv6:::1\]/im);
  });

  it("keeps a text with line breaks in its header", async () => {
    const subject = "[shop] a\r\nBcc: others@example.org\r\n\r\nb";
    expect(await send(mail(""), { ...TEXT, subject }, signal)).toBeNull();
    const [head = ""] = (box.mails[0] ?? "").split("\r\n\r\n");
    expect(head).not.toMatch(/^Bcc:/m);
  });

  it("fails with the reason of a server that refuses it, without the password", async () => {
    const reason = await send(mail("ops:wrong-password@"), TEXT, signal);
    expect(reason).toContain("no such user with …");
    expect(reason).not.toContain("wrong-password");
  });

  it("fails when no server is there", async () => {
    const way = mail("");
    await box.close();
    expect(await send(way, TEXT, signal)).toContain("ECONNREFUSED");
    box = await MailBox.open();
  });
});

describe("a message to a URL", () => {
  let hook: WebHook;
  beforeEach(async () => {
    hook = await WebHook.open();
  });
  afterEach(() => hook.close());

  it("is JSON that a chat shows, and calls nobody by name", async () => {
    const way = wayOf(`webhook: "http://127.0.0.1:${hook.port}/services/T0/secret-part"`);
    const body = 'a "quote" <!channel> @everyone';
    expect(await send(way, { ...TEXT, body }, signal)).toBeNull();
    const [{ path, headers, body: posted } = { path: "", headers: {}, body: "" }] = hook.arrived;
    expect(path).toBe("/services/T0/secret-part");
    expect(headers).toMatchObject({ "content-type": "application/json", "webhook-id": "msg_1" });
    const text = '[shop] No host serves.\na "quote" < !channel> @ everyone';
    expect(JSON.parse(posted)).toMatchObject({ type: "hotspare.notice", subject: TEXT.subject, text, content: text });
    expect(nameOf(way)).toBe(`webhook at 127.0.0.1:${hook.port}`);
  });

  it("reaches a topic of ntfy with the user of its URL", async () => {
    const way = wayOf(`ntfy: "http://kim:secret@127.0.0.1:${hook.port}/shop-alarms"`);
    expect(await send(way, TEXT, signal)).toBeNull();
    const [{ path, headers, body } = { path: "", headers: {}, body: "" }] = hook.arrived;
    expect(path).toBe("/");
    expect(headers.authorization).toBe(`Basic ${Buffer.from("kim:secret").toString("base64")}`);
    expect(JSON.parse(body)).toMatchObject({ topic: "shop-alarms", title: TEXT.subject, message: TEXT.body });
  });

  it("fails when the answer is not 2xx", async () => {
    hook.status = 404;
    expect(await send(wayOf(`webhook: "http://127.0.0.1:${hook.port}/a"`), TEXT, signal)).toBe("it answered 404");
  });

  it("is a plain request for the heartbeat", async () => {
    const { heartbeat } = configOf(`${EXAMPLE}heartbeat: "http://127.0.0.1:${hook.port}/ping/1"\n`);
    expect(heartbeat && (await heartbeatCaller(systemClock)(heartbeat, signal))).toBeNull();
    expect(hook.arrived).toMatchObject([{ method: "GET", path: "/ping/1" }]);
  });
});

it.each([
  [[], false],
  [[{ type: "webhook" }], true],
])("a proxy with the ways %j has loaded the client for webhooks before its first message: %s", (ways, expected) => {
  const module = new URL("../../../proxy/notify/send-notice.ts", import.meta.url);
  const program = `await (await import("${module.href}")).prepareSending(${JSON.stringify(ways)});
    console.log(process.moduleLoadList.some((name) => name.includes("undici")));`;
  expect(execFileSync(process.execPath, ["--input-type=module", "-e", program], { encoding: "utf8" })).toBe(
    `${expected}\n`,
  );
});
