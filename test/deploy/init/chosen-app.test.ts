/** What `hotspare up` says if an existing cluster runs something else than its options. */
import { expect, test } from "vitest";
import { requireServer } from "../../../deploy/cli/init/chosen-app.ts";
import type { Config } from "../../../shared/config/settings/config.ts";

const cluster = {
  file: "hotspare.yaml",
  pools: [{ run: `cd '${process.cwd()}' && node server.js`, data: "/srv/shop" }],
} as unknown as Config;

test("a cluster accepts the server and the data that it has", () => {
  expect(() => requireServer(cluster, { run: "node server.js", data: "/srv/shop" })).not.toThrow();
});

test("a cluster refuses other data for its server, because it would go on with its own", () => {
  expect(() => requireServer(cluster, { run: "node server.js", data: "/srv/other" })).toThrow(
    "hotspare.yaml has the data of that server in /srv/shop, not in /srv/other: to begin with the files of that folder, make another cluster",
  );
});

test("a cluster that was made with --app says that it runs no server, since both may name the same file", () => {
  const made = { file: "hotspare.yaml", pools: [{ run: null, app: "/srv/server.js" }] } as unknown as Config;
  expect(() => requireServer(made, { run: "node server.js" })).toThrow("loads /srv/server.js as an application");
});

test("--data without --run is not ignored", () => {
  expect(() => requireServer(cluster, { data: "/srv/shop" })).not.toThrow();
  expect(() => requireServer(cluster, { data: "/srv/other" })).toThrow("in /srv/shop, not in /srv/other");
  const made = { file: "hotspare.yaml", pools: [{ run: null, data: null }] } as unknown as Config;
  expect(() => requireServer(made, { data: "/srv/other" })).toThrow("--data belongs to --run");
});
