/** An application whose routes all write through one function, so that its text does not tell them apart. */
import type { App, Db } from "../../../../host/api/public.ts";

// oxlint-disable-next-line import/no-default-export -- an application is the default export of its module
export default ((app, { pool }) => {
  const route = (path: string, work: (db: Db) => void): void =>
    void app.post(path, (request) => pool.write(request, (db) => work(db)));
  let kept: ReturnType<Db["prepare"]> | undefined;
  route("/first", () => undefined);
  route("/kept", (db) => void (kept ??= db.prepare("select 1")).get());
  route("/open-promise", () => void new Promise(() => undefined));
}) satisfies App;
