/** Tests what README.md and the first pages show: the example, the configuration, the ports, the required Node.js. */
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { describe, expect, it } from "vitest";
import { DEFAULT_PORTS } from "../../deploy/cli/init/local-cluster.ts";
import { configOf } from "../shared/config/example-config.ts";
import { root } from "../source-code.ts";

const textOf = (file: string): string => readFileSync(join(root, file), "utf8");
const readme = textOf("README.md");
const { version, engines, scripts } = JSON.parse(textOf("package.json")) as {
  readonly version: string;
  readonly engines: { readonly node: string };
  readonly scripts: Readonly<Record<string, string>>;
};

describe("the documentation", () => {
  it("shows the whole counter, as it is tested", () => {
    const shown = /```ts\n([\s\S]*?)```/.exec(textOf("docs/applications.md"))?.[1];
    expect(textOf("examples/counter/app.ts").replace(/^\/\*\*.*\*\/\n/, "")).toBe(shown);
  });

  it.each([
    "README.md",
    "docs/install.md",
    "docs/tutorial.md",
    "docs/command-line.md",
    "deploy/kubernetes/hosts.yaml",
    "deploy/kubernetes/init.yaml",
    "deploy/kubernetes/proxies.yaml",
  ])("installs and shows the version of this program: %s", (file) => {
    const named = [...textOf(file).matchAll(/hotspare[-:](\d+\.\d+\.\d+)|^hotspare (\d\S+) \(Node/gm)];
    expect(named.map(([, archive, shown]) => archive ?? shown).filter((found) => found !== version)).toEqual([]);
  });

  it.each([
    ["docs/install.md", 3],
    ["docs/two-machines.md", 2],
  ])("shows a configuration in %s that is accepted", (page, machines) => {
    const shown = /```yaml\n(cluster:[\s\S]*?)```/.exec(textOf(page))?.[1] ?? "";
    const { hosts, proxies } = configOf(shown);
    expect([hosts.length, proxies.length]).toEqual([machines, machines]);
  });
});

describe("README.md", () => {
  it("names the addresses that npm start uses", () => {
    const [first, second] = DEFAULT_PORTS.proxies;
    for (const port of [...(first ?? []), ...(second ?? [])]) expect(readme).toContain(`http://127.0.0.1:${port}`);
  });

  it("leaves nothing in a clone that git would add", () => {
    const made = [...readme.matchAll(/(?:--data|--folder) \.(\/[\w-]+)/g)].map(([, folder = ""]) => `${folder}/`);
    expect(made.length).toBeGreaterThan(1);
    expect(textOf(".gitignore").split("\n")).toEqual(expect.arrayContaining(made));
  });

  it("names the Node.js that is needed", () => {
    expect(engines.node).toBe(">=26.15");
    expect(readme).toContain("Node.js 26.15 or newer");
  });

  it("names no npm script that does not exist", () => {
    const named = [...readme.matchAll(/npm (?:run )?(start|test|[a-z]+:[a-z]+)\b/g)].map(([, name = ""]) => name);
    expect(named.filter((name) => !(name in scripts))).toEqual([]);
  });
});
