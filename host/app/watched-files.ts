/** Checks what an application passes to `pool.files`. Node.js runs it without a check of its types. */
import { isThenable } from "../store/scoped-db.ts";
import { Readable } from "node:stream";
import { inspect } from "node:util";
import { isHotspareError } from "../../shared/errors.ts";
import { noteHandedOver, traceCall } from "../../shared/runtime/application-place.ts";
import { warnOfUnknownOption } from "./calls/source/warn-at-place.ts";
import { bytesOf, misuse } from "./body/file-source.ts";
import type { Files, StoreOptions } from "./files.ts";
import type { Uploads } from "./uploads.ts";
import { PoolCalls } from "./calls/pool-calls.ts";
import type { UnnamedFiles } from "./calls/unnamed-files.ts";

/**
 * A transfer that fails without an `await`, such as that of a client who left, ends no host. No answer waits for it: it may
 * itself wait for the client. No function takes a promise for a value.
 */
export function watchedFiles(files: Files, calls: PoolCalls, unnamed: UnnamedFiles): Files {
  const checked =
    <Values extends readonly unknown[], Result>(name: string, run: (...values: Values) => Result) =>
    (...values: Values): Result => {
      refusePromises(`pool.files.${name}`, values);
      return run(...values);
    };
  const { uploads } = files;
  const append = checked("uploads.append", async (...[id, source, how]: Parameters<Uploads["append"]>) => {
    warnOfUnknownOption("pool.files.uploads.append", how, ["offset", "length", "pathOf", "signal"]);
    return await uploads.append(id, bytesOf(source), how);
  });
  const store = checked("store", async (...[source, options]: Parameters<Files["store"]>) =>
    files.store(bytesOf(source), checkedOptions(options)),
  );
  const trackedStore: Files["store"] = (...call) => {
    unnamed.stored(PoolCalls.present, traceCall(trackedStore));
    return calls.track("pool.files.store", async () => await store(...call), { caller: PoolCalls.present });
  };
  return {
    uploads: {
      begin: checked("uploads.begin", (...call: Parameters<Uploads["begin"]>) => {
        unnamed.named();
        return uploads.begin(...call);
      }),
      find: checked("uploads.find", (...call: Parameters<Uploads["find"]>) => uploads.find(...call)),
      abandon: checked("uploads.abandon", (...call: Parameters<Uploads["abandon"]>) => uploads.abandon(...call)),
      append: (...call) =>
        calls.track("pool.files.uploads.append", async () => await append(...call), { caller: PoolCalls.present }),
    },
    store: trackedStore,
    put: checked("put", (...[db, commit, place, content]: Parameters<Files["put"]>) => {
      if (content === undefined)
        throw misuse("pool.files.put takes four arguments: db, commit, the place and the content");
      const { sha256 }: { readonly sha256?: unknown } = Object(content) as object;
      if (typeof sha256 !== "string") throw misuse("pool.files.put needs what pool.files.store has returned");
      unnamed.named();
      return files.put(db, commit, place, content);
    }),
    delete: checked("delete", (...[db, commit, place]: Parameters<Files["delete"]>) => {
      if (place === undefined) throw misuse("pool.files.delete takes three arguments: db, commit and the place");
      return files.delete(db, commit, checkedPlace("delete(db, commit, place)", place));
    }),
    clear: checked("clear", (...[db, commit, folder, most]: Parameters<Files["clear"]>) => {
      if (typeof commit === "string") throw misuse("pool.files.clear takes db and commit before the folder");
      return files.clear(db, commit, checkedText("clear(db, commit, folder, most)", "folder", folder), most);
    }),
    find: checked("find", (...[db, place]: Parameters<Files["find"]>) =>
      files.find(db, checkedPlace("find(db, place)", place)),
    ),
    // JSON would make `{}` of a generator.
    list: checked("list", (...[db, folder, page]: Parameters<Files["list"]>) => [
      ...files.list(db, checkedText(LIST, "folder", folder), wholePage(page)),
    ]),
    // Fastify sends a stream, and would make `{}` of a generator.
    read: checked("read", (...[file, range]: Parameters<Files["read"]>) => {
      checkRead(file, range);
      return Readable.from(handingOver(files.read(file, range)), { objectMode: false });
    }),
  };
}

/** A file that is deleted or damaged is so at each host. It must not end them if `pipe` passes the error to nobody. */
async function* handingOver(pieces: AsyncIterable<Uint8Array>): AsyncIterable<Uint8Array> {
  try {
    yield* pieces;
  } catch (error) {
    if (isHotspareError(error) && error.code !== "HS_INTERNAL") noteHandedOver(error);
    throw error;
  }
}

/** A limit such as "10mb" would be none. */
function checkedOptions(options: StoreOptions | undefined): StoreOptions | undefined {
  warnOfUnknownOption("pool.files.store", options, ["maxBytes", "signal"]);
  const limit: unknown = options?.maxBytes;
  if (limit === undefined || !Number.isNaN(Number(limit))) return options;
  throw misuse(`pool.files.store needs a number of bytes as maxBytes, and got ${inspect(limit)}`);
}

/** SQLite's error would speak of a statement that the application never wrote. */
function checkedPlace<Place>(call: string, place: Place): Place {
  const { folder, path } = Object(place) as { readonly folder?: unknown; readonly path?: unknown };
  if (folder === undefined || path === undefined) throw misuse(`pool.files.${call} needs a place as { folder, path }`);
  checkedText(call, "folder", folder);
  checkedText(call, "path", path);
  return place;
}

/** Anything else would match no entry, and nobody would notice. */
function checkedText(call: string, name: string, value: unknown): string {
  if (typeof value === "string") return value;
  throw misuse(`pool.files.${call} needs a text as ${name}, and got ${value === null ? "null" : typeof value}`);
}

type Page = Parameters<Files["list"]>[2];

const LIST = "list(db, folder, { from, after, limit })";
/** For SQLite. */
const NO_LIMIT = -1;

/** People pass `null` for the first page. */
function wholePage(page: Partial<Page> | undefined): Page {
  if (typeof (page ?? {}) !== "object")
    throw misuse(`pool.files.${LIST} needs an object after the folder, and got ${inspect(page)}`);
  warnOfUnknownOption("pool.files.list", page, ["from", "after", "limit"]);
  return {
    from: checkedText(LIST, "from", page?.from ?? ""),
    after: checkedText(LIST, "after", page?.after ?? ""),
    limit: page?.limit ?? NO_LIMIT,
  };
}

/** Wrong arguments would give an empty file. */
function checkRead(file: unknown, range: unknown): void {
  const { sha256, bytes } = Object(file) as { readonly sha256?: unknown; readonly bytes?: unknown };
  if (typeof sha256 !== "string" || typeof bytes !== "number")
    throw misuse("pool.files.read needs what pool.files.find has returned, which is null for a missing file");
  const { start, end } = Object(range) as { readonly start?: unknown; readonly end?: unknown };
  if (range !== undefined && !(Number(start) >= 0 && Number(end) >= 0))
    throw misuse(
      "pool.files.read needs a range as { start, end }, with the end exclusive; for the rest pass file.bytes",
    );
}

/**
 * Refuses promises where a function of the pool takes values. JavaScript would find no properties in them, and blame
 * the client for a wrong value, or read an empty file. @throws {TypeError} which names the missing `await`
 */
function refusePromises(call: string, values: readonly unknown[]): void {
  for (const value of values) {
    if (isThenable(value)) throw missingAwait(call, "a promise");
    const name = promiseIn(value);
    if (name !== null) throw missingAwait(call, `a promise as \`${name}\``);
  }
}

/** Returns the name of a property of a plain object that is a promise; `null`: none. */
function promiseIn(value: unknown): string | null {
  if (typeof value !== "object" || value === null || !isPlain(value)) return null;
  for (const name of Object.keys(value)) if (isThenable((value as Record<string, unknown>)[name])) return name;
  return null;
}

function isPlain(value: object): boolean {
  const prototype = Object.getPrototypeOf(value) as object | null;
  return prototype === null || prototype === Object.prototype;
}

const missingAwait = (call: string, found: string): TypeError =>
  Object.assign(new TypeError(`${call} got ${found}. Is an \`await\` missing?`), { code: "ERR_INVALID_ARG_TYPE" });
