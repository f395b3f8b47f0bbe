/** Opens the files of a pool, if its application has the tables for them. */
import { mkdirSync, rmSync } from "node:fs";
import type { HotspareError } from "../../../shared/errors.ts";
import { fileTables } from "./file-tables.ts";
import { BlobStore, type BlobStoreOptions } from "./blob-store.ts";
import { PoolFiles, type PoolFilesOptions } from "./pool-files.ts";
import type { SchemaEntry } from "../../store/schema/schema-entries.ts";

/** `folder` is for these files only; its contents are removed. */
export interface OpenFilesOptions extends Omit<PoolFilesOptions, "vault">, Pick<BlobStoreOptions, "vault" | "listing"> {
  readonly schema: readonly SchemaEntry[];
  readonly onSyncFailure: (error: HotspareError) => void;
}

export function openFiles(options: OpenFilesOptions): PoolFiles | null {
  const { access, schema, folder } = options;
  if (!schema.some(({ id }) => id === fileTables.id)) return null;
  rmSync(folder, { recursive: true, force: true });
  mkdirSync(folder, { recursive: true });
  return new PoolFiles({ ...options, vault: new BlobStore({ ...options, pool: access.id }) });
}
