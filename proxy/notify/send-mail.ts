/** Hands a message to a mail server. */
import { isIPv6 } from "node:net";
import type { NotifyConfig } from "../../shared/config/settings/config.ts";
import { isLoopback } from "../../shared/net/address.ts";
import type { NoticeText } from "./notice-text.ts";

type Mail = Extract<NotifyConfig, { readonly type: "mail" }>;

interface MailServer {
  readonly host: string;
  readonly port: number;
  /** Whether the connection begins with TLS. */
  readonly secure: boolean;
  readonly user: string | null;
  readonly password: string;
}

/** Silence of this length ends a connection. */
const SILENT_MS = 60_000;

/** Returns `null` when the server has taken it. @throws the reason of the library or the server. */
export async function sendMail({ server, to, from }: Mail, text: NoticeText, signal: AbortSignal): Promise<null> {
  const { host, port, secure, user, password } = readServer(server.reveal());
  // Loaded when there is something to tell, so that a proxy stays small.
  const { createTransport } = await import("nodemailer");
  const sender = from ?? (user?.includes("@") ? user : `hotspare@${isIPv6(host) ? `[IPv6:${host}]` : host}`);
  const isHere = isLoopback(host);
  const transport = createTransport({
    host,
    port,
    secure,
    // Nobody on the way may read a password. Without one any certificate will do, as between mail servers.
    ignoreTLS: isHere,
    requireTLS: user !== null && !isHere,
    tls: { rejectUnauthorized: user !== null },
    ...(user !== null && { auth: { user, pass: password } }),
    connectionTimeout: SILENT_MS / 4,
    greetingTimeout: SILENT_MS / 2,
    socketTimeout: SILENT_MS,
    disableFileAccess: true,
    disableUrlAccess: true,
  });
  const messageId = `<${text.id}@${sender.slice(sender.lastIndexOf("@") + 1)}>`;
  const headers = { "Auto-Submitted": "auto-generated" };
  const { subject, body, isUrgent } = text;
  const priority = isUrgent ? "high" : "normal";
  await transport.sendMail({ from: sender, to, subject, text: body, priority, messageId, headers, signal });
  return null;
}

/** Passwords are often written as they are, with characters that a URL would not have. */
function readServer(url: string): MailServer {
  const [, scheme = "", login, host = "", port] =
    /^(smtps?):\/\/(?:(.*)@)?(\[[^\]]+\]|[^:/@]+)(?::(\d+))?\/?$/.exec(url) ?? [];
  const [, user = null, password = ""] = /^([^:]*)(?::(.*))?$/.exec(login ?? "") ?? [];
  const secure = scheme === "smtps" || port === "465";
  return {
    host: host.replace(/^\[|\]$/g, ""),
    port: port === undefined ? (secure ? 465 : 587) : Number(port),
    secure,
    user: login === undefined || user === null ? null : unescaped(user),
    password: unescaped(password),
  };
}

export function unescaped(text: string): string {
  try {
    return decodeURIComponent(text);
  } catch {
    return text;
  }
}
