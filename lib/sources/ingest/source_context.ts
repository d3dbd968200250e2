/**
 * Defines the interfaces around the table of sources (`sources.ts`): what the table needs from the
 * publisher and from the merge, and what each source needs from the table. A source's _set_ is all
 * its objects.
 */
import type { Resource } from "../../base/model/resource.ts";
import type { Clock } from "../../base/util/clock.ts";
import type { HoldEvent, OfferOptions } from "../../core/publish/types.ts";
import type { StoredSource } from "./received.ts";
import type { SourceEvent } from "./source_events.ts";
import type { BlockedObject } from "../../base/model/blocks.ts";
import type { JudgementInputs, OtherSources } from "./judgement_inputs.ts";
import type { SourceGrants } from "../grants/rights.ts";
import type { ServedOwners } from "../hosts/site_moves.ts";
import type { SourceTunnels } from "./tunnelled.ts";
import type { Collections } from "../../core/snapshot/collection.ts";

export interface SourceConflicts extends OtherSources {
  /** Whether another source's object of that name is served. */
  readonly hasOtherOwner?: (kind: string, name: string) => boolean;
  /** Whether a stored entry is served, and no other source has endpoints in it. */
  readonly servesAlone?: (entry: Resource) => boolean;
  /** The objects that wait for a confirmation, or that this instance's cluster does not take. */
  readonly undelivered: readonly BlockedObject[];
  /** Says who has the names and hosts that the source lacks. */
  readonly ownership?: Omit<ServedOwners, "sent">;
  /** The entries that the union alters, or serves although they exceed the grants. */
  readonly notes?: readonly BlockedObject[];
}

/** The changes to the {@link SourceConflicts} of all sources, except for predictions. */
export interface UnionChanges {
  /** The index keys with a new result in `existingHosts`, by the owner of the changed entry. */
  readonly keys: ReadonlyMap<string, ReadonlySet<string>>;
  /** The sources whose objects are lost, or blocked in a cluster, in another way than before. */
  readonly sources: Iterable<string>;
}

/** The publisher, as the sources use it. */
export interface SourcePublisher {
  /** The share of a set whose loss is held. 1 disables the guard. */
  readonly guardLimit: number;
  /** Publishes the resources of a source that have passed its guard. See `Publisher.offer`. */
  offer(name: string, collections: Collections | undefined, options: OfferOptions): void;
  /** Suspends publishing until disposed, so that a set is saved first. See `Publisher.pause`. */
  pause(): Disposable;
}

/** The merge of all sources' resources, which needs their rights and decides their conflicts. */
export interface SourceMerge {
  /**
   * Takes the namespace patterns that a source may write to, before its set is offered. Empty allows
   * all.
   */
  allow(name: string, namespaces: readonly string[], isConfined?: boolean): void;
  /** Takes the grants of a source before its set is offered, and none when it is forgotten. */
  setGrants(name: string, grants: SourceGrants | undefined): void;
  /** Returns the union's decisions on a source's resources. A replica has none: its cluster decides. */
  conflictsOf(name: string): SourceConflicts | undefined;
  /** Returns the changes since the last call. */
  takeChanges(): UnionChanges;
}

/** The services that the table of sources passes on from its owner. */
export interface SourceServices {
  readonly clock: Clock;
  readonly publisher: SourcePublisher;
  readonly merge: SourceMerge;
  /** Must not throw. */
  readonly onHold: (event: HoldEvent) => void;
  /** Returns undefined while tunnels are off. */
  readonly tunnels?: () => SourceTunnels | undefined;
  /** Whether the cluster of this pod, or the address of its tunnels, is IPv6. */
  readonly isIpv6Mesh?: () => boolean;
  /** Must not throw. */
  readonly onEvent: (event: SourceEvent) => void;
}

export interface SourceContext<Source> extends SourceServices {
  /** Called after each offer to the publisher. */
  readonly offered: (name: string) => void;
  /** Saves a source. Rejects on failure. */
  readonly save: (source: StoredSource) => Promise<void>;
  /** Aborted when the table of sources is closed. */
  readonly signal: AbortSignal;
  /** Called when a source has been disconnected for longer than `receive.keep`. */
  readonly expired: (source: Source) => void;
  /** Called when the set or connection of a source changes, so that its HA pair can be updated. */
  readonly changed: (source: Source) => void;
  /**
   * Called with the questions that a judgement of the source has asked, or undefined if it needs
   * none.
   */
  readonly judged: (source: Source, inputs: JudgementInputs | undefined) => void;
  /** Schedules a review of the source, and of the others that the changes so far concern. */
  readonly outdated: (source: Source) => void;
  /** Called when the source has an entry that has lost a conflict. See `lost_entries.ts`. */
  readonly hasLost: (source: Source) => void;
  readonly siteOf: (member: Source) => Source | undefined;
  /** The maximum size of one source's set, in bytes. */
  readonly maxSetBytes: number;
}
