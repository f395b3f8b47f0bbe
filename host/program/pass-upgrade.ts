import type { IncomingMessage } from "node:http";
import { connect, Socket } from "node:net";
import type { Duplex } from "node:stream";
import type { Clock } from "../../shared/clock.ts";
import { isReservedHeader } from "../../shared/wire/headers.ts";
import { connectionError, type RunningProgram } from "./running-program.ts";

/** So long the listener of a killed program may outlive its connections. */
const LISTENER_MS = 100;

/**
 * Connects a WebSocket with the program. What the program sends waits like an answer. If the program ends, the connection
 * is reset, and the proxy tells the client to connect anew.
 */
export async function passUpgrade(
  running: Promise<RunningProgram> | null,
  request: IncomingMessage,
  client: Duplex,
  { head, clock }: { readonly head: Buffer; readonly clock: Clock },
): Promise<void> {
  const program = await running?.catch(() => null);
  if (!program) return void client.destroy();
  const upstream = connect(program.port, "127.0.0.1");
  const lines = request.rawHeaders
    .map((text, index, all) => (index % 2 === 0 ? "" : `${all[index - 1]}: ${text}\r\n`))
    .filter((line) => !isReservedHeader(line))
    .join("");
  upstream.write(`${request.method} ${request.url} HTTP/1.1\r\n${lines}\r\n`);
  upstream.write(head);
  client.on("error", () => undefined).on("close", () => upstream.destroy());
  client.pipe(upstream);
  let isOver = false;
  try {
    for await (const piece of upstream) {
      await program.scanTouched();
      await program.gate.flushed();
      client.write(piece as Buffer);
    }
  } catch (error) {
    // Any other error means that nothing that the program writes counts any more.
    isOver = error !== upstream.errored;
    // The program has dropped the connection with unread bytes, or it dies.
    if (!isOver) await new Promise<void>((resolve) => void clock.after(LISTENER_MS, resolve));
  }
  upstream.destroy();
  if (client instanceof Socket && (isOver || (await connectionError(program.port)) !== null)) client.resetAndDestroy();
  else client.end(() => client.destroy());
}
