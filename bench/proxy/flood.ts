/** Floods that disturb a proxy while ordinary clients use it: connections that cost the attacker almost nothing. */
import { join } from "node:path";
import type { Contender } from "./contender.ts";
import type { Address } from "../../shared/net/address.ts";
import { formatAddress } from "../../shared/net/address.ts";

export const FLOODS = ["slow-heads", "half-open", "idle", "uploads"] as const;

export type Flood = (typeof FLOODS)[number];

/** The contenders to flood. */
export const FLOODED: readonly Contender[] = ["nginx", "haproxy", "hotspare-1", "hotspare-2"];

export interface FloodShape {
  readonly title: string;
  readonly connections: number;
}

export const FLOOD_SHAPES: Readonly<Record<Flood, FloodShape>> = {
  "slow-heads": {
    title: "400 clients that send a head byte by byte, ten a second, and never end it",
    connections: 400,
  },
  "half-open": {
    title:
      "300 clients that close their half, fall silent in a body or read nothing, each reset and replaced after 1 s",
    connections: 300,
  },
  uploads: { title: "200 clients that upload 20 MB each, again and again", connections: 200 },
  idle: { title: "2000 connections that say nothing, each reset and replaced after 2 s", connections: 2000 },
};

export const UPLOAD_BYTES = 20_000_000;

/** Ordinary clients: 16 keep their connection, 4 open a new one for each request. */
export const ORDINARY = { kept: 16, fresh: 4, requestsPerSecond: 500, path: "/1k", answerBytes: 1024 } as const;

export const floodCommand = (flood: Flood, address: Address): readonly string[] => [
  process.execPath,
  join(import.meta.dirname, "attack-main.ts"),
  flood,
  formatAddress(address),
];

export const ordinaryCommand = (address: Address, seconds: number): readonly string[] => [
  process.execPath,
  join(import.meta.dirname, "ordinary-load-main.ts"),
  formatAddress(address),
  String(seconds),
];

/** The output of a flood's program after it was stopped. */
export interface AttackFigures {
  /** Open connections when it was stopped. */
  readonly standing: number;
  /** Number of all connections. */
  readonly opened: number;
}
