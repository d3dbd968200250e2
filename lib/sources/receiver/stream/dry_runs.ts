/**
 * `pinnace check` sends an edge's objects to ask what the receiver would do with them. This file
 * validates the objects, and passes them to the back end for that answer. It limits and paces the
 * calls, so that a source's dry runs can use about as much time and memory as its real pushes.
 */
import type { Clock } from "../../../base/util/clock.ts";
import { errorMessage } from "../../../base/util/error_message.ts";
import { Semaphore } from "../../../base/util/semaphore.ts";
import type { AcceptedPush, PushValidator } from "../../ingest/received.ts";
import type { DryRun } from "../../../base/model/dry_run.ts";
import { respond } from "../../../core/net/grpc/one_request.ts";
import type { PushStream } from "../../../core/net/grpc/push_stream.ts";
import { decodePushList } from "../../../base/wire/push_list.ts";
import { readResourcesHead } from "../../../base/wire/resources_head.ts";
import { WireError } from "../../../base/wire/wire_error.ts";

/** A source that has passed authorization. */
export interface DryRunSource {
  readonly name: string;
  readonly namedBy: string;
  readonly namespaces: readonly string[];
  /** The MCP collections that its stream would be asked for. */
  readonly collections: readonly string[];
  readonly mayTunnel: boolean;
}

export type DryRunJudge = (
  source: DryRunSource,
  pushes: readonly AcceptedPush[],
  signal: AbortSignal,
) => Promise<DryRun>;

export interface DryRunsOptions {
  readonly validate: PushValidator;
  readonly judge: DryRunJudge;
  readonly clock: Clock;
}

/** The limits on the calls that run or wait. Each keeps its request in memory. */
const MAX_CALLS = { total: 16, perSource: 4 };

/** A source's next call waits this long for each object of its last, in milliseconds. */
const REST_PER_OBJECT = 0.4;

interface Queue {
  readonly turn: Semaphore;
  calls: number;
}

/** Serves the dry runs of all sources. Disposing it ends the waits between their calls. */
export class DryRuns implements Disposable {
  readonly #options: DryRunsOptions;
  readonly #queues = new Map<string, Queue>();
  readonly #closing = new AbortController();
  #calls = 0;

  constructor(options: DryRunsOptions) {
    this.#options = options;
  }

  /** Answers the call or ends it with a status. Never rejects. */
  async serve(stream: PushStream, source: DryRunSource, request: Uint8Array): Promise<void> {
    const queue = this.#queues.get(source.name) ?? { turn: new Semaphore(1), calls: 0 };
    if (this.#calls >= MAX_CALLS.total || queue.calls >= MAX_CALLS.perSource) {
      return stream.end({ code: "RESOURCE_EXHAUSTED", message: "too many dry runs at once" });
    }
    this.#queues.set(source.name, queue);
    queue.calls++;
    this.#calls++;
    try {
      using _ = await queue.turn.acquire(stream.signal);
      await this.#answer(stream, source, request);
    } catch (error) {
      const code = error instanceof WireError ? "INVALID_ARGUMENT" : "UNAVAILABLE";
      stream.end({ code, message: errorMessage(error) });
    } finally {
      this.#calls--;
      if (--queue.calls === 0) this.#queues.delete(source.name);
    }
  }

  [Symbol.dispose](): void {
    this.#closing.abort();
  }

  async #answer(stream: PushStream, source: DryRunSource, request: Uint8Array): Promise<void> {
    const { judge, clock } = this.#options;
    const pushes = await this.#validate(source, request, stream.signal);
    const count = pushes.reduce((sum, { resources }) => sum + resources.length, 0);
    try {
      const result = await judge(source, pushes, stream.signal);
      respond(stream, new TextEncoder().encode(JSON.stringify(result)));
    } finally {
      await clock.sleep(count * REST_PER_OBJECT, this.#closing.signal);
    }
  }

  /** Throws a WireError for a push that a stream would reject as a whole. */
  async #validate(
    { name, namespaces, collections }: DryRunSource,
    request: Uint8Array,
    signal: AbortSignal,
  ): Promise<AcceptedPush[]> {
    const options = { protocol: "mcp", namespaces, queue: name, perObject: true } as const;
    const remaining = new Set(collections);
    const pushes: AcceptedPush[] = [];
    for (const bytes of decodePushList(request)) {
      const { type } = readResourcesHead(bytes);
      if (!remaining.delete(type)) throw new WireError("a collection is repeated or not accepted");
      const result = await this.#options.validate(bytes, options, signal);
      if (result.kind !== "accepted") throw new WireError(result.message);
      pushes.push(result);
    }
    return pushes;
  }
}
