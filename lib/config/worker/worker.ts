/** The worker's side of configuration loading. Handles requests and replies with the changes. */
import type { Converter } from "../converter.ts";
import type { Environment } from "../settings/expand.ts";
import { ConfigReader } from "../load.ts";
import type { LoadRequest, ProbeRequest, WorkerReply, WorkerRequest } from "./messages.ts";
import { WriteTracker } from "../watch/write_tracker.ts";

/** The subset of a worker's global scope that this module uses. */
export interface WorkerScope {
  addEventListener(type: "message", listener: (event: MessageEvent) => void): void;
  postMessage(message: WorkerReply, transfer: Transferable[]): void;
}

export interface WorkerOptions {
  readonly converter: Converter;
  readonly environment?: Environment;
}

/**
 * Handles load, probe and digest requests for the life of the worker, and ignores other messages.
 * Call it once, when the worker starts.
 */
export function startWorker(scope: WorkerScope, options: WorkerOptions): void {
  const worker = new LoadWorker(scope, options);
  scope.addEventListener("message", ({ data }: MessageEvent<{ readonly kind: string }>) => {
    if (["load", "probe", "digest"].includes(data.kind)) worker.handle(data as WorkerRequest);
  });
}

class LoadWorker {
  readonly #scope: WorkerScope;
  readonly #options: WorkerOptions;
  #reader: ConfigReader | undefined;
  #latest = -1;

  constructor(scope: WorkerScope, options: WorkerOptions) {
    this.#scope = scope;
    this.#options = options;
  }

  handle(request: WorkerRequest): void {
    try {
      if (request.kind === "load") this.#load(request);
      else if (request.kind === "probe") this.#probe(request);
      else {
        const digest = this.#reader!.digest();
        this.#scope.postMessage({ ...request, load: this.#latest, digest }, []);
      }
    } catch (error) {
      const message = error instanceof Error ? error.stack ?? error.message : String(error);
      this.#scope.postMessage({ kind: "failed", id: request.id, message }, []);
    }
  }

  #load({ id, config, full, seed, hostName, writes }: LoadRequest): void {
    this.#latest = id;
    let reader = this.#reader;
    if (reader === undefined) {
      const writes = new WriteTracker(() => performance.now());
      reader = this.#reader = new ConfigReader(config, { ...this.#options, hostName, writes });
      if (seed !== undefined) reader.seed(seed);
    }
    const result = reader.load({ id, full, writes });
    this.#scope.postMessage(result, result.changes.map(({ bytes }) => bytes.buffer as ArrayBuffer));
    const hasPositions = result.findings.every(({ path, position }) =>
      path === undefined || position?.line !== undefined
    );
    // Use a separate task, so that a load that is already queued runs first and makes this
    // unnecessary.
    if (!hasPositions) setTimeout(() => this.#locate(id), 0);
  }

  #locate(id: number): void {
    if (id !== this.#latest || this.#reader === undefined) return;
    this.#scope.postMessage({ kind: "positions", id, findings: this.#reader.locate() }, []);
  }

  #probe({ id, ahead = false }: ProbeRequest): void {
    if (ahead) this.#reader?.readAhead();
    const changed = ahead || (this.#reader?.hasChanged() ?? true);
    this.#scope.postMessage({ kind: "probed", id, changed }, []);
  }
}
