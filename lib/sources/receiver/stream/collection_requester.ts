/**
 * Some MCP sources close the stream when they are asked for a collection that they do not support.
 * This file schedules a receiver's requests on one MCP stream. It asks such a source for one
 * collection at a time, to find the unsupported one, and retries skipped collections later.
 */
import type { McpSinkMachine } from "../../../core/protocol/mcp/sink.ts";
import type { SinkWatchStatus } from "../../../core/protocol/mcp/sink_watch.ts";
import type { Clock } from "../../../base/util/clock.ts";
import { readResourcesHead } from "../../../base/wire/resources_head.ts";
import { answerDeadline } from "../../../core/net/grpc/answer_deadline.ts";
import type { StreamEnd } from "./source_history.ts";
import type { Traffic } from "../../../core/net/http2/traffic.ts";

export interface CollectionRequesterOptions {
  readonly machine: McpSinkMachine;
  /** Whether to request one collection at a time. */
  readonly cautious: boolean;
  /** Collections to skip, each with its retry time in milliseconds on `clock`. */
  readonly skip: ReadonlyMap<string, number>;
  readonly clock: Clock;
  /** Aborted when the stream ends. */
  readonly signal: AbortSignal;
  readonly traffic: Traffic;
  /** Called when the machine may have a message to send. */
  readonly wake: () => void;
}

/** How long to wait for a response before requesting the next collection, in milliseconds. */
const RESPONSE_TIMEOUT = 10_000;

/** A close within this time after a request may be caused by that request. Milliseconds. */
const CLOSE_ATTRIBUTION_WINDOW = 30_000;

export class CollectionRequester {
  readonly #options: CollectionRequesterOptions;
  #requestedAt = -Infinity;

  constructor(options: CollectionRequesterOptions) {
    this.#options = options;
  }

  /** Sends requests until the stream ends or no collection is left. */
  async run(): Promise<void> {
    await this.#advanceOnTimeout();
    await this.#retrySkipped(); // last, so that a close can be attributed to a retry
  }

  requested(): void {
    this.#requestedAt = this.#options.clock.now();
  }

  /** Records the arrival of a message. A response counts at once, even if it is still queued. */
  received(bytes: Uint8Array): void {
    const awaited = this.#options.machine.unanswered();
    if (awaited !== undefined && typeOf(bytes) === awaited) this.#requestedAt = -Infinity;
  }

  /** Describes the end of a stream that the source closed. */
  describeEnd(): StreamEnd {
    const { machine, clock, traffic } = this.#options;
    // A push that was cut off points to the network or a proxy, not to an unsupported collection.
    if (traffic.midMessage) return { abrupt: false };
    const abrupt = machine.status().some((one) => one.requested && one.lastPushAt === undefined);
    const late = clock.now() - this.#requestedAt > CLOSE_ATTRIBUTION_WINDOW;
    const unanswered = late ? undefined : machine.unanswered();
    return { abrupt, ...(unanswered === undefined ? {} : { unanswered }) };
  }

  /** Returns the status of each collection, including skipped ones. */
  status(): readonly SinkWatchStatus[] {
    const { machine, skip } = this.#options;
    const requested = machine.status();
    const names = new Set(requested.map(({ collection }) => collection));
    const skipped = [...skip].filter(([collection]) => !names.has(collection));
    return [
      ...requested,
      ...skipped.map(([collection, until]) => skippedStatus(collection, until)),
    ];
  }

  /** Moves on after a timeout, because a source that ignores one collection may serve the next. */
  async #advanceOnTimeout(): Promise<void> {
    const { machine, clock, cautious, signal, wake } = this.#options;
    if (!cautious) return;
    while (machine.hasUnrequested && !signal.aborted) {
      const before = machine.unanswered();
      await answerDeadline(this.#options, clock, RESPONSE_TIMEOUT);
      if (signal.aborted || before === undefined) continue;
      if (machine.unanswered() !== before) continue;
      machine.stopWaiting();
      wake();
    }
  }

  /** Retries skipped collections. The source may have been upgraded, or skipped in error. */
  async #retrySkipped(): Promise<void> {
    const { machine, clock, skip, signal, wake } = this.#options;
    const byRetryTime = [...skip].sort(([, one], [, other]) => one - other);
    for (const [collection, until] of byRetryTime) {
      // Let the other collections be answered first, because this request may close the stream.
      await clock.sleep(Math.max(RESPONSE_TIMEOUT, until - clock.now()), signal);
      if (signal.aborted) return;
      machine.askAgain(collection);
      wake();
    }
  }
}

function typeOf(bytes: Uint8Array): string | undefined {
  try {
    return readResourcesHead(bytes).type;
  } catch {
    return undefined; // the error is reported when the message is processed
  }
}

function skippedStatus(collection: string, askedAgainAt: number): SinkWatchStatus {
  return { collection, requested: false, unanswered: 0, acks: 0, nacks: 0, askedAgainAt };
}
