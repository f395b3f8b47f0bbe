/** Calls and forwards messages by their name, which says which types the request and the answer have. */
import type { NodeId } from "../../shared/ids.ts";
import type { Answer, Request } from "../../shared/wire/messages.ts";
import type { MainThreadMessage } from "./control-messages.ts";

export type Handlers<Name extends MainThreadMessage> = {
  readonly [Each in Name]: (request: Request<Each>, from: NodeId) => Promise<Answer<Each>>;
};

export const callHandler = <Name extends MainThreadMessage>(
  handlers: Handlers<Name>,
  name: Name,
  request: Request<Name>,
  from: NodeId,
): Promise<Answer<Name>> => handlers[name](request, from);

/** Returns a handler for each of these messages, which passes it to `forward` and rejects if that throws. */
export const forwarding = <Name extends MainThreadMessage>(
  names: readonly Name[],
  forward: (name: Name, request: Request<Name>, from: NodeId) => Promise<Answer<Name>>,
): Handlers<Name> =>
  Object.fromEntries(
    names.map((name) => [name, async (request: Request<Name>, from: NodeId) => await forward(name, request, from)]),
  ) as unknown as Handlers<Name>;
