/**
 * Checks the direction of imports: each folder may import only those below it in this list, so that a reader can stop
 * at any level. `host/` and `proxy/` never import each other; the linter checks that.
 */
import { readFileSync } from "node:fs";
import { dirname, join } from "node:path/posix";
import { describe, expect, it } from "vitest";
import { readSource, root, type SourceFile } from "./source-code.ts";

const LAYERS: readonly string[] = [
  "deploy",
  "deploy/cli",
  "deploy/cli/config",
  "deploy/cli/diagnose",
  "deploy/cli/diagnose/findings",
  "deploy/cli/diagnose/findings/evidence",
  "deploy/cli/import-export/undo",
  "deploy/cli/import-export",
  "deploy/cli/import-export/source",
  "deploy/cli/backup",
  "deploy/cli/run",
  "deploy/cli/run/watch",
  "deploy/cli/process",
  "deploy/admin",
  "deploy/cli/drill",
  "deploy/cli/events",
  "deploy/cli/join",
  "deploy/cli/node",
  "deploy/cli/pool",
  "deploy/cli/jobs",
  "deploy/cli/init",
  "deploy/cli/takeover",
  "deploy/cli/upgrade",
  "deploy/cli/vault",
  "deploy/cli/transfer",
  "deploy/cli/vault-reader",
  "deploy/cli/cluster/copies",
  "deploy/cli/cluster",
  "deploy/cli/cluster/machine",
  "deploy/cli/terminal",
  "host/api",
  "host",
  "host/node",
  "host/platform",
  "host/backup",
  "host/runtime",
  "host/app/http",
  "host/control",
  "host/housekeeping",
  "host/operations",
  "host/hooks",
  "host/program/schedules",
  "host/program",
  "host/program/scan",
  "host/program/process",
  "host/program/data",
  "host/program/tables",
  "host/spaces",
  "host/spaces/changes",
  "host/spaces/jobs",
  "host/spaces/tables",
  "host/spaces/http",
  "host/app/jobs",
  "host/app/workers",
  "host/app/jobs/tables",
  "host/app/files",
  "host/app",
  "host/app/body",
  "host/app/modules",
  "host/app/calls",
  "host/app/calls/responses",
  "host/app/calls/source",
  "host/voting",
  "host/replica",
  "host/replica/schema",
  "host/among-pools",
  "host/checkpoint",
  "host/commit",
  "host/core/policy",
  "host/store",
  "host/store/operations",
  "host/store/changes",
  "host/store/schema",
  "host/store/sqlite",
  "host/vault",
  "host/core/replica",
  "proxy",
  "proxy/certificates",
  "proxy/drills",
  "proxy/nodes",
  "proxy/self",
  "proxy/workers",
  "proxy/successor",
  "proxy/addresses",
  "proxy/notify",
  "proxy/admin",
  "proxy/admin/page",
  "proxy/status/findings",
  "proxy/status",
  "proxy/relay",
  "proxy/relay/client",
  "proxy/relay/request",
  "proxy/relay/upstream",
  "proxy/core",
  "proxy/core/addresses",
  "proxy/core/certificates",
  "proxy/core/failover",
  "proxy/core/notices",
  "proxy/core/gossip",
  "proxy/core/health",
  "proxy/core/routing",
  "proxy/http2",
  "proxy/http1",
  "shared/clocks",
  "shared/formats",
  "shared/formats/checkpoint",
  "shared/formats/receipt",
  "shared/live-config",
  "shared/vault/open",
  "shared/vault/members",
  "shared/tls",
  "shared/vault/encrypted",
  "shared/vault/bucket",
  "shared/vault/directory",
  "shared/runtime/commands",
  "shared/runtime",
  "shared/runtime/metrics",
  "shared/runtime/output",
  "shared/runtime/queues",
  "shared/runtime/threads",
  "shared/wire/transport",
  "shared/wire",
  "shared/formats/drills",
  "shared/formats/revisions",
  "shared/config",
  "shared/config/settings",
  "shared/config/settings/schedules",
  "shared/vault",
  "shared/net",
  "shared/signature",
  "shared/formats/journal",
  "shared",
];

/** Largest number of entries in a folder that can still be read at a glance. */
const MAX_ENTRIES = 24;

const source = readSource("deploy", "host", "proxy", "shared");
const folders = [...new Set(source.map(({ path }) => dirname(path)))];

describe("the folders of the source", () => {
  it("stand each once in the list", () => {
    expect(folders.toSorted()).toEqual(LAYERS.toSorted());
  });

  it("import only folders below them", () => {
    const upwards = source.flatMap(({ path, text }) =>
      [...text.matchAll(/(?:from |import\()"(\.[^"]+\.ts)"/g)].flatMap(([, specifier = ""]) => {
        const [own, other] = [dirname(path), dirname(join(dirname(path), specifier))];
        return LAYERS.indexOf(other) < LAYERS.indexOf(own) ? [`${path} imports ${join(dirname(path), specifier)}`] : [];
      }),
    );
    expect(upwards).toEqual([]);
  });

  // All other tests run in this folder, which also has the packages for development.
  it("import only packages that an installation has", () => {
    const manifest = JSON.parse(readFileSync(join(root, "package.json"), "utf8")) as Record<string, object>;
    const installed = Object.keys({ ...manifest["dependencies"], ...manifest["peerDependencies"] });
    const shipped = source.filter(({ path }) => path !== "deploy/bundle.ts");
    const imported = shipped.flatMap(({ text }) =>
      [...text.matchAll(/(?:^(?:import (?!type ).*|\}) from |\bawait import\()"((?:@[\w-]+\/)?[\w-]+)["/]/gm)].map(
        ([, name = ""]) => name,
      ),
    );
    expect(imported).toContain("nodemailer");
    expect(imported.filter((name) => !installed.includes(name))).toEqual([]);
  });

  it(`have at most ${MAX_ENTRIES} entries each`, () => {
    const entries = folders.map((folder) => {
      const inside = source.filter(({ path }) => path.startsWith(`${folder}/`));
      return { folder, count: new Set(inside.map(({ path }) => path.slice(folder.length + 1).split("/")[0])).size };
    });
    expect(entries.filter(({ count }) => count > MAX_ENTRIES)).toEqual([]);
  });
});

/** Returns what a file imports or exports from other files of the source, each as `name of path`. */
const namesFrom = ({ path, text }: SourceFile): readonly string[] =>
  [...text.matchAll(/^(?:import|export) (?:type )?\{?([^}";]*?)\}? from "(\.[^"]+)"/gm)].flatMap(
    ([, list = "", from = ""]) =>
      list
        .split(",")
        .flatMap((name) => name.replace(/^\s*type | as \w+/g, "").trim() || [])
        .map((name) => `${name} of ${join(dirname(path), from)}`),
  );

// It cannot import `public.ts` itself, whose `serve` loads it. If it needs more, let the package export that.
describe("the default application", () => {
  it("imports only what the package exports", () => {
    const exported = new Set(source.filter(({ path }) => path === "host/api/public.ts").flatMap(namesFrom));
    const imported = source.filter(({ path }) => path.startsWith("host/spaces/")).flatMap(namesFrom);
    expect(imported).toContain("Pool of host/app/pool.ts");
    expect(imported.filter((name) => !name.includes(" of host/spaces/") && !exported.has(name))).toEqual([]);
  });
});
