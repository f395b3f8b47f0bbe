/** Finds the `async` methods that an application calls, by its text. It follows `new`, imports and `decorate`, and nothing else. */
import { applicationFiles } from "../../../../shared/runtime/application-files.ts";
import { originOf, type CalledName } from "./imported-functions.ts";
import { bareCode, sourceAt, upToEnd, withoutBlocks } from "./source-text.ts";

const CALL = /(?<![\w.])\w+\.\w+(?=\()/g;
const FASTIFY = /^(?:app|fastify|server|instance)$/;
/** Files may import one another. */
const MAX_STEPS = 6;

/** @param calls the code of `file` in which the caller looks for calls. */
export function calledMethods(file: string, calls: string): readonly CalledName[] {
  return [...new Set(calls.match(CALL))].map((name) => {
    const [owner = "", method = ""] = name.split(".");
    const member = new RegExp(String.raw`\basync ${method} ?[(<]|\b${method}\s*[:=]\s*async\b`);
    const isAsync = (): boolean =>
      FASTIFY.test(owner) ? isAsyncDecorator(method) : member.test(membersOf(file, owner, MAX_STEPS));
    return { name, isAsync };
  });
}

/** Plugins may decorate one name in different ways. */
function isAsyncDecorator(name: string): boolean {
  const decorate = new RegExp(String.raw`\.decorate\(\s*["']${name}["'],\s*(\w*)`, "g");
  const kinds = applicationFiles().flatMap((file) => {
    const source = sourceAt(file);
    const isAsync = (value: string): boolean =>
      value === "async" ||
      new RegExp(String.raw`\basync function ${value}\b|\bconst ${value}\s*=\s*async\b`).test(source);
    return [...source.matchAll(decorate)].map(([, value = ""]) => value !== "" && isAsync(value));
  });
  return kinds.length > 0 && kinds.every(Boolean);
}

/** Returns the text of the class or object that a name stands for, without the bodies of its methods; empty: not known. */
function membersOf(file: string, name: string, steps: number): string {
  if (steps === 0) return "";
  const code = bareCode(file);
  const head =
    name === "default"
      ? String.raw`export default |module\.exports\s*=\s*`
      : String.raw`(?=\bclass ${name}\b)|(?:\b(?:const|let|var) |exports\.)${name}(?::[^=;]+)?\s*=\s*`;
  const [only, other] = code.matchAll(new RegExp(head, "g"));
  if (other !== undefined) return "";
  const value = only === undefined ? null : code.slice(only.index + only[0].length);
  if (value === null || value.startsWith("require(")) {
    const origin = originOf(file, name);
    return origin === null ? "" : membersOf(origin.file, origin.exported, steps - 1);
  }
  const [opening] = /^(?:class\b[^{]*)?\{/.exec(value) ?? [];
  if (opening !== undefined) return withoutBlocks(upToEnd(value.slice(opening.length - 1), "}").slice(1));
  const [, made, alias = made] =
    /^new (\w+)\((?:[^()]|\([^()]*\))*\)(?!\s*[.?[])|^(\w+)\s*(?:;|$)/m.exec(value.split("\n", 1)[0] ?? "") ?? [];
  return alias === undefined ? "" : membersOf(file, alias, steps - 1);
}
