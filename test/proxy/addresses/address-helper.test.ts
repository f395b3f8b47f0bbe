import { once } from "node:events";
import { connect, createServer } from "node:net";
import { join } from "node:path";
import { expect, it, onTestFinished } from "vitest";
import { AddressHelper } from "../../../proxy/addresses/address-helper.ts";
import { BEAT_MS } from "../../../proxy/core/addresses/holder-state.ts";
import { HandClock } from "../../host/replica/hand-clock.ts";
import { temporaryFolder } from "../../shared/config/example-config.ts";
import { until } from "../../until.ts";

const path = join(temporaryFolder(), "socket");

it("a helper is gone after a second of questions without an answer, but not after a pause of its proxy", async () => {
  const server = createServer((socket) => socket.resume().write("1+ 10.0.0.9 held\n")).listen(path);
  await once(server, "listening");
  const clock = new HandClock();
  const helper = new AddressHelper({ clock, dial: () => connect(path), onAnswer: () => undefined });
  onTestFinished(() => {
    helper.close();
    server.close();
  });
  await until(() => helper.states() !== null);

  await clock.pass(5000);
  helper.tell([]);
  expect(helper.states()?.get("10.0.0.9")).toBe("held");

  for (let passedMs = 0; passedMs < 1000; passedMs += BEAT_MS) {
    await clock.pass(BEAT_MS);
    helper.tell([]);
  }
  expect(helper.states()).toBeNull();
});
