import { createServer } from "node:http";
import { expect, test } from "vitest";
import { systemSockets } from "../../../shared/net/sockets.ts";

test("a node that is started on the wrong machine is told that the address is not there", async () => {
  const listening = systemSockets.listen(createServer(), { host: "192.0.2.1", port: 0 }, "the member");
  await expect(listening).rejects.toThrow("This machine does not have 192.0.2.1");
});
