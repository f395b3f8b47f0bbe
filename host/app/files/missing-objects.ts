/** Finds objects that the state of a pool uses and its vault lacks. It lists folders, and reads no bytes of objects that are there. */
import type { PoolId } from "../../../shared/ids.ts";
import { contentFolder, contentName, type VaultFolder } from "../../../shared/vault/layout.ts";
import type { Vault } from "../../../shared/vault/vault.ts";
import type { Db } from "../../store/sqlite/db.ts";
import { listUsedObjects, type SizedObject } from "./content-table.ts";

export interface MissingSearch {
  readonly pool: PoolId;
  readonly vault: () => Pick<Vault, "list" | "get">;
  readonly read: <Result>(run: (db: Db) => Result) => Promise<Result> | Result;
  readonly signal?: AbortSignal | undefined;
}

const PAGE = 500;
/** The search ends with so many. */
export const MAX_MISSING = 1000;

/** `folders`: how many it has listed. @throws {HotspareError} HS_VAULT_IO; the signal's reason */
export async function findMissingObjects({ pool, vault, read, signal }: MissingSearch): Promise<{
  readonly missing: readonly SizedObject[];
  readonly folders: number;
}> {
  const missing: SizedObject[] = [];
  const listed = new Set<VaultFolder>();
  let names: ReadonlySet<string> = new Set();
  // The objects of one folder follow each other.
  for await (const object of usedObjects(read)) {
    signal?.throwIfAborted();
    const [folder, name] = [contentFolder(pool, object.sha256), contentName(pool, object)];
    if (!listed.has(folder)) names = new Set((await vault().list(folder)).map((one) => `${folder}/${one}`));
    listed.add(folder);
    // The listing may be older than the object.
    if (!names.has(name) && (await vault().get(name, { offset: 0, maxBytes: 1 })) === null) missing.push(object);
    if (missing.length === MAX_MISSING) break;
  }
  return { missing, folders: listed.size };
}

async function* usedObjects(read: MissingSearch["read"]): AsyncGenerator<SizedObject, void, void> {
  for (let after: string | undefined = ""; after !== undefined;) {
    const last: string = after;
    const page = await read((db) => listUsedObjects(db, last, PAGE));
    yield* page;
    after = page[PAGE - 1]?.sha256;
  }
}
