/** Runs tests on mutated code: `HOTSPARE_MUTATION` is the name of a nearby mutation. */
import { defineConfig, type Plugin } from "vitest/config";
import { mutatedSources } from "./mutation-hook.ts";
import { NEARBY_MUTATIONS } from "./nearby-mutations.ts";

const mutation = NEARBY_MUTATIONS.find(({ name }) => name === process.env["HOTSPARE_MUTATION"]);
if (!mutation) throw new Error(`HOTSPARE_MUTATION: there are ${NEARBY_MUTATIONS.map(({ name }) => name).join(", ")}`);
const sources = mutatedSources(mutation);
const mutated: Plugin = { name: "mutated", enforce: "pre", load: (id) => sources.get(id) ?? null };

export default defineConfig({
  plugins: [mutated],
  test: {
    root: `${import.meta.dirname}/../..`,
    include: [mutation.test],
    reporters: [["json", { stdout: true }]],
    // The cache knows a module by its file on the disk, so it would serve the code of the previous mutation.
    fsModuleCache: false,
    pool: "forks",
    maxWorkers: 1,
    execArgv: ["--disable-warning=ExperimentalWarning"],
  },
});
