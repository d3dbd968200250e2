/**
 * The entry point of worker threads. The worker's name selects its role, and only that role's
 * modules are imported, to save memory. It is apart from `main.ts` because `deno run` gives each thread
 * a copy of the source of every module that its entry point can reach.
 */
import { collectAfterLargeRequests, collectOnRequest } from "./garbage.ts";

/** The URL to start workers from. In the bundle it is that of this module's chunk. */
export const WORKER_URL: string = import.meta.url;

/** The used subset of a worker's global scope. */
interface WorkerThread {
  /** The worker's role. */
  readonly name: string;
  addEventListener(type: "message", listener: (event: MessageEvent) => void): void;
  postMessage(message: unknown, transfer: Transferable[]): void;
  removeEventListener(type: "message", listener: (event: MessageEvent) => void): void;
  dispatchEvent(event: MessageEvent): boolean;
  close(): void;
}

/**
 * A worker loads the configuration, validates source pushes, or watches folders. A `trim` worker
 * only ends, because Deno then returns the allocator's free memory to the system.
 */
export type WorkerRole = "load" | "validate" | "watch" | "trim";

/** Imports a role and returns its start function. Throws a TypeError for an unknown role. */
async function loadWorkerRole(role: string): Promise<(thread: WorkerThread) => void> {
  switch (role as WorkerRole) {
    case "load": {
      const [{ startWorker }, { istioConverter }, { registerKinds }] = await Promise.all([
        import("../../core/config/worker/worker.ts"),
        import("./config/converter.ts"),
        import("./config/kinds.ts"),
      ]);
      registerKinds();
      collectOnRequest();
      return (thread) => {
        thread.addEventListener("message", collectAfterLargeRequests());
        // An istiod may connect at any time. Until then, `ConfigFollower` withholds these warnings.
        startWorker(thread, { converter: istioConverter(["sidecar"]) });
      };
    }
    case "validate":
      collectOnRequest();
      return (await import("../../sources/ingest/validate/worker.ts")).startValidationWorker;
    case "watch":
      return (await import("../../core/config/watch/watch_thread.ts")).startWatching;
    case "trim":
      return (thread) => thread.close();
  }
  throw new TypeError(`unknown worker role ${role}`);
}

if ("WorkerGlobalScope" in globalThis) {
  const thread = globalThis as unknown as WorkerThread;
  const early: MessageEvent[] = []; // Buffers messages that arrive before the worker is listening.
  const hold = (event: MessageEvent) => void early.push(event);
  thread.addEventListener("message", hold);
  const start = await loadWorkerRole(thread.name);
  thread.removeEventListener("message", hold);
  start(thread);
  for (const { data } of early) thread.dispatchEvent(new MessageEvent("message", { data }));
}
