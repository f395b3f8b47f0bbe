/**
 * Asks a program whether it answers, in a way that should change nothing: many servers count the visits of `/`, or take each
 * method but GET for a write. Every server that has met a browser survives the request for its icon.
 */
import type { RequestOptions } from "node:http";
import { request } from "../../../shared/net/node-http.ts";
import type { Clock } from "../../../shared/clock.ts";

/**
 * `none`: it takes no connection, or says that it is not ready. `foreign`: it closes the connection, or speaks no HTTP. `busy`: the
 * workers behind its web server have taken the request, and say nothing. `runtime`: only its runtime has answered, and not its own code.
 */
export type ProgramAnswer = "ready" | "none" | "foreign" | "silent" | "busy" | "runtime";

export interface AskOptions {
  readonly port: number;
  readonly limitMs: number;
  readonly clock: Clock;
  /** Called when the program has taken a connection. */
  readonly onAsked?: () => void;
}

const ICON = { method: "GET", path: "/favicon.ico" };
export const QUESTION = `${ICON.method} ${ICON.path}`;
/** Node.js and Go refuse this by themselves, so also a program answers that ignores paths which it does not know. */
const UNEXPECTED = { ...ICON, headers: { expect: "hotspare" } };
const EXPECTATION_FAILED = 417;
const UNEXPECTED_MS = 1000;
/** These look for the icon by themselves, and say only for a page whether the workers behind them run. */
export const IN_FRONT = /^(?:nginx|openresty|apache2?|httpd|caddy|lighttpd)\b/i;
/** What servers say before their workers run. */
const NOT_READY: ReadonlySet<number> = new Set([502, 503, 504]);

export async function askProgram(options: AskOptions): Promise<ProgramAnswer> {
  const over = new AbortController();
  const ask = (asked: RequestOptions): Promise<Heard> => send({ ...asked, signal: over.signal }, options);
  const late = Promise.withResolvers<Heard>();
  const cancel = options.clock.after(UNEXPECTED_MS, () => late.resolve(ask(UNEXPECTED)));
  try {
    const { answer, server } = await Promise.race([ask(ICON), late.promise]);
    cancel();
    if ((answer !== "ready" && answer !== "runtime") || !IN_FRONT.test(server)) return answer;
    const page = await ask({ method: "HEAD", path: "/" });
    return page.answer === "silent" ? "busy" : page.answer;
  } finally {
    over.abort();
  }
}

interface Heard {
  readonly answer: ProgramAnswer;
  readonly server: string;
}

function send(asked: RequestOptions, { port, limitMs, onAsked }: AskOptions): Promise<Heard> {
  return new Promise((resolve) => {
    const end = (answer: ProgramAnswer, server = ""): void => resolve({ answer, server });
    const sent = request({ ...asked, host: "127.0.0.1", port, timeout: limitMs, agent: false }, (response) => {
      response.on("error", () => undefined).resume();
      const { statusCode: status = 502 } = response;
      end(
        NOT_READY.has(status) ? "none" : status === EXPECTATION_FAILED ? "runtime" : "ready",
        String(response.headers["server"]),
      );
    });
    sent.on("socket", (socket) => socket.once("connect", () => onAsked?.()));
    sent.on("timeout", () => end("silent"));
    sent.on("error", ({ code = "" }: NodeJS.ErrnoException) =>
      end(code === "ECONNRESET" || code.startsWith("HPE_") ? "foreign" : "none"),
    );
    sent.end();
  });
}
