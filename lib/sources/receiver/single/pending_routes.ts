/**
 * A single receiver acknowledges a push before it publishes it, so `status --wait` at the edge
 * could return before the first stage of an edit begins. This file reports the changed
 * traffic rules as staged until the real stages are reported. While istiod is disconnected, the
 * file reports every changed object, because proxies still use the old endpoints.
 */
import type { Clock } from "../../../base/util/clock.ts";
import { type BlockedObject, type ObjectName, stagedCause } from "../../../base/model/blocks.ts";
import type { Resource } from "../../../base/model/resource.ts";
import { RULE_KINDS } from "../../../base/model/shared_hosts.ts";
import type { IstiodStages } from "../../../core/rollout/stages/istiod_stages.ts";
import { missedChanges } from "../../../core/rollout/stages/missed_changes.ts";
import { changesOf } from "../../../core/snapshot/changes_of.ts";
import { SERVICE_ENTRY, WORKLOAD_ENTRY } from "../../../core/snapshot/instances.ts";
import { referencesOfResource } from "../../../core/safety/references.ts";
import { RULE } from "../../../core/safety/stages/objects.ts";
import type { Collections } from "../../../core/snapshot/collection.ts";
import type { Publisher } from "../../../core/publish/publisher.ts";
import type { Sources } from "../../ingest/sources.ts";

/** Times are in milliseconds. An istiod that does not answer has its own alert. */
const POLL_INTERVAL = 20;
const OUTAGE_POLL_INTERVAL = 500;
const ANSWER_TIMEOUT = 30_000;

const NOT_STARTED = stagedCause("the receiver is preparing the first stage");

export interface PendingRoutesOptions {
  readonly clock: Clock;
  readonly signal: AbortSignal;
  readonly publisher: Pick<Publisher, "flushed">;
  readonly sources: Pick<Sources, "review">;
  readonly stages: Pick<IstiodStages, "isActive" | "isInOutage" | "hasMissedChange" | "isAnswered">;
}

export class PendingRoutes {
  readonly #options: PendingRoutesOptions;
  readonly #pending = new Map<string, readonly BlockedObject[]>();

  constructor(options: PendingRoutesOptions) {
    this.#options = options;
  }

  blocksOf(source: string): readonly BlockedObject[] {
    return this.#pending.get(source) ?? [];
  }

  /** Call it each time that a source's objects are handed to the publisher. */
  offered(
    source: string,
    before: Collections | undefined,
    collections: Collections | undefined,
  ): void {
    const { stages } = this.#options;
    if (collections === undefined || !stages.isActive) return;
    // Without an earlier service, no request can fail, so only TLS has stages.
    const hadObjects = before?.values().some(({ size }) => size > 0) === true;
    const isInOutage = hadObjects && stages.isInOutage;
    const blocks = isInOutage
      ? missedChanges(before!, collections)
      : (hadObjects ? mayBeStaged(before!, collections) : tlsRulesIn(collections))
        .map((one) => ({ ...one, ...NOT_STARTED }));
    if (blocks.length === 0) return;
    this.#pending.set(source, blocks);
    void this.#release(source, blocks, isInOutage);
  }

  async #release(
    source: string,
    blocks: readonly BlockedObject[],
    awaitsIstiod: boolean,
  ): Promise<void> {
    const { clock, signal, publisher, sources, stages } = this.#options;
    const isNewest = (): boolean => this.#pending.get(source) === blocks;
    const waitWhile = async (isWaiting: () => boolean, interval: number): Promise<void> => {
      while (isNewest() && isWaiting() && !signal.aborted) await clock.sleep(interval, signal);
    };
    await publisher.flushed();
    await waitWhile(() => awaitsIstiod && stages.hasMissedChange, OUTAGE_POLL_INTERVAL);
    const deadline = clock.now() + ANSWER_TIMEOUT;
    const awaitsAnswer = (): boolean =>
      awaitsIstiod && !stages.isAnswered && clock.now() < deadline;
    await waitWhile(awaitsAnswer, POLL_INTERVAL);
    if (!isNewest()) return;
    this.#pending.delete(source);
    sources.review([source]);
  }
}

function tlsRulesIn(collections: Collections): ObjectName[] {
  return [...collections.get(RULE) ?? []]
    .filter((rule) => referencesOfResource(RULE, rule).encrypts)
    .map(({ name }) => ({ kind: RULE, name }));
}

/** Returns the changed rules, unless they refer to the same as before and no endpoint changes. */
function mayBeStaged(from: Collections, to: Collections): ObjectName[] {
  const keepsEndpoints = [SERVICE_ENTRY, WORKLOAD_ENTRY]
    .every((kind) => from.get(kind)?.version === to.get(kind)?.version);
  return RULE_KINDS.flatMap((kind) => {
    const referencesOf = (rule: Resource | undefined): string =>
      rule ? JSON.stringify(referencesOfResource(kind, rule)) : "";
    return [...changesOf(from.get(kind), to.get(kind))]
      .filter(({ before, after }) =>
        !keepsEndpoints || referencesOf(before) !== referencesOf(after)
      )
      .map(({ name }) => ({ kind, name }));
  });
}
