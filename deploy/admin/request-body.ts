/** Reads the fields of a request: a form, or a JSON object. */
import type { IncomingMessage } from "node:http";
import { HotspareError, misused } from "../../shared/errors.ts";
import type { Fields } from "./operation.ts";

const MAX_BYTES = 16 * 1024;

/** @throws {HotspareError} HS_REQUEST_INVALID, HS_USAGE. */
export async function readFields(request: IncomingMessage): Promise<Fields> {
  const text = (await readText(request)).trim();
  // `curl -d` says that a JSON object is a form.
  return text.startsWith("{") ? fieldsInJson(text) : fieldsIn(text);
}

/** Of a query or a form. */
export const fieldsIn = (text: string): Fields => new Map(new URLSearchParams(text));

function fieldsInJson(text: string): Fields {
  let value: unknown;
  try {
    value = JSON.parse(text);
  } catch (error) {
    throw misused(`the body is not valid JSON: ${(error as Error).message}`);
  }
  return new Map(
    Object.entries(value as object).flatMap(([name, given]) => {
      if (given === null) return [];
      if (["string", "number", "boolean"].includes(typeof given)) return [[name, String(given)] as const];
      throw misused(`${name}: found ${JSON.stringify(given).slice(0, 80)}, expected a text, a number, true or false`);
    }),
  );
}

async function readText(request: IncomingMessage): Promise<string> {
  const chunks: Buffer[] = [];
  let bytes = 0;
  for await (const chunk of request as AsyncIterable<Buffer>) {
    bytes += chunk.length;
    if (bytes > MAX_BYTES)
      throw new HotspareError("HS_REQUEST_INVALID", { reason: `a body of more than ${MAX_BYTES} bytes` });
    chunks.push(chunk);
  }
  return Buffer.concat(chunks).toString("utf8");
}
