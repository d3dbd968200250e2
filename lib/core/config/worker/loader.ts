/** Sends load requests from the main thread to a worker, which is replaced if it fails or hangs. */
import { type Backoff, backoffDelay } from "../../../base/util/backoff.ts";
import { WorkerClient, WorkerError } from "../../../base/util/worker_client.ts";
import type { Finding } from "../../../base/model/finding.ts";
import type { KnownFiles } from "../files/capture.ts";
import type {
  CaptureResult,
  DigestResult,
  LoadRequest,
  LoadResult,
  PositionsResult,
  PrepareResult,
  ProbeResult,
  Seed,
  WorkerReply,
  WorkerRequest,
} from "./messages.ts";
import { unusableResult } from "../load_result.ts";
import type { Events } from "../watch/watch_messages.ts";

export interface LoaderOptions {
  /** Absolute path of the `--config` file or folder. */
  readonly config: string;
  /** Creates a worker that runs `startWorker`. */
  readonly createWorker: () => Worker;
  /** Returns the published configuration, the fallback for broken files. Called per new worker. */
  readonly seed?: () => Seed | undefined;
  /** Returns the value to use if `instance` is not set. Default: the host name. */
  readonly hostName?: () => string;
  /** Returns the file system events since the last call. */
  readonly events?: () => Events;
  /** Called when line and column numbers are available for the findings of the last load. */
  readonly onPositions?: (result: PositionsResult) => void;
  /** A worker that takes longer than this to reply is replaced. In milliseconds; default 120 s. */
  readonly deadline?: number;
}

export interface LoadCallOptions {
  /** Requests the whole configuration instead of only the changes. */
  readonly full?: boolean;
  readonly signal?: AbortSignal;
}

export interface ProbeOptions {
  /** Set for a periodic probe, which compares only a part of a large configuration. */
  readonly isPoll?: boolean;
  readonly signal?: AbortSignal;
}

/** A request before the client gives it an id. */
type Unsent<Request = WorkerRequest> = Request extends unknown ? Omit<Request, "id"> : never;

/** Time after a worker failure before a probe asks for another load. */
const RETRY: Backoff = { initial: 10_000, max: 600_000 };

/** Loads a configuration in a worker. Calls run one at a time, in order. */
export class ConfigLoader implements AsyncDisposable {
  readonly #options: LoaderOptions;
  readonly #client: WorkerClient;
  /** Whether the current worker has yet to complete a load. */
  #isNew = true;
  /** Set if a result was lost, so that the next load must be a full one. */
  #needsFull = false;
  /** Whether the next load uses captured files. */
  #hasCapture = false;
  #queue: Promise<unknown> = Promise.resolve();
  #watch: readonly string[];
  #failures = 0;
  #failedAt = 0;

  constructor(options: LoaderOptions) {
    this.#options = options;
    this.#client = new WorkerClient({
      createWorker: () => this.#createWorker(),
      deadline: options.deadline ?? 120_000,
    });
    this.#watch = [options.config];
  }

  /** Number of worker failures since the last successful load. */
  get failures(): number {
    return this.#failures;
  }

  /**
   * Reads the files for the first load. Returns the paths to watch, or undefined if that load will
   * have to read the files itself.
   * @throws an AbortError once the loader is disposed.
   */
  capture(known: KnownFiles): Promise<readonly string[] | undefined> {
    return this.#enqueue(async () => {
      const { config } = this.#options;
      const result = await this.#tryRequest<CaptureResult>({ kind: "capture", config, known });
      this.#hasCapture = result?.watch !== undefined;
      return result?.watch;
    }, undefined);
  }

  /**
   * Loads the current configuration. If the worker fails, returns an unusable result with a
   * `config/worker` finding, and the next load starts a new worker.
   * @throws the signal's reason, or an AbortError once the loader is disposed.
   */
  load({ full = false, signal }: LoadCallOptions = {}): Promise<LoadResult> {
    return this.#enqueue(async () => {
      try {
        const result = await this.#load(full, signal);
        this.#failures = 0;
        this.#isNew = this.#needsFull = false;
        this.#watch = result.watch;
        return result;
      } catch (error) {
        this.#needsFull = true;
        if (!(error instanceof WorkerError)) throw error;
        return this.#recordFailure(error);
      }
    }, signal);
  }

  /**
   * Returns whether anything has changed since the last load or capture, comparing by content.
   * @throws the signal's reason, or an AbortError once the loader is disposed.
   */
  probe({ isPoll = false, signal }: ProbeOptions = {}): Promise<boolean> {
    return this.#enqueue(async () => {
      if (!this.#isCurrent) return this.#mayRetry();
      const result = await this.#tryRequest<ProbeResult>({ kind: "probe", isPoll }, signal);
      return result?.changed ?? false;
    }, signal);
  }

  /**
   * Loads a change without waiting for `push.quiet`, if the worker finds that safe and `confirm`
   * then returns true. Otherwise returns undefined, and the worker's state is as before.
   * @throws an AbortError once the loader is disposed.
   */
  loadEarly(events: Events, confirm: () => boolean): Promise<LoadResult | undefined> {
    return this.#enqueue(async () => {
      if (!this.#isCurrent) return undefined;
      const prepared = await this.#tryRequest<PrepareResult>({ kind: "prepare", events });
      if (!prepared?.isReady) return undefined;
      if (!confirm()) return void await this.#tryRequest({ kind: "discard" });
      const result = await this.#tryRequest<LoadResult>({ kind: "accept" });
      this.#watch = result?.watch ?? this.#watch;
      return result;
    }, undefined);
  }

  /**
   * Hashes the files as they were last loaded. Returns undefined if the worker has failed since.
   * @throws an AbortError once the loader is disposed.
   */
  digest(): Promise<DigestResult | undefined> {
    return this.#enqueue(async () => {
      if (!this.#isCurrent) return undefined;
      return await this.#tryRequest<DigestResult>({ kind: "digest" });
    }, undefined);
  }

  /** Terminates the worker. */
  [Symbol.asyncDispose](): Promise<void> {
    this.#client.close("the loader is closed");
    return Promise.resolve();
  }

  /** Whether the worker has the state of the last result. */
  get #isCurrent(): boolean {
    return this.#client.isRunning && !this.#needsFull;
  }

  async #tryRequest<Reply>(request: Unsent, signal?: AbortSignal): Promise<Reply | undefined> {
    try {
      return await this.#client.request<Reply>(request, [], signal);
    } catch (error) {
      if (!(error instanceof WorkerError)) throw error;
      this.#recordFailure(error);
      return undefined;
    }
  }

  #load(full: boolean, signal: AbortSignal | undefined): Promise<LoadResult> {
    this.#isNew ||= !this.#client.isRunning;
    const seed = this.#isNew ? this.#options.seed?.() : undefined;
    const request: Omit<LoadRequest, "id"> = {
      kind: "load",
      config: this.#options.config,
      full: full || this.#isNew || this.#needsFull,
      hostName: this.#options.hostName?.(),
      // Events are newer than a capture, so they belong to the load after it.
      events: this.#hasCapture ? undefined : this.#options.events?.(),
      ...(seed === undefined ? {} : { seed }),
    };
    this.#hasCapture = false;
    const parts = seed === undefined ? [] : [seed.services, seed.manifests];
    const transfer = parts.map(({ records }) => records.buffer as ArrayBuffer);
    return this.#client.request(request, transfer, signal);
  }

  #enqueue<T>(task: () => Promise<T>, signal: AbortSignal | undefined): Promise<T> {
    const run = this.#queue.then(() => {
      this.#client.closed.throwIfAborted();
      signal?.throwIfAborted();
      return task();
    });
    this.#queue = run.catch(() => {}); // the caller gets the error; the queue continues
    return run;
  }

  #createWorker(): Worker {
    const worker = this.#options.createWorker();
    worker.addEventListener("message", ({ data }: MessageEvent<WorkerReply>) => {
      if (data.kind === "positions") this.#options.onPositions?.(data);
    });
    return worker;
  }

  #recordFailure(error: WorkerError): LoadResult {
    this.#needsFull = true;
    this.#failures++;
    this.#failedAt = performance.now();
    const finding: Finding = {
      severity: "error",
      rule: "config/worker",
      message: `cannot load the configuration: ${error.message}`,
      hint: "the published configuration is still served; loading is retried when a file changes",
      position: { file: this.#options.config },
    };
    return unusableResult(this.#client.lastId, [finding], this.#watch);
  }

  #mayRetry(): boolean {
    return this.#failures === 0 ||
      performance.now() - this.#failedAt >= backoffDelay(this.#failures, 0, RETRY);
  }
}
