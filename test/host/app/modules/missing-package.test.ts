import { mkdirSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { expect, test } from "vitest";
import { missingImportOf } from "../../../../host/app/modules/missing-package.ts";
import { temporaryFolder } from "../../../shared/config/example-config.ts";

test.each([
  ['import mail from "mailer";', "mailer"],
  ["import {\n  send,\n  type Mail,\n} from '@post/mailer/smtp';", "@post/mailer"],
  ['import "mailer";', "mailer"],
  ['const { send } = require("mailer");', "mailer"],
  ['export * from "./helper.js";', "of-helper"],
  ['import installed from "installed";\nimport sub from "installed/sub.js";', null],
  ['import own from "shop";', null],
  ['import fs from "fs/promises";\nimport sqlite from "node:sqlite";\nimport db from "#db";', null],
  ['import type { Mail } from "mailer";\nimport type { Help } from "./helper.js";', null],
  ['// import mail from "mailer";\n/*\nimport mail from "mailer";\n*/', null],
  [
    'const mail = await import("mailer").catch(() => null);\ntry {\n  const other = require("mailer");\n} catch {}',
    null,
  ],
  ['export const name = "mailer";\nexport default "mailer";', null],
])("a worker with %j lacks the package %s", (source, name) => {
  const folder = temporaryFolder();
  mkdirSync(join(folder, "node_modules/installed"), { recursive: true });
  writeFileSync(join(folder, "node_modules/installed/package.json"), '{ "exports": { "./sub.js": "./sub.js" } }');
  writeFileSync(join(folder, "package.json"), '{ "name": "shop", "exports": "./helper.js" }');
  writeFileSync(join(folder, "helper.js"), 'import "of-helper";\nimport "./jobs.js";');
  writeFileSync(join(folder, "jobs.js"), source);
  expect(missingImportOf(join(folder, "jobs.js"))).toBe(name && `package ${name}`);
});

test.each([
  ['import { send } from "./mailer.ts";', "mailer.ts"],
  ['import { send } from "./helper.js";', null],
  ['import type { Mail } from "./mailer.ts";', null],
  ['import { send } from "./mailer";', null],
])("a worker with %j lacks the file %s", (source, name) => {
  const folder = temporaryFolder();
  writeFileSync(join(folder, "helper.ts"), "");
  writeFileSync(join(folder, "jobs.ts"), source);
  expect(missingImportOf(join(folder, "jobs.ts"))).toBe(name && `file ${join(folder, name)}`);
});
