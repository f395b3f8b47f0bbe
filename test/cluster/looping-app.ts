/** An application with endless loops. */
import type { App } from "hotspare";

// oxlint-disable-next-line import/no-default-export -- an application is the default export of its module
export default (async (app, { pool }) => {
  app.post("/handler", async (request) => {
    await pool.read(request, () => null);
    for (;;) Math.random();
  });
  app.post("/write", (request) => pool.write(request, () => /^(?:a+)+$/.test(`${"a".repeat(100)}b`)));
}) satisfies App;
