/** The messages between a threaded vault and its thread. Both always have the same version, so there is no compatibility to keep. */
import type { ThreadError } from "../../runtime/threads/thread-error.ts";
import type { ThreadCancel, ThreadRequest, ThreadResponse } from "../../runtime/threads/thread-requests.ts";
import type { FileSystem } from "../mount.ts";
import type { VaultFolder, VaultName } from "../layout.ts";
import type { Content, FolderPart, PutOptions, PutResult, Range, Space } from "../vault.ts";

/** The arguments of the thread. */
export interface VaultThreadData {
  readonly directory: string;
  readonly priority?: number | undefined;
}

/** The arguments and results of each call of the vault. */
export interface VaultCalls {
  put: {
    readonly asked: { readonly name: VaultName; readonly content: Content; readonly options: PutOptions };
    readonly answer: PackedPut;
  };
  get: { readonly asked: { readonly name: VaultName; readonly range: Range }; readonly answer: Uint8Array | null };
  /** The series are independent, and an error is only that of its series. */
  list: { readonly asked: { readonly series: readonly FolderSeries[] }; readonly answer: readonly SeriesListing[] };
  sync: { readonly asked: { readonly folder: VaultFolder }; readonly answer: null };
  remove: { readonly asked: { readonly name: VaultName }; readonly answer: boolean };
  hint: { readonly asked: { readonly name: VaultName; readonly bytes: Uint8Array }; readonly answer: null };
  forbids: { readonly asked: { readonly folder: VaultFolder }; readonly answer: boolean };
  space: { readonly asked: Record<never, never>; readonly answer: Space };
  sweepTemporary: { readonly asked: { readonly olderThanMs: number }; readonly answer: number };
  fileSystem: { readonly asked: Record<never, never>; readonly answer: FileSystem };
}

export type VaultCall = keyof VaultCalls;

export type VaultRequest = {
  [Call in VaultCall]: { readonly call: Call; readonly sentMs: number } & VaultCalls[Call]["asked"];
}[VaultCall];

export type ToVaultThread =
  | ThreadRequest<VaultRequest>
  | ThreadCancel
  | { readonly type: "watch"; readonly id: number; readonly folder: VaultFolder }
  | { readonly type: "unwatch"; readonly id: number }
  | { readonly type: "close" };

export type FromVaultThread =
  | ThreadResponse
  /** Something changed in the folder that the watch `id` is for. */
  | { readonly type: "changed"; readonly id: number }
  /** A piece of a large file is done, so the thread is alive. */
  | { readonly type: "progress" };

type Failed = Exclude<PutResult["type"], "created" | "exists">;

/** The result of a put, with its error in a transferable form. */
export type PackedPut =
  | { readonly type: "created" | "exists" }
  | { readonly type: Failed; readonly error: ThreadError };

/** Folders that must be listed one after the other. */
export type FolderSeries = readonly FolderPart[];

export type SeriesListing = { readonly names: readonly (readonly string[])[] } | { readonly error: ThreadError };
