/** Checks what an application passes to `pool.files`. Node.js runs it without a check of its types. */
import { HotspareError } from "../../../shared/errors.ts";

/** SQLite's error would speak of a statement that the application never wrote. */
export function checkedPlace<Place>(call: string, place: Place): Place {
  const { folder, path } = Object(place) as { readonly folder?: unknown; readonly path?: unknown };
  if (folder === undefined || path === undefined) throw misuse(`pool.files.${call} needs a place as { folder, path }`);
  return place;
}

/** Wrong arguments would give an empty file. */
export function checkRead(file: unknown, range: unknown): void {
  const { sha256, bytes } = Object(file) as { readonly sha256?: unknown; readonly bytes?: unknown };
  if (typeof sha256 !== "string" || typeof bytes !== "number")
    throw misuse("pool.files.read needs what pool.files.find has returned, which is null for a missing file");
  const { start, end } = Object(range) as { readonly start?: unknown; readonly end?: unknown };
  if (range !== undefined && !(Number(start) >= 0 && Number(end) >= 0))
    throw misuse(
      "pool.files.read needs a range as { start, end }, with the end exclusive; for the rest pass file.bytes",
    );
}

const misuse = (reason: string): HotspareError => new HotspareError("HS_WRITE_MISUSE", { reason });
