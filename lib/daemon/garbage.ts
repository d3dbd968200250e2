/** Runs compacting garbage collections, which also shrink a thread's young generation. */

/** A collection stops its thread for about 3 ms per megabyte, so larger heaps are left to V8. */
const MAX_HEAP_BYTES = 48_000_000;

const CHANNEL = "pinnace-collect-garbage";

/** Collects in this thread, and asks the workers that called {@link collectOnRequest} to do so. */
export async function collectEverywhere(): Promise<void> {
  const channel = new BroadcastChannel(CHANNEL);
  channel.postMessage(undefined);
  await collect();
  channel.close();
}

/** Makes this worker take part in {@link collectEverywhere} for the rest of its life. */
export function collectOnRequest(): void {
  new BroadcastChannel(CHANNEL).onmessage = collect;
}

async function collect(): Promise<void> {
  if (Deno.memoryUsage().heapUsed > MAX_HEAP_BYTES) return;
  const [v8, vm] = await Promise.all([import("node:v8"), import("node:vm")]);
  // Deno's `gc` in a new context is V8's low-memory notification, which keeps compiled code.
  // Older versions of Deno have none, and leave every heap to V8.
  v8.setFlagsFromString("--expose-gc");
  vm.runInNewContext("globalThis.gc?.()");
}
