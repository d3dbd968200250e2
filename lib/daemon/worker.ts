/**
 * The entry point of worker threads. The worker's name selects its role, and only that role's
 * modules are imported, to save memory.
 */

/** The used subset of a worker's global scope. */
export interface WorkerThread {
  /** The worker's role. */
  readonly name: string;
  addEventListener(type: "message", listener: (event: MessageEvent) => void): void;
  postMessage(message: unknown, transfer: Transferable[]): void;
  removeEventListener(type: "message", listener: (event: MessageEvent) => void): void;
  dispatchEvent(event: MessageEvent): boolean;
}

/** A worker loads the configuration, validates source pushes, or watches folders. */
export type WorkerRole = "load" | "validate" | "watch";

/** Imports a role and returns its start function. Throws a TypeError for an unknown role. */
export async function loadWorkerRole(role: string): Promise<(thread: WorkerThread) => void> {
  switch (role as WorkerRole) {
    case "load": {
      const [{ startWorker }, { istioConverter }, { registerKinds }] = await Promise.all([
        import("../config/worker/worker.ts"),
        import("./config/converter.ts"),
        import("./config/kinds.ts"),
      ]);
      registerKinds();
      return (thread) => startWorker(thread, { converter: istioConverter() });
    }
    case "validate":
      return (await import("../ingest/validate/worker.ts")).startValidationWorker;
    case "watch":
      return (await import("../config/watch/watch_thread.ts")).startWatching;
  }
  throw new TypeError(`unknown worker role ${role}`);
}
