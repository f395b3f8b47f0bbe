/** Further listeners of one server. Each counts the connections that it has accepted, so the server must close them all. */
import { Server, type ServerOpts, type Socket } from "node:net";

export class Branches {
  readonly #options: ServerOpts;
  readonly #servers: Server[] = [];

  /** @param options those of the server, which Node.js applies when it accepts a connection. */
  constructor(options: ServerOpts) {
    this.#options = options;
  }

  get all(): readonly Server[] {
    return this.#servers;
  }

  /** Returns a server that does not listen yet. */
  add(accept: (socket: Socket) => void): Server {
    const server = new Server(this.#options, accept);
    this.#servers.push(server);
    return server;
  }

  /** Closes all branches. Returns the callback for the server's own `close`. Calls `done` when all connections have ended. */
  close(done: () => void): () => void {
    const servers = this.#servers.splice(0);
    let open = servers.length + 1;
    const closed = (): void => {
      open -= 1;
      if (open === 0) done();
    };
    for (const server of servers) server.close(closed);
    return closed;
  }
}
