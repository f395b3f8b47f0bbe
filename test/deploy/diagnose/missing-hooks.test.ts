import { chmodSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { expect, test } from "vitest";
import { configurationFindings } from "../../../deploy/cli/diagnose/findings/configuration-findings.ts";
import { missingHooks } from "../../../deploy/cli/diagnose/missing-hooks.ts";
import { parseConfigText } from "../../../shared/config/load-config.ts";
import { DEFAULT_PORTS, localClusterText } from "../../../deploy/cli/init/local-cluster.ts";
import { temporaryFolder } from "../../shared/config/example-config.ts";
import { facts } from "./example-facts.ts";

const folder = temporaryFolder();

test("the doctor names a hook until its program is there and executable", () => {
  const hooks = "hooks: [{ on: primary, command: [sh] }, { on: primary, command: [./tell.sh] }]";
  const config = parseConfigText(`${localClusterText(DEFAULT_PORTS)}${hooks}`, join(folder, "hotspare.yaml"), {});
  const named = (): readonly string[] =>
    configurationFindings(facts({ missingHooks: missingHooks(config) })).flatMap(
      ({ text }) => /^hooks\[\d\]/.exec(text) ?? [],
    );
  expect(named()).toEqual(["hooks[1]"]);
  writeFileSync(join(folder, "tell.sh"), "#!/bin/sh\n");
  expect(named()).toEqual(["hooks[1]"]);
  chmodSync(join(folder, "tell.sh"), 0o755);
  expect(named()).toEqual([]);
});
