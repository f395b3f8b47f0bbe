/**
 * Lets a process of its own restore a state and print its hash, with a low priority and a time limit: no request waits for that
 * work.
 */
import { spawn, type ChildProcessByStdio } from "node:child_process";
import { mkdirSync, rmSync } from "node:fs";
import { constants, setPriority } from "node:os";
import type { Readable } from "node:stream";
import { fileURLToPath } from "node:url";
import { reasonOf } from "../../shared/errors.ts";

const MAX_OUTPUT_BYTES = 64 * 1024;

export interface Apart {
  /** Local folder for this call only; removed afterwards. */
  readonly temporary: string;
  readonly timeoutMs: number;
  readonly signal: AbortSignal;
}

/** @param main the file of a program that prints `state <hash>`, or an error. @throws the signal's reason */
export async function hashApart(
  main: URL,
  argument: object,
  apart: Apart,
): Promise<{ readonly stateHash: string } | { readonly reason: string }> {
  const { temporary, signal } = apart;
  signal.throwIfAborted();
  rmSync(temporary, { recursive: true, force: true });
  mkdirSync(temporary, { recursive: true });
  try {
    const output = await outputOf(main, JSON.stringify(argument), apart);
    signal.throwIfAborted();
    const stateHash = /^state ([0-9a-f]{64})$/m.exec(output)?.[1];
    return stateHash === undefined
      ? { reason: output.trim() || "the restoring process ended without a result" }
      : { stateHash };
  } finally {
    rmSync(temporary, { recursive: true, force: true });
  }
}

/** Returns the output of the process when it has ended for any reason. */
function outputOf(main: URL, argument: string, { timeoutMs, signal }: Apart): Promise<string> {
  const child: ChildProcessByStdio<null, Readable, null> = spawn(
    process.execPath,
    ["--disable-warning=ExperimentalWarning", fileURLToPath(main), argument],
    { stdio: ["ignore", "pipe", "ignore"], timeout: timeoutMs, killSignal: "SIGKILL", signal },
  );
  if (child.pid !== undefined) setPriority(child.pid, constants.priority.PRIORITY_BELOW_NORMAL);
  return new Promise((resolve) => {
    let output = "";
    child.stdout.setEncoding("utf8").on("data", (text: string) => {
      if (output.length < MAX_OUTPUT_BYTES) output += text;
    });
    child.on("error", (error) => {
      // An abort also arrives here. "close" follows only if the process had started.
      if (child.pid === undefined) resolve(reasonOf(error));
    });
    child.on("close", () => resolve(output));
  });
}
