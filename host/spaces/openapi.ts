/**
 * Builds the OpenAPI 3.1 document from the registered routes, so that it always matches them. Adds what all requests
 * and responses share; the rest comes from each route's configuration.
 */
import type { FastifyInstance, FastifySchema, RouteOptions } from "fastify";
import { Type, type TObject, type TSchema } from "typebox";
import { sharedHeaders, LsnHeader, EtagHeader } from "./http/header-schemas.ts";

/** Meaning of a status, or its details. */
export type DocumentedResponse = string | DetailedResponse;
interface DetailedResponse {
  readonly meaning: string;
  /** Schema of a JSON body. */
  readonly body?: TSchema;
  /** Media type of another body. */
  readonly type?: string;
  /** Whether the response has an entity tag. */
  readonly tagged?: true;
  /** Further header fields that the response always has. */
  readonly fields?: TObject;
}
type DocumentedResponses = Readonly<Record<number, DocumentedResponse>>;

declare module "fastify" {
  interface FastifyContextConfig {
    /** Summary for the API document, in one line. Routes without one are left out. */
    readonly summary?: string;
    /** Schema of the body, if the validator checks another one. */
    readonly body?: TSchema;
    /** Media type of the body, if it is not JSON. */
    readonly bodyType?: string;
    /** Header fields of the route, besides those that all routes share. */
    readonly fields?: TObject;
    readonly answers?: DocumentedResponses;
  }
}

interface DescribedSchema extends FastifySchema {
  readonly params?: TObject;
  readonly querystring?: TObject;
  readonly headers?: TObject;
  readonly body?: TSchema;
}

const Problem = Type.Object(
  {
    type: Type.String(),
    title: Type.String(),
    status: Type.Integer({ minimum: 400, maximum: 599 }),
    code: Type.String({ description: "stable error code, see docs/errors.md" }),
    detail: Type.String({ description: "for people" }),
  },
  { description: "RFC 9457" },
);

/** Collects the routes that are registered after this call in this context, and serves the document. */
export function serveOpenApi(app: FastifyInstance): void {
  const paths: Record<string, Record<string, unknown>> = {};
  app.addHook("onRoute", (route) => {
    const path = route.url.replaceAll(/:(\w+)/g, "{$1}").replace("*", "{path}");
    const method = String(route.method).toLowerCase();
    // `HEAD` is left out where `GET` exists.
    if (route.config?.summary === undefined || (method === "head" && paths[path]?.["get"] !== undefined)) return;
    paths[path] = { ...paths[path], [method]: { operationId: nameOf(method, path), ...operationOf(route) } };
  });
  app.get("/openapi.json", { config: { right: "none" } }, () => ({
    openapi: "3.1.0",
    info: {
      title: "Hotspare spaces",
      version: "1",
      description: "Spaces of JSON documents and files, with failover.",
    },
    servers: [{ url: "/" }],
    // The second entry means that no token is needed, for requests that everyone may send.
    security: [{ token: [] }, {}],
    paths,
    components: {
      securitySchemes: { token: { type: "http", scheme: "bearer", description: "create it with `hotspare token`" } },
      schemas: { Problem },
    },
  }));
}

/** Returns a name such as `putSpacesSpaceDocumentsId`. */
const nameOf = (method: string, path: string): string =>
  method + [...path.matchAll(/\w+/g)].map(([word]) => word[0]?.toUpperCase() + word.slice(1)).join("");

function operationOf(route: RouteOptions): Record<string, unknown> {
  const { summary, fields, body: described, bodyType = "application/json", answers = {} } = route.config ?? {};
  const schema = (route.schema ?? {}) as DescribedSchema;
  const body = described ?? schema.body ?? (takesAnything(route) ? {} : null);
  const isSafe = route.method === "GET" || route.method === "HEAD";
  return {
    summary,
    parameters: [
      ...parametersOf(schema.params, "path"),
      ...parametersOf(schema.querystring, "query"),
      ...parametersOf(schema.headers, "header"),
      ...parametersOf(fields, "header"),
      ...parametersOf(sharedHeaders(isSafe), "header"),
    ],
    // The validator also accepts a missing body if the route describes it separately.
    ...(body && { requestBody: { required: described === undefined, content: { [bodyType]: { schema: body } } } }),
    responses: {
      ...responsesOf({ ...refusalsOf(schema, { isSafe, hasBody: body !== null }), ...answers }),
      "5XX": { description: "not possible now, or the outcome is unknown: see the code", content: PROBLEM },
    },
  };
}

const takesAnything = ({ method, config }: RouteOptions): boolean =>
  method === "PUT" || method === "PATCH" || config?.bodyType !== undefined;

function parametersOf(schema: TObject | undefined, place: "path" | "query" | "header"): readonly unknown[] {
  return Object.entries(schema?.properties ?? {}).map(([name, property]) => ({
    name: name === "*" ? "path" : name,
    in: place,
    required: place === "path" || ((schema?.required ?? []) as readonly string[]).includes(name),
    schema: property,
  }));
}

/** Returns the refusals that any request may get. */
const refusalsOf = (
  { params }: DescribedSchema,
  { isSafe, hasBody }: { isSafe: boolean; hasBody: boolean },
): DocumentedResponses => ({
  400: "the request is invalid",
  401: "the request needs a token",
  403: "the token does not allow it",
  ...(params && { 404: "absent" }),
  ...(!isSafe && { 422: "the idempotency key was used for another request" }),
  ...(hasBody && { 413: "too large", 415: "unsupported media type" }),
  429: "too many requests: try again after Retry-After",
});

// An `import` from `node:http` would load a second HTTP client.
const { STATUS_CODES } = process.getBuiltinModule("node:http");
const PROBLEM = { "application/problem+json": { schema: { $ref: "#/components/schemas/Problem" } } };

const responsesOf = (answers: DocumentedResponses): Record<string, unknown> =>
  Object.fromEntries(
    Object.entries(answers).map(([status, answer]) => [
      status,
      responseOf(Number(status), typeof answer === "string" ? { meaning: answer } : answer),
    ]),
  );

function responseOf(
  status: number,
  { meaning, body, type, tagged, fields }: DetailedResponse,
): Record<string, unknown> {
  const description = `${STATUS_CODES[status] ?? status}: ${meaning}`;
  if (status >= 400) return { description, content: PROBLEM };
  return {
    description,
    headers: { "Hotspare-Lsn": LsnHeader, ...(tagged && { ETag: EtagHeader }), ...fieldsOf(fields) },
    ...((body ?? type) && {
      content: { ...(body && { "application/json": { schema: body } }), ...(type && { [type]: {} }) },
    }),
  };
}

const fieldsOf = (fields: TObject | undefined): Record<string, unknown> =>
  Object.fromEntries(
    Object.entries(fields?.properties ?? {}).map(([name, schema]) => [name, { required: true, schema }]),
  );
