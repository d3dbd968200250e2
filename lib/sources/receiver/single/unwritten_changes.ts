/**
 * A single receiver acknowledges a push once it is saved, which is before its Kubernetes sinks have
 * written it. This file reports a source's changed objects as blocked until those sinks have
 * answered, so that no gate at the site passes while the cluster lacks them.
 */
import {
  type BlockCause,
  type BlockedObject,
  CLUSTER_OUTAGE,
  keyOf,
  type ObjectName,
  stagedCause,
} from "../../../base/model/blocks.ts";
import { kubernetesSinks, replicaSink } from "../../../base/model/kubernetes_sinks.ts";
import { sourceLabel } from "../../../core/convert/source_label.ts";
import type { Clock } from "../../../base/util/clock.ts";
import type { Consumer } from "../../../core/plugin/consumer.ts";
import type { SinkStatus } from "../../../core/plugin/sink.ts";
import type { Publisher } from "../../../core/publish/publisher.ts";
import type { SnapshotCache } from "../../../core/snapshot/cache.ts";
import { changesOf } from "../../../core/snapshot/changes_of.ts";
import type { Collections } from "../../../core/snapshot/collection.ts";
import type { Sources } from "../../ingest/sources.ts";

/** In milliseconds. */
const POLL_INTERVAL = 20;
const OUTAGE_POLL_INTERVAL = 500;

/** The objects that are remembered for a source. The newest stay, because they are written last. */
const MAX_PER_SOURCE = 50;

const WRITING = stagedCause("the receiver is writing it to its cluster");

export interface UnwrittenChangesOptions {
  readonly clock: Clock;
  readonly signal: AbortSignal;
  readonly cache: Pick<SnapshotCache, "current">;
  readonly publisher: Pick<Publisher, "flushed">;
  readonly sources: Pick<Sources, "review">;
  readonly rollout: { readonly isPinned: boolean };
  readonly sinks: { status(): readonly SinkStatus[]; consumers(): readonly Consumer[] };
}

interface Change extends ObjectName {
  /** The number of the offer that has made it. */
  readonly offer: number;
}

export class UnwrittenChanges {
  readonly #options: UnwrittenChangesOptions;
  /** By source, the oldest first. */
  readonly #changes = new Map<string, readonly Change[]>();
  #lastOffer = 0;
  #cause: BlockCause = WRITING;

  constructor(options: UnwrittenChangesOptions) {
    this.#options = options;
  }

  blocksOf(source: string): BlockedObject[] {
    return (this.#changes.get(source) ?? []).map(({ kind, name }) => (
      { kind, name, ...this.#cause }
    ));
  }

  /** Whether no pin or cluster keeps the objects of a removed source, also after a restart. */
  isRemovalWritten(source: string): boolean {
    const { sinks, rollout } = this.#options;
    if (rollout.isPinned) return false;
    const label = sourceLabel(source);
    const keepsObject = ({ blocks }: Consumer): boolean =>
      blocks?.listed.some(({ keptFor }) => keptFor?.includes(label)) ?? false;
    return !this.#changes.has(source) && !sinks.consumers().some(keepsObject) &&
      this.#haveAnswered(new Map());
  }

  /** Call it each time that a source's objects are handed to the publisher. */
  offered(source: string, before: Collections | undefined, after: Collections | undefined): void {
    if (this.#clusterSinks().length === 0) return;
    const { pull } = this.#options.cache.current!.snapshot.settings;
    const isRegistry = pull.some(({ kind }) => kind && source.startsWith(`${kind}://`));
    const changed = isRegistry ? [] : changedObjects(before, after).take(MAX_PER_SOURCE).toArray();
    if (changed.length === 0) return;
    const offer = ++this.#lastOffer;
    const keys = new Set(changed.map(keyOf));
    const earlier = this.#changes.get(source)?.filter((one) => !keys.has(keyOf(one))) ?? [];
    const wasIdle = this.#changes.size === 0;
    const all = [...earlier, ...changed.map((one) => ({ ...one, offer }))];
    this.#changes.set(source, all.slice(-MAX_PER_SOURCE));
    if (wasIdle) void this.#follow();
  }

  async #follow(): Promise<void> {
    const { clock, signal, publisher } = this.#options;
    let isIdle = false;
    while (!isIdle) {
      const offer = this.#lastOffer;
      await publisher.flushed();
      const steps = new Map<string, number>();
      while (!this.#haveAnswered(steps)) {
        // An attempt to reconnect does not end the outage; only an answer does.
        if (this.#isClusterDown()) this.#setCause(CLUSTER_OUTAGE);
        await clock.sleep(this.#cause === WRITING ? POLL_INTERVAL : OUTAGE_POLL_INTERVAL, signal);
        if (signal.aborted) return;
      }
      this.#setCause(WRITING);
      this.#releaseUpTo(offer);
      isIdle = this.#changes.size === 0;
    }
  }

  /**
   * `steps` keeps the first step that each sink was seen to want, because a busy sink may never
   * have answered its newest.
   */
  #haveAnswered(steps: Map<string, number>): boolean {
    const consumers = this.#options.sinks.consumers();
    const behind = this.#clusterSinks().filter((name) => {
      const { desired, member } = consumers.find(({ sink }) => sink === name) ?? {};
      if (desired === undefined) return true;
      return (member?.()?.answered ?? 0) < steps.getOrInsert(name, desired.step);
    });
    return behind.length === 0;
  }

  /** A lag without a code is not caused by the sink's answers, but by its connection. */
  #isClusterDown(): boolean {
    const names = this.#clusterSinks();
    return this.#options.sinks.status()
      .some(({ name, behind }) => names.includes(name) && behind !== undefined && !behind.code);
  }

  /** Returns none on a replica, which answers a push only when its cluster has. */
  #clusterSinks(): string[] {
    const settings = this.#options.cache.current?.snapshot.settings;
    if (settings === undefined || replicaSink(settings) !== undefined) return [];
    return kubernetesSinks(settings).map(({ name }) => name);
  }

  #setCause(cause: BlockCause): void {
    if (cause === this.#cause) return;
    this.#cause = cause;
    this.#options.sources.review([...this.#changes.keys()]);
  }

  #releaseUpTo(offer: number): void {
    const released: string[] = [];
    for (const [source, changes] of this.#changes) {
      const later = changes.filter((one) => one.offer > offer);
      if (later.length < changes.length) released.push(source);
      if (later.length === 0) this.#changes.delete(source);
      else this.#changes.set(source, later);
    }
    this.#options.sources.review(released);
  }
}

function* changedObjects(
  before: Collections | undefined,
  after: Collections | undefined,
): Generator<ObjectName, void> {
  for (const kind of new Set([...before?.keys() ?? [], ...after?.keys() ?? []])) {
    for (const { name } of changesOf(before?.get(kind), after?.get(kind))) yield { kind, name };
  }
}
