/**
 * Stands in for `Worker`. A real one costs more CPU time to start than many tests take.
 *
 * @module
 */
import { startWorker } from "../lib/core/config/worker/worker.ts";
import { istioConverter } from "../lib/app/daemon/config/converter.ts";
import { registerKinds } from "../lib/app/daemon/config/kinds.ts";
import { startValidationWorker } from "../lib/sources/ingest/validate/worker.ts";

/** Runs the role of a worker in this thread. Its watch reports nothing, because no file changes. */
export class ThreadlessWorker extends EventTarget {
  readonly #scope = Object.assign(new EventTarget(), {
    postMessage: (data: unknown) => deliver(this, data),
  });

  constructor(_url: string, { name }: { readonly name: string }) {
    super();
    const scope = this.#scope as unknown as Worker;
    if (name === "load") {
      registerKinds();
      startWorker(scope, { converter: istioConverter(["sidecar"]) });
    } else if (name === "validate") startValidationWorker(scope);
    else if (name === "watch") {
      scope.addEventListener("message", ({ data }) => {
        scope.postMessage({ kind: data.kind === "ping" ? "pong" : "watching" });
      });
    } else throw new TypeError(`cannot simulate the worker ${name}`);
  }

  postMessage(data: unknown): void {
    deliver(this.#scope, data);
  }

  terminate(): void {}
}

function deliver(target: EventTarget, message: unknown): void {
  const data = structuredClone(message);
  queueMicrotask(() => target.dispatchEvent(new MessageEvent("message", { data })));
}
