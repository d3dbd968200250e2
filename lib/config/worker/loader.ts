/**
 * The main thread's side of loading: asks a worker, and replaces one that fails or hangs.
 *
 * @module
 */
import { type Backoff, backoffDelay } from "../../base/backoff.ts";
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
  WorkerRequest,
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

type Reply<R> = R extends LoadRequest ? LoadResult
  : R extends DigestRequest ? DigestResult
  : ProbeResult;

/** Loads a configuration in a worker. Calls are answered one after the other. */
export class ConfigLoader implements AsyncDisposable {
  readonly #options: Required<Pick<LoaderOptions, "deadline">> & LoaderOptions;
  readonly #closed = new AbortController();
  #worker: Worker | undefined;
  #isNew = true;
  /** Set where a result did not arrive, so that the next has to hold everything. */
  #missed = false;
  /** The one that has not begun yet. */
  #readAhead: Promise<void> | undefined;
  #lastId = 0;
  #queue: Promise<unknown> = Promise.resolve();
  #watch: readonly string[];
  #failures = 0;
  #failedAt = 0;

  constructor(options: LoaderOptions) {
    this.#options = { deadline: 120_000, ...options };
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
        const result = await this.#ask(this.#loadRequest(full), signal);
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
      if (this.#worker === undefined || this.#missed) return undefined;
      return await this.#tryAsk<DigestRequest>({ kind: "digest", id: ++this.#lastId }, undefined);
    }, undefined);
  }

  /** Ends the worker. */
  [Symbol.asyncDispose](): Promise<void> {
    this.#closed.abort(new DOMException("the loader is closed", "AbortError"));
    this.#terminate();
    return Promise.resolve();
  }

  async #probe(ahead: boolean, signal: AbortSignal | undefined): Promise<boolean> {
    if (this.#worker === undefined || this.#missed) return this.#mayRetry();
    const request: ProbeRequest = { kind: "probe", id: ++this.#lastId, ahead };
    return (await this.#tryAsk(request, signal))?.changed ?? false;
  }

  async #tryAsk<R extends WorkerRequest>(
    request: R,
    signal: AbortSignal | undefined,
  ): Promise<Reply<R> | undefined> {
    try {
      return await this.#ask(request, signal);
    } catch (error) {
      if (!(error instanceof WorkerError)) throw error;
      this.#failed(error);
      return undefined;
    }
  }

  #loadRequest(full: boolean): LoadRequest {
    const seed = this.#isNew ? this.#options.seed?.() : undefined;
    return {
      kind: "load",
      id: ++this.#lastId,
      config: this.#options.config,
      full: full || this.#isNew || this.#missed,
      hostName: this.#options.hostName?.(),
      writes: this.#options.writes?.(),
      ...(seed === undefined ? {} : { seed }),
    };
  }

  #enqueue<T>(task: () => Promise<T>, signal: AbortSignal | undefined): Promise<T> {
    const run = this.#queue.then(() => {
      this.#closed.signal.throwIfAborted();
      signal?.throwIfAborted();
      return task();
    });
    this.#queue = run.catch(() => {}); // whoever asked hears of it; the next is asked all the same
    return run;
  }

  #ask<R extends WorkerRequest>(
    request: R,
    signal: AbortSignal | undefined,
  ): Promise<Reply<R>> {
    const worker = this.#worker ??= this.#start();
    const { promise, resolve, reject } = Promise.withResolvers<Reply<R>>();
    const ended = new AbortController();
    const until = { signal: ended.signal };
    const { deadline } = this.#options;
    const timer = setTimeout(
      () => reject(new WorkerError(`no answer within ${deadline / 1000} s`)),
      deadline,
    );
    for (
      const cause of signal === undefined ? [this.#closed.signal] : [this.#closed.signal, signal]
    ) {
      cause.addEventListener("abort", () => reject(cause.reason), until);
    }
    worker.addEventListener("message", ({ data }: MessageEvent<WorkerReply>) => {
      if (data.id !== request.id) return;
      if (data.kind === "failed") reject(new WorkerError(data.message));
      else if (data.kind !== "positions") resolve(data as Reply<R>);
    }, until);
    worker.addEventListener("error", (event) => {
      event.preventDefault(); // else it would end this process
      reject(new WorkerError(event.message));
    }, until);
    worker.addEventListener("messageerror", () => {
      reject(new WorkerError("its answer cannot be read"));
    }, until);
    const seed = request.kind === "load" ? request.seed : undefined;
    worker.postMessage(
      request,
      seed === undefined
        ? []
        : [seed.services, seed.manifests].map(({ records }) => records.buffer as ArrayBuffer),
    );
    return promise.finally(() => {
      clearTimeout(timer);
      ended.abort();
    });
  }

  #start(): Worker {
    this.#isNew = true;
    const worker = this.#options.createWorker();
    worker.addEventListener("message", ({ data }: MessageEvent<WorkerReply>) => {
      if (data.kind === "positions") this.#options.onPositions?.(data);
    });
    // Between requests: whoever asks next starts another.
    worker.addEventListener("error", (event) => {
      event.preventDefault();
      if (this.#worker === worker) this.#terminate();
    });
    return worker;
  }

  #terminate(): void {
    this.#worker?.terminate();
    this.#worker = undefined;
    this.#isNew = true;
  }

  #failed(error: WorkerError): LoadResult {
    this.#terminate();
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
      id: this.#lastId,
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

/** The worker failed, not the configuration. */
class WorkerError extends Error {
  override readonly name = "WorkerError";
}
