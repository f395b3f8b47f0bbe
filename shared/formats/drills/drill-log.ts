/**
 * The drills in a vault, under consecutive numbers. The vault creates each name once, so of several proxies that begin
 * the same run of a schedule only one gets a number, and the others find its drill there.
 */
import type { TSchema, Static } from "typebox";
import { HotspareError } from "../../errors.ts";
import { SchemaCheck } from "../../schema-check.ts";
import { drillEndName, drillName, drillsFolder, parseNumber, type VaultName } from "../../vault/layout.ts";
import type { Vault } from "../../vault/vault.ts";
import { readVersionedJson } from "../../versioned-json.ts";
import { DRILL_FORMAT, DrillBegin, DrillEnd, SHOWN_DRILLS, type Drill } from "./drill.ts";

const MAX_BYTES = 32 * 1024;
/** Far more than a listing can be behind, so that no number is used again. */
const KEPT = 200;
const ATTEMPTS = 16;
const BEGIN = new SchemaCheck(DrillBegin);
const END = new SchemaCheck(DrillEnd);

/** Every method throws the errors of the vault. */
export class DrillLog {
  readonly #vault: Vault;

  constructor(vault: Vault) {
    this.#vault = vault;
  }

  /** Returns the last ones, oldest first. It leaves out damaged files. */
  async newest(): Promise<readonly Drill[]> {
    return await this.#upTo(await this.#lastNumber());
  }

  /** Adds the drill, unless it or another one for its run of the schedule is there. Returns the last ones. */
  async begin(begin: DrillBegin): Promise<readonly Drill[]> {
    const listed = await this.#lastNumber();
    for (let last = listed; last < listed + ATTEMPTS; last += 1) {
      const before = await this.#upTo(last);
      if (before.some(({ id, due }) => id === begin.id || (due !== null && due.atMs === begin.due?.atMs)))
        return before;
      if (!(await this.#create(drillName(last + 1), begin))) {
        // A drill that this host cannot read yet may be the same run.
        if ((await this.#read(drillName(last + 1), BEGIN)) === null) break;
        continue;
      }
      await this.#forget(last + 1 - KEPT);
      return [...before, { number: last + 1, ...begin, end: null }].slice(-SHOWN_DRILLS);
    }
    throw new HotspareError("HS_OPERATION_BUSY", { what: "the list of drills", first: "another drill begins" });
  }

  /** The first end of a drill stays. Returns the last ones up to it. */
  async end(number: number, end: DrillEnd): Promise<readonly Drill[]> {
    await this.#create(drillEndName(number), end);
    return await this.#upTo(number);
  }

  async #lastNumber(): Promise<number> {
    return Math.max(0, ...(await this.#vault.list(drillsFolder)).flatMap((name) => parseNumber(name) ?? []));
  }

  async #upTo(last: number): Promise<readonly Drill[]> {
    const numbers = Array.from({ length: Math.min(last, SHOWN_DRILLS) }, (_, back) => last - back).toReversed();
    const drills = numbers.map(async (number) => {
      const [begin, end] = await Promise.all([
        this.#read(drillName(number), BEGIN),
        this.#read(drillEndName(number), END),
      ]);
      return begin === null ? [] : [{ number, ...begin, end }];
    });
    return (await Promise.all(drills)).flat();
  }

  async #read<Schema extends TSchema>(name: VaultName, check: SchemaCheck<Schema>): Promise<Static<Schema> | null> {
    const bytes = await this.#vault.get(name, { offset: 0, maxBytes: MAX_BYTES + 1 });
    const decoded = bytes && readVersionedJson(bytes, check, { maxBytes: MAX_BYTES, newest: DRILL_FORMAT });
    if (decoded?.type !== "value") return null;
    const { format: _, ...value } = decoded.value as { readonly format: number };
    return value as Static<Schema>;
  }

  /** Returns `false` if the name is taken. */
  async #create(name: VaultName, content: DrillBegin | DrillEnd): Promise<boolean> {
    const bytes = Buffer.from(`${JSON.stringify({ format: DRILL_FORMAT, ...content }, null, 2)}\n`);
    const result = await this.#vault.put(name, bytes);
    if (result.type === "created" || result.type === "exists") return result.type === "created";
    throw result.error;
  }

  async #forget(number: number): Promise<void> {
    if (number > 0)
      await Promise.all([drillName(number), drillEndName(number)].map((name) => this.#vault.remove(name)));
  }
}

/** Copies all drills that `to` lacks. @throws {HotspareError} errors of the vaults */
export async function copyDrills(from: Vault, to: Vault): Promise<void> {
  for (const number of (await from.list(drillsFolder)).flatMap((name) => parseNumber(name) ?? [])) {
    for (const name of [drillName(number), drillEndName(number)]) {
      const bytes = await from.get(name, { offset: 0, maxBytes: MAX_BYTES });
      const result = bytes === null ? null : await to.put(name, bytes);
      if (result !== null && "error" in result) throw result.error;
    }
  }
}
