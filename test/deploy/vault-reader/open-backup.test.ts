import { join } from "node:path";
import { expect, test } from "vitest";
import { configIfNeeded } from "../../../deploy/cli/vault-reader/open-backup.ts";
import { temporaryFolder } from "../../shared/config/example-config.ts";

const folder = temporaryFolder();

test("a backup is read without the installed configuration that this user cannot read, but not without a named one", () => {
  const installed = join(folder, "etc", "hotspare.yaml");
  const load = (options: Parameters<typeof configIfNeeded>[0]) => () => configIfNeeded(options, { env: {} }, installed);
  expect(load({ config: installed, from: "copy" })()).toBeNull();
  expect(load({ config: installed })).toThrow("Cannot read the configuration");
  expect(load({ config: join(folder, "named.yaml"), from: "copy" })).toThrow("Cannot read the configuration");
});
