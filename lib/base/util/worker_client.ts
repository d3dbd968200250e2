/** Calls a worker that is started on demand and replaced if it fails or hangs. */

/** The worker could not start, crashed, reported a failure or missed its deadline. */
export class WorkerError extends Error {
  override readonly name = "WorkerError";
}

/** Returns why a worker crashed. Its entry point can be missing only if the program has changed. */
export function describeCrash({ message }: ErrorEvent): string {
  const url = /^Module not found "(.*)"/.exec(message)?.[1];
  return url === undefined
    ? message
    : `cannot load ${url}: Pinnace was upgraded or removed while it was running; restart it`;
}

/** The reply of a worker that threw while handling a request. */
export interface WorkerFailure {
  readonly kind: "failed";
  readonly id: number;
  readonly message: string;
}

export interface WorkerClientOptions {
  readonly createWorker: () => Worker;
  /** Time allowed for each reply, in milliseconds. */
  readonly deadline: number;
  /** The worker ends after this many milliseconds without a request. Default: it stays. */
  readonly idleTimeout?: number | undefined;
}

/** Calls a worker. Callers do the queueing, since the deadline starts when a request is posted. */
export class WorkerClient {
  readonly #options: WorkerClientOptions;
  readonly #closed = new AbortController();
  #worker: Worker | undefined;
  #idleTimer: ReturnType<typeof setTimeout> | undefined;
  #lastId = 0;

  constructor(options: WorkerClientOptions) {
    this.#options = options;
  }

  /** False if the next request will start a new worker. */
  get isRunning(): boolean {
    return this.#worker !== undefined;
  }

  get lastId(): number {
    return this.#lastId;
  }

  /** Aborted by {@link close}. */
  get closed(): AbortSignal {
    return this.#closed.signal;
  }

  /**
   * Posts the request with a new `id` and returns the first message that has the same `id`. If the
   * worker fails, terminates it and rejects with {@link WorkerError}. If `signal` is aborted or the
   * client is closed, rejects with that reason; an aborted signal leaves the worker running.
   */
  async request<Reply>(
    request: object,
    transfer: Transferable[],
    signal?: AbortSignal,
  ): Promise<Reply> {
    const { deadline, idleTimeout } = this.#options;
    clearTimeout(this.#idleTimer);
    const worker = this.#worker ??= this.#start();
    const id = ++this.#lastId;
    const { promise, resolve, reject } = Promise.withResolvers<Reply>();
    const fail = (message: string) => {
      this.#terminate(worker);
      reject(new WorkerError(message));
    };
    const timer = setTimeout(
      () => fail(`no reply from the worker within ${deadline / 1000} s`),
      deadline,
    );
    const ended = new AbortController();
    const until = { signal: ended.signal };
    for (const cause of [this.closed, signal]) {
      cause?.addEventListener("abort", () => reject(cause.reason), until);
    }
    worker.addEventListener("message", ({ data }) => {
      if (data.id !== id) return;
      if (data.kind === "failed") fail((data as WorkerFailure).message);
      else resolve(data);
    }, until);
    worker.addEventListener("error", (event) => fail(describeCrash(event)), until);
    worker.addEventListener(
      "messageerror",
      () => fail("cannot deserialize the worker's reply"),
      until,
    );
    try {
      worker.postMessage({ ...request, id }, transfer);
      return await promise;
    } finally {
      clearTimeout(timer);
      ended.abort();
      if (idleTimeout !== undefined && worker === this.#worker) {
        this.#idleTimer = setTimeout(() => this.#terminate(worker), idleTimeout);
      }
    }
  }

  /** Terminates the worker. Pending requests reject with an AbortError that has this message. */
  close(message: string): void {
    this.#closed.abort(new DOMException(message, "AbortError"));
    this.#terminate(this.#worker);
  }

  #start(): Worker {
    const worker = this.#options.createWorker();
    worker.addEventListener("error", (event) => {
      event.preventDefault(); // an unhandled worker error would end the process
      this.#terminate(worker);
    });
    return worker;
  }

  #terminate(worker: Worker | undefined): void {
    if (worker !== this.#worker) return;
    clearTimeout(this.#idleTimer);
    worker?.terminate();
    this.#worker = undefined;
  }
}
