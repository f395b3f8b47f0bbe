/** An application whose module starts timers. A request chooses the mistake that they make next. */
import type { App } from "../../../../host/app/app.ts";

const seen = new Map<string, number>() as unknown as { readonly key: () => Iterable<string> };
let next = "";

function isNext(mistake: string): boolean {
  if (next !== mistake) return false;
  next = "";
  return true;
}

async function sweep(): Promise<void> {
  await Promise.resolve();
  if (isNext("async-typo")) seen.key();
  if (isNext("rejection")) throw new Error("no connection");
}

setInterval(() => {
  if (isNext("typo")) seen.key();
  if (isNext("throw")) throw new Error("no connection");
  if (isNext("path")) process.getBuiltinModule("node:fs").readFileSync("no-prices.json");
  void sweep();
}, 10).unref();

// oxlint-disable-next-line import/no-default-export -- an application is the default export of its module
export default (async (app) => {
  app.post<{ Params: { mistake: string } }>("/:mistake", async ({ params }) => (next = params.mistake));
}) satisfies App;
