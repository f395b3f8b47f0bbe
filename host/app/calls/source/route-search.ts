/** Searches the source of each route once, after its first success, and the files of the application along with it. */
import { applicationFiles } from "../../../../shared/runtime/application-files.ts";
import { localDatabasesIn, localFileIn } from "./local-file.ts";
import type { MissedValue } from "./missed-value.ts";
import { unawaitedHelper, unawaitedInHooks } from "./unawaited-helper.ts";

/** The pools of a thread share its modules, so one of them searches each file. */
const searchedFiles = new Set<string>();
/** A response waits for the search. The first response of the next route continues it. */
const FILES_AT_ONCE = 100;
/** Finding the place of a route takes time, so only the first responses of a process are looked at. */
const MAX_RESPONSES = 2000;

export interface RouteFinding extends MissedValue {
  readonly type: "unawaited" | "local file";
  /** Absent for a hook or a database, which belongs to no single request. */
  readonly request?: string | null;
}

interface Answered {
  /** The place of the route. */
  readonly route: string | null;
  readonly request: string | null;
}

export class RouteSearch {
  readonly #routes = new Set<string>();
  #responses = 0;

  /** The log has named the slip of this route in other words. */
  skip(route: string): void {
    this.#routes.add(route);
  }

  find(answered: Answered): readonly RouteFinding[] {
    if (this.#responses >= MAX_RESPONSES) return [];
    this.#responses += 1;
    const { route, request } = answered;
    if (route === null || this.#routes.has(route)) return [];
    this.#routes.add(route);
    const files = applicationFiles()
      .filter((file) => !searchedFiles.has(file))
      .slice(0, FILES_AT_ONCE);
    for (const file of files) searchedFiles.add(file);
    const [missed, saved] = [unawaitedHelper(route), localFileIn(route)];
    return [
      ...(missed === null ? [] : [{ type: "unawaited", ...missed, request } as const]),
      ...(saved === null ? [] : [{ type: "local file", ...saved, request } as const]),
      ...files.flatMap(unawaitedInHooks).map((inHook) => ({ type: "unawaited", ...inHook }) as const),
      ...files.flatMap(localDatabasesIn).map((opened) => ({ type: "local file", ...opened }) as const),
    ];
  }
}
