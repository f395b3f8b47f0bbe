/**
 * The effective configuration: `hotspare.yaml` with every default filled in, units resolved (milliseconds, bytes) and
 * paths made absolute. `load-config.ts` makes it; nothing else reads the file. Its fields follow from the rows of
 * `settings.ts`, which say what they mean; this file has only those that differ from the keys.
 */
import type { NodeId, VaultId } from "../../ids.ts";
import type { Address } from "../../net/address.ts";
import type { CommandLine } from "./checks.ts";
import type { HiddenText } from "./hidden-text.ts";
import type { Section } from "./section.ts";
import type { TlsSection } from "./tls-settings.ts";

export interface Config extends Omit<Section<"">, "secret" | "vault" | "tls"> {
  /** Absolute path of the file. */
  readonly file: string;
  /** Hash of everything that all nodes must agree on, for `status` and `doctor`. */
  readonly hash: string;
  readonly secret: SecretSource;
  readonly vault: {
    /** An absolute path, or the text that `shared/vault/vault-place.ts` describes. */
    readonly directory: string;
    /** Nodes that keep the vault on their own disks; empty: it is in a folder or bucket. */
    readonly members: readonly VaultMember[];
    /** `null` until `hotspare init` has created the vault and written its id. */
    readonly id: VaultId | null;
    /** The file with the key of an encrypted vault; `null`: it is not encrypted. `vaultPlaceOf` joins both. */
    readonly key: string | null;
  };
  readonly proxies: readonly ProxyConfig[];
  /** For the whole cluster; pools have their own. */
  readonly addresses: readonly FloatingAddress[];
  readonly hosts: readonly HostConfig[];
  readonly pools: readonly PoolConfig[];
  /** The pool of a file without pools, for any hosts. Pools that are added while the cluster runs begin with its values. */
  readonly poolDefaults: PoolConfig;
  readonly tls: TlsConfig;
  /** Where hosts copy the pools. */
  readonly backup: readonly BackupConfig[];
  /** Hooks that this machine's hosts call, in the order of the file. */
  readonly hooks: readonly HookConfig[];
  /** People to whom the proxies of this machine send a message when something needs a person. */
  readonly notify: readonly NotifyConfig[];
  /** Rights in spaces; empty: everybody has all rights. Several entries for the same token add up. */
  readonly tokens: readonly TokenConfig[];
  /** People and programs that may use the admin listeners from other machines. */
  readonly operators: readonly OperatorConfig[];
}

export interface VaultMember {
  readonly id: NodeId;
  /** Where it listens. */
  readonly address: Address;
  /** Where it keeps its part of the vault. */
  readonly folder: string;
}

/** `null`: no TLS for this section. */
export type TlsConfig = Readonly<Record<Exclude<TlsSection, "public">, TlsFiles | null>> & {
  readonly public: TlsFiles | IssuedTls | null;
};

/** Certificates that the proxies order from an authority. */
export interface IssuedTls {
  readonly acme: AcmeConfig;
}

export interface AcmeConfig extends Omit<Section<"tls.public.acme.">, "email" | "folder"> {
  readonly email: string;
  readonly folder: string;
}

/** Absolute paths of PEM files. */
export interface TlsFiles {
  readonly cert: string;
  readonly key: string;
  /** CA that must have signed the other side's certificate; `null`: the other side needs no certificate. */
  readonly ca: string | null;
}

export interface BackupConfig extends Pick<Section<"backup[].">, "everyMs" | "keepMs" | "pools" | "key"> {
  /** An absolute path, or a text of `formatBucketUrl`. */
  readonly to: string;
}

export interface HookConfig extends Pick<Section<"hooks[].">, "on" | "timeoutMs" | "pools"> {
  /** The place in the file, such as `hooks[0]`, for error messages. */
  readonly name: string;
  readonly action: HookAction;
}

export type HookAction =
  | { readonly type: "command"; readonly command: CommandLine }
  | { readonly type: "webhook"; readonly url: string; readonly secret: SecretSource };

export type NotifyConfig =
  | {
      readonly type: "mail";
      readonly to: string;
      /** `null`: it follows from the server. */
      readonly from: string | null;
      readonly server: HiddenText;
    }
  | { readonly type: "webhook" | "ntfy"; readonly url: HiddenText };

export type TokenConfig = Section<"tokens[].">;
export type OperatorConfig = Section<"operators[].">;
export type SecretSource = { readonly file: string } | { readonly env: string };

export interface ProxyConfig extends Section<"proxies[]."> {
  readonly trust: readonly string[];
}

/** An address that one of the proxies holds, so that clients need only one. */
export type FloatingAddress = Section<"addresses[].">;

export interface HostConfig extends Section<"hosts[]."> {
  /** Absent: `threads` is the default, of which a small machine with many pools uses less. */
  readonly areThreadsWritten?: true;
}

export interface PoolConfig extends Section<"pools[]."> {
  /** The application as written, which is equal on all machines; `app` is the absolute path of a module. */
  readonly writtenApp: string;
  readonly schedules: readonly ScheduledRequest[];
  readonly routes: readonly Route[];
  readonly addresses: readonly FloatingAddress[];
  /** Never empty. */
  readonly preferred: readonly NodeId[];
  /** The order as written; empty: it follows from the hosts' `mode`. */
  readonly writtenPreferred: readonly NodeId[];
}

export type ScheduledRequest = Section<"pools[].schedules[].">;
export type WorkersConfig = PoolConfig["workers"];
export type Route = Section<"pools[].routes[].">;
