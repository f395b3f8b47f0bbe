/** Runs an object store on a machine of a test's own network: `store-main.ts HOST PORT`. Prints a line when it listens. */
import { FakeStore } from "../../shared/vault/fake-store.ts";

const [host, port] = process.argv.slice(2);
await FakeStore.start({ host, port: Number(port) });
process.stdout.write("listening\n");
