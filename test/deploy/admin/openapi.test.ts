/** The API document and the operations that it describes. */
import { Validator } from "@seriousme/openapi-schema-validator";
import { expect, test } from "vitest";
import { openApi } from "../../../deploy/admin/openapi.ts";
import { checkFields } from "../../../deploy/admin/operation.ts";
import { operationAt, operations } from "../../../deploy/admin/operations.ts";

test("the OpenAPI document is valid, and has each operation with its fields", async () => {
  const document = structuredClone(openApi()) as Record<string, unknown>;
  const { valid, errors } = await new Validator().validate(document);
  expect(errors).toBeUndefined();
  expect(valid).toBe(true);
  const paths = Object.keys(openApi().paths);
  expect(operations().filter(([path]) => !paths.includes(`/api/v1/${path}`))).toEqual([]);
});

test.each([
  ["switchover", { pool: "main", two: "host-b" }, "there is no field two; there are pool, to, from, reason"],
  ["pool/export", {}, "pool is missing: Name of the pool"],
  ["node/offline", { node: "host-a", last: "yes" }, "last: found yes, expected true or false"],
  ["maintenance/on", { for: "1h" }, "reason is missing: the others need it"],
  ["pool/export", { pool: "main", reason: "x".repeat(257) }, "reason: found 257 characters, expected at most 256"],
])("the admin API answers %s with %j by saying what is wrong", (path, fields, message) => {
  const operation = operationAt(path)!;
  expect(() => checkFields(operation, new Map(Object.entries(fields)), { dryRun: false })).toThrow(message);
});

test("a name from an object's prototype is no operation", () => {
  expect([operationAt("constructor"), operationAt("__proto__")]).toEqual([null, null]);
});
