/**
 * A reader keeps a copy of a space by following its changes. Documents change, deletions are purged, the space is
 * created again, and the reader stops and continues at any point, even while it lists the space again. At the end its
 * copy must equal the space.
 */
import * as fc from "fast-check";
import { afterAll, beforeAll, expect, it } from "vitest";
import { standardAppSettings } from "../../../host/app/app-settings.ts";
import { loadApp } from "../../../host/runtime/load-app.ts";
import { applyChanges, type ToldChange } from "../../feed-client.ts";
import { HandClock } from "../replica/hand-clock.ts";
import { startStandaloneApp, type StandaloneApp } from "../app/http/standalone-app.ts";

interface Listing {
  readonly documents: readonly { readonly id: string; readonly value: unknown }[];
  readonly next: string | null;
}

interface Page {
  readonly changes: readonly ToldChange[];
  readonly next: number;
  readonly more: boolean;
}

const TOMBSTONES_MS = 20_000;
const clock = new HandClock();
let app: StandaloneApp;
let spaces = 0;

beforeAll(async () => {
  app = await startStandaloneApp(await loadApp("spaces", "/"), {
    clock,
    settings: () => ({ ...standardAppSettings(), tombstonesMs: TOMBSTONES_MS }),
  });
});
afterAll(() => app.close());

const ask = (method: "PUT" | "POST" | "DELETE", url: string, body: unknown = {}) =>
  app.fastify.inject({ method, url, payload: JSON.stringify(body), headers: { "content-type": "application/json" } });

/** Follows the steps for clients in `docs/spaces.md`. */
class Reader {
  copy = new Map<string, string>();
  readonly #space: string;
  #since = 0;
  /** Key after which the listing continues; `null`: it follows changes. */
  #after: string | null = null;

  constructor(space: string) {
    this.#space = space;
  }

  /** Sends one request. Returns whether more are needed. */
  async step(limit: number): Promise<boolean> {
    return this.#after === null ? await this.#follow(limit) : await this.#list(this.#after, limit);
  }

  async #follow(limit: number): Promise<boolean> {
    const answer = await app.fastify.inject({ url: `${this.#space}/changes?since=${this.#since}&limit=${limit}` });
    if (answer.statusCode === 410) {
      this.copy = new Map();
      this.#after = "";
      return true;
    }
    const { changes, next, more } = answer.json<Page>();
    const lsns = changes.map(({ lsn }) => lsn);
    expect(lsns).toEqual(lsns.toSorted((one, other) => one - other));
    expect(lsns[0] ?? next).toBeGreaterThan(this.#since - (changes.length === 0 ? 1 : 0));
    expect(lsns.at(-1) ?? next).toBeLessThanOrEqual(next);
    applyChanges(this.copy, changes);
    this.#since = next;
    return more;
  }

  async #list(after: string, limit: number): Promise<boolean> {
    const answer = await app.fastify.inject({ url: `${this.#space}/documents?after=${after}&limit=${limit}` });
    if (after === "") this.#since = Number(answer.headers["hotspare-lsn"]);
    const { documents, next } = answer.json<Listing>();
    for (const { id, value } of documents) this.copy.set(id, JSON.stringify(value));
    this.#after = next;
    return true;
  }
}

const id = fc.constantFrom("a", "b", "c", "d", "e");
const step = fc.oneof(
  { weight: 4, arbitrary: fc.record({ type: fc.constant("put" as const), id, value: fc.nat(9) }) },
  { weight: 3, arbitrary: fc.record({ type: fc.constant("delete" as const), id }) },
  {
    weight: 1,
    arbitrary: fc.record({ type: fc.constant("several" as const), ids: fc.uniqueArray(id, { minLength: 1 }) }),
  },
  { weight: 5, arbitrary: fc.record({ type: fc.constant("read" as const), limit: fc.integer({ min: 1, max: 3 }) }) },
  { weight: 1, arbitrary: fc.constant({ type: "purge" as const }) },
  { weight: 1, arbitrary: fc.constant({ type: "renew" as const }) },
);

async function perform(space: string, reader: Reader, what: typeof step extends fc.Arbitrary<infer T> ? T : never) {
  switch (what.type) {
    case "put":
      return await ask("PUT", `${space}/documents/${what.id}`, what.value);
    case "delete":
      return await ask("DELETE", `${space}/documents/${what.id}`);
    case "several":
      return await ask("POST", `${space}/transactions`, { operations: what.ids.map((put) => ({ put, value: "all" })) });
    case "read":
      return await reader.step(what.limit);
    case "purge":
      return await clock.pass(2 * TOMBSTONES_MS);
    case "renew":
      await ask("DELETE", space);
      return await ask("PUT", space);
  }
}

it("a reader of changes that stops and continues anywhere ends with exactly the state of the space", async () => {
  const run = async (steps: readonly Parameters<typeof perform>[2][]): Promise<void> => {
    spaces += 1;
    const space = `/spaces/s${spaces}`;
    await ask("PUT", space);
    const reader = new Reader(space);
    for (const what of steps) await perform(space, reader, what);
    while (await reader.step(2)) continue;
    const listed = (await app.fastify.inject({ url: `${space}/documents` })).json<Listing>();
    const state = listed.documents.map(({ id, value }) => [id, JSON.stringify(value)] as const);
    expect(reader.copy).toEqual(new Map(state));
  };
  await fc.assert(fc.property(fc.array(step, { minLength: 5, maxLength: 40 }), run), { numRuns: 60 });
});
