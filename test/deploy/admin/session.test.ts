/** Passes to operate the cluster from the page: only one that a key of the cluster signed, for its use, in its time. */
import { expect, test } from "vitest";
import { readPass, writePass, type Pass } from "../../../deploy/admin/session.ts";
import { KeyRing } from "../../../shared/signature/key-ring.ts";
import { systemClock } from "../../../shared/system-clock.ts";

const keys = new KeyRing([Buffer.alloc(32, 1)], systemClock);
const pass: Pass = { use: "session", by: "anna <ops>", token: null, untilMs: 1000 };
const written = writePass(keys.signing, pass);

test("a pass names its person", () => {
  expect(readPass(keys, written, { use: "session", nowMs: 999 })).toEqual(pass);
});

test("a pass is rejected if it has ended, is for another use, or was signed with another secret", () => {
  expect(readPass(keys, written, { use: "session", nowMs: 1000 })).toBeNull();
  expect(readPass(keys, written, { use: "link", nowMs: 0 })).toBeNull();
  const others = new KeyRing([Buffer.alloc(32, 2)], systemClock);
  expect(readPass(others, written, { use: "session", nowMs: 0 })).toBeNull();
});

test("a pass is rejected if any of its characters was changed", () => {
  for (let at = 0; at < written.length; at += 1) {
    const changed = `${written.slice(0, at)}${written[at] === "A" ? "B" : "A"}${written.slice(at + 1)}`;
    const read = readPass(keys, changed, { use: "session", nowMs: 0 });
    // The last digit of a text in base64 has bits that carry nothing.
    if (read !== null) expect([read, at]).toEqual([pass, written.length - 1]);
  }
});

test.each(["", ".", "x", "..", `${written}.`, `${written}${"A".repeat(2000)}`, "W10.W10", "bnVsbA.AAAA"])(
  "the text %j is rejected as a pass",
  (text) => expect(readPass(keys, text, { use: "session", nowMs: 0 })).toBeNull(),
);
