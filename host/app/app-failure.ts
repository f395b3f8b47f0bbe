import { HotspareError, isHotspareError, reasonOf } from "../../shared/errors.ts";
import { libraryOf, nearestPlace, placeInApplication } from "../../shared/runtime/application-place.ts";
import { applicationFiles, textOf } from "../../shared/runtime/application-files.ts";

/** Exit code of a host that a supervisor is to start again: what the application needs may come. */
export const MAY_PASS = { exit: 69 } as const;
const MISTAKE_CODES = /^(?:ERR_|FST_ERR_|MODULE_NOT_FOUND$)/;

/** HS_APP_INVALID for what an application threw as it was loaded or registered, with file and line if its own code threw. */
export const appFailure = (app: string, error: unknown): HotspareError =>
  new HotspareError(
    "HS_APP_INVALID",
    { app, reason: reasonWithPlace(error) },
    { cause: error, ...(isMistake(error) ? {} : MAY_PASS) },
  );

/** Fastify quotes the name of a plugin. For one without a name it quotes code, which may be the host's. */
function latePlugin({ message }: Error): string {
  const [, name] = /start in time: '([\w$./@:-]+)'/.exec(message) ?? [];
  return name === undefined
    ? "its function, or a plugin that it registers,"
    : `the plugin ${name}, or one that it registers,`;
}

/** The message of a syntax error in a module names the place already. */
function reasonWithPlace(error: unknown): string {
  if (error instanceof Error && "code" in error && /PLUGIN(?:_EXEC)?_TIMEOUT$/.test(String(error.code)))
    return `${latePlugin(error)} did not end within 10 s. A plugin with a third parameter must call it, as done(), and none may await app.ready()`;
  // Hotspare throws an error of its own because of what the application does.
  const placeOf = isHotspareError(error) ? nearestPlace : placeInApplication;
  const place = error instanceof SyntaxError && error.cause !== undefined ? null : (placeOf(error) ?? inLibrary(error));
  return place === null ? reasonOf(error) : `${reasonOf(error)} (${place})`;
}

/** Fastify runs a plugin later, so the stack of its error has no line of the application. The source may have one. */
function inLibrary(error: unknown): string | null {
  const library = libraryOf(error);
  if (library === null) return null;
  const place = placeOfPlugin(library);
  return place === null ? `thrown by ${library}` : `thrown by ${library}, registered at ${place}`;
}

/** Returns `null` if the application registers the package at several places, or in a way that is not known here. */
function placeOfPlugin(library: string): string | null {
  const quoted = String.raw`["']${library.replaceAll(/[^\w/]/g, String.raw`\$&`)}["']`;
  const binding = new RegExp(String.raw`(\w+)[\s}]*(?:from\s*|=\s*require\()${quoted}`);
  const places = applicationFiles().flatMap((file) => {
    const text = textOf(file);
    const [, name] = binding.exec(text) ?? [];
    const plugin = String.raw`(?:await )?(?:import|require)\(${quoted}${name === undefined ? "" : String.raw`|${name}\b`}`;
    const calls = [...text.matchAll(new RegExp(String.raw`\.register\(\s*(?:${plugin})`, "g"))];
    return calls.map(({ index }) => `${file}:${text.slice(0, index).split("\n").length}`);
  });
  return places.length === 1 ? (places[0] ?? null) : null;
}

/** Only a change of the code mends it. Anything else may come of a service that is not there yet, such as an identity provider. */
function isMistake(error: unknown): boolean {
  if (error instanceof SyntaxError || error instanceof ReferenceError || isHotspareError(error)) return true;
  // That of `fetch` has a cause.
  if (error instanceof TypeError) return error.cause === undefined;
  return error instanceof Error && "code" in error && MISTAKE_CODES.test(String(error.code));
}
