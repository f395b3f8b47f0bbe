/**
 * The loads for each contender: as many requests as it answers, over a number of connections with one request in
 * progress each. `wrk` generates HTTP, `h2load` HTTP/2 with many requests on a connection, our own program WebSocket.
 */
import { join } from "node:path";
import type { Address } from "../../shared/net/address.ts";
import { formatAddress } from "../../shared/net/address.ts";

export const LOADS = ["get-1k", "get-64k", "get-100m", "post-1k", "tls-1k", "h2-1k", "echo", "latency"] as const;

export type Load = (typeof LOADS)[number];

export interface LoadShape {
  readonly title: string;
  readonly connections: number;
  readonly upstream: "http" | "echo";
  /** How clients speak to the proxy. */
  readonly client: "http" | "https" | "h2";
  readonly method: "GET" | "POST";
  readonly path: string;
  /** Size of the response's body; `null`: not checked. */
  readonly answerBytes: number | null;
}

export const POST_BYTES = 1024;
const STREAMS = 100;

export const SHAPES: Readonly<Record<Load, LoadShape>> = {
  "get-1k": shape("GET 1 KiB", { path: "/1k", answerBytes: 1024 }),
  "get-64k": shape("GET 64 KiB", { path: "/64k", answerBytes: 64 * 1024 }),
  "get-100m": shape("GET 100 MiB", { connections: 2, path: "/100m", answerBytes: 100 * 1024 * 1024 }),
  "post-1k": shape("POST 1 KiB", { method: "POST", path: "/post" }),
  "tls-1k": shape("GET 1 KiB over TLS", { client: "https", path: "/1k", answerBytes: 1024 }),
  "h2-1k": shape("GET 1 KiB over HTTP/2, 100 streams", {
    connections: 2,
    client: "h2",
    path: "/1k",
    answerBytes: 1024,
  }),
  echo: shape("WebSocket echo, 100 bytes", { upstream: "echo", path: "/echo" }),
  latency: shape("GET 1 KiB, latency", { connections: 4, path: "/1k", answerBytes: 1024 }),
};

/** The last output line of each generator, as JSON. */
export interface LoadFigures {
  readonly requests: number;
  readonly elapsedMs: number;
  readonly p50Ms: number;
  readonly p99Ms: number;
  readonly failed: number;
}

export interface LoadPlace {
  readonly address: Address;
  readonly seconds: number;
  readonly wrk: string;
  readonly h2load: string;
}

/** Returns the command that puts the load on `address` for this time. */
export function loadCommand(load: Load, { address, seconds, wrk, h2load }: LoadPlace): readonly string[] {
  const { connections, upstream, client, method, path } = SHAPES[load];
  const target = formatAddress(address);
  if (upstream === "echo") {
    const program = join(import.meta.dirname, "echo-load-main.ts");
    return [process.execPath, program, target, String(connections), String(seconds)];
  }
  const url = `${client === "http" ? "http" : "https"}://${target}${path}`;
  if (client === "h2") {
    const program = join(import.meta.dirname, "h2load-main.ts");
    return [process.execPath, program, h2load, url, String(connections), String(STREAMS), String(seconds)];
  }
  const script = ["-s", join(import.meta.dirname, "wrk-load.lua")];
  const bytes = method === "POST" ? POST_BYTES : 0;
  return [wrk, "-t1", `-c${connections}`, `-d${seconds}s`, ...script, url, "--", method, String(bytes)];
}

/** @throws if the output is not from a generator. */
export function readFigures(output: string): LoadFigures {
  const line = output.trim().split("\n").at(-1) ?? "";
  const found = JSON.parse(line) as LoadFigures;
  const { requests, elapsedMs, p50Ms, p99Ms, failed } = found;
  if (![requests, elapsedMs, p50Ms, p99Ms, failed].every(Number.isFinite)) throw new Error(`no figures: ${line}`);
  if (requests === 0) throw new Error("not one request was answered");
  return found;
}

function shape(title: string, more: Partial<LoadShape>): LoadShape {
  return {
    title,
    connections: 64,
    upstream: "http",
    client: "http",
    method: "GET",
    path: "/",
    answerBytes: null,
    ...more,
  };
}
