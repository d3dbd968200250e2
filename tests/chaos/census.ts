/**
 * Preloaded into Pinnace by the `leaks` part. On SIGUSR2 it writes a heap snapshot of the main
 * thread to the file that `HEAP_SNAPSHOT` names, and then prints a line.
 *
 * @module
 */
import { writeHeapSnapshot } from "node:v8";

if (!("WorkerGlobalScope" in globalThis)) {
  Deno.addSignalListener("SIGUSR2", () => {
    writeHeapSnapshot(Deno.env.get("HEAP_SNAPSHOT"));
    Deno.stdout.writeSync(new TextEncoder().encode('{"msg":"heap snapshot written"}\n'));
  });
}
