/** Sends one message to one place: by mail, to a webhook or to a topic of ntfy. */
import type { Clock } from "../../shared/clock.ts";
import type { NotifyConfig } from "../../shared/config/settings/config.ts";
import { withDeadline } from "../../shared/deadline.ts";
import { reasonOf } from "../../shared/errors.ts";
import { sha256 } from "../../shared/hash.ts";
import { callUrl } from "../../shared/net/call-url.ts";
import { cut, type NoticeText } from "./notice-text.ts";
import { sendMail, unescaped } from "./send-mail.ts";

/** Returns why it failed, without secrets; `null`: it was taken. Never rejects, and ends in time. */
export type SendNotice = (way: NotifyConfig, text: NoticeText, signal: AbortSignal) => Promise<string | null>;

/** A slow mail server that is given up may have taken the mail, and people get it twice. */
const LIMIT_MS = { mail: 120_000, webhook: 20_000, ntfy: 20_000 } as const;
/** Discord takes no longer text. */
const MAX_CHAT = 1900;
const MAX_REASON = 300;

export const noticeSender =
  (clock: Clock): SendNotice =>
  async (way, text, signal) => {
    const limit = { clock, limitMs: LIMIT_MS[way.type], signal };
    const failure = await withDeadline(limit, (limited) => send(way, text, limited)).catch(reasonOf);
    return failure && withoutSecrets(failure, way);
  };

/**
 * Loads what these ways need. The first message goes out during trouble, and a proxy that loads a library then sends no beats
 * meanwhile, so that another one takes its floating addresses.
 */
export async function prepareSending(ways: readonly Pick<NotifyConfig, "type">[]): Promise<void> {
  if (ways.some(({ type }) => type === "mail")) await import("nodemailer");
  if (ways.some(({ type }) => type !== "mail")) await fetch("data:,");
}

/** Names the place for people. The path of a URL is its secret. */
export const nameOf = (way: NotifyConfig): string =>
  way.type === "mail" ? way.to : `${way.type} at ${new URL(way.url.reveal()).host}`;

/** Identifies the place at all proxies. Too short to guess from it what it stands for. */
export const placeOf = (way: NotifyConfig): string =>
  `${way.type}-${sha256(way.type === "mail" ? way.to : way.url.reveal()).slice(0, 6)}`;

async function send(way: NotifyConfig, text: NoticeText, signal: AbortSignal): Promise<string | null> {
  if (way.type === "mail") return await sendMail(way, text, signal);
  const url = way.url.reveal();
  const { id, subject, body, isUrgent } = text;
  const headers = { "content-type": "application/json", "webhook-id": id };
  const at = url.lastIndexOf("/");
  const whole = chatText(`${subject}\n${body}`);
  const document =
    way.type === "ntfy"
      ? { topic: url.slice(at + 1), title: subject, message: body, priority: isUrgent ? 5 : 3 }
      : // Slack, Mattermost and others read `text`, Discord reads `content`.
        {
          type: "hotspare.notice",
          id,
          subject,
          isUrgent,
          text: whole,
          content: whole,
          allowed_mentions: { parse: [] },
        };
  const target = way.type === "ntfy" ? url.slice(0, at + 1) : url;
  return await callUrl({ url: target, method: "POST", headers, body: JSON.stringify(document), signal });
}

/** Keeps names in the texts of programs and operators from calling everybody in a chat. */
const chatText = (text: string): string =>
  cut(text, MAX_CHAT)
    .replaceAll(/<(?=[!@#])/g, "< ")
    .replaceAll(/@(?=(?:all|channel|everyone|here)\b)/g, "@ ");

/** An error of a library or server may repeat what it was given. */
function withoutSecrets(reason: string, way: NotifyConfig): string {
  const [login = "", path = ""] =
    way.type === "mail"
      ? [/:\/\/(.*)@/.exec(way.server.reveal())?.[1]]
      : [/:\/\/([^/]*)@/.exec(way.url.reveal())?.[1], way.url.reveal().replace(/^[^:]*:\/\/[^/?]*/, "")];
  const parts = [path, ...path.split(/[/?&=]/), ...login.split(":")];
  const known = [...parts, ...parts.map(unescaped)].filter((part) => part.length > 3);
  return known.reduce((text, part) => text.replaceAll(part, "…"), reason).slice(0, MAX_REASON);
}
