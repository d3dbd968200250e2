/**
 * The sources send their resources to the publisher and the merge, and those read the state of the
 * sources in turn. So the sources are created first, with this object in place of the two, and
 * {@link Destination.connect} then closes the circle.
 */
import type { Publisher } from "../../core/publish/publisher.ts";
import type { OfferOptions } from "../../core/publish/types.ts";
import type { Collections } from "../../core/snapshot/collection.ts";
import type { SourceGrants } from "../../sources/grants/rights.ts";
import type {
  SourceConflicts,
  SourceMerge,
  SourcePublisher,
  UnionChanges,
} from "../../sources/ingest/source_context.ts";
import type { MergeController } from "../../sources/merge/merge_controller.ts";
import type { Hidden } from "../../sources/merge/union.ts";
import type { PendingRoutes } from "../../sources/receiver/single/pending_routes.ts";
import type { UnionConflicts } from "../../sources/receiver/single/union_conflicts.ts";
import type { UnwrittenChanges } from "../../sources/receiver/single/unwritten_changes.ts";
import type { Backends } from "./backends.ts";

interface DestinationParts {
  readonly publisher: Publisher;
  readonly merge: MergeController;
  readonly conflicts: UnionConflicts;
  readonly pendingRoutes: PendingRoutes;
  readonly unwritten: UnwrittenChanges;
  readonly backends: Backends;
}

/** On a replica, the sources' sets pass no guard and no merge here, because its cluster has both. */
export class Destination implements SourcePublisher, SourceMerge {
  readonly #offers = new Map<string, Collections>();
  #connected: DestinationParts | undefined;

  /** Call it once, before any other member is used. */
  connect(parts: DestinationParts): void {
    this.#connected = parts;
  }

  get backends(): Backends {
    return this.#parts.backends;
  }

  get guardLimit(): number {
    return this.#publishesSources ? this.#parts.publisher.guardLimit : 1;
  }

  /** A replica withdraws what this process has published as a single receiver. */
  offer(name: string, collections: Collections | undefined, options: OfferOptions): void {
    const { publisher, pendingRoutes, unwritten } = this.#parts;
    const published = this.#publishesSources ? collections : undefined;
    const before = this.#offers.get(name);
    if (published === undefined) this.#offers.delete(name);
    else this.#offers.set(name, published);
    publisher.offer(name, published, options);
    pendingRoutes.offered(name, before, published);
    unwritten.offered(name, before, published);
  }

  /** See {@link UnwrittenChanges.isRemovalWritten}. */
  isRemovalWritten(name: string): boolean {
    return this.#parts.unwritten.isRemovalWritten(name);
  }

  pause(): Disposable {
    return this.#parts.publisher.pause();
  }

  flushed(): Promise<void> {
    return this.#parts.publisher.flushed();
  }

  allow(name: string, namespaces: readonly string[], isConfined?: boolean): void {
    const { merge, publisher } = this.#parts;
    if (merge.allow(name, namespaces, isConfined)) publisher.mergeSettingsChanged();
  }

  setGrants(name: string, grants: SourceGrants | undefined): void {
    const { merge, publisher } = this.#parts;
    if (merge.setGrants(name, grants)) publisher.mergeSettingsChanged();
  }

  conflictsOf(name: string): SourceConflicts | undefined {
    return this.#publishesSources ? this.#parts.conflicts.of(name) : undefined;
  }

  takeChanges(): UnionChanges {
    return this.#parts.conflicts.takeChanges();
  }

  hidden(name: string): Iterable<Hidden> {
    return this.#parts.merge.hidden(name);
  }

  get #publishesSources(): boolean {
    return this.backends.current.publishesSources;
  }

  get #parts(): DestinationParts {
    if (this.#connected === undefined) throw new Error("the destination is not connected yet");
    return this.#connected;
  }
}
