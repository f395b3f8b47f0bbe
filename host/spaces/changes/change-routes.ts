/** `/spaces/{space}/changes`: the change feed as pages, as long poll, and as server-sent events. */
import { Readable } from "node:stream";
import type { FastifyInstance, FastifyReply, FastifyRequest } from "fastify";
import { Type, type Static } from "typebox";
import { HotspareError } from "../../../shared/errors.ts";
import type { ChangeHub } from "./change-hub.ts";
import { changePageText, readChangePage, type ChangePage, type ChangeQuery } from "./change-page.ts";
import type { ChangeReader } from "./change-reader.ts";
import { isStillAllowed } from "../http/authorization.ts";
import { MAX_PATH_BYTES, SpaceParams } from "../http/limits.ts";
import { limitOf, PageLimit } from "../http/page.ts";
import { announceWait, wasSentBefore } from "../../app/proxied-request.ts";
import { readWait } from "../http/waiting.ts";

const LSN = /^(?:0|[1-9][0-9]{0,14})$/;
const PAGE_BYTES = 4 * 1024 * 1024;
/** Maximum size that a stream reads from the state at once. Each slow reader may hold that much, or one commit. */
const STREAM_BYTES = 256 * 1024;
/** Interval of empty messages on an idle stream. */
const BEAT_MS = 15_000;
/** Time after which a browser connects again when its stream has ended. */
const RETRY_MS = 500;

const ChangesQuery = Type.Object({
  since: Type.Optional(Type.String({ pattern: LSN.source, description: "an LSN; 0, the default: from the beginning" })),
  prefix: Type.Optional(Type.String({ maxLength: MAX_PATH_BYTES, description: "only ids with this prefix" })),
  limit: PageLimit,
  wait: Type.Optional(Type.String({ description: `how long to wait for a change, such as 30s; at most 60s` })),
});

const ChangesFields = Type.Object({
  "last-event-id": Type.Optional(Type.String({ pattern: LSN.source, description: "takes precedence over `since`" })),
});

const Change = Type.Object({
  kind: Type.String({ description: "document or file; later versions may add others" }),
  id: Type.String({ description: "id of the document, or path of the file" }),
  lsn: Type.Integer(),
  value: Type.Optional(Type.Unknown()),
  deleted: Type.Optional(Type.Literal(true)),
});
const Page = Type.Object({ changes: Type.Array(Change), next: Type.Integer(), more: Type.Boolean() });

interface ChangesRoute {
  readonly Params: Static<typeof SpaceParams>;
  readonly Querystring: Static<typeof ChangesQuery>;
  readonly Headers: Static<typeof ChangesFields>;
}
type ChangesRequest = FastifyRequest<ChangesRoute>;

export function registerChanges(app: FastifyInstance, hub: ChangeHub): void {
  app.addHook("onClose", () => hub.endAll());
  app.get<ChangesRoute>(
    "/spaces/:space/changes",
    {
      // A stream has no length and no end.
      exposeHeadRoute: false,
      schema: { params: SpaceParams, querystring: ChangesQuery, headers: ChangesFields },
      config: {
        summary: "Lists changes since an LSN, with deletions; with Accept: text/event-stream it streams them",
        answers: {
          200: { meaning: "complete commits, and the LSN at which to continue", body: Page, type: "text/event-stream" },
          410: "older changes are gone: list the space again, then follow from the Hotspare-Lsn of the first page",
          503: "too many clients follow changes, or this host is behind `since`",
        },
      },
    },
    async (request, reply) => {
      const isStream = request.headers.accept?.includes("text/event-stream") ?? false;
      return await (isStream ? stream(request, reply, hub) : answerPage(request, reply, hub));
    },
  );
}

async function answerPage(request: ChangesRequest, reply: FastifyReply, hub: ChangeHub): Promise<FastifyReply> {
  const { since = "0", limit, wait } = request.query;
  const query = { ...queryOf(request), limit: limitOf(limit), bytes: PAGE_BYTES };
  const waitMs = wasSentBefore(request) ? 0 : readWait(wait);
  const page = await (waitMs === 0
    ? hub.pool.read(request, (db, seen) => readChangePage(db, seen, query, Number(since)))
    : waitForPage(request, openReader(reply, hub, query, Number(since)), { reply, waitMs }));
  return reply.type("application/json").header("hotspare-lsn", String(page.next)).send(changePageText(page));
}

async function waitForPage(
  request: ChangesRequest,
  reader: ChangeReader,
  { reply, waitMs }: { readonly reply: FastifyReply; readonly waitMs: number },
): Promise<ChangePage> {
  try {
    const page = await reader.begin(request);
    if (page.commits.length > 0 || page.more) return page;
    announceWait(reply);
    const later = await reader.next(waitMs);
    // A client that has lost the right meanwhile learns that with its next request.
    return isStillAllowed(request) ? later : page;
  } finally {
    reader.end();
  }
}

async function stream(request: ChangesRequest, reply: FastifyReply, hub: ChangeHub): Promise<FastifyReply> {
  const query = { ...queryOf(request), limit: Number.POSITIVE_INFINITY, bytes: STREAM_BYTES };
  // The id that a browser has received takes precedence over its address.
  const since = Number(request.headers["last-event-id"] ?? request.query.since ?? 0);
  const reader = openReader(reply, hub, query, since);
  const first = await reader.begin(request);
  return reply
    .type("text/event-stream")
    .header("cache-control", "no-store")
    .send(
      Readable.from(
        events(first, reader, () => isStillAllowed(request)),
        { objectMode: false },
      ),
    );
}

/** Opens a reader that ends with the response. */
function openReader(reply: FastifyReply, hub: ChangeHub, query: ChangeQuery, since: number): ChangeReader {
  const reader = hub.open(query, since);
  reply.raw.once("close", () => reader.end());
  return reader;
}

/** Sends the events. The stream always ends in order; the client learns the reason when it connects again. */
async function* events(first: ChangePage, reader: ChangeReader, isAllowed: () => boolean): AsyncGenerator<Buffer> {
  yield Buffer.from(`retry: ${RETRY_MS}\n\n`);
  try {
    for (let page = first; isAllowed(); page = await reader.next(BEAT_MS)) {
      for (const commit of page.commits) yield commit.event;
      if (reader.isOver) return;
      // A message without data is no event, but moves `Last-Event-ID` past changes outside the prefix.
      if (page.commits.length === 0) yield Buffer.from(`:\nid: ${page.next}\n\n`);
    }
  } catch (error) {
    if (!(error instanceof HotspareError)) throw error;
  }
}

const queryOf = ({ params, query }: ChangesRequest): Pick<ChangeQuery, "space" | "prefix"> => ({
  space: params.space,
  prefix: query.prefix ?? "",
});
