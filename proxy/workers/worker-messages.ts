/**
 * The messages between a proxy and its worker processes, over the IPC channel of Node.js. Both must have the same
 * program version: a worker first reports its version, and no compatibility is kept.
 */
import { Type, type TSchema } from "typebox";
import type { TlsConfig } from "../../shared/config/settings/config.ts";
import type { NodeId, PoolId } from "../../shared/ids.ts";
import type { ThreadError } from "../../shared/runtime/threads/thread-error.ts";
import { MessageSchema } from "../../shared/wire/message-schema.ts";
import type { PoolRoute } from "../core/proxy-event.ts";
import type { TrafficSettings } from "../relay/traffic.ts";
import type { ListenerFds } from "../successor/passed-listeners.ts";
import type { Address } from "../../shared/net/address.ts";

/** To a worker, which executes them in order. */
export type ToTrafficWorker =
  /** The first message, sent once. */
  | { readonly type: "start"; readonly plan: TrafficPlan }
  | { readonly type: "configure"; readonly settings: WorkerSettings }
  | { readonly type: "route"; readonly pool: PoolId; readonly route: PoolRoute }
  | { readonly type: "abandon"; readonly pool: PoolId; readonly host: NodeId; readonly epoch: number }
  | ({ readonly type: "heard" } & WorkerUpdate)
  /** Requests the metrics; `number` identifies the request. */
  | { readonly type: "measure"; readonly number: number }
  /** Tests whether the event loop runs. */
  | { readonly type: "ping" }
  /** Requests copies of its listeners, for the process that replaces the proxy. */
  | { readonly type: "lend" }
  /** Like `Traffic.stop`; the process then ends. */
  | { readonly type: "stop"; readonly graceMs: number; readonly leaveMs?: number };

/** From a worker. */
export type FromTrafficWorker =
  /** The program is loaded. */
  | { readonly type: "awake"; readonly version: string }
  /** The worker accepts connections. */
  | { readonly type: "listening" }
  /** The worker cannot start, and ends. */
  | { readonly type: "failed"; readonly error: ThreadError }
  /** The load has changed. */
  | { readonly type: "loads"; readonly loads: readonly PoolLoad[] }
  /** As `onUse` of the data plane. */
  | { readonly type: "used" }
  /** A client's request failed at this host. */
  | { readonly type: "trouble"; readonly host: NodeId }
  | { readonly type: "measured"; readonly number: number; readonly metrics: Metrics }
  /** One of its listeners, which comes with the message, if it has any. `left`: how many more follow. */
  | { readonly type: "lent"; readonly name: string; readonly left: number }
  | { readonly type: "pong" };

/** All messages except the response to `ping`. */
export type WorkerReport = Exclude<FromTrafficWorker, { type: "pong" }>;
/** Messages for an existing data plane. */
export type WorkerCommand = Exclude<ToTrafficWorker, { type: "start" | "ping" }>;

/** Everything that a worker knows. It signs nothing, so it has no secret. */
export interface TrafficPlan {
  readonly listen: Address;
  /** Where clients connect without TLS beside it; `null`: nowhere. */
  readonly plain: Address | null;
  /**
   * `own`: each worker binds its own socket to the port, and the system distributes connections. `common`: all workers
   * accept from one socket, if the system cannot do that.
   */
  readonly socket: "own" | "common";
  /**
   * Descriptors of the proxy's process, for listeners of the process that it has replaced. The worker accepts from them
   * instead of a socket of its own.
   */
  readonly received: ListenerFds;
  readonly settings: WorkerSettings;
  readonly tls: Pick<TlsConfig, "public" | "data">;
  readonly pseudonym: string;
  /** The worker's share of `maxReleased` in `DataPlaneOptions`. */
  readonly releases: number;
  readonly routes: readonly { readonly pool: PoolId; readonly route: PoolRoute }[];
  readonly logTimes: readonly LogTime[];
}

/** `TrafficSettings` in a transferable form; the limits in `pools` are the worker's share. */
export interface WorkerSettings extends Omit<TrafficSettings, "addresses"> {
  readonly addresses: readonly { readonly host: NodeId; readonly address: Address }[];
}

/** News from heartbeats. */
export interface WorkerUpdate {
  /** Hosts that answered a heartbeat that was sent at `sentMs`. All processes of a machine have the same monotonic clock. */
  readonly lives: readonly { readonly host: NodeId; readonly sentMs: number }[];
  readonly logTimes: readonly LogTime[];
}

export interface LogTime {
  readonly pool: PoolId;
  readonly logTimeMs: number;
}

export interface PoolLoad {
  readonly pool: PoolId;
  readonly parked: number;
  readonly parkedBytes: number;
  readonly active: number;
}

/** The format of `Registry.getMetricsAsJSON`. */
export type Metrics = readonly object[];

const Count = Type.Integer({ minimum: 0 });
const Name = Type.String({ minLength: 1 });
const AddressSchema = Type.Object({ host: Name, port: Count });
const RouteSchema = Type.Union([Type.Object({ host: Name, epoch: Count }), Type.Null()]);
const Files = Type.Union([Type.Object({ cert: Name, key: Name, ca: Type.Union([Name, Type.Null()]) }), Type.Null()]);
const Issued = Type.Object({ acme: Type.Object({ email: Name }) });
const Pair = { cert: Name, key: Name };
const LogTimes = Type.Array(Type.Object({ pool: Name, logTimeMs: Type.Number() }));

const SettingsSchema = Type.Object({
  // Checks only these fields; the configuration reader of the same program version has checked the rest.
  pools: Type.Array(Type.Object({ id: Name, park: Type.Object({ requests: Count, bytes: Count, waitMs: Count }) })),
  exported: Type.Array(Type.Object({ pool: Name, by: Type.String(), atMs: Type.Number(), reason: Type.String() })),
  addresses: Type.Array(Type.Object({ host: Name, address: AddressSchema })),
  released: Type.Optional(Type.Array(Name)),
  abandoned: Type.Optional(Type.Array(Name)),
  lingerMs: Type.Number(),
  finishMs: Type.Number(),
  trust: Type.Array(Name),
  accessLog: Type.Boolean(),
  issued: Type.Optional(
    Type.Object({
      certificates: Type.Array(Type.Object({ name: Name, ...Pair })),
      missing: Type.Array(Name),
      placeholder: Type.Union([Type.Object(Pair), Type.Null()]),
      secured: Type.Array(Name),
      port: Count,
      account: Type.String(),
    }),
  ),
});

const PlanSchema = Type.Object({
  listen: AddressSchema,
  plain: Type.Union([AddressSchema, Type.Null()]),
  socket: Type.Union([Type.Literal("own"), Type.Literal("common")]),
  received: Type.Record(Name, Type.Array(Count)),
  settings: SettingsSchema,
  tls: Type.Object({ public: Type.Union([Issued, Files]), data: Files }),
  pseudonym: Name,
  releases: Count,
  routes: Type.Array(Type.Object({ pool: Name, route: RouteSchema })),
  logTimes: LogTimes,
});

const TO_WORKER: Readonly<Record<ToTrafficWorker["type"], MessageSchema<TSchema>>> = schemas({
  start: { plan: PlanSchema },
  configure: { settings: SettingsSchema },
  route: { pool: Name, route: RouteSchema },
  abandon: { pool: Name, host: Name, epoch: Count },
  heard: { lives: Type.Array(Type.Object({ host: Name, sentMs: Type.Number() })), logTimes: LogTimes },
  measure: { number: Count },
  ping: {},
  lend: {},
  stop: { graceMs: Type.Number({ minimum: 0 }), leaveMs: Type.Optional(Type.Number({ minimum: 0 })) },
});

const LoadSchema = Type.Object({ pool: Name, parked: Count, parkedBytes: Count, active: Count });

const FROM_WORKER: Readonly<Record<FromTrafficWorker["type"], MessageSchema<TSchema>>> = schemas({
  awake: { version: Name },
  listening: {},
  failed: { error: Type.Object({ code: Name, details: Type.Object({}) }) },
  loads: { loads: Type.Array(LoadSchema) },
  used: {},
  trouble: { host: Name },
  measured: {
    number: Count,
    metrics: Type.Array(Type.Object({ name: Name, type: Name, values: Type.Array(Type.Any()) })),
  },
  lent: { name: Type.String(), left: Count },
  pong: {},
});

/** @throws {HotspareError} HS_MESSAGE_INVALID if parent and worker run different programs. */
export const checkToTrafficWorker = (message: unknown): ToTrafficWorker => check(message, TO_WORKER) as ToTrafficWorker;

/** @throws {HotspareError} HS_MESSAGE_INVALID if parent and worker run different programs. */
export const checkFromTrafficWorker = (message: unknown): FromTrafficWorker =>
  check(message, FROM_WORKER) as FromTrafficWorker;

const ANY = new MessageSchema(Type.Object({ type: Name }));

function check(message: unknown, known: Readonly<Record<string, MessageSchema<TSchema>>>): unknown {
  const { type } = ANY.check(message, "");
  const schema = Object.hasOwn(known, type) ? known[type] : undefined;
  return (schema ?? new MessageSchema(oneOf(Object.keys(known)))).check(message, type);
}

const oneOf = (types: readonly string[]): TSchema =>
  Type.Object({ type: Type.Union(types.map((type) => Type.Literal(type))) });

function schemas<Types extends string>(
  fields: Readonly<Record<Types, Readonly<Record<string, TSchema>>>>,
): Readonly<Record<Types, MessageSchema<TSchema>>> {
  const rows = Object.entries<Readonly<Record<string, TSchema>>>(fields).map(([type, own]) => [
    type,
    new MessageSchema(Type.Object(own)),
  ]);
  return Object.fromEntries(rows) as Readonly<Record<Types, MessageSchema<TSchema>>>;
}
