/**
 * The proxy's side of the address helper (`deploy/systemd/address-helper.pl`), which gives this machine the addresses
 * that the proxy holds. Each message names all addresses, so a lost connection or a restarted helper needs no repair.
 */
import type { Socket } from "node:net";
import type { Env } from "../../shared/config/env-substitution.ts";
import type { CommandLine } from "../../shared/config/settings/checks.ts";
import type { NodeId } from "../../shared/ids.ts";
import type { Cancel, Clock } from "../../shared/clock.ts";

/** Returns the path of the helper's socket; the unit `hotspare-addresses@.service` makes it there. */
export const addressHelperPath = (env: Env, proxy: NodeId): string =>
  env["HOTSPARE_ADDRESS_HELPER"] ?? `/run/hotspare-addresses/${proxy}/socket`;

/**
 * `watch`: whether the machine could have the address. `check`: hold it, unless another machine answers. `share`: hold
 * it, and get ready to finish. `finish`: have it for the present connections alone.
 */
export type AddressMode = "watch" | "check" | "hold" | "share" | "finish";

export interface WantedAddress {
  /** With its netmask. */
  readonly ip: string;
  /** The interface; `null`: `move` moves it. */
  readonly on: string | null;
  readonly move: CommandLine | null;
  readonly mode: AddressMode;
  /** A new round announces the address again. */
  readonly round: number;
  /** The own address of a machine that still has connections to this one; `null`: none. */
  readonly machine: string | null;
  /** Only a new round may run `move` at present. See `mayMisleadRoute`. */
  readonly waits?: boolean;
}

const NO_MACHINE = "0.0.0.0";

export interface AddressHelperOptions {
  readonly clock: Clock;
  /** Connects to the helper. */
  readonly dial: () => Socket;
  /** Called after each answer, and when the helper is gone. */
  readonly onAnswer: () => void;
}

/** Without an answer for so long the helper counts as gone: a supervisor restarts it sooner. */
const GONE_MS = 1000;
/** A longer time between two messages is a pause of this proxy, in which the helper had nothing to answer. */
const MAX_GAP_MS = 100;
/** After a silence of this length the helper removes its addresses: `SILENCE` and `MAX_PATIENCE` in its source. */
const [LEAST_PATIENCE_MS, MOST_PATIENCE_MS] = [500, 2500];
/** Time to read the beats that have waited during a pause, and fresh ones after them. */
const WAKE_MS = 200;
const RETRY_MS = 100;
const MAX_ANSWER = 16_384;

export class AddressHelper {
  readonly #options: AddressHelperOptions;
  #socket: Socket | null = null;
  #read = "";
  #states: ReadonlyMap<string, string> = new Map();
  /** For how long this proxy has asked without an answer, until `#countedMs`. */
  #silentMs = Number.POSITIVE_INFINITY;
  #countedMs = 0;
  /** A later call of `tell` ends a pause in which the helper has removed its addresses. */
  #lapseMs = Number.POSITIVE_INFINITY;
  /** For how long this proxy must still run before its next message, because it has just woken up. */
  #wakingMs = 0;
  #number = 0;
  #retry: Cancel = () => undefined;
  #closed = false;
  #isOld = false;

  constructor(options: AddressHelperOptions) {
    this.#options = options;
    this.#connect();
  }

  /** Returns what the helper last said of each address, without netmask; `null`: it does not answer. */
  states(): ReadonlyMap<string, string> | null {
    return this.#silentMs < GONE_MS ? this.#states : null;
  }

  /** Whether a helper of version 0.1.0 answers. It leaves the clients of an address that has moved without a reset. */
  get isOld(): boolean {
    return this.#isOld && this.states() !== null;
  }

  /** Returns the addresses on whose interface the helper hears another one, or none. An older helper names neither. */
  addresses(kind: "greeted" | "ungreeted"): readonly string[] {
    return this.states()?.get(kind)?.split(",") ?? [];
  }

  /** @param patienceMs for how long the other proxies would wait for this one. An older helper ignores it. */
  tell(wanted: readonly WantedAddress[], patienceMs = 0): void {
    const nowMs = this.#options.clock.monotonicMs();
    const ranMs = Math.min(MAX_GAP_MS, nowMs - this.#countedMs);
    this.#silentMs += ranMs;
    this.#countedMs = nowMs;
    // After a pause the proxy first reads old beats, by which it still seems to be the holder. The helper has removed the
    // address meanwhile, and would take the clients back from the new holder.
    this.#wakingMs = nowMs > this.#lapseMs ? WAKE_MS : Math.max(0, this.#wakingMs - ranMs);
    this.#lapseMs = nowMs + Math.min(MOST_PATIENCE_MS, Math.max(LEAST_PATIENCE_MS, patienceMs));
    if (this.#wakingMs > 0) return;
    this.#number += 1;
    // A helper that reads nothing gets no more: it would read old wishes later.
    if (this.#socket?.writableLength === 0) this.#socket.write(lineOf(this.#number, wanted, patienceMs));
  }

  /** Takes these states for the helper's answer. A new process begins with the last one that the old process got. */
  presume(states: ReadonlyMap<string, string>): void {
    this.#states = states;
    [this.#silentMs, this.#countedMs] = [0, this.#options.clock.monotonicMs()];
  }

  /** The helper obeys its newest connection, so this process must make no further one. */
  passOn(): void {
    this.#closed = true;
    this.#retry();
  }

  /** The helper removes all addresses, unless a new process has them. */
  close(): void {
    this.#socket?.end(this.#closed ? "" : lineOf(this.#number + 1, []));
    this.passOn();
  }

  #connect(): void {
    const socket = this.#options.dial();
    socket.on("connect", () => (this.#socket = socket));
    socket.on("data", (bytes: Buffer) => this.#onData(String(bytes)));
    // `close` follows.
    socket.on("error", () => undefined);
    socket.once("close", () => {
      this.#socket = null;
      this.#read = "";
      if (!this.#closed) this.#retry = this.#options.clock.after(RETRY_MS, () => this.#connect());
    });
  }

  #onData(text: string): void {
    const lines = (this.#read + text).split("\n");
    this.#read = (lines.pop() ?? "").slice(-MAX_ANSWER);
    const last = lines.at(-1);
    if (last === undefined) return;
    this.#isOld = /^\d+ /.test(last);
    const items = last.slice(last.indexOf(" ") + 1).split(";");
    this.presume(new Map(items.map((item) => [item.split(" ", 1)[0] ?? "", item.slice(item.indexOf(" ") + 1)])));
    this.#options.onAnswer();
  }
}

function lineOf(number: number, wanted: readonly WantedAddress[], patienceMs = 0): string {
  const items = wanted.map(
    ({ ip, on, mode, round, machine }) => `${ip} ${on ?? ""} ${mode} ${round} ${machine ?? NO_MACHINE}`,
  );
  // Last, because an older helper reads only so many items.
  if (patienceMs > 0) items.push(`patience ${Math.round(patienceMs)}`);
  return `${number} ${items.join(";")}\n`;
}
