/** Reads the fields of a form or of a JSON body for an operation, and writes its command. Pure. */
import { reasonOf, misused } from "../../shared/errors.ts";
import type { ClusterClient } from "../cli/cluster/cluster-client.ts";
import { readNames, type Field, type Operation, type Order, type Plan } from "../cli/cluster/operation.ts";
import { commandLine } from "../cli/terminal/command-line.ts";

/** A field that is missing is empty. */
export type Fields = ReadonlyMap<string, string>;

/** An operation of the page and of the admin API. */
export interface PageOperation<Options = object> extends Operation<Options> {
  /** Values of a field that only the cluster knows. The form offers them. */
  readonly offers?: (client: ClusterClient, fields: Fields) => Promise<ReadonlyMap<string, readonly string[]>>;
  /** The page where the person sees the result, below the path of all operations. Default: the overview. */
  readonly home?: (fields: Fields) => string;
}

/** The plan as the page and the admin API show it. `to` is `null` if there is no host to choose. */
export type ShownPlan = Omit<Plan, "dryRun" | "to"> & Required<Pick<Plan, "command" | "hosts">> & { to: string | null };

export const REASON: Field = { name: "reason", label: "Reason, for the others" };
const MAX_REASON_LETTERS = 256;

/**
 * Before the dry run the reason may still be missing. @throws {HotspareError} HS_USAGE for fields that the operation does
 * not have, and for values that it does not accept.
 */
export function checkFields(
  { fields, needsReason }: Operation,
  given: Fields,
  { dryRun }: { readonly dryRun: boolean },
): void {
  const known = new Map([...fields, REASON].map((field) => [field.name, field]));
  for (const [name, value] of given) {
    const field = known.get(name);
    if (field === undefined) throw misused(`there is no field ${name}; there are ${[...known.keys()].join(", ")}`);
    if (value !== "" && field.choices !== undefined && !field.choices.includes(value))
      throw misused(`${name}: found ${value}, expected ${field.choices.join(" or ")}`);
  }
  const reason = given.get("reason") ?? "";
  if (reason.length > MAX_REASON_LETTERS)
    throw misused(`reason: found ${reason.length} characters, expected at most ${MAX_REASON_LETTERS}`);
  if (needsReason === true && !dryRun && reason.trim() === "") throw misused("reason is missing: the others need it");
  const lacking = missingField({ fields }, given);
  if (lacking !== null) throw misused(`${lacking.name} is missing: ${lacking.label}`);
}

export const missingField = ({ fields }: Pick<Operation, "fields">, given: Fields): Field | null =>
  fields.find(({ name, needed }) => needed === true && (given.get(name) ?? "").trim() === "") ?? null;

/**
 * Reads the fields as the command reads its options. Without the subject they have the same names.
 * @throws {HotspareError} HS_USAGE for a value that cannot be read.
 */
export function readOptions({ fields }: Operation, given: Fields): Pick<Order, "subject" | "options"> {
  const subject = fields.find(({ needed }) => needed);
  const options = fields.flatMap((field) => {
    const text = (given.get(field.name) ?? "").trim();
    return field === subject || text === "" ? [] : [[field.name, readField(field, text)] as const];
  });
  const all = { wait: true, reason: given.get("reason") ?? "", ...Object.fromEntries(options) };
  return { subject: subject === undefined ? "" : (given.get(subject.name) ?? "").trim(), options: all };
}

function readField({ name, isList, read }: Field, text: string): unknown {
  if (read === undefined) return text;
  try {
    const add = (before: unknown, one: string): unknown => read(one, before as never);
    return isList ? readNames(text).reduce(add, undefined) : read(text);
  } catch (error) {
    throw misused(`${name}: found ${text}. ${reasonOf(error)}`);
  }
}

/** Adds the command that does the same. */
export function shownPlan(path: string, { fields, needsReason }: Operation, given: Fields, plan: Plan): ShownPlan {
  const { dryRun: _, ...shown } = plan;
  const agreed = new Map([...given, ...Object.entries({ ...(plan.to && { to: plan.to }), ...plan.agreed })]);
  const words = fields.flatMap(({ name, needed, choices, isList }) => {
    const text = (agreed.get(name) ?? "").trim();
    if (text === "" || text === "false") return [];
    if (needed || choices !== undefined) return [needed ? text : `--${name}`];
    return (isList ? readNames(text) : [text]).flatMap((one) => [`--${name}`, one]);
  });
  const command = `${commandLine("hotspare", ...path.split("/"), ...words)}${needsReason ? " --reason …" : ""}`;
  return { command, to: null, hosts: [], ...shown };
}
