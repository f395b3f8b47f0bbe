import { join } from "node:path";
import { expect, it } from "vitest";
import { CarelessHost } from "./careless-host.ts";

const { post } = new CarelessHost(join(import.meta.dirname, "shared-function-app.ts"));

it("a statement that one route keeps from an earlier write fails no other route", async () => {
  expect(await post("/kept")).toBe("200");
  expect(await post("/kept")).toBe("500");
  expect(await post("/open-promise")).toBe("200");
});
