import { Readable } from "node:stream";
import Fastify from "fastify";
import { expect, it } from "vitest";
import { RequestScope } from "../../../host/app/request-scope.ts";

const PARSERS = {
  "is parsed into a buffer": { body: (payload: Buffer) => payload, inMemory: true },
  "is read as a stream": { body: (payload: Buffer) => Readable.from([payload]), inMemory: false },
  "is read as a stream of the web": {
    body: (payload: Buffer) => new Blob([Uint8Array.from(payload)]).stream(),
    inMemory: false,
  },
  "is ignored": { body: () => undefined, inMemory: false },
};

it.each(Object.entries(PARSERS))(
  "a body that %s counts for the write only while it is in memory",
  async (_, { body, inMemory }) => {
    const app = Fastify();
    app.addContentTypeParser("*", { parseAs: "buffer" }, (__, payload: Buffer, done) => done(null, body(payload)));
    app.post("/", (request, reply) => ({ bytes: new RequestScope(request, reply, () => undefined).bodyBytes }));
    const answer = await app.inject({
      method: "POST",
      url: "/",
      headers: { "content-type": "video/mp4" },
      payload: "12345",
    });
    expect(answer.json()).toEqual({ bytes: inMemory ? 5 : 0 });
  },
);
