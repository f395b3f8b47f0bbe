/** The main thread's side of `MainThread`: it does what the thread of an executor leaves to it. */
import { once } from "node:events";
import type { PeerClient } from "../../shared/wire/transport/peer-client.ts";
import type { StatusFileReader } from "../vault/host-status-files.ts";
import type { AmongPools } from "../among-pools/among-pools.ts";
import type { MainThreadRequest } from "./executor-messages.ts";

export interface MainThreadParts {
  readonly client: PeerClient;
  /** Gives all executors the newest operator decisions. Returns why they cannot be read, or `null`. */
  readonly readDecisions: () => Promise<string | null>;
  readonly readStatusFile: StatusFileReader;
  readonly amongPools: AmongPools;
}

export const mainThreadAnswers =
  ({ client, readDecisions, readStatusFile, amongPools }: MainThreadParts) =>
  async (request: MainThreadRequest, signal: AbortSignal, begun: () => void): Promise<unknown> => {
    switch (request.call) {
      case "read-decisions":
        // By then the executors have been told of new ones.
        return await readDecisions();
      case "read-status-file":
        return await readStatusFile(request.host, request.pools);
      case "turn":
        return await amongPools[request.kind].run(request.rank, async () => {
          begun();
          if (!signal.aborted) await once(signal, "abort");
        });
      case "claim-room":
        return await amongPools.claimRoom(request.claim);
      case "send":
        return await client.send(request.name, { ...request.sending, signal });
    }
  };
