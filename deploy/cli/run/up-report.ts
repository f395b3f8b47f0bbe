/** The output of `up`: lines for people, or one JSON object a line for programs. */
import { relative } from "node:path";
import { pathToFileURL } from "node:url";
import { createColors } from "picocolors";
import type { Config } from "../../../shared/config/settings/config.ts";
import type { CommandContext } from "../terminal/command.ts";
import type { LiveLine } from "../terminal/live-line.ts";
import { firstRequest } from "./first-request.ts";
import type { LoadCounts, LoadProof } from "./load.ts";
import type { LogSummary } from "../events/summary.ts";
import { formatAddress } from "../../../shared/net/address.ts";
import { commandLine } from "../terminal/command-line.ts";

export class UpReport {
  readonly #context: CommandContext;
  readonly #live: LiveLine;
  readonly #json: boolean;

  constructor(context: CommandContext, live: LiveLine, { json }: { readonly json?: true }) {
    this.#context = context;
    this.#live = live;
    this.#json = json ?? false;
  }

  note(text: string): void {
    this.#say({ event: "note", text }, text);
  }

  news({ kind, text }: LogSummary, node: string): void {
    const { colours, clock } = this.#context;
    const { dim, green, yellow } = createColors(colours);
    const colour = { news: String, serving: green, trouble: yellow }[kind];
    this.#say(
      { event: kind, node, text },
      `${dim(timeOf(clock.wallMs()))} ${colour(withShortPaths(text, process.cwd()))}`,
    );
  }

  /** Prints addresses and commands, as the last lines before those of the load. @param isServed `false`: all pools are exported */
  ready(config: Config, isServed: boolean): void {
    const front = config.proxies.length > 0 ? config.proxies : config.hosts;
    const { tls } = config;
    const entry = config.proxies.length > 0 ? tls.public : tls.data;
    const write = front.map(({ advertise }) => `${schemeOf(entry)}://${formatAddress(advertise)}`);
    const look = config.proxies.map(({ admin }) => `${schemeOf(tls.admin)}://${formatAddress(admin)}/`);
    const lines = [
      "",
      ...(isServed ? this.#servedText(config, write) : ["Ready. The nodes run, but they serve no pool."]),
      ...this.#lookText(config, look),
    ];
    this.#say({ event: "ready", write, look, config: config.file, served: isServed }, lines.join("\n"));
  }

  load(counts: LoadCounts): void {
    this.#say({ event: "load", ...counts }, loadText(counts));
  }

  /** `null`: nothing could be read back. */
  summary(counts: LoadCounts, proof: LoadProof | null): void {
    const verified = proof === null ? "could not be verified" : `verified present ${proof.verified}`;
    const because = counts.failure === null ? "" : ` (the last one: ${counts.failure})`;
    const text = `acknowledged ${counts.acknowledged}, ${verified}, failed ${counts.failed}${because}, longest pause ${counts.longestPauseMs} ms`;
    const { acknowledged, failed, longestPauseMs } = counts;
    const verifiedCount = proof?.verified ?? null;
    this.#say({ event: "summary", acknowledged, verified: verifiedCount, failed, longestPauseMs }, text);
  }

  #servedText(config: Config, write: readonly string[]): readonly string[] {
    const { bold } = createColors(this.#context.colours);
    const [first = "", ...others] = write;
    const request = firstRequest(config, first);
    const places = `${bold(first)}${others.length > 0 ? ` (or ${others.join(", ")})` : ""}`;
    return request === null
      ? [`Ready. Your application answers at ${places}.`]
      : [`Ready. Write to ${places}:`, `  ${request}`];
  }

  #lookText({ file }: Config, look: readonly string[]): readonly string[] {
    const { bold } = createColors(this.#context.colours);
    return [
      ...(look.length > 0 ? [`Open ${bold(look.join(" or "))}, or:`] : ["To see its state:"]),
      `  ${this.#selfText()} status --config ${commandLine(placeOf(file))}`,
      "Ctrl-C stops it. The next start uses the same data.",
    ];
  }

  /** Returns the command that starts this program: npm finds the right Node.js in a checkout, npx an installed package. */
  #selfText(): string {
    const main = this.#context.program.at(-1) ?? "";
    // In a checkout npx would first build the package again, without a word.
    if (this.#context.env["npm_package_name"] === "hotspare") return "npm run -s hotspare --";
    return main.endsWith(".ts") ? commandLine("node", placeOf(main)) : "npx hotspare";
  }

  #say(json: Readonly<Record<string, unknown>>, text: string): void {
    this.#live.print(this.#json ? JSON.stringify({ atMs: this.#context.clock.wallMs(), ...json }) : text);
  }
}

/** Formats the live line, or the line a second without a terminal. */
export function loadText({ acknowledged, failed, lastPauseMs, quietMs }: LoadCounts): string {
  const pause = quietMs >= NOTICED_MS ? `waiting for ${quietMs} ms` : `last pause ${lastPauseMs} ms`;
  return `acknowledged ${acknowledged}  failed ${failed}  ${pause}`;
}

/** A quoted path keeps `./`: without it a missing file would read like a missing package. */
export const withShortPaths = (text: string, folder: string): string =>
  text
    .replaceAll(`'${folder}/`, "'./")
    .replaceAll(`${pathToFileURL(folder).href}/`, "")
    .replaceAll(`${folder}/`, "");

const schemeOf = (tls: object | null): string => (tls === null ? "http" : "https");

const NOTICED_MS = 200;

const timeOf = (wallMs: number): string => new Date(wallMs).toTimeString().slice(0, "hh:mm:ss".length);

/** Returns the shortest path from the working folder. */
function placeOf(path: string): string {
  const short = relative(process.cwd(), path);
  return short.startsWith("..") ? path : short;
}
