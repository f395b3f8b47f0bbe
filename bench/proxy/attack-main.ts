/**
 * Abusive clients: `node attack-main.ts <flood> <host:port>`. Prints "ready" when all have connected once, and
 * continues until SIGTERM. Then it prints the numbers of open and of all connections as one line of JSON.
 */
import { connect, type Socket } from "node:net";
import { parseAddress } from "../../shared/net/address.ts";
import { unreachable } from "../../shared/errors.ts";
import { FLOOD_SHAPES, FLOODS, UPLOAD_BYTES, type AttackFigures, type Flood } from "./flood.ts";

const STEP_MS = 50;
/** Largest number of connections to open in one step. */
const OPENED_IN_STEP = 100;
const BYTE_MS = 100;
const AGAIN_MS = 100;
const HALF_OPEN_MS = 1000;
const IDLE_MS = 2000;
const PART = Buffer.alloc(64 * 1024, "x");
const SLOW_HEAD = "GET /1k HTTP/1.1\r\nHost: bench\r\nX-Slow: ";

const flood = FLOODS.find((each) => each === process.argv[2])!;
const address = parseAddress(process.argv[3] ?? "")!;

class Attacker {
  readonly #flood: Flood;
  readonly #number: number;
  #socket: Socket | null = null;
  #openedMs = 0;
  #lostMs = Number.NEGATIVE_INFINITY;
  #sentBytes = 0;

  constructor(flood: Flood, number: number) {
    this.#flood = flood;
    this.#number = number;
  }

  get stands(): boolean {
    return this.#socket !== null && !this.#socket.connecting;
  }

  get wantsToOpen(): boolean {
    return this.#socket === null && performance.now() - this.#lostMs >= AGAIN_MS;
  }

  open(): void {
    const socket = connect({ ...address, noDelay: true, allowHalfOpen: true });
    this.#socket = socket;
    this.#openedMs = performance.now();
    this.#sentBytes = 0;
    socket.on("error", () => undefined);
    socket.once("connect", () => {
      opened += 1;
      this.#begin(socket);
    });
    socket.once("end", () => socket.destroy());
    socket.once("close", () => {
      if (this.#socket !== socket) return;
      this.#socket = null;
      this.#lostMs = performance.now();
    });
  }

  step(): void {
    const socket = this.#socket;
    if (socket === null || socket.connecting) return;
    const ageMs = performance.now() - this.#openedMs;
    switch (this.#flood) {
      case "slow-heads":
        if (ageMs >= this.#sentBytes * BYTE_MS) socket.write(SLOW_HEAD[this.#sentBytes++] ?? "a");
        return;
      case "half-open":
        return this.#replaceAfter(socket, ageMs, HALF_OPEN_MS);
      case "uploads":
        return;
      case "idle":
        return this.#replaceAfter(socket, ageMs, IDLE_MS);
      default:
        return unreachable(this.#flood);
    }
  }

  #begin(socket: Socket): void {
    if (this.#flood === "uploads") return uploadAgain(socket);
    if (this.#flood !== "half-open") return void socket.resume();
    switch (this.#number % 4) {
      // Closes its half after a complete request, which the server still has to answer.
      case 0:
        return void socket.resume().end("GET /1k HTTP/1.1\r\nHost: bench\r\n\r\n");
      // Closes its half in the middle of a head.
      case 1:
        return void socket.resume().end("GET /1k HTTP/1.1\r\nHost: be");
      // Sends nothing more in the middle of a body.
      case 2:
        return void socket
          .resume()
          .write(`POST /post HTTP/1.1\r\nHost: bench\r\nContent-Length: 1024\r\n\r\n${"x".repeat(100)}`);
      // Sends requests and never reads.
      default:
        return void socket.pause().write("GET /64k HTTP/1.1\r\nHost: bench\r\n\r\n");
    }
  }

  /** Varies the lifetimes slightly, so that connections do not all end at once. */
  #replaceAfter(socket: Socket, ageMs: number, lifeMs: number): void {
    if (ageMs < lifeMs * (0.75 + (0.5 * (this.#number % 97)) / 97)) return;
    this.#socket = null;
    socket.resetAndDestroy();
  }
}

/** Sends the next upload when the last one is answered. */
function uploadAgain(socket: Socket): void {
  let left = 0;
  const more = (): void => {
    while (left > 0 && !socket.writableNeedDrain) {
      const part = PART.subarray(0, Math.min(left, PART.length));
      left -= part.length;
      socket.write(part);
    }
  };
  const begin = (): void => {
    left = UPLOAD_BYTES;
    socket.write(`POST /post HTTP/1.1\r\nHost: bench\r\nContent-Length: ${UPLOAD_BYTES}\r\n\r\n`);
    more();
  };
  socket.on("drain", more).on("data", begin);
  begin();
}

let opened = 0;
let isReady = false;
const attackers = Array.from({ length: FLOOD_SHAPES[flood].connections }, (_, number) => new Attacker(flood, number));

setInterval(() => {
  let openings = 0;
  for (const attacker of attackers) {
    if (!attacker.wantsToOpen) attacker.step();
    else if ((openings += 1) <= OPENED_IN_STEP) attacker.open();
  }
  if (isReady || opened < attackers.length) return;
  isReady = true;
  process.stdout.write("ready\n");
}, STEP_MS);

process.on("SIGTERM", () => {
  const standing = attackers.filter((attacker) => attacker.stands).length;
  const figures: AttackFigures = { standing, opened };
  process.stdout.write(`${JSON.stringify(figures)}\n`, () => process.exit(0));
});
