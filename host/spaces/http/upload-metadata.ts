/** Parses `Upload-Metadata` (tus 1.0): pairs of a name and a base64 value that describe an upload. */
import { isUtf8 } from "node:buffer";
import { HotspareError } from "../../../shared/errors.ts";

const MAX_LENGTH = 4000;
const PAIR = /^([!-+\--~]+)(?: +([A-Za-z0-9+/]*={0,2}))?$/;

/** Returns the pairs. A name without a value has an empty one. @throws {HotspareError} HS_REQUEST_INVALID */
export function parseMetadata(field: string): ReadonlyMap<string, string> {
  const found = new Map<string, string>();
  if (field.length > MAX_LENGTH) throw invalid(`must have at most ${MAX_LENGTH} characters`);
  for (const text of field.split(",").map((part) => part.trim())) {
    if (text === "") continue;
    const [, name, value = ""] = PAIR.exec(text) ?? [];
    if (name === undefined) throw invalid("must be a list of names, each with a value in base64");
    if (found.has(name)) throw invalid(`has ${name} twice`);
    found.set(name, textOf(name, value));
  }
  return found;
}

function textOf(name: string, base64: string): string {
  const bytes = Buffer.from(base64, "base64");
  if (!isUtf8(bytes)) throw invalid(`has a ${name} that is not UTF-8`);
  return new TextDecoder().decode(bytes);
}

const invalid = (what: string): HotspareError =>
  new HotspareError("HS_REQUEST_INVALID", { reason: `Upload-Metadata ${what}` });
