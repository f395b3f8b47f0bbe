/**
 * Writes nodes and pools that were added or removed at run time into a copy of `hotspare.yaml`, for programs that start
 * while the vault cannot be read. Changes only their entries: comments, order and style stay.
 */
import { isAlias, isMap, isScalar, isSeq, visit, type Document, type YAMLMap, type YAMLSeq } from "yaml";
import { HotspareError } from "../errors.ts";
import type { Decisions } from "../formats/revisions/decisions.ts";
import { addressesText } from "../config/floating-addresses.ts";
import {
  type Config,
  type FloatingAddress,
  type HostConfig,
  type PoolConfig,
  type ProxyConfig,
  type Route,
} from "../config/settings/config.ts";
import { effectiveConfig } from "./effective-config.ts";
import { loadConfig } from "../config/load-config.ts";
import { lockConfig } from "./lock-config.ts";
import { SETTINGS } from "../config/settings/settings.ts";
import type { Env } from "../config/env-substitution.ts";
import { editConfig } from "./write-config.ts";
import { formatAddress } from "../net/address.ts";

/**
 * Returns `false` if the file is up to date. Several processes may call it at the same time.
 * @throws {HotspareError} HS_CONFIG_INVALID, HS_CONFIG_LOCKED, HS_CONFIG_UNWRITABLE; the file is then unchanged.
 */
export async function writeMembership(file: string, env: Env, decisions: Decisions): Promise<boolean> {
  if (!isOutdated(loadConfig(file, env), decisions)) return false;
  const lock = await lockConfig(file);
  try {
    const config = loadConfig(file, env);
    if (!isOutdated(config, decisions)) return false;
    const sum = effectiveConfig(config, decisions);
    editConfig(file, env, lock, (document) => editMembership(document, config, sum));
    return true;
  } finally {
    await lock.release();
  }
}

/** Returns whether the file differs from the decisions. */
export const isOutdated = (file: Config, decisions: Decisions): boolean => effectiveConfig(file, decisions) !== file;

/**
 * Changes the document of `file` so that it contains the nodes and pools of `sum`.
 * @throws {HotspareError} HS_CONFIG_UNWRITABLE if an entry to change is shared with other places of the file.
 */
export function editMembership(document: Document, file: Config, sum: Config): void {
  const edit = new MembershipEdit(document, file.file);
  edit.list("proxies", file.proxies, sum.proxies, proxyEntry);
  edit.list("hosts", file.hosts, sum.hosts, hostEntry);
  for (const [at, { id, writtenPreferred }] of file.pools.entries()) {
    const kept = sum.pools.find((pool) => pool.id === id)?.writtenPreferred ?? writtenPreferred;
    if (writtenPreferred.length > kept.length) edit.preferred(at, writtenPreferred, kept);
  }
  for (const [at, { pools }] of file.hooks.entries())
    if (pools !== null) edit.texts(["hooks", at, "pools"], pools, sum.hooks[at]?.pools ?? []);
  const readdressed = [...file.pools.entries()].flatMap(([at, { id, addresses }]) => {
    const next = sum.pools.find((pool) => pool.id === id)?.addresses ?? addresses;
    return addressesText(next) === addressesText(addresses) ? [] : [{ at, next }];
  });
  if (edit.hasPools) for (const { at, next } of readdressed) edit.addresses(at, next);
  if (idsOf(file.pools) !== idsOf(sum.pools) || (!edit.hasPools && readdressed.length > 0))
    edit.pools(file.pools, sum.pools);
}

const idsOf = (pools: readonly PoolConfig[]): string => pools.map(({ id }) => id).join(" ");

type Entry = Readonly<Record<string, unknown>>;

class MembershipEdit {
  readonly #document: Document;
  readonly #file: string;

  constructor(document: Document, file: string) {
    this.#document = document;
    this.#file = file;
  }

  list<Node extends { readonly id: string }>(
    key: "hosts" | "proxies" | "pools",
    before: readonly Node[],
    after: readonly Node[],
    entryOf: (node: Node) => Entry,
  ): void {
    const added = after.filter((node) => !before.some(({ id }) => id === node.id));
    const gone = before.map(({ id }) => !after.some((node) => node.id === id));
    if (added.length === 0 && !gone.includes(true)) return;
    const list = this.#list([key]);
    const neighbour = list.items.findLast((item) => isMap(item));
    const flow = neighbour === undefined || neighbour.flow === true;
    this.#delete(list, key, gone);
    for (const node of added) list.add(this.#node(entryOf(node), flow));
  }

  preferred(at: number, before: readonly string[], kept: readonly string[]): void {
    const path = ["pools", at, "preferred"];
    if (kept.length === 0) return void this.#document.deleteIn(path);
    this.texts(path, before, kept);
  }

  texts(path: readonly (string | number)[], before: readonly string[], kept: readonly string[]): void {
    const gone = before.map((text) => !kept.includes(text));
    if (gone.includes(true)) this.#delete(this.#list(path), nameOf(path), gone);
  }

  /** Whether the file names its pools. */
  get hasPools(): boolean {
    const written = this.#document.getIn(["pools"], true);
    return isSeq(written) && written.items.length > 0;
  }

  /** A file without pools has `main`. If another pool is added, the file must name `main`. */
  pools(before: readonly PoolConfig[], after: readonly PoolConfig[]): void {
    this.list("pools", this.hasPools ? before : [], after, poolEntry);
  }

  addresses(at: number, next: readonly FloatingAddress[]): void {
    const path = ["pools", at, "addresses"];
    this.#requireOwn(this.#document.getIn(["pools", at], true), `pools[${at}]`);
    if (next.length === 0) return void this.#document.deleteIn(path);
    this.#document.setIn(path, this.#document.createNode(next.map(addressEntry), { flow: true }));
  }

  #list(path: readonly (string | number)[]): YAMLSeq {
    const found: unknown = this.#document.getIn(path, true);
    if (isSeq(found)) return found.anchor === undefined ? found : this.#refuse(nameOf(path), "has an anchor (&)");
    if (found !== undefined && found !== null && !(isScalar(found) && found.value === null))
      return this.#refuse(nameOf(path), isAlias(found) ? "is a YAML alias (*)" : "is not a list");
    const list = this.#document.createNode([]) as YAMLSeq;
    this.#document.setIn(path, list);
    return list;
  }

  #delete(list: YAMLSeq, name: string, gone: readonly boolean[]): void {
    for (const [at, isGone] of [...gone.entries()].toReversed()) {
      if (!isGone) continue;
      this.#requireOwn(list.items[at], `${name}[${at}]`);
      list.delete(at);
    }
  }

  /** Rejects an entry with an anchor, because other places refer to it. */
  #requireOwn(item: unknown, name: string): void {
    if (isAlias(item)) this.#refuse(name, "is a YAML alias (*)");
    visit(item as YAMLMap, {
      Value: (_, { anchor }) => void (anchor !== undefined && this.#refuse(name, "has an anchor (&)")),
    });
  }

  #node(entry: Entry, flow: boolean): YAMLMap {
    const node = this.#document.createNode(entry, { flow }) as YAMLMap;
    if (!flow) return node;
    visit(node, {
      Scalar: (key, scalar) => {
        if (key !== "key" && typeof scalar.value === "string" && /[:$]/.test(scalar.value))
          scalar.type = "QUOTE_DOUBLE";
      },
    });
    return node;
  }

  #refuse(name: string, why: string): never {
    const reason = `${name} ${why}. Write it out, so that nodes and pools can be added and removed`;
    throw new HotspareError("HS_CONFIG_UNWRITABLE", { file: this.#file, reason });
  }
}

const nameOf = (path: readonly (string | number)[]): string =>
  path.map((part, at) => (typeof part === "number" ? `[${part}]` : at === 0 ? part : `.${part}`)).join("");

/** By list, what commands have added to the cluster and the file lacks. */
export type UnwrittenEntries = Readonly<Record<"pools" | "hosts" | "proxies", readonly Entry[]>>;

export function unwrittenEntries(file: Config, present: Config): UnwrittenEntries {
  const lacking = <Item extends { readonly id: string }>(
    all: readonly Item[],
    written: readonly Item[],
  ): readonly Item[] => all.filter(({ id }) => written.every((one) => one.id !== id));
  return {
    pools: lacking(present.pools, file.pools).map(poolEntry),
    hosts: lacking(present.hosts, file.hosts).map(hostEntry),
    proxies: lacking(present.proxies, file.proxies).map(proxyEntry),
  };
}

function hostEntry({ id, listen, control, advertise, data, mode, candidate, vault }: HostConfig): Entry {
  return {
    id,
    listen: formatAddress(listen),
    control: formatAddress(control),
    ...(formatAddress(advertise) === formatAddress(listen) ? {} : { advertise: formatAddress(advertise) }),
    data: literal(data),
    ...(mode === "restore" ? {} : { mode }),
    ...(candidate ? {} : { candidate }),
    ...(vault === null ? {} : { vault: literal(vault) }),
  };
}

function proxyEntry({ id, listen, admin, advertise, gossip }: ProxyConfig): Entry {
  return {
    id,
    listen: formatAddress(listen),
    ...(formatAddress(advertise) === formatAddress(listen) ? {} : { advertise: formatAddress(advertise) }),
    admin: formatAddress(admin),
    ...(formatAddress(gossip) === formatAddress(admin) ? {} : { gossip: formatAddress(gossip) }),
  };
}

function poolEntry({ id, writtenApp, routes, addresses, writtenPreferred }: PoolConfig): Entry {
  const isWhole = routes.length === 1 && routes[0]?.host === null && routes[0].path === "/";
  return {
    id,
    ...(writtenApp === SETTINGS["pools[].app"].fallback.written ? {} : { app: literal(writtenApp) }),
    ...(isWhole ? {} : { routes: routes.map(routeEntry) }),
    ...(addresses.length === 0 ? {} : { addresses: addresses.map(addressEntry) }),
    ...(writtenPreferred.length === 0 ? {} : { preferred: writtenPreferred }),
  };
}

const addressEntry = ({ ip, on }: FloatingAddress): Entry => ({ ip, on });

const routeEntry = ({ host, path }: Route): Entry => ({ ...(host === null ? {} : { host }), path });

/** Escapes `${`, because the text contains no variables. */
const literal = (text: string): string => text.replaceAll("${", "$${");
