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

it("a proxy tells its helper nothing until it has run for 200 ms after its last pause", async () => {
  const place = join(temporaryFolder(), "socket");
  let heard = "";
  const server = createServer((socket) => {
    socket.on("data", (bytes) => (heard += String(bytes))).write("1+ 10.0.0.9 held\n");
  }).listen(place);
  await once(server, "listening");
  const clock = new HandClock();
  const helper = new AddressHelper({ clock, dial: () => connect(place), onAnswer: () => undefined });
  onTestFinished(() => {
    helper.close();
    server.close();
  });
  await until(() => helper.states() !== null);
  // The round says which message it is.
  for (const [round, gapMs] of [0, 5000, 50, 5000, 50, 50, 50, 50].entries()) {
    await clock.pass(gapMs);
    helper.tell([{ ip: "10.0.0.9/24", on: "eth0", move: null, mode: "hold", round, machine: null }]);
  }
  await until(() => heard.includes("hold 7"));
  expect(heard.match(/hold \d/g)).toEqual(["hold 0", "hold 7"]);
});
