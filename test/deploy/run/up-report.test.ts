import { expect, test } from "vitest";
import { UpReport } from "../../../deploy/cli/run/up-report.ts";
import { LiveLine } from "../../../deploy/cli/terminal/live-line.ts";
import { configOf, EXAMPLE } from "../../shared/config/example-config.ts";
import { SILENT } from "../console.ts";

test.each([
  ["a checkout that npm ci has built", "hotspare", "npm run -s hotspare -- status"],
  ["a project that has installed the package", "shop", "npx hotspare status"],
])("npm start in %s names a command that builds nothing", (_, project, command) => {
  const said: string[] = [];
  const context = {
    ...SILENT,
    env: { npm_lifecycle_event: "start", npm_package_name: project },
    program: [process.execPath, "/hotspare/dist/deploy/cli/main.js"] as const,
    print: (text: string) => void said.push(text),
  };
  new UpReport(context, new LiveLine(context), {}).ready(configOf(EXAMPLE), true);
  expect(said.join("\n")).toContain(command);
});
