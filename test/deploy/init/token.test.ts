import { createHash } from "node:crypto";
import { expect, it } from "vitest";
import { configOf, EXAMPLE } from "../../shared/config/example-config.ts";
import { hotspare } from "../console.ts";

it("the configuration accepts what `hotspare token` prints, which is the hash of the token", async () => {
  const { code, out } = await hotspare(["token", "shop", "--spaces", "shop-*,news", "--rights", "read,manage"]);
  const [, token = "", entry = ""] = /(hst_\S{43})\n[^\n]*\n +(- .*)/.exec(out) ?? [];
  expect([code, configOf(`${EXAMPLE}tokens:\n  ${entry}\n`).tokens]).toEqual([
    0,
    [
      {
        id: "shop",
        sha256: [createHash("sha256").update(token).digest("hex")],
        spaces: ["shop-*", "news"],
        rights: ["read", "manage"],
        pools: null,
      },
    ],
  ]);
  const again = await hotspare(["token", "shop", "--json"]);
  expect((JSON.parse(again.out) as { token: string }).token).not.toBe(token);
});

it.each([
  ["--rights", "delete"],
  ["--spaces", "a b"],
])("hotspare token refuses %s %s, and says what it accepts", async (option, value) => {
  const { code, err } = await hotspare(["token", "shop", option, value]);
  expect([code, err.includes("Expected ")]).toEqual([64, true]);
});
