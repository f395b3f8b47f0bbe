/**
 * The simulation finds every mutation of the production code; otherwise it could not detect that mistake. Each runs in
 * a separate process, which loads the mutated files.
 */
import { spawnSync } from "node:child_process";
import { join } from "node:path";
import { describe, expect, test } from "vitest";
import { huntMutation, testsThatFind } from "./mutation-hunt.ts";
import { MUTATION_SEEDS } from "./mutation-seeds.ts";
import { MUTATIONS } from "./mutations.ts";
import { NEARBY_MUTATIONS } from "./nearby-mutations.ts";

/** `HOTSPARE_MUTATIONS=1/3` tries the second, the fifth and so on. Default: all. */
const [rest = 0, of = 1] = (process.env["HOTSPARE_MUTATIONS"] ?? "0/1").split("/").map(Number);
const isTried = (_: unknown, index: number): boolean => index % of === rest;

describe.concurrent("a mistake is found", () => {
  test.each(MUTATIONS.filter(isTried))("$name", async (mutation) => {
    const kill = await huntMutation(mutation, MUTATION_SEEDS[mutation.name]);
    expect(kill, "no seed finds it").not.toBeNull();
  });
});

// Outside of a suite, which must not be empty: a share may have none of these.
test.each(NEARBY_MUTATIONS.filter(isTried))("a nearby test finds this mistake: $name", async (mutation) => {
  expect(await testsThatFind(mutation)).not.toEqual([]);
});

test("without the mistakes the same seeds find nothing", () => {
  const args = ["--disable-warning=ExperimentalWarning", join(import.meta.dirname, "control-main.ts")];
  const { stdout } = spawnSync(process.execPath, args, { encoding: "utf8", stdio: ["ignore", "pipe", "inherit"] });
  expect(JSON.parse(stdout)).toEqual([]);
});
