/** Spaces, and requests that make it misbehave on one host. Another host that receives the same request stays healthy and reports that. */
import type { App } from "hotspare";
import spaces, { schema as spacesSchema } from "../../host/spaces/plugin.ts";

export const schema = spacesSchema;

type Misdeed = "loop" | "crash" | "reject" | "exit" | "hog";

/** Belongs to no request, whose failures the host would forgive. */
const task = Promise.withResolvers<void>();
void task.promise.then(() => Promise.reject(new Error("nobody catches this")));

const MISDEEDS: Readonly<Record<Misdeed, () => void>> = {
  loop: () => {
    for (;;);
  },
  crash: () => void setImmediate(() => throwOne()),
  reject: () => task.resolve(),
  exit: () => process.exit(3),
  hog: () => hog([]),
};

// oxlint-disable-next-line import/no-default-export -- an application is the default export of its module
export default ((app, options) => {
  spaces(app, options);
  app.post<{ Params: { misdeed: Misdeed; host: string } }>("/do/:misdeed/on/:host", async ({ params }) => {
    if (!process.argv.includes(params.host)) return { host: "another one" };
    MISDEEDS[params.misdeed]();
    // Never responds.
    return await new Promise(() => undefined);
  });
  app.get("/compute", async () => ({ sum: compute() }));
}) satisfies App;

/** Blocks its thread for some milliseconds. */
function compute(): number {
  let sum = 0;
  for (let at = 0; at < 1_000_000; at += 1) sum += at % 7;
  return sum;
}

function throwOne(): never {
  throw new Error("a mistake of the application");
}

/** Allocates memory until none is left. */
function hog(kept: unknown[]): void {
  for (let at = 0; at < 1_000_000; at += 1) kept.push({ at, text: String(at) });
  setImmediate(() => hog(kept));
}
