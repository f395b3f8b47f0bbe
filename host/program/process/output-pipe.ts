/**
 * A real pipe for the output of a program. Node.js gives its children sockets, which Linux cannot open as `/dev/stderr`, and nginx,
 * php-fpm and many scripts do just that.
 */
import { spawn } from "node:child_process";
import { once } from "node:events";
import type { Readable } from "node:stream";

export interface OutputPipe {
  /** For writing. Only Linux has it. */
  readonly path: string;
  /** Ends after `close`, when no process writes any more. */
  readonly output: Readable;
  readonly close: () => void;
}

/** Keeps the pipe open until its input ends, which it also does with the host. */
const RELAY = `sh -c 'echo $$; read end' | cat`;

/** @throws {Error} if the system starts no process. */
export async function openOutputPipe(): Promise<OutputPipe> {
  const relay = spawn("sh", ["-c", RELAY], { detached: true, stdio: ["pipe", "pipe", "ignore"] });
  await once(relay, "spawn");
  const { stdin, stdout: output } = relay;
  stdin.on("error", () => undefined);
  await once(output, "readable");
  const pid = Number(String(output.read()));
  return { path: `/proc/${pid}/fd/1`, output, close: () => void stdin.end() };
}
