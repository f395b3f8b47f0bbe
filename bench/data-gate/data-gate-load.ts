/** The clients of the data gate's benchmark, in their own thread: each sends its next request as soon as it has a response. */
import { connect, type Socket } from "node:net";
import { parentPort } from "node:worker_threads";
import type { Address } from "../../shared/net/address.ts";

export interface LoadOrder {
  readonly address: Address;
  readonly pool: string;
  readonly connections: number;
  readonly seconds: number;
}

export interface LoadFigures {
  readonly requests: number;
  readonly perSecond: number;
  readonly p50Ms: number;
  readonly p99Ms: number;
}

parentPort?.on("message", async (order: LoadOrder) => {
  const latencies: number[] = [];
  const beganMs = performance.now();
  const untilMs = beganMs + order.seconds * 1000;
  await Promise.all(Array.from({ length: order.connections }, () => ask(order, untilMs, latencies)));
  const tookS = (performance.now() - beganMs) / 1000;
  latencies.sort((a, b) => a - b);
  const at = (share: number): number => latencies[Math.floor(latencies.length * share)] ?? 0;
  const requests = latencies.length;
  const figures: LoadFigures = { requests, perSecond: requests / tookS, p50Ms: at(0.5), p99Ms: at(0.99) };
  parentPort?.postMessage(figures);
});

/** Sends one client's requests until the time is over. */
function ask({ address, pool }: LoadOrder, untilMs: number, latencies: number[]): Promise<void> {
  const request = `GET /who HTTP/1.1\r\nHost: bench\r\nHotspare-Pool: ${pool}\r\n\r\n`;
  return new Promise((resolve, reject) => {
    const socket: Socket = connect({ ...address, noDelay: true });
    let [sentMs, seen] = [0, ""];
    const next = (): void => {
      sentMs = performance.now();
      if (sentMs >= untilMs) return void socket.end();
      seen = "";
      socket.write(request);
    };
    socket.on("connect", next).on("error", reject);
    socket.on("close", () => resolve());
    socket.on("data", (bytes) => {
      seen += bytes.toString("latin1");
      if (!seen.endsWith(`\r\n\r\n${pool}`)) return;
      latencies.push(performance.now() - sentMs);
      next();
    });
  });
}
