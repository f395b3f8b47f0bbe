/** Explains the errors of JavaScript for an object of Hotspare that the application does not have at that place. */
import { placeInApplication } from "../../../../shared/runtime/application-place.ts";
import { aroundCall } from "./source-text.ts";

/** By the name that the manual gives to an object: what the application can do without it. */
type Cures = ReadonlyMap<string, string>;

export const IN_ROUTE: Cures = new Map([
  ["pool", "Routes get `pool` from their options. Write (app, { pool }), and app.register(routes, { ...options })"],
]);

export const IN_JOB: Cures = new Map([
  ["db", "A job has no `db`. It gives its statements to pool.read, pool.write or complete"],
  ["pool.files", "A job has no pool.files. It sends a request to a route that reads or stores the file"],
]);

const OF_UNDEFINED = /^Cannot read properties of undefined \(reading '\w+'\)$/;
const UNDECLARED = /^(\w+) is not defined$/;
const RECEIVER = /(?<![\w$.])(?:job\.|options\.|opts\.)?([\w.]+?)\s*\.$/;

/** Appends the cure to the message. Only the source shows which object was undefined. */
export function explainMissingObject(error: unknown, cures: Cures): void {
  // An application may throw anything, and its own errors may be meant for clients.
  if (!(error instanceof TypeError || error instanceof ReferenceError) || typeof error.message !== "string") return;
  const place = OF_UNDEFINED.test(error.message) ? placeInApplication(error) : null;
  const found = place === null ? UNDECLARED.exec(error.message) : RECEIVER.exec(aroundCall(place)[0].slice(-100));
  const cure = cures.get(found?.[1] ?? "");
  if (cure !== undefined) error.message += `. ${cure}`;
}
