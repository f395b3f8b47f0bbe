/**
 * Checks of configuration values. A check reads a parsed YAML value and describes what it accepts, in the words of both
 * the error and `docs/configuration.md`.
 */
import { isIP } from "node:net";
import { parseNodeId, parsePoolId, parseVaultId, type NodeId } from "../../ids.ts";
import { parseByteSize } from "./byte-size.ts";
import { parseDuration } from "./duration.ts";
import { isLoopback, parseAddress } from "../../net/address.ts";
import { parseFloatingIp } from "../../net/floating-ip.ts";
import { HiddenText } from "./hidden-text.ts";

/** `duration`: in milliseconds; `size`: in bytes; `path`: absolute, and a relative one starts at the file. */
export type Kind = "duration" | "size" | "path" | "plain";

export interface Check<T, K extends Kind = "plain"> {
  /** Absent: `plain`. */
  readonly kind?: K;
  /** Completes "accepted is …", with unit and bounds. */
  readonly accepted: string;
  /** Returns the value in the unit of the code; `undefined` if it is not accepted. */
  readonly parse: (raw: unknown) => T | undefined;
  /** Returns the probable right spelling of this text, if there is one. */
  readonly suggest?: (raw: string) => string | null;
  /** Of a list: what each text in it must be. So an error can name the one that is wrong. */
  readonly item?: Pick<Check<unknown>, "accepted" | "parse">;
}

/** A program and its arguments. */
export type CommandLine = readonly [string, ...string[]];

const NAME = "1 to 63 of a-z, 0-9 and -, with no - at either end";

export const nodeId = named(parseNodeId, NAME);
export const poolId = named(parsePoolId, NAME);
export const clusterName = named((text) => parseNodeId(text) as string, NAME);
export const vaultId = named(parseVaultId, "32 hexadecimal digits, as `hotspare init` writes them");

export const nodeIds = listOf(nodeId, "a list of host ids");
export const threeNodes: Check<readonly NodeId[]> = {
  item: nodeId,
  accepted: "a list of three different ids of hosts or proxies",
  parse: (raw) => {
    const ids = nodeIds.parse(raw);
    return ids?.length === 3 && new Set(ids).size === 3 ? ids : undefined;
  },
};
export const poolIds = listOf(poolId, "a list of pool ids");

export const address = text(parseAddress, 'host:port, such as "127.0.0.1:7100" or "[::1]:7100"');
export const floatingIp: Check<string> = {
  ...text(parseFloatingIp, "an address with its netmask, such as 10.0.0.100/24 or fd00::100/64"),
  suggest: (raw) =>
    isIP(raw) === 0 ? null : `the address with its netmask, such as ${raw}/${raw.includes(":") ? 64 : 24}`,
};
export const interfaceName = text(
  matching(/^[A-Za-z0-9][A-Za-z0-9_.-]{0,14}$/),
  "the name of a network interface, such as eth0",
);
/** A path that stays as written. */
export const writtenPath: Check<string> = {
  ...text((value) => (isPath(value) ? value : null), "a path; a relative one starts at the file"),
  suggest: (raw) => {
    const below = /^(?:~|\$HOME|\$\{HOME\})(\/.*)?$/.exec(raw);
    if (below) return `\${HOME}${below[1] ?? ""}, or a path that begins with /`;
    const [, path] = /^file:\/\/(\/.+)$/i.exec(raw) ?? [];
    if (path !== undefined) return `${path}, without file://`;
    return isForeignPath(raw) ? "a path of this system, such as /srv/hotspare" : null;
  },
};
export const filePath: Check<string, "path"> = { ...writtenPath, kind: "path" };
/** The place of a vault that is a folder. */
export const vaultPath: Check<string, "path"> = {
  ...filePath,
  suggest: (raw) => {
    const [, bucket] = /^s3:\/\/([^/]+)/i.exec(raw) ?? [];
    if (bucket !== undefined) return `a folder, or vault.s3.bucket: ${bucket} in its place`;
    return filePath.suggest?.(raw) ?? null;
  },
};
/** Where backups go. `backups-of.ts` completes a relative path. */
export const backupPlace: Check<string> = {
  ...writtenPath,
  accepted: `${writtenPath.accepted}, or s3://bucket/prefix`,
  suggest: (raw) => {
    const [, bucket] = /^s3:\/\/([^/]*)/i.exec(raw) ?? [];
    if (bucket === undefined) return writtenPath.suggest?.(raw) ?? null;
    const rule = bucketName.parse(bucket) === undefined ? bucketName.accepted : `a prefix of ${bucketPrefix.accepted}`;
    return `s3://bucket/prefix, with ${rule}`;
  },
  parse: (raw) => {
    const [, bucket, prefix = ""] = /^s3:\/\/([^/]*)(?:\/(.*))?$/i.exec(String(raw)) ?? [];
    if (bucket === undefined) return writtenPath.parse(raw);
    const folder = prefix.replace(/\/+$/, "");
    const isFine =
      bucketName.parse(bucket) !== undefined && (folder === "" || bucketPrefix.parse(folder) !== undefined);
    return isFine ? `s3://${bucket}${folder === "" ? "" : `/${folder}`}` : undefined;
  },
};
/** Upper case only, so that the error does not show a secret that was written here by mistake. */
export const variable = text(
  matching(/^[A-Z_][A-Z0-9_]{0,63}$/),
  "the name of an environment variable: A-Z, 0-9 and _",
);
export const routeHost = text(
  (value) => matching(/^[a-z0-9_](?:[a-z0-9_.-]{0,251}[a-z0-9_])?$/)(value.toLowerCase()),
  "a host name without a port",
);
const MAX_CERTIFICATES = 100;
/** The authority looks each name up. */
const certificateHost = text(
  (value) =>
    (/^(?=.{1,253}$)[a-z0-9-]{1,63}(?:\.[a-z0-9-]{1,63})*$/i.test(value) && isIP(value) === 0
      ? value
      : null
    )?.toLowerCase() ?? null,
  "a host name without a port or *",
);
export const certificateHosts: Check<readonly string[]> = {
  item: certificateHost,
  accepted: `a host name without a port or *, or a list of at most ${MAX_CERTIFICATES}`,
  parse: (raw) => {
    const names = oneOrMore(certificateHost, "").parse(raw);
    return names === undefined || names.length > MAX_CERTIFICATES ? undefined : [...new Set(names)];
  },
};
/** A route may contain `*`, which stands for itself, because released configurations may have one. */
export const routePath = text(parseRoutePath, "a path that begins with /, without . or .. parts, query or %");
const pathWithoutPattern: Check<string> = {
  ...text((value) => (value.includes("*") ? null : parseRoutePath(value)), ""),
  suggest: (raw) => {
    const [, prefix] = /^(\/[^*]*?)\/?\*+$/.exec(raw) ?? [];
    return prefix === undefined ? null : `${prefix}, which includes every path below it`;
  },
};
const somePaths = oneOrMore(pathWithoutPattern, "");
export const routePaths: Check<readonly string[]> = {
  accepted: "a path that begins with /, a list of some, or none",
  parse: (raw) => (raw === "none" ? [] : somePaths.parse(raw)),
  suggest: (raw) => pathWithoutPattern.suggest?.(raw) ?? null,
};
export const application = text(
  parseApplication,
  "spaces, the name of a package, or a module's path that begins with ./, ../ or /",
);

export const shellCommand = text(
  matching(/^[^\0\r\n]{1,4096}$/),
  "a command for a shell, in one line, such as node server.js",
);

export const networks = listOf(
  text(parseNetwork, "an address or a network"),
  'a list of addresses and networks, such as ["10.0.0.1", "192.168.0.0/16", "fd00::/8"]',
);

export const spaceNames: Check<readonly string[]> = oneOrMore(
  text(matching(/^(?:\*|[A-Za-z0-9][A-Za-z0-9._-]{0,127}\*?)$/), ""),
  "the name of a space, a beginning with * behind it, or a list of some",
);

const pageOrigins = oneOrMore(text(parseOrigin, ""), "");
/** Returns `["*"]` for every origin, and an empty list for none. */
export const origins: Check<readonly string[]> = {
  accepted: 'an origin such as https://app.example, a list of some, "*" for every one, or none',
  parse: (raw) => {
    if (raw === "none") return [];
    const found = pageOrigins.parse(raw);
    return found?.includes("*") ? ["*"] : found;
  },
};

const hashes = oneOrMore(text(matching(/^[0-9a-f]{64}$/), ""), "");
export const operatorHashes: Check<readonly string[]> = {
  ...hashes,
  accepted: "64 hexadecimal digits in lower case, or a list of some",
};
export const tokenHashes: Check<"none" | readonly string[]> = {
  accepted: "64 hexadecimal digits in lower case, a list of some, or none",
  parse: (raw) => (raw === "none" ? raw : hashes.parse(raw)),
};

export const commandLine: Check<CommandLine> = {
  accepted: 'a list of texts, the program first, such as ["./move-address.sh", "eth0"]',
  parse: (raw) => {
    const [program, ...args] =
      listOf(
        text((value) => (value.includes("\0") ? null : value), ""),
        "",
      ).parse(raw) ?? [];
    return program === undefined || program.trim() === "" ? undefined : [program, ...args];
  },
};

export const bucketName = text(
  matching(/^[a-z0-9][a-z0-9.-]{1,61}[a-z0-9]$/),
  "the name of a bucket: 3 to 63 of a-z, 0-9, . and -",
);
export const bucketPrefix = text(
  matching(/^[A-Za-z0-9._-]+(?:\/[A-Za-z0-9._-]+)*$/),
  "letters, digits, ., _ and -, in parts between slashes",
);
export const word = text(matching(/^[A-Za-z0-9._-]{1,64}$/), "1 to 64 letters, digits, ., _ and -");
export const storeUrl = text(parseStoreUrl, "an http or https URL of host and port alone");

const MAIL_ADDRESS = /^[^\s@<>",;:()[\]\\]{1,64}@[A-Za-z0-9](?:[A-Za-z0-9.-]{0,251}[A-Za-z0-9])?$/;
export const mailAddress = text(matching(MAIL_ADDRESS), "an address such as ops@example.org");
export const mailAddresses = oneOrMore(mailAddress, "an address such as ops@example.org, or a list of some");
export const mailServer = hidden(
  (value) => /^smtps?:\/\/(?:\S*@)?(?:[A-Za-z0-9.-]+|\[[0-9A-Fa-f:.]+\])(?::\d{1,5})?\/?$/.test(value),
  "smtp://user:password@host:587, or smtps://… for a server that begins with TLS",
);
export const hiddenUrl = hidden(
  (value) => /^https?:$/.test(URL.parse(value)?.protocol ?? ""),
  "a URL that begins with https:// or http://",
);
export const topicUrl = hidden(
  (value) => /^https?:\/\/[^/?#]+\/[A-Za-z0-9_-]{1,64}$/.test(value),
  "the URL of a topic, such as https://ntfy.sh/my-topic",
);

export const acmeDirectory = text(
  (value) => (/^https:$/.test(URL.parse(value)?.protocol ?? "") ? value : null),
  "a URL that begins with https://",
);

export const webhookUrl = text(parseWebhookUrl, "an https URL without user and password; http only on this machine");

export const flag: Check<boolean> = {
  accepted: "true or false",
  parse: (raw) => (raw === true || raw === "true" ? true : raw === false || raw === "false" ? false : undefined),
};

export function oneOf<const Word extends string>(...words: readonly Word[]): Check<Word> {
  return { accepted: words.join(" or "), parse: (raw) => words.find((word) => word === raw) };
}

/** Like `oneOf`, with other words that people use for the same. */
export function oneOfAliased<const Word extends string>(
  aliases: Readonly<Record<string, Word>>,
  ...words: readonly Word[]
): Check<Word> {
  const { accepted, parse } = oneOf(...words);
  return {
    accepted,
    parse: (raw) => parse(typeof raw === "string" && Object.hasOwn(aliases, raw) ? aliases[raw] : raw),
  };
}

/** Accepts one of the words, or a list of them. */
export function someOf<const Word extends string>(...words: readonly Word[]): Check<readonly Word[]> {
  return oneOrMore(oneOf(...words), `one of ${words.join(", ")}, or a list of some`);
}

/** Also accepts a number as text, because `${…}` produces text. */
export const count = (min: number, max: number): Check<number> => ({
  accepted: `a whole number from ${min} to ${max}`,
  parse: (raw) => within(min, max, typeof raw === "string" && /^\d{1,15}$/.test(raw) ? Number(raw) : raw),
});

/** The bounds are durations, such as `10ms`. */
export const duration = (min: string, max: string): Check<number, "duration"> => ({
  kind: "duration",
  accepted: `a duration (ms, s, m, h, d) from ${min} to ${max}`,
  parse: quantity(min, max, parseDuration),
});

/** The bounds are sizes, such as `64KiB`. */
export const byteSize = (min: string, max: string): Check<number, "size"> => ({
  kind: "size",
  accepted: `a size (B, KiB, MiB, GiB, TiB) from ${min} to ${max}`,
  parse: quantity(min, max, parseByteSize),
});

function quantity(min: string, max: string, parse: (text: string) => number | null): Check<number>["parse"] {
  const [least, most] = [parse(min) ?? Number.NaN, parse(max) ?? Number.NaN];
  // YAML reads a plain `0` as a number.
  return (raw) => within(least, most, typeof raw === "string" ? parse(raw) : raw === 0 ? 0 : undefined);
}

const within = (min: number, max: number, value: unknown): number | undefined =>
  typeof value === "number" && Number.isSafeInteger(value) && value >= min && value <= max ? value : undefined;

function listOf<T>(item: Check<T>, accepted: string): Check<readonly T[]> {
  const parse = (raw: unknown): readonly T[] | undefined => {
    if (!Array.isArray(raw)) return undefined;
    const items = raw.map((value) => item.parse(value));
    return items.every((value) => value !== undefined) ? items : undefined;
  };
  return { accepted, parse, item };
}

/** Accepts a single value as a list of one. */
function oneOrMore<T>(item: Check<T>, accepted: string): Check<readonly T[]> {
  const list = listOf(item, accepted);
  const parse = (raw: unknown): readonly T[] | undefined => {
    const found = list.parse(Array.isArray(raw) ? raw : [raw]);
    return found?.length === 0 ? undefined : found;
  };
  return { accepted, parse };
}

/** Returns the address or network as written. */
function parseNetwork(value: string): string | null {
  const [address = "", prefix, ...more] = value.split("/");
  const bits = { 0: -1, 4: 32, 6: 128 }[isIP(address)] ?? -1;
  if (bits < 0 || more.length > 0) return null;
  return prefix === undefined || (/^\d{1,3}$/.test(prefix) && Number(prefix) <= bits) ? value : null;
}

function text<T>(parse: (value: string) => T | null, accepted: string): Check<T> {
  return { accepted, parse: (raw) => (typeof raw === "string" ? (parse(raw) ?? undefined) : undefined) };
}

/** Accepts a text with a secret in it. */
function hidden(isFine: (value: string) => boolean, accepted: string): Check<HiddenText> {
  return text((value) => (value.length <= 2048 && isFine(value) ? new HiddenText(value) : null), accepted);
}

function named<T>(parse: (value: string) => T, accepted: string): Check<T> {
  return text((value) => {
    try {
      return parse(value);
    } catch {
      return null;
    }
  }, accepted);
}

function matching(pattern: RegExp): (value: string) => string | null {
  return (value) => (pattern.test(value) ? value : null);
}

/** Rejects what a shell or Windows would read differently: a folder named `~` is never intended. */
const isPath = (value: string): boolean =>
  value.trim() !== "" &&
  !value.includes("\0") &&
  !/^(?:~(?:\/|$)|\$[A-Za-z_]|[a-z][a-z0-9+.-]*:\/\/)/i.test(value) &&
  !isForeignPath(value);

/** Whether it is a drive or a share of Windows. */
const isForeignPath = (value: string): boolean => process.platform !== "win32" && /^(?:[a-z]:[\\/]|\\\\)/i.test(value);

function parseStoreUrl(value: string): string | null {
  const url = URL.parse(value);
  const isPlain = url !== null && /^https?:$/.test(url.protocol) && `${url.origin}/` === url.href;
  return isPlain ? url.origin : null;
}

/** Returns the origin as browsers send it. Pages in the shell of an application have a scheme of its own. */
function parseOrigin(value: string): string | null {
  if (value === "*" || /^(?!https?:)[a-z][a-z0-9+.-]*:\/\/[a-z0-9.-]+(?::\d{1,5})?$/.test(value)) return value;
  return parseStoreUrl(value);
}

function parseWebhookUrl(value: string): string | null {
  const url = URL.parse(value);
  if (url === null || url.username !== "" || url.password !== "") return null;
  return url.protocol === "https:" || (url.protocol === "http:" && isLoopback(url.hostname)) ? value : null;
}

/** Accepts a prefix of whole segments. `/a` and `/a/` are equal; the result has no final slash. */
function parseRoutePath(value: string): string | null {
  if (!/^\/[A-Za-z0-9._~!$&'()*+,;=:@/-]{0,1023}$/.test(value) || /\/(?:\.{0,2})\//.test(`${value}/`.slice(0, -1)))
    return null;
  if (/\/\.{1,2}$/.test(value)) return null;
  return value.length > 1 && value.endsWith("/") ? value.slice(0, -1) : value;
}

/** Rejects a bare `app.ts`, which would be looked up as a package. */
function parseApplication(value: string): string | null {
  if (/^(?:\.{1,2})?\//.test(value)) return isPath(value) ? value : null;
  if (/\.[cm]?[jt]s$/.test(value)) return null;
  return matching(/^(?:@[a-z0-9~-][a-z0-9._~-]*\/)?[a-z0-9~-][a-z0-9._~/-]*$/)(value);
}
