/** Starts the configuration worker while the main thread is still loading its own modules. */
import type { WorkerRole } from "../../daemon/worker.ts";

/** Owns the worker until it is taken. */
export class EarlyWorker implements Disposable {
  #worker: Worker | undefined;

  constructor(workerUrl: string) {
    const name: WorkerRole = "load";
    this.#worker = new Worker(workerUrl, { type: "module", name });
    this.#worker.addEventListener("error", (event) => {
      // The loader then starts another worker, and reports it if that fails too.
      event.preventDefault();
      this[Symbol.dispose]();
    });
  }

  /** Returns the worker once, unless it has failed. */
  take(): Worker | undefined {
    const worker = this.#worker;
    this.#worker = undefined;
    return worker;
  }

  [Symbol.dispose](): void {
    this.take()?.terminate();
  }
}
