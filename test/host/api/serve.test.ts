import { existsSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { createRequire } from "node:module";
import { createServer } from "node:net";
import { tmpdir } from "node:os";
import { join, relative } from "node:path";
import { pathToFileURL } from "node:url";
import { afterEach, beforeEach, describe, expect, it } from "vitest";
import type { AppModule } from "../../../host/app/app.ts";
import { serve } from "../../../host/api/serve.ts";
import { silent } from "../app/http/fake-pool-access.ts";

let data = "";
beforeEach(() => (data = mkdtempSync(join(tmpdir(), "hotspare-serve-"))));
afterEach(() => rmSync(data, { recursive: true }));

const standalone = (listen = "127.0.0.1:0") => ({ standalone: true, data, listen, log: silent }) as const;
const app: AppModule = { default: () => undefined };

describe("serve, standalone", () => {
  it("tells the application that it is primary, answers, and can be started again after close", async () => {
    const events: string[] = [];
    const telling: AppModule = {
      default: (fastify, { pool }) => {
        pool.on("primary", () => events.push("primary"));
        fastify.get("/", () => "ok");
      },
    };
    for (let round = 0; round < 2; round++) {
      const service = await serve(telling, standalone());
      expect(await (await fetch(`http://${service.address}/`)).text()).toBe("ok");
      await Promise.all([service.close(), service.close()]);
    }
    expect(events).toEqual(["primary", "primary"]);
  });

  it.each([{ body: { type: "text" } }, { response: { 200: { type: "text" } } }])(
    "names file and line of a route with the invalid schema %j",
    async (schema) => {
      const invalid: AppModule = {
        default: (fastify) =>
          void fastify.register(async (inner) => void inner.post("/a", { schema }, () => "a"), { prefix: "/v1" }),
      };
      await expect(serve(invalid, standalone())).rejects.toThrow(
        /POST: \/v1\/a.*The route is at .*serve\.test\.ts:\d+/s,
      );
    },
  );

  it("refuses a wrong address, application or schema, and leaves the folder free", async () => {
    for (const listen of ["", "3000", "127.0.0.1:x", "127.0.0.1:70000", ":0"]) {
      await expect(serve(app, standalone(listen))).rejects.toMatchObject({ code: "HS_USAGE" });
    }
    await expect(serve({} as AppModule, standalone())).rejects.toMatchObject({ code: "HS_APP_INVALID" });
    const failing: AppModule = {
      default: () => {
        throw new Error("boom");
      },
    };
    await expect(serve(failing, standalone())).rejects.toThrow("boom");
    const refused: AppModule = { ...app, schema: [{ id: "a", sql: "create table a (id integer)" }] };
    await expect(serve(refused, standalone())).rejects.toMatchObject({ code: "HS_SCHEMA_REFUSED" });
    const service = await serve(app, standalone());
    await service.close();
  });

  it("takes a CommonJS application with its schema, whether imported, required or named by a relative path", async () => {
    const path = join(data, "app.cjs");
    writeFileSync(
      path,
      `const plugin = async (app, { pool }) => {
  app.get("/", (request) => pool.read(request, (db) => db.prepare("select count(*) as n from a").get()));
};
const schema = [{ id: "a", sql: "create table a (id integer primary key) strict" }];
module.exports = Object.assign(plugin, { schema });`,
    );
    const required = createRequire(path)(path) as AppModule;
    const imported = (await import(pathToFileURL(path).href)) as AppModule;
    for (const given of [required, imported, `./${relative(process.cwd(), path)}`]) {
      const service = await serve(given, standalone());
      const answer = await fetch(`http://${service.address}/`);
      await service.close();
      expect(await answer.json()).toEqual({ n: 0 });
    }
  });

  it("refuses a default export, whose schema would be missing, and says what to pass instead", async () => {
    await expect(serve(app.default as unknown as AppModule, standalone())).rejects.toThrow(
      "Cannot load the application given to serve(): it is a function without a schema. Pass the whole module",
    );
  });

  it("names the port that is taken, and leaves the folder free", async () => {
    const other = createServer().listen(0, "127.0.0.1");
    await new Promise((resolve) => other.once("listening", resolve));
    const { port } = other.address() as { port: number };
    await expect(serve(app, standalone(`127.0.0.1:${port}`))).rejects.toMatchObject({ code: "HS_PORT_TAKEN" });
    await new Promise((resolve) => other.close(resolve));
    await (await serve(app, standalone())).close();
  });

  it("keeps its state in another folder than a cluster does", async () => {
    await (await serve(app, standalone())).close();
    expect([existsSync(join(data, "standalone", "state.db")), existsSync(join(data, "pools"))]).toEqual([true, false]);
  });
});

describe("serve, as a host", () => {
  it("refuses a configuration file that does not exist", async () => {
    const options = { host: "host-a", config: join(data, "absent.yaml") };
    await expect(serve(app, options)).rejects.toMatchObject({ code: "HS_CONFIG_UNREADABLE" });
  });
});
