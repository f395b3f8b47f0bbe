/**
 * Node.js accepts one connection from each listener in a turn of its event loop. On a busy machine a turn takes long, and
 * connections come faster than one queue is emptied. Requests then wait until their clients give up, and proxies take the
 * full queue for a dead port. So each thread of a host has several listeners for requests.
 */
import type { Server } from "node:http";
import { Branches } from "../../../shared/net/branches.ts";
import type { BoundServer } from "../../../shared/net/sockets.ts";

export const QUEUES = 16;
/** As an HTTP server accepts its connections. */
const HTTP_SOCKETS = { allowHalfOpen: true, noDelay: true } as const;

export function withQueues(http: Server): BoundServer & Required<Pick<BoundServer, "branch">> {
  const branches = new Branches(HTTP_SOCKETS);
  const close = http.close.bind(http);
  http.close = (done = () => undefined) => close(branches.close(done));
  const branch = () => branches.add((socket) => void http.emit("connection", socket));
  return Object.assign(http, { queues: QUEUES, branch });
}

/** Returns the path of one listener of an executor. Unix sockets cannot share a path, as others share a port. */
export const queuePath = (path: string, queue: number): string => (queue === 0 ? path : `${path}.${queue}`);
