/** Sends the requests of one owner, and remembers their results for the next plans. */
import { compact } from "../../../base/util/compact.ts";
import { keyOf } from "../../../base/model/blocks.ts";
import { createsFurtherPort } from "../order/phases.ts";
import type { StepHistory, WriteStep } from "../plan/step.ts";
import { MAX_SLOW } from "./step_queue.ts";
import { attemptKey, Retries } from "./retries.ts";
import type { Resource } from "../../../base/model/resource.ts";
import { isCreatedDuringHold, type LiveObject, VERSION_KEY } from "../live/objects.ts";
import type { StoredObject } from "../judge/host_conflicts.ts";
import type { Clock } from "../../../base/util/clock.ts";
import { Logger } from "../../../base/log/log.ts";
import { type DeleteResult, Writer } from "./writer.ts";
import { MAX_IN_FLIGHT } from "../../api/client.ts";
import { forEachConcurrently } from "../../../base/util/semaphore.ts";
import { listFirst } from "../../../base/util/text.ts";
import { isWithdrawn } from "../live/index_keys.ts";

/** How long a batch waits for its last requests, in milliseconds. They then finish on their own. */
const SLOW_AFTER = 2000;
/** The resolution of `creationTimestamp`, in milliseconds. */
const TIMESTAMP_UNIT = 1000;

/** The objects that a log line names. */
const MAX_LOGGED = 5;

export class StepRunner implements StepHistory {
  readonly retries: Retries = new Retries();
  readonly running = new Map<string, WriteStep>();
  tested = new WeakSet<Resource>();
  readonly unchangedBy = new WeakMap<Resource, string>();
  /** The object that the server made of each resource. */
  readonly storedAs = new WeakMap<Resource, StoredObject>();
  readonly #clock: Clock;
  readonly #log: Logger;
  readonly #onLateResult: () => void;
  #lastCreate = -Infinity;
  #lateFailure: { readonly error: unknown } | undefined;

  constructor(clock: Clock, log: Logger, onLateResult: () => void) {
    this.#clock = clock;
    this.#log = log;
    this.#onLateResult = onLateResult;
  }

  /** Throws the error, such as an outage, of a request that has outlasted its batch. */
  throwIfFailed(): void {
    if (this.#lateFailure !== undefined) throw this.#lateFailure.error;
  }

  /** Runs the steps that are due at `time`. Resolves with false if it was superseded before the last. */
  async run(
    batch: readonly WriteStep[],
    writer: Writer,
    time: number,
    isSuperseded: () => boolean,
  ): Promise<boolean> {
    // Steps that have failed may be slow again, and must not use up the connections.
    const width = batch.some((step) => this.retries.hasFailed(step)) ? MAX_SLOW : MAX_IN_FLIGHT;
    const done: WriteStep[] = [];
    let started = 0;
    let isComplete = true;
    let isDetached = false;
    const timer = new AbortController();
    const gap = this.#lastCreate + TIMESTAMP_UNIT - this.#clock.now();
    if (gap > 0 && batch.some(createsFurtherPort)) await this.#clock.sleep(gap, timer.signal);
    const finished = forEachConcurrently(
      batch,
      Math.max(1, width - this.running.size),
      async (step) => {
        // Small batches always finish, or constant edits on a slow link would starve the later phases.
        isComplete &&= started++ < width || !isSuperseded();
        if (isDetached || !isComplete || this.retries.dueAt(step) > time) return; // its scope may have failed
        if (await this.#attempt(step, writer)) done.push(step);
        if (isDetached) this.#onLateResult();
      },
    ).catch((error) => {
      this.#lateFailure = { error };
      this.#onLateResult();
    }).finally(() => {
      this.#logDone(done);
      timer.abort(null);
    });
    while (!timer.signal.aborted && !isDetached) {
      await this.#clock.sleep(SLOW_AFTER, timer.signal);
      isDetached = this.running.size <= MAX_SLOW && (started >= batch.length || isSuperseded());
    }
    if (timer.signal.aborted) await finished;
    this.throwIfFailed();
    return isComplete && started >= batch.length;
  }

  /** Resolves with true if the step has changed the cluster. */
  async #attempt(step: WriteStep, writer: Writer): Promise<boolean> {
    const { resource, live } = step;
    this.running.set(attemptKey(step), step);
    const result = await send(step, writer).finally(() => this.running.delete(attemptKey(step)));
    const failure = typeof result === "object" && "problem" in result ? result : undefined;
    // The changes that have waited for this one were tested before its failure began.
    if (failure === undefined && this.retries.hasFailed(step)) this.tested = new WeakSet();
    // A further test that passes is no sign of another writer, and must not delay the write.
    const isRetest = result === "tested" && resource && this.tested.has(resource);
    if (!isRetest || this.retries.hasFailed(step)) {
      this.retries.record(step, failure, this.#clock.now());
    }
    if (result === "tested" && resource) this.tested.add(resource);
    if (typeof result !== "object" || "problem" in result) return result === "deleted";
    if (step.verb === "create" && !createsFurtherPort(step)) this.#lastCreate = this.#clock.now();
    if (step.endpoints === undefined) this.storedAs.set(resource!, withGainedHosts(result, live));
    else if (result.digest === live!.digest) this.unchangedBy.set(resource!, result.digest);
    return true;
  }

  #logDone(done: readonly WriteStep[]): void {
    for (const [action, steps] of Map.groupBy(done, describe)) {
      const fields = { count: steps.length, objects: listFirst(steps.map(keyOf), MAX_LOGGED) };
      this.#log.info(action, fields);
    }
  }
}

function withGainedHosts(stored: LiveObject, before: LiveObject | undefined): StoredObject {
  const gainedHosts = stored.hosts.filter((host) => !before?.hosts.includes(host));
  return gainedHosts.length === 0 ? stored : { ...stored, gainedHosts: compact(gainedHosts) };
}

function send(step: WriteStep, writer: Writer): Promise<LiveObject | DeleteResult> {
  const { resource, live, departure, evictedBy, isDryRun } = step;
  if (resource !== undefined) return writer.write({ ...step, resource });
  if (evictedBy !== undefined) return writer.evict(live!, evictedBy, isDryRun);
  return departure ? writer.depart(departure, isDryRun) : writer.delete(live!, isDryRun);
}

function describe({ verb, live, resource, endpoints, departure }: WriteStep): string {
  if (departure?.copy) return "passed objects to a source that has them under the same names";
  if (departure?.handedOver.length === 0) return "removed its endpoints from a shared host";
  if (departure !== undefined) return "left a host to the other sites that serve it";
  if (verb === "update" && isWithdrawn(live!)) return "restored withdrawn endpoints";
  if (endpoints !== undefined) return "updated the endpoints of blocked services in the cluster";
  if (verb === "delete" && live!.finalizers.length > 0) {
    return "requested a deletion that waits for finalizers";
  }
  const isDrift = verb === "update" && live!.annotations[VERSION_KEY] === resource!.version &&
    !isCreatedDuringHold(live!);
  return isDrift ? "undid drift in the cluster" : `${verb}d in the cluster`;
}
