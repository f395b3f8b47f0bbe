/** Reads and writes the header fields of the tus protocol (1.0). */
import type { IncomingHttpHeaders } from "node:http";
import { HotspareError } from "../../shared/errors.ts";
import { MAX_FILE_BYTES } from "../app/files.ts";
import type { Upload, UploadPlan } from "../app/uploads.ts";
import { checkMediaType, DEFAULT_MEDIA_TYPE } from "./http/file-body.ts";
import { checkFilePath } from "./http/limits.ts";
import { parseMetadata } from "./http/upload-metadata.ts";

export const TUS_VERSION = "1.0.0";
export const PART_TYPE = "application/offset+octet-stream";
const EXTENSIONS = "creation,creation-with-upload,creation-defer-length,termination,expiration";

/** Capabilities of the server. */
export const TUS_OPTIONS = {
  "tus-version": TUS_VERSION,
  "tus-extension": EXTENSIONS,
  "tus-max-size": String(MAX_FILE_BYTES),
};

/** @throws {HotspareError} HS_REQUEST_INVALID, HS_ID_INVALID, HS_FILE_TOO_LARGE */
export function readPlan(headers: IncomingHttpHeaders, space: string): UploadPlan {
  const metadata = String(headers["upload-metadata"] ?? "");
  const values = parseMetadata(metadata);
  const path = values.get("path") ?? values.get("filename");
  return {
    folder: space,
    path: path === undefined ? null : checkFilePath(path),
    type: checkMediaType(values.get("filetype") || DEFAULT_MEDIA_TYPE),
    length: plannedLength(headers),
    details: { metadata },
  };
}

/** Returns the length; `null` if a later request sends it. */
function plannedLength(headers: IncomingHttpHeaders): number | null {
  const length = readLength(headers);
  const deferred = headers["upload-defer-length"];
  if (deferred === (length === null ? "1" : undefined)) return length;
  throw invalid("the request needs either Upload-Length or Upload-Defer-Length: 1");
}

/** Returns `Upload-Length`, or `null`. @throws {HotspareError} HS_REQUEST_INVALID, HS_FILE_TOO_LARGE */
export function readLength(headers: IncomingHttpHeaders): number | null {
  const field = headers["upload-length"];
  if (field === undefined) return null;
  const length = readBytes("Upload-Length", field);
  if (length > MAX_FILE_BYTES) throw new HotspareError("HS_FILE_TOO_LARGE", { accepted: MAX_FILE_BYTES });
  return length;
}

/** @throws {HotspareError} HS_REQUEST_INVALID */
export const readOffset = (headers: IncomingHttpHeaders): number =>
  readBytes("Upload-Offset", headers["upload-offset"]);

function readBytes(name: string, field: unknown): number {
  const bytes = typeof field === "string" && /^\d{1,16}$/.test(field) ? Number(field) : null;
  if (bytes === null || !Number.isSafeInteger(bytes)) throw invalid(`${name} must be one whole number`);
  return bytes;
}

/** Returns the fields with the progress of an upload, for a client that continues it. */
export const uploadStatusHeaders = ({ received, length, details }: Upload): Readonly<Record<string, string>> => ({
  "upload-offset": String(received),
  ...(length === null ? { "upload-defer-length": "1" } : { "upload-length": String(length) }),
  ...(details["metadata"] ? { "upload-metadata": details["metadata"] } : {}),
});

const invalid = (reason: string): HotspareError => new HotspareError("HS_REQUEST_INVALID", { reason });
