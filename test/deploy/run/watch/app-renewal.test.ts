import { expect, test } from "vitest";
import { AppRenewal, type WatchedHost } from "../../../../deploy/cli/run/watch/app-renewal.ts";
import { systemClock } from "../../../../shared/system-clock.ts";
import { HandClock } from "../../../host/replica/hand-clock.ts";
import { quickClock } from "../../../quick-clock.ts";
import { until } from "../../../until.ts";

test("a host whose server does not answer gets the repaired code first, although no standby could serve", async () => {
  const renewed: string[] = [];
  const host = (id: string): WatchedHost => {
    const self: WatchedHost = {
      pid: 1,
      renew: (signal) => {
        renewed.push(`${id} ${signal}`);
        Object.assign(self, { pid: 2 });
        setImmediate(() => renewal.ready(self));
        return true;
      },
    };
    return self;
  };
  const [primary, standby] = [host("primary"), host("standby")];
  const renewal = new AppRenewal({
    clock: systemClock,
    hosts: [primary, standby],
    serves: (one) => one === primary,
    unanswered: async () => [primary],
    successors: async () => "never",
    note: () => undefined,
  });
  renewal.changed("server.js");
  await until(() => renewed.length === 2);
  expect(renewed).toEqual(["primary SIGTERM", "standby SIGKILL"]);
});

test("the serving host gets code whose package is installed later, as soon as a standby can run it", async () => {
  const renewed: string[] = [];
  const host = (id: string, pid: number | null): WatchedHost => ({
    pid,
    renew: (signal) => renewed.push(`${id} ${signal}`) > 0,
  });
  // Its process ends at once, again and again.
  const [primary, standby] = [host("primary", 1), host("standby", null)];
  const renewal = new AppRenewal({
    clock: systemClock,
    hosts: [primary, standby],
    serves: (one) => one === primary,
    unanswered: async () => [],
    successors: async () => "ready",
    note: () => undefined,
  });
  renewal.changed("app.ts");
  await until(() => renewed.length === 1);
  Object.assign(standby, { pid: 2 });
  await until(() => {
    renewal.ready(standby);
    return renewed.length === 2;
  });
  expect(renewed).toEqual(["standby SIGKILL", "primary SIGTERM"]);
});

test("a standby that takes a pool over from a host with old code is not started anew by a repair", async () => {
  const renewed: string[] = [];
  const host = (id: string): WatchedHost => ({ pid: 1, renew: (signal) => renewed.push(`${id} ${signal}`) > 0 });
  const [first, second] = [host("first"), host("second")];
  let primary = first;
  const notes: string[] = [];
  const renewal = new AppRenewal({
    clock: systemClock,
    hosts: [first, second],
    serves: (one) => one === primary,
    unanswered: async () => [],
    successors: async () => "ready",
    note: (text) => notes.push(text),
  });
  const start = (one: WatchedHost): void => {
    Object.assign(one, { pid: (one.pid ?? 0) + 1 });
    renewal.ready(one);
  };
  renewal.changed("server.js");
  await until(() => renewed.length === 1);
  start(second);
  await until(() => renewed.length === 2);
  // The first host hands over to the second one, and says that it is a standby now. Just then the code is repaired.
  renewal.ready(first);
  renewal.changed("server.js");
  await until(() => notes.length === 2);
  for (let turns = 0; turns < 10; turns += 1) await new Promise(setImmediate);
  expect(renewed).toEqual(["second SIGKILL", "first SIGTERM"]);
  primary = second;
  start(first);
  await until(() => renewed.length === 3);
  expect(renewed[2]).toBe("first SIGKILL");
});

test("the user learns that the old code goes on, if the only standby ends while it is asked whether it could serve", async () => {
  const notes: string[] = [];
  const primary: WatchedHost = { pid: 1, renew: () => true };
  const standby: WatchedHost = {
    pid: 1,
    renew: () => {
      Object.assign(standby, { pid: 2 });
      queueMicrotask(() => renewal.ready(standby));
      return true;
    },
  };
  const renewal = new AppRenewal({
    clock: systemClock,
    hosts: [primary, standby],
    serves: (one) => one === primary,
    unanswered: async () => [],
    successors: async () => {
      Object.assign(standby, { pid: null });
      return "later";
    },
    note: (text) => notes.push(text),
  });
  renewal.changed("app.ts");
  await until(() => notes.length === 2);
  expect(notes[1]).toContain("so the serving host goes on");
});

test.each([
  ["never", ["first SIGTERM"]],
  ["ready", ["first SIGTERM", "second SIGTERM"]],
] as const)("one host tries the new code first if each serves a pool: %s", async (found, expected) => {
  const renewed: string[] = [];
  const notes: string[] = [];
  const host = (id: string): WatchedHost => {
    const self: WatchedHost = {
      pid: 1,
      renew: (signal) => {
        Object.assign(self, { pid: 2 });
        queueMicrotask(() => renewal.ready(self));
        return renewed.push(`${id} ${signal}`) > 0;
      },
    };
    return self;
  };
  const renewal = new AppRenewal({
    clock: systemClock,
    hosts: [host("first"), host("second")],
    serves: ({ pid }) => pid === 1,
    unanswered: async () => [],
    successors: async () => found,
    note: (text) => notes.push(text),
  });
  renewal.changed("app.ts");
  await until(() => renewed.length === 2 || notes.length === 2);
  expect(renewed).toEqual(expected);
});

test("the last words of a killed standby do not count for its next process", async () => {
  const renewed: string[] = [];
  const host = (id: string): WatchedHost => ({ pid: 1, renew: (signal) => renewed.push(`${id} ${signal}`) > 0 });
  const [primary, standby] = [host("primary"), host("standby")];
  let looks = 0;
  const renewal = new AppRenewal({
    clock: { ...systemClock, after: (ms, run) => ((looks += 1), systemClock.after(ms, run)) },
    hosts: [primary, standby],
    serves: (one) => one === primary,
    unanswered: async () => [],
    successors: async () => "ready",
    note: () => undefined,
  });
  renewal.changed("app.ts");
  await until(() => renewed.length === 1);
  Object.assign(standby, { pid: null });
  renewal.ready(standby);
  Object.assign(standby, { pid: 2 });
  const before = looks;
  await until(() => looks > before + 2);
  expect(renewed).toEqual(["standby SIGKILL"]);
  renewal.ready(standby);
  await until(() => renewed.length === 2);
});

test("the user learns why nothing happens while the only standby is offline", async () => {
  const notes: string[] = [];
  const primary: WatchedHost = { pid: 1, renew: () => true };
  const standby: WatchedHost = { pid: 1, renew: () => true };
  const renewal = new AppRenewal({
    clock: quickClock,
    hosts: [primary, standby],
    serves: (one) => one === primary,
    unanswered: async () => [],
    successors: async () => "later",
    note: (text) => notes.push(text),
  });
  renewal.changed("app.ts");
  await until(() => notes.length === 2);
  Object.assign(standby, { pid: null });
  expect(notes[1]).toContain("goes on until a standby is ready");
});

test("the user learns why nothing happens while the serving host waits for a job", async () => {
  const notes: string[] = [];
  const primary: WatchedHost = { pid: 1, renew: () => true };
  const renewal = new AppRenewal({
    clock: quickClock,
    hosts: [primary],
    serves: () => true,
    unanswered: async () => [],
    successors: async () => "ready",
    note: (text) => notes.push(text),
  });
  renewal.changed("app.ts");
  await until(() => notes.length === 2);
  Object.assign(primary, { pid: null });
  expect(notes[1]).toContain("perhaps because a job still runs");
});

test("a process waits for the next change as soon as the new code serves, and its host starts first then", async () => {
  const renewed: string[] = [];
  const host = (id: string): WatchedHost => {
    const self: WatchedHost = {
      pid: 1,
      prepare: () => void Object.assign(self, { isPrepared: true }),
      renew: (_signal, afterMs = 0) => {
        if (afterMs === 0) renewed.push(id);
        else Object.assign(self, { pid: null });
        return true;
      },
    };
    return self;
  };
  const [first, second, third] = [host("first"), host("second"), host("third")];
  let primary = first;
  const renewal = new AppRenewal({
    clock: systemClock,
    hosts: [first, second, third],
    serves: (one) => one === primary,
    unanswered: async () => [],
    successors: async () => "ready",
    note: () => undefined,
  });
  renewal.changed("app.ts");
  await until(() => renewed.length === 1);
  renewal.ready(Object.assign(second, { pid: 2 }));
  await until(() => renewed.length === 2);
  expect(third.isPrepared).toBeUndefined();
  primary = second;
  renewal.ready(second);
  Object.assign(first, { pid: 2 });
  renewal.changed("app.ts");
  await until(() => renewed.length === 3);
  Object.assign(third, { pid: null });
  expect(renewed).toEqual(["second", "first", "third"]);
});

test("the first standby to get new code is none that is offline, although it was prepared", async () => {
  const renewed: string[] = [];
  const host = (id: string): WatchedHost => ({
    pid: 1,
    isPrepared: id === "offline",
    renew: (_, afterMs = 0) => renewed.push(`${id} ${afterMs === 0 ? "at once" : "later"}`) > 0,
  });
  const hosts = [host("primary"), host("offline"), host("standby")] as const;
  const renewal = new AppRenewal({
    clock: systemClock,
    hosts,
    serves: (one) => one === hosts[0],
    unanswered: async () => [],
    successors: async () => "never",
    note: () => undefined,
  });
  for (const one of hosts) renewal.ready(one);
  renewal.offline(hosts[1]);
  renewal.changed("app.ts");
  await until(() => renewed.length === 2);
  for (const one of hosts) Object.assign(one, { pid: null });
  expect(renewed).toEqual(["standby at once", "offline later"]);
});

test("a host that still finishes a response is left alone, and does not delay the next change", async () => {
  const renewed: string[] = [];
  const notes: string[] = [];
  const host = (id: string): WatchedHost => ({ pid: 1, renew: (signal) => renewed.push(`${id} ${signal}`) > 0 });
  const [first, second, third] = [host("first"), host("second"), host("third")];
  let primary = first;
  const renewal = new AppRenewal({
    clock: systemClock,
    hosts: [first, second, third],
    serves: (one) => one === primary,
    unanswered: async () => [],
    successors: async () => "ready",
    note: (text) => notes.push(text),
  });
  renewal.changed("app.ts");
  await until(() => renewed.length === 2);
  for (const one of [second, third]) renewal.ready(Object.assign(one, { pid: 2 }));
  await until(() => renewed.length === 3);
  primary = second;
  renewal.changed("app.ts");
  await until(() => renewed.length >= 4);
  renewal.ready(Object.assign(third, { pid: 3 }));
  await until(() => renewed.length >= 5);
  Object.assign(second, { pid: null });
  expect(renewed.slice(2)).toEqual(["first SIGTERM", "third SIGKILL", "second SIGTERM"]);
  expect(notes.filter((text) => !text.includes("has changed"))).toEqual([]);
});

test.each([
  ["ready", "primary SIGTERM"],
  ["later", "standby SIGKILL"],
] as const)("an existing server gets new code by a handover alone, if a standby is ready: %s", async (found, first) => {
  const renewed: string[] = [];
  const host = (id: string): WatchedHost => ({ pid: 1, renew: (signal) => renewed.push(`${id} ${signal}`) > 0 });
  const hosts = [host("primary"), host("standby")];
  const renewal = new AppRenewal({
    clock: systemClock,
    hosts,
    serves: (one) => one === hosts[0],
    unanswered: async () => [],
    haveStandbysNoCode: async () => true,
    successors: async () => found,
    note: () => undefined,
  });
  renewal.changed("server.js");
  await until(() => renewed.length > 0);
  expect(renewed).toEqual([first]);
  for (const one of hosts) Object.assign(one, { pid: null });
});

test("the user hears that the code before still serves while each save overtakes the start of the standby", async () => {
  const primary: WatchedHost = { pid: 1, renew: () => true };
  let nowMs = 0;
  const notes: string[] = [];
  const renew = (): boolean => {
    nowMs += 3000;
    Object.assign(standby, { pid: nowMs });
    if (nowMs < 15_000) renewal.changed("app.ts");
    else setImmediate(() => renewal.ready(standby));
    return true;
  };
  const standby: WatchedHost = { pid: 2, renew };
  const renewal = new AppRenewal({
    clock: { ...systemClock, monotonicMs: () => nowMs },
    hosts: [primary, standby],
    serves: (one) => one === primary,
    unanswered: async () => [],
    successors: async () => "never",
    note: (text) => notes.push(text),
  });
  renewal.changed("app.ts");
  await until(() => nowMs >= 15_000);
  expect(notes.filter((text) => text.includes("the code before still serves"))).toHaveLength(1);
});

test.each([
  ["a host that does not end", true],
  ["a standby that starts slowly", false],
])("the terminal blames quick changes only if they are the reason: %s", async (_, isHeld) => {
  const clock = new HandClock();
  const notes: string[] = [];
  const standby: WatchedHost = { pid: 1, renew: () => Object.assign(standby, { pid: standby.pid! + 1 }).pid > 0 };
  // It hands its pool over, and never ends.
  const primary: WatchedHost = { pid: 1, renew: () => (serving = standby) === standby };
  let serving = primary;
  const renewal = new AppRenewal({
    clock,
    hosts: [primary, standby],
    serves: (one) => one === serving,
    unanswered: async () => [],
    successors: async () => "ready",
    note: (text) => notes.push(text),
  });
  for (let saves = 0; saves < 5; saves += 1) {
    renewal.changed("app.ts");
    await clock.pass(500);
    if (isHeld) renewal.ready(standby);
    await clock.pass(5000);
  }
  expect(notes.some((text) => text.includes("has not ended yet"))).toBe(isHeld);
  expect(notes.some((text) => text.includes("files change faster"))).toBe(!isHeld);
});

test("the terminal does not blame quick changes for the repair of code that has hung while it loaded", async () => {
  const clock = new HandClock();
  const notes: string[] = [];
  const standby: WatchedHost = { pid: 1, renew: () => Object.assign(standby, { pid: standby.pid! + 1 }).pid > 0 };
  const primary: WatchedHost = { pid: 1, renew: () => true };
  const renewal = new AppRenewal({
    clock,
    hosts: [primary, standby],
    serves: (one) => one === primary,
    unanswered: async () => [],
    successors: async () => "later",
    note: (text) => notes.push(text),
  });
  for (const pauseMs of [15_000, 1000]) {
    renewal.changed("app.ts");
    await clock.pass(pauseMs);
  }
  expect(notes).toEqual(
    [/has changed/, /until a standby is ready/, /has changed/].map((form) => expect.stringMatching(form)),
  );
});
