/** Frees memory sooner and more thoroughly than V8 and the C allocator do by themselves. */
import { spawnWorker } from "../../base/util/spawn_worker.ts";
import { WorkerError } from "../../base/util/worker_client.ts";

/**
 * A collection stops its thread for about 3 ms per megabyte, so larger heaps are left to V8. The size
 * includes garbage: it holds 40 MB of data, and the growth that `packaging/runtime_flags.js` allows.
 */
const MAX_IDLE_HEAP_BYTES = 64_000_000;

/** A request is large if it grows the heap by this factor, and by at least this many bytes. */
const LARGE_GROWTH = { factor: 1.5, bytes: 20_000_000 } as const;

const CHANNEL = "pinnace-collect-garbage";
const TRIM_CHANNEL = "pinnace-trim";

/** Collects in this thread, and asks the workers that called {@link collectOnRequest} to do so. */
export async function collectEverywhere(): Promise<void> {
  const channel = new BroadcastChannel(CHANNEL);
  channel.postMessage(undefined);
  await collectIfSmall();
  channel.close();
}

/** Makes this worker take part in {@link collectEverywhere} for the rest of its life. */
export function collectOnRequest(): void {
  new BroadcastChannel(CHANNEL).onmessage = collectIfSmall;
}

/**
 * Returns a worker's first message listener, which frees memory after each large request. The reply
 * has been sent by then, and the pause is short compared with the request.
 */
export function collectAfterLargeRequests(): () => void {
  const trims = new BroadcastChannel(TRIM_CHANNEL);
  return () => {
    const before = Deno.memoryUsage().heapUsed;
    setTimeout(async () => {
      const large = Math.max(before * LARGE_GROWTH.factor, before + LARGE_GROWTH.bytes);
      if (Deno.memoryUsage().heapUsed < large) return;
      await collect();
      trims.postMessage(undefined);
    });
  };
}

/** Trims on behalf of the workers until disposed, because only the main thread may start one. */
export function trimOnRequest(workerUrl: string): Disposable {
  const channel = new BroadcastChannel(TRIM_CHANNEL);
  channel.onmessage = () => trim(workerUrl);
  return { [Symbol.dispose]: () => channel.close() };
}

/** Starts returning the allocator's free memory, which Deno does whenever a worker ends. */
export function trim(workerUrl: string): void {
  try {
    const worker = spawnWorker(workerUrl, "trim");
    worker.addEventListener("error", (event) => event.preventDefault()); // it ends either way
  } catch (error) {
    if (!(error instanceof WorkerError)) throw error; // otherwise the next trim returns the memory
  }
}

async function collectIfSmall(): Promise<void> {
  if (Deno.memoryUsage().heapUsed <= MAX_IDLE_HEAP_BYTES) await collect();
}

/** Compacts this thread's heap, and shrinks its young generation. */
async function collect(): Promise<void> {
  const [v8, vm] = await Promise.all([import("node:v8"), import("node:vm")]);
  // Deno's `gc` in a new context is V8's low-memory notification, which keeps compiled code.
  // Older versions of Deno have none, and leave every heap to V8.
  v8.setFlagsFromString("--expose-gc");
  vm.runInNewContext("globalThis.gc?.()");
}
