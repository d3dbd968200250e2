/**
 * Validating a large push would block the thread that serves peers. This file sends pushes to a
 * worker, and replaces a worker that fails or hangs. Small pushes are validated in place.
 */
import { errorMessage } from "../../../base/util/error_message.ts";
import { WorkerClient, WorkerError } from "../../../base/util/worker_client.ts";
import type * as validation from "./validate_push.ts";
import { unpackResult, type ValidationRequest, type ValidationResponse } from "./messages.ts";
import type { PushValidator, ValidationOptions, ValidationResult } from "../received.ts";
import { FairQueue } from "./fair_queue.ts";

export interface ValidationWorkerOptions {
  /** Creates a worker that runs `startValidationWorker`. Called on demand. */
  readonly createWorker: () => Worker;
  /** A worker that takes longer than this to answer is replaced. Milliseconds; default 60 s. */
  readonly deadline?: number;
  /** The largest push validated on the calling thread, in bytes. Default: {@link SMALL_PUSH}. */
  readonly small?: number;
}

/**
 * The largest push validated on the calling thread, in bytes: about 25 ServiceEntries. On a busy
 * two-core machine these take 3 ms inline and 5 ms through the worker (10 take 1 and 1.6 ms; 100
 * take 8 ms either way). A larger push would noticeably block the event loop.
 */
const SMALL_PUSH = 4 * 1024;

/** Larger pushes take turns, which bounds the memory and keeps a worker for ordinary changes. */
const LARGE_PUSH = 1024 * 1024;

const WORKERS = 2;

const DEADLINE = 60_000;

/**
 * An idle worker never collects the garbage of its last pushes, so it ends after this many
 * milliseconds. That also returns the allocator's free memory to the system.
 */
export const IDLE_TIMEOUT = 12_000;

/**
 * An internal failure that does not imply an invalid push. The caller should reject the push with
 * UNAVAILABLE, so that the source can retry.
 */
export class ValidationWorkerError extends Error {
  override readonly name = "ValidationWorkerError";
}

/** A push that is waiting for the worker. */
interface PendingPush {
  readonly bytes: Uint8Array;
  readonly options: ValidationOptions;
  /** Aborted when the caller cancels or the validator is disposed. */
  readonly cancelled: AbortSignal;
  readonly resolve: (result: ValidationResult) => void;
  readonly reject: (reason: unknown) => void;
}

/**
 * Validates pushes in two workers, which start on demand. No count predicts the time that the rules
 * take, so a source may occupy only one. Small pushes bypass the workers, and the rest are scheduled
 * fairly by size and source. The queue is unbounded and retains each push, so callers must limit
 * their pending calls.
 */
export class ValidationWorker implements AsyncDisposable {
  readonly #clients: readonly WorkerClient[];
  readonly #small: number;
  readonly #queue = new FairQueue<PendingPush>();
  readonly #running = new Map<WorkerClient, PendingPush>();
  /** Imported on first use, because an edge without sources needs no rules in this thread. */
  #validation: typeof validation | undefined;

  constructor({ createWorker, deadline = DEADLINE, small = SMALL_PUSH }: ValidationWorkerOptions) {
    this.#clients = Array.from(
      { length: WORKERS },
      () => new WorkerClient({ createWorker, deadline, idleTimeout: IDLE_TIMEOUT }),
    );
    this.#small = small;
  }

  /** The number of pushes that are queued or in progress. */
  get waiting(): number {
    return this.#queue.size + this.#running.size;
  }

  /**
   * Validates a push. The caller keeps `bytes` and must not modify them until the call settles.
   * Rejects with {@link ValidationWorkerError} if the worker fails or times out, with the signal's
   * reason if it is aborted, and with an AbortError after disposal.
   */
  readonly validate: PushValidator = async (bytes, options, signal) => {
    const cancelled = AbortSignal.any([this.#clients[0]!.closed, signal]);
    cancelled.throwIfAborted();
    if (bytes.length <= this.#small) {
      const result = await this.#validateInline(bytes, options, cancelled);
      if (result !== undefined) return result;
      cancelled.throwIfAborted();
    }
    const { promise, resolve, reject } = Promise.withResolvers<ValidationResult>();
    const pending: PendingPush = { bytes, options, cancelled, resolve, reject };
    const cancel = () => {
      this.#queue.delete(pending);
      reject(cancelled.reason);
    };
    cancelled.addEventListener("abort", cancel, { once: true });
    this.#queue.add(pending, bytes.length, options.queue);
    this.#next();
    return await promise.finally(() => cancelled.removeEventListener("abort", cancel));
  };

  /** Terminates the workers. Pending calls reject with an AbortError. */
  [Symbol.asyncDispose](): Promise<void> {
    for (const client of this.#clients) client.close("the validator is closed");
    return Promise.resolve();
  }

  /** Resolves with undefined if the push needs a worker. */
  async #validateInline(
    bytes: Uint8Array,
    options: ValidationOptions,
    cancelled: AbortSignal,
  ): Promise<ValidationResult | undefined> {
    try {
      this.#validation ??= await import("./validate_push.ts");
      const { isQuick, validatePush } = this.#validation;
      if (!cancelled.aborted) {
        return isQuick(bytes, options) ? validatePush(bytes, options) : undefined;
      }
    } catch (cause) {
      throw validationFailed(cause);
    }
    throw cancelled.reason;
  }

  #next(): void {
    for (const client of this.#clients) {
      if (this.#running.has(client)) continue;
      const pending = this.#queue.take((one) => this.#mayStart(one));
      if (pending === undefined) return;
      this.#running.set(client, pending);
      // A worker cannot be interrupted, so a cancelled push occupies it until it finishes.
      this.#send(client, pending).then(pending.resolve, pending.reject).finally(() => {
        this.#running.delete(client);
        this.#next();
      });
    }
  }

  #mayStart({ bytes, options }: PendingPush): boolean {
    return this.#running.values().every((other) =>
      other.options.queue !== options.queue &&
      Math.min(other.bytes.length, bytes.length) <= LARGE_PUSH
    );
  }

  async #send(client: WorkerClient, { bytes, options }: PendingPush): Promise<ValidationResult> {
    // Transferring detaches the buffer, which the caller owns and may use for other data.
    const copy = bytes.slice();
    const request: Omit<ValidationRequest, "id"> = { kind: "validate", bytes: copy, options };
    try {
      const { result } = await client.request<ValidationResponse>(request, [copy.buffer]);
      return unpackResult(result);
    } catch (error) {
      throw error instanceof WorkerError ? validationFailed(error) : error;
    }
  }
}

function validationFailed(cause: unknown): ValidationWorkerError {
  return new ValidationWorkerError(`cannot validate the push: ${errorMessage(cause)}`, {
    cause,
  });
}
