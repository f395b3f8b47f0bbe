import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { expect, test } from "vitest";
import { DoubtfulKeys, type KeyUse } from "../../../../host/app/calls/doubtful-keys.ts";
import { temporaryFolder } from "../../../shared/config/example-config.ts";

const folder = temporaryFolder();
const attempt = {};
const inJob = (id: string, values: string): KeyUse => ({ work: "a", attempt: {}, job: { id, values } });

test.each<[string, KeyUse, KeyUse, readonly string[]]>([
  ["another write", { work: "insert" }, { work: "update" }, ["was used for another write"]],
  ["a loop in one attempt of a job", { work: "a", attempt }, { work: "a", attempt }, ["in this attempt of the job"]],
  ["the next attempt of a job", { work: "a", attempt }, { work: "a", attempt: {} }, []],
  ["the next attempt of a job, with another time", inJob("1", "9:00"), inJob("1", "9:01"), []],
  ["another job with the same write", inJob("1", "ann"), inJob("2", "ann"), []],
  ["another job with other values", inJob("1", "apple"), inJob("2", "pear"), ["for other values in another job"]],
  ["a client that asks again", { work: "a", request: "POST /" }, { work: "a", request: "POST /" }, []],
])("a key that is used again is named only if that is no retry: %s", (_, first, second, words) => {
  const reasons: string[] = [];
  const keys = new DoubtfulKeys(({ reason }) => void reasons.push(reason));
  keys.written("order 7", false, () => "/app.ts:1:1", first);
  keys.written("order 7", true, () => "/app.ts:2:1", second);
  expect(reasons).toEqual(words.map((text) => expect.stringContaining(text)));
});

test.each([
  ["POST /chat", "Pass the request"],
  ["GET /chat", "Pass null, or a key for each write"],
])("the advice for a key without a value is one that a write in %s can follow", (request, advice) => {
  const reasons: string[] = [];
  const keys = new DoubtfulKeys(({ reason }) => void reasons.push(reason));
  keys.written("chat undefined", false, () => "/app.ts:1:1", { work: "insert", request });
  expect(reasons).toEqual([expect.stringContaining(advice)]);
});

test.each([
  ['let n = 0;\nawait pool.write("order-" + ++n, insert);', 1],
  ["let n = 0;\nconst key = `order-${n++}`; await pool.write(key, insert);", 1],
  ["let n = 0;\nawait pool.write(`order-${body.n}`, insert);", 0],
  ["  let n = 0;\nawait pool.write(`${body.id}-${n++}`, insert);", 0],
])("a key that a former process has used is named if it comes from a counter of the module: %j", (source, count) => {
  const file = join(folder, "app.ts");
  writeFileSync(file, source);
  const reasons: string[] = [];
  const keys = new DoubtfulKeys(({ reason }) => void reasons.push(reason));
  keys.written("order-1", true, () => `${file}:2:1`, { work: "insert", request: "POST /orders" });
  expect(reasons.filter((reason) => reason.includes("comes from n, which begins anew"))).toEqual(reasons);
  expect(reasons).toHaveLength(count);
});

test.each([
  ["String(Date.now())", "1799427600000", ["comes from the time"]],
  ["`day ${Math.floor(Date.now() / DAY_MS)}`", "day 20826", []],
  ["`msg ${n++}`", "msg 0", ["comes from a counter"]],
  ["`${client.id} ${n++}`", "ann 0", []],
])("the first repetition of the key %s of a message is named if different writes share it", (source, key, words) => {
  const file = join(folder, `${key}.ts`);
  writeFileSync(file, `await pool.write(${source}, insert);`);
  const reasons: string[] = [];
  const keys = new DoubtfulKeys(({ reason }) => void reasons.push(reason));
  for (const isReplay of [false, true]) keys.written(key, isReplay, () => `${file}:1:1`, { work: "insert" });
  expect(reasons).toEqual(words.map((text) => expect.stringContaining(text)));
});
