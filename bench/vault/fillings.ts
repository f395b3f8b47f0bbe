/** Rows of about 1 KiB: documents are typical contents of a pool, and random bytes, which cannot be compressed, the worst case. */
import { randomBytes, randomUUID } from "node:crypto";

const below = (most: number): number => Math.floor(Math.random() * most);
const CITIES = ["Berlin", "Hamburg", "München", "Köln", "Leipzig", "Bremen", "Essen"];

/** Contents of a row, about 1 KiB. */
export const FILLINGS = {
  documents: (row: number) =>
    JSON.stringify({
      id: randomUUID(),
      customer: { number: below(1e6), mail: `${below(1e6).toString(36)}@example.org`, city: CITIES[below(7)] },
      items: Array.from({ length: 12 }, () => ({ article: below(50_000), quantity: 1 + below(9), cents: below(1e5) })),
      payment: { reference: randomUUID(), cents: below(1e7), state: below(10) === 0 ? "open" : "paid" },
      changedAt: 1.7e12 + row * 977 + below(900),
    }),
  "random bytes": () => randomBytes(1000),
} as const satisfies Record<string, (row: number) => string | Buffer>;

export type Filling = keyof typeof FILLINGS;
