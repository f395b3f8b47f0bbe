/**
 * A commit that changed much more than usual. People who look for a mistake find the moment before it here. In the vault, in the
 * report of a primary, and in the events of proxies.
 */
import { Type, type Static } from "typebox";
import { Count, Id, orNull } from "./message-fields.ts";

/** A host with hundreds of pools reports all of them in one message. */
const MAX_REQUEST = 100;
const MAX_WHAT = 120;

export const LargeCommit = Type.Object({
  lsn: Count,
  /** The millisecond before the commit, as `restore --at` counts: that state does not have it yet. */
  atMs: Type.Number(),
  /** The host that made it. */
  host: Id,
  /** Method and path, or what else made the commit, such as jobs; `null`: unknown. */
  request: orNull(Type.String({ maxLength: MAX_REQUEST })),
  /** Such as `deleted 1,204 rows of orders`. */
  what: Type.String({ maxLength: MAX_WHAT }),
  /** By which it is compared with others: changed rows, or pages of a server's databases. */
  size: Count,
});
export type LargeCommit = Static<typeof LargeCommit>;

/** Returns the commit with texts that fit into a report. */
export const shortened = ({ request, what, ...commit }: LargeCommit): LargeCommit => ({
  ...commit,
  request: request && cut(request, MAX_REQUEST),
  what: cut(what, MAX_WHAT),
});

const cut = (text: string, most: number): string => (text.length > most ? `${text.slice(0, most - 1)}…` : text);

/** `DELETE /orders deleted 1,204 rows of orders (LSN 5012)` */
export const largeCommitText = ({ request, what, lsn }: Pick<LargeCommit, "request" | "what" | "lsn">): string =>
  `${request ?? "a worker, undo, or another write without a request"} ${what} (LSN ${lsn})`;
