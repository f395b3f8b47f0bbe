/**
 * Starts the measured proxy: `node hotspare-main.ts <configuration file>`. Like the entry of a normal proxy, it limits V8 before it loads
 * the proxy's modules.
 */
import { collectInOneThread, limitV8YoungGeneration } from "../../shared/runtime/v8-heap.ts";

limitV8YoungGeneration();
collectInOneThread();
await import("./hotspare-proxy.ts");
