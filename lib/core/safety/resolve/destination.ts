/**
 * When some changes are blocked, `resolve.ts` decides what is served instead. This file defines the
 * inputs of that decision: a `Change` to one object, and the `Destination`, a view of the snapshot
 * or cluster that the changes go to.
 */
import type { BlockCause } from "../../../base/model/blocks.ts";
import type { Resource } from "../../../base/model/resource.ts";
import type { WorkloadEntry } from "../../../base/wire/messages.ts";
import type { ObjectChange } from "../dependence.ts";
import type { Rule } from "../tls/rule_set.ts";
import type { TrafficObject } from "./needs.ts";

export interface Change extends ObjectChange {
  /** The object that is served if the change passes. Absent for a removal. */
  readonly resource?: Resource | undefined;
  /** Set if the change itself is blocked: by validation, a grant, a conflict, a hold or a write. */
  readonly cause?: BlockCause | undefined;
  /** Set if the endpoints of `resource` are invalid, or have addresses that only its site can reach. */
  readonly hasRefusedEndpoints?: boolean | undefined;
  /** Set for a WorkloadEntry that Pinnace generates from an endpoint. It waits only for a route or TLS. */
  readonly isGenerated?: boolean;
}

/** Decides which endpoints the served version of one entry may get. The default allows all. */
export interface EndpointLimits {
  /** No endpoint is added beyond this number. */
  readonly maxEndpoints?: number;
  /** Leaves out a new endpoint without the cost of {@link mayGain}. */
  readonly mayAdd?: (endpoint: WorkloadEntry) => boolean;
  /** Judges the entry as it would be served, if it has a new or changed endpoint. */
  readonly mayGain?: (entry: Resource) => boolean;
  /** Whether the destination would accept the entry. Even the removal of an endpoint may fail. */
  readonly mayWrite?: (entry: Resource) => boolean;
}

/** A DestinationRule at the destination. */
export interface ServedRule extends Rule, Pick<TrafficObject, "isForeign"> {}

/** The part of a destination that decides the encryption of its calls. */
export interface TlsDestination<Own extends Change> {
  servedOf(change: Own): Resource | undefined;
  /** Returns `change.resource` as its source sent it, if the destination serves another form. */
  sentOf?(change: Own): Resource | undefined;
  /**
   * Returns the served entries or rules of one kind for a host, with those of other sources. Routes
   * count for the hosts of their subsets. Objects that a change replaces are ignored.
   */
  objectsFor(kind: string, host: string): Iterable<TrafficObject>;
  /** Returns the served WorkloadEntries that an entry with a selector may select. */
  workloadsOf(entry: TrafficObject): Iterable<TrafficObject>;
  /** Returns everybody's rules with exactly this host, which may be a wildcard. */
  rulesFor(host: string): Iterable<ServedRule>;
  /** Returns the hosts of the served entries of the changes' sources. */
  ownHosts(): Iterable<string>;
  /** Whether an entry stays without a change although its source lacks it, as an inherited one may. */
  isUnsent?(entry: TrafficObject): boolean;
  /** Whether a wanted entry takes the hosts of served ones from another source. Default: no. */
  changesOwner?(served: readonly Own[], wanted: Own): boolean;
  /** Returns the hosts that are served for an entry although the changes take it for new. */
  retainedHostsOf?(entry: string): readonly string[];
}

export interface Destination<Own extends Change> extends TlsDestination<Own> {
  /** Set if a blocked entry's new endpoints are written before the changes that pass. */
  readonly writesSingly?: boolean;
  /** Whether a host is in a staged edit, whose intermediate routes the source did not send. */
  isStaged?(host: string): boolean;
  /** Whether a generated WorkloadEntry stands for an instance of a registry. Default: no. */
  isOfRegistry?(change: Own): boolean;
  limitsOf?(change: Own, served: Resource, newest: Resource): EndpointLimits;
}
