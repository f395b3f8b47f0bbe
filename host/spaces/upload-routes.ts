/**
 * `/spaces/{space}/uploads`: resumable uploads by the tus protocol 1.0 (https://tus.io), which has clients for
 * browsers, phones and servers. Received bytes are journalled, so a client continues at the next primary.
 */
import type { FastifyInstance, FastifyReply, FastifyRequest } from "fastify";
import { Type, type Static } from "typebox";
import type { Clock } from "../../shared/clock.ts";
import { HotspareError } from "../../shared/errors.ts";
import type { FilePlace } from "../app/files.ts";
import type { Upload } from "../app/uploads.ts";
import type { Pool } from "../app/pool.ts";
import { UploadCreateHeaders, UploadAppendHeaders, UploadOffsetHeader, TusHeaders } from "./http/header-schemas.ts";
import { acceptStreams, announcedBytes, incomingBytes, rejectsBeforeBody } from "./http/file-body.ts";
import { SpaceParams, UploadParams } from "./http/limits.ts";
import { formatTag } from "./http/preconditions.ts";
import { storedPath } from "./tables/path-forms.ts";
import { requireSpace } from "./tables/space-table.ts";
import {
  TUS_OPTIONS,
  PART_TYPE,
  readLength,
  readOffset,
  readPlan,
  uploadStatusHeaders,
  TUS_VERSION,
} from "./upload-headers.ts";
import type { Db } from "../store/sqlite/db.ts";

type ToSpace = { Params: Static<typeof SpaceParams> };
type ToUpload = { Params: Static<typeof UploadParams> };

const URL = "/spaces/:space/uploads";
const ITEM = `${URL}/:upload`;
const OTHER_VERSION = "another version of tus";
/** Time after which an upload without progress is deleted. */
const KEPT_MS = 86_400_000;

export function registerUploads(app: FastifyInstance, pool: Pool, clock: Clock): void {
  acceptStreams(app);
  app.addHook("onRequest", checkTusVersion);
  const config = { right: "none" } as const;
  for (const url of [URL, ITEM])
    app.options(url, { config }, (_, reply) => reply.code(204).headers(TUS_OPTIONS).send());
  const expiry = (): { "upload-expires": string } => ({
    "upload-expires": new Date(clock.wallMs() + KEPT_MS).toUTCString(),
  });
  const pathOf = (db: Db, place: FilePlace): string => storedPath(pool.files, db, place);
  registerCreate(app, pool, { expiry, pathOf });
  registerAppend(app, pool, { expiry, pathOf });
  registerStatus(app, pool);
  registerDelete(app, pool);
}

/** Adds the field to every response, including errors. */
function checkTusVersion(request: FastifyRequest, reply: FastifyReply, done: (error?: Error) => void): void {
  reply.header("tus-resumable", TUS_VERSION);
  const found = request.headers["tus-resumable"];
  if (request.method === "OPTIONS" || found === TUS_VERSION) return done();
  reply.header("tus-version", TUS_VERSION);
  done(new HotspareError("HS_TUS_VERSION", { found: String(found ?? "(none)"), accepted: TUS_VERSION }));
}

interface Rules {
  readonly expiry: () => { readonly "upload-expires": string };
  readonly pathOf: (db: Db, place: FilePlace) => string;
}

function registerCreate(app: FastifyInstance, pool: Pool, { expiry, pathOf }: Rules): void {
  app.post<ToSpace>(
    URL,
    {
      schema: { params: SpaceParams },
      config: {
        summary: "Creates a resumable upload (tus 1.0)",
        fields: UploadCreateHeaders,
        body: Type.Unknown({ description: "the first bytes; optional" }),
        bodyType: PART_TYPE,
        answers: {
          201: {
            meaning: "continue at `Location`",
            fields: Type.Interface([UploadOffsetHeader], { Location: Type.String() }),
          },
          412: OTHER_VERSION,
        },
      },
    },
    async (request, reply) => {
      const { space } = request.params;
      const plan = readPlan(request.headers, space);
      if (rejectsBeforeBody(request)) await pool.read(request, (db) => void requireSpace(db, space));
      // Stores the bytes of the first request. A file of length 0 is complete without any.
      const hasBytes = plan.length === 0 || announcedBytes(request) > 0;
      const beginning = hasBytes ? await pool.files.store(incomingBytes(request)) : undefined;
      const { value } = await pool.write(request, (db, commit) => {
        requireSpace(db, space);
        const path = plan.path === null ? null : pathOf(db, { folder: space, path: plan.path });
        return pool.files.uploads.begin(db, commit, { ...plan, path }, beginning);
      });
      const location = `/spaces/${space}/uploads/${value.id}`;
      return reply
        .code(201)
        .headers({ location, "upload-offset": value.received, ...expiry() })
        .send();
    },
  );
}

function registerAppend(app: FastifyInstance, pool: Pool, { expiry, pathOf }: Rules): void {
  app.patch<ToUpload>(
    ITEM,
    {
      schema: { params: UploadParams },
      config: {
        summary: "Continues an upload",
        fields: UploadAppendHeaders,
        bodyType: PART_TYPE,
        answers: {
          204: { meaning: "received; the last byte also creates the file", fields: UploadOffsetHeader },
          404: "no such upload: create a new one",
          409: "wrong offset: get the current one with HEAD",
          412: OTHER_VERSION,
          423: "another request continues this upload: try again",
        },
      },
    },
    async (request, reply) => {
      const found = request.headers["content-type"] ?? "(none)";
      if (found !== PART_TYPE) throw new HotspareError("HS_MEDIA_TYPE", { found, reason: `send ${PART_TYPE}` });
      const length = readLength(request.headers);
      const how = { offset: readOffset(request.headers), pathOf, ...(length === null ? {} : { length }) };
      const { id } = await findUpload(pool, request);
      const { upload, file, lsn } = await pool.files.uploads.append(id, incomingBytes(request), how);
      if (file !== null) reply.header("etag", formatTag(file.lsn));
      // The upload's writes are not part of the request, and the response's LSN must not be older than the file.
      reply.header("hotspare-lsn", String(lsn));
      return reply
        .code(204)
        .headers({ "upload-offset": upload.received, ...expiry() })
        .send();
    },
  );
}

function registerStatus(app: FastifyInstance, pool: Pool): void {
  app.head<ToUpload>(
    ITEM,
    {
      schema: { params: UploadParams },
      config: {
        summary: "Returns the progress of an upload",
        // Only clients that continue the upload need it.
        right: "write",
        fields: TusHeaders,
        answers: { 200: { meaning: "continue at Upload-Offset", fields: UploadOffsetHeader }, 412: OTHER_VERSION },
      },
    },
    async (request, reply) => {
      const upload = await findUpload(pool, request);
      return reply.headers({ ...uploadStatusHeaders(upload), "cache-control": "no-store" }).send();
    },
  );
}

function registerDelete(app: FastifyInstance, pool: Pool): void {
  app.delete<ToUpload>(
    ITEM,
    {
      schema: { params: UploadParams },
      config: {
        summary: "Deletes an upload; the file that it became stays",
        fields: TusHeaders,
        answers: { 204: "deleted", 404: "no such upload", 412: OTHER_VERSION },
      },
    },
    async (request, reply) => {
      const { space, upload } = request.params;
      await pool.write(request, (db, commit) => {
        const { id } = requireUploadInSpace(pool, db, space, upload);
        return pool.files.uploads.abandon(db, commit, id);
      });
      return reply.code(204).send();
    },
  );
}

const findUpload = (pool: Pool, request: FastifyRequest<ToUpload>): Promise<Upload> =>
  pool.read(request, (db) => requireUploadInSpace(pool, db, request.params.space, request.params.upload));

/**
 * Returns an upload of this space. Clients of one space must not see uploads of others. @throws {HotspareError}
 * HS_UPLOAD_ABSENT
 */
export function requireUploadInSpace({ files }: Pool, db: Db, space: string, id: string): Upload {
  const upload = files.uploads.find(db, id);
  if (upload?.folder === space) return upload;
  throw new HotspareError("HS_UPLOAD_ABSENT", { id });
}
