/** The worker's side of configuration loading. Handles requests and replies with the changes. */
import type { Converter } from "../converter.ts";
import { type Capture, captureFiles } from "../files/capture.ts";
import type { Environment } from "../settings/expand.ts";
import { VariableRecorder } from "../settings/used_variables.ts";
import { ConfigReader } from "../load.ts";
import type { LoadRequest, LoadResult, WorkerReply, WorkerRequest } from "./messages.ts";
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

const REQUEST_KINDS = ["capture", "load", "prepare", "accept", "discard", "probe", "digest"];

/**
 * Handles {@link WorkerRequest}s for the life of the worker, and ignores other messages.
 * Call it once, when the worker starts.
 */
export function startWorker(scope: WorkerScope, options: WorkerOptions): void {
  const worker = new LoadWorker(scope, options);
  scope.addEventListener("message", ({ data }: MessageEvent<{ readonly kind: string }>) => {
    if (REQUEST_KINDS.includes(data.kind)) worker.handle(data as WorkerRequest);
  });
}

class LoadWorker {
  readonly #scope: WorkerScope;
  readonly #options: WorkerOptions;
  readonly #variables: VariableRecorder;
  #reader: ConfigReader | undefined;
  #capture: Capture | undefined;
  #latest = -1;

  constructor(scope: WorkerScope, options: WorkerOptions) {
    this.#scope = scope;
    this.#variables = new VariableRecorder(options.environment);
    this.#options = { ...options, environment: this.#variables.read };
  }

  handle(request: WorkerRequest): void {
    try {
      this.#answer(request);
    } catch (error) {
      const message = error instanceof Error ? error.stack ?? error.message : String(error);
      this.#scope.postMessage({ kind: "failed", id: request.id, message }, []);
    }
  }

  #answer(request: WorkerRequest): void {
    const { id } = request;
    const reader = this.#reader;
    const reply = (message: WorkerReply) => this.#scope.postMessage(message, []);
    switch (request.kind) {
      case "capture":
        this.#capture = captureFiles(request.config, request.known);
        return reply({ kind: "captured", id, watch: this.#capture?.layout.watch });
      case "load":
        return this.#load(request);
      case "prepare":
        return reply({ kind: "prepared", id, isReady: reader!.prepareEarly(request.events) });
      case "accept":
        return this.#send(reader!.accept(id));
      case "discard":
        reader!.discard();
        return reply({ kind: "prepared", id, isReady: false });
      case "probe":
        return reply({ kind: "probed", id, changed: this.#hasChanged(request.isPoll) });
      case "digest":
        return reply({
          ...request,
          load: this.#latest,
          digest: reader!.digest(),
          text: reader!.textDigest(),
          summaries: reader!.summaries(),
          variables: this.#variables.used(),
        });
    }
  }

  #hasChanged(isPoll: boolean | undefined): boolean {
    if (this.#reader === undefined) return this.#capture?.hasChanged() ?? true;
    return isPoll ? this.#reader.poll() : this.#reader.hasChanged();
  }

  #load({ id, config, full, seed, hostName, events }: LoadRequest): void {
    let reader = this.#reader;
    if (reader === undefined) {
      const writes = new WriteTracker(() => performance.now());
      reader = this.#reader = new ConfigReader(config, { ...this.#options, hostName, writes });
      if (seed !== undefined) reader.seed(seed);
    }
    const capture = this.#capture;
    this.#capture = undefined;
    this.#send(reader.load({ id, full, capture, ...events }));
  }

  #send(result: LoadResult): void {
    const id = this.#latest = result.id;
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
}
