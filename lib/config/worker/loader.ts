/**
 * The main thread's side of loading: asks a worker, and replaces one that fails or hangs.
 *
 * @module
 */
import { type Backoff, backoffDelay } from "../../base/backoff.ts";
import { WorkerClient, WorkerError } from "../../base/worker_client.ts";
import type { Finding } from "../../model/finding.ts";
import type {
  DigestRequest,
  DigestResult,
  LoadRequest,
  LoadResult,
  PositionsResult,
  ProbeRequest,
  ProbeResult,
  Seed,
  WorkerReply,
} from "./messages.ts";
import type { Writes } from "../watch/watch_messages.ts";

/** How configurations are loaded. */
export interface LoaderOptions {
  /** The `--config` file or folder, absolute. */
  readonly config: string;
  /** Makes a worker that runs `startWorker`. */
  readonly createWorker: () => Worker;
  /** What is published now. Asked whenever a worker is new; broken files fall back to it. */
  readonly seed?: () => Seed | undefined;
  /** `instance` where none is written. Default: the host name. */
  readonly hostName?: () => string;
  /** The file system events since the last call. */
  readonly writes?: () => Writes;
  /** Called when the findings of the last load have got their lines and columns. */
  readonly onPositions?: (result: PositionsResult) => void;
  /** A worker that takes longer than this for an answer is replaced. Milliseconds; default 120 s. */
  readonly deadline?: number;
}

/** Options of a load. */
export interface LoadCallOptions {
  /** The result is to hold everything, not only what changed. */
  readonly full?: boolean;
  readonly signal?: AbortSignal;
}

/** Time after a worker failure before a probe asks for another load. */
const RETRY: Backoff = { first: 10_000, most: 600_000 };

/** Loads a configuration in a worker. Calls are answered one after the other. */
export class ConfigLoader implements AsyncDisposable {
  readonly #options: LoaderOptions;
  readonly #client: WorkerClient;
  /** Whether the current worker has yet to complete a load. */
  #isNew = true;
  /** Set where a result did not arrive, so that the next has to hold everything. */
  #missed = false;
  /** The one that has not begun yet. */
  #readAhead: Promise<void> | undefined;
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

  /** How many workers failed since one last succeeded. */
  get failures(): number {
    return this.#failures;
  }

  /**
   * Loads the configuration as it is now. A worker that fails is a finding (`config/worker`) of a
   * result that is not usable; the next load gets a new worker.
   * @throws the signal's reason; an AbortError once the loader is disposed.
   */
  load({ full = false, signal }: LoadCallOptions = {}): Promise<LoadResult> {
    return this.#enqueue(async () => {
      try {
        const result = await this.#load(full, signal);
        this.#failures = 0;
        this.#isNew = this.#missed = false;
        this.#watch = result.watch;
        return result;
      } catch (error) {
        this.#missed = true;
        if (!(error instanceof WorkerError)) throw error;
        return this.#failed(error);
      }
    }, signal);
  }

  /**
   * Whether a load would find anything that differs from the last one; files are compared by content.
   * @throws the signal's reason; an AbortError once the loader is disposed.
   */
  probe({ signal }: { readonly signal?: AbortSignal } = {}): Promise<boolean> {
    return this.#enqueue(() => this.#probe(false, signal), signal);
  }

  /**
   * A load will be asked for soon: has the files compared meanwhile. Calls that wait become one.
   * @throws an AbortError once the loader is disposed.
   */
  readAhead(): Promise<void> {
    return this.#readAhead ??= this.#enqueue(async () => {
      this.#readAhead = undefined;
      await this.#probe(true, undefined);
    }, undefined);
  }

  /**
   * Hashes the files as they were last loaded; undefined if the worker has failed since.
   * @throws an AbortError once the loader is disposed.
   */
  digest(): Promise<DigestResult | undefined> {
    return this.#enqueue(async () => {
      if (!this.#client.isRunning || this.#missed) return undefined;
      return await this.#tryAsk<DigestResult>({ kind: "digest" }, undefined);
    }, undefined);
  }

  /** Ends the worker. */
  [Symbol.asyncDispose](): Promise<void> {
    this.#client.close("the loader is closed");
    return Promise.resolve();
  }

  async #probe(ahead: boolean, signal: AbortSignal | undefined): Promise<boolean> {
    if (!this.#client.isRunning || this.#missed) return this.#mayRetry();
    return (await this.#tryAsk<ProbeResult>({ kind: "probe", ahead }, signal))?.changed ?? false;
  }

  async #tryAsk<Reply>(
    request: Omit<ProbeRequest, "id"> | Omit<DigestRequest, "id">,
    signal: AbortSignal | undefined,
  ): Promise<Reply | undefined> {
    try {
      return await this.#client.request<Reply>(request, [], signal);
    } catch (error) {
      if (!(error instanceof WorkerError)) throw error;
      this.#failed(error);
      return undefined;
    }
  }

  #load(full: boolean, signal: AbortSignal | undefined): Promise<LoadResult> {
    this.#isNew ||= !this.#client.isRunning;
    const seed = this.#isNew ? this.#options.seed?.() : undefined;
    const request: Omit<LoadRequest, "id"> = {
      kind: "load",
      config: this.#options.config,
      full: full || this.#isNew || this.#missed,
      hostName: this.#options.hostName?.(),
      writes: this.#options.writes?.(),
      ...(seed === undefined ? {} : { seed }),
    };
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
    this.#queue = run.catch(() => {}); // whoever asked hears of it; the next is asked all the same
    return run;
  }

  #createWorker(): Worker {
    const worker = this.#options.createWorker();
    worker.addEventListener("message", ({ data }: MessageEvent<WorkerReply>) => {
      if (data.kind === "positions") this.#options.onPositions?.(data);
    });
    return worker;
  }

  #failed(error: WorkerError): LoadResult {
    this.#missed = true;
    this.#failures++;
    this.#failedAt = performance.now();
    const finding: Finding = {
      severity: "error",
      rule: "config/worker",
      message: `loading the configuration failed: ${error.message}`,
      hint: "what is published stays; loading is tried again when a file changes",
      position: { file: this.#options.config },
    };
    return {
      kind: "loaded",
      id: this.#client.lastId,
      ok: false,
      usable: false,
      full: false,
      findings: [finding],
      kept: [],
      changes: [],
      causes: [],
      watch: this.#watch,
      stats: { files: 0, filesParsed: 0, services: 0, manifests: 0, parseMs: 0, totalMs: 0 },
    };
  }

  #mayRetry(): boolean {
    return this.#failures === 0 ||
      performance.now() - this.#failedAt >= backoffDelay(this.#failures, 0, RETRY);
  }
}
