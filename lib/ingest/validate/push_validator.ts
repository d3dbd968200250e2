/**
 * The main thread's side of judging: asks a worker, and replaces one that fails or hangs.
 *
 * @module
 */
import { errorMessage } from "../../base/error_message.ts";
import { WorkerClient, WorkerError } from "../../base/worker_client.ts";
import { validatePush } from "./validate_push.ts";
import { type JudgeAnswer, type JudgeRequest, unpackJudgement } from "./messages.ts";
import type { JudgeOptions, PushValidator, ValidationResult } from "../received.ts";
import { FairQueue } from "./fair_queue.ts";

/** How pushes are judged. */
export interface JudgeWorkerOptions {
  /** Makes a worker that runs `startJudging`. Called when there is something to judge. */
  readonly createWorker: () => Worker;
  /** A worker that takes longer than this for an answer is replaced. Milliseconds; default 60 s. */
  readonly deadline?: number;
  /** A push up to this size is judged on the calling thread. Bytes; default {@link SMALL_PUSH}. */
  readonly small?: number;
}

/**
 * Size of a push that is judged where it came in. Bytes. Some 25 ServiceEntries: on a busy machine of
 * two cores they took 3 ms here, and 5 ms by way of the worker (10 took 1 and 1.6 ms, 100 took 8 both
 * ways); a larger push would be felt by whoever else waits for this thread.
 */
export const SMALL_PUSH = 4 * 1024;

const DEADLINE = 60_000;

/** We failed to judge: it says nothing about the push. The push is to be refused for now (UNAVAILABLE), and may be sent again. */
export class ValidationWorkerError extends Error {
  override readonly name = "JudgeError";
}

/** A push that waits for the worker. */
interface Asked {
  readonly bytes: Uint8Array;
  readonly options: JudgeOptions;
  /** Aborted when nobody waits for the answer any more. */
  readonly over: AbortSignal;
  readonly resolve: (judgement: ValidationResult) => void;
  readonly reject: (reason: unknown) => void;
}

/**
 * Judges in a worker, one push at a time. Whoever sends much does not hold up those who send little:
 * small pushes do not wait at all, and of others the next is whose turn it is by its size and by what its
 * source has waiting besides. How many may wait is up to who asks: each holds its push.
 */
export class ValidationWorker implements AsyncDisposable {
  readonly #client: WorkerClient;
  readonly #small: number;
  readonly #turns = new FairQueue<Asked>();
  #busy = false;

  constructor({ createWorker, deadline = DEADLINE, small = SMALL_PUSH }: JudgeWorkerOptions) {
    this.#client = new WorkerClient({ createWorker, deadline });
    this.#small = small;
  }

  /** How many pushes the worker has before it, the one that it works on included. */
  get waiting(): number {
    return this.#turns.size + (this.#busy ? 1 : 0);
  }

  /**
   * Judges a push. `bytes` must not change until then; they stay the caller's. Throws
   * {@link ValidationWorkerError} where the worker failed or was too slow; the signal's reason; an AbortError once
   * this is disposed.
   */
  readonly judge: PushValidator = async (bytes, options, signal) => {
    const over = AbortSignal.any([this.#client.closed, signal]);
    over.throwIfAborted();
    if (bytes.length <= this.#small) return judgeHere(bytes, options);
    const { promise, resolve, reject } = Promise.withResolvers<ValidationResult>();
    const asked = { bytes, options, over, resolve, reject };
    const giveUp = () => {
      this.#turns.delete(asked);
      reject(over.reason);
    };
    over.addEventListener("abort", giveUp, { once: true });
    this.#turns.add(asked, bytes.length, options.queue);
    this.#next();
    return await promise.finally(() => over.removeEventListener("abort", giveUp));
  };

  /** Ends the worker; whoever waits gets an AbortError. */
  [Symbol.asyncDispose](): Promise<void> {
    this.#client.close("judging has ended");
    return Promise.resolve();
  }

  #next(): void {
    if (this.#busy) return;
    const asked = this.#turns.take();
    if (asked === undefined) return;
    this.#busy = true;
    // A worker cannot be stopped in the middle: whoever gave up has it all the same until it is done.
    this.#ask(asked).then(asked.resolve, asked.reject).finally(() => {
      this.#busy = false;
      this.#next();
    });
  }

  async #ask({ bytes, options }: Asked): Promise<ValidationResult> {
    // Transferring detaches the buffer, which belongs to the caller and may hold more than the push.
    const copy = bytes.slice();
    const request: Omit<JudgeRequest, "id"> = { kind: "judge", bytes: copy, options };
    try {
      const { judgement } = await this.#client.request<JudgeAnswer>(request, [copy.buffer]);
      return unpackJudgement(judgement);
    } catch (error) {
      throw error instanceof WorkerError ? validationFailed(error) : error;
    }
  }
}

function judgeHere(bytes: Uint8Array, options: JudgeOptions): ValidationResult {
  try {
    return validatePush(bytes, options);
  } catch (cause) {
    throw validationFailed(cause);
  }
}

function validationFailed(cause: unknown): ValidationWorkerError {
  return new ValidationWorkerError(`the push could not be judged: ${errorMessage(cause)}`, {
    cause,
  });
}
