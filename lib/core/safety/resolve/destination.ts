/**
 * The inputs of `resolve`, which decides what is served while changes are blocked: the changes, and
 * the interface through which it reads a snapshot or a cluster (the destination).
 */
import type { BlockCause } from "../../../base/model/blocks.ts";
import type { Resource } from "../../../base/model/resource.ts";
import type { WorkloadEntry } from "../../../base/wire/messages.ts";
import type { ObjectChange } from "../dependence.ts";
import type { TrafficObject } from "./needs.ts";

export interface Change extends ObjectChange {
  /** The object that is served if the change passes. Absent for a removal. */
  readonly resource?: Resource | undefined;
  /** Set if the change itself is blocked: by validation, a grant, a conflict, a hold or a write. */
  readonly cause?: BlockCause | undefined;
  /** Set if the endpoints of `resource` are invalid, or have addresses that only its site can reach. */
  readonly hasRefusedEndpoints?: boolean | undefined;
  /** Set for a WorkloadEntry that stands for an endpoint. Only a route can make it wait. */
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
  /** Whether the destination would take the entry. It may refuse even a withdrawal. */
  readonly mayWrite?: (entry: Resource) => boolean;
}

export interface Destination<Own extends Change> {
  /** Set if the endpoints of a kept entry are served before the changes that pass. */
  readonly writesSingly?: boolean;
  servedOf(change: Own): Resource | undefined;
  /** Returns `change.resource` as its source sent it, if the destination gives it another form. */
  sentOf?(change: Own): Resource | undefined;
  /** Whether the changes for a host are those of a stage, whose routes its source did not send. */
  isStaged?(host: string): boolean;
  /** Whether a generated WorkloadEntry stands for an instance of a registry. Default: no. */
  isOfRegistry?(change: Own): boolean;
  /**
   * Returns the served entries or rules of one kind for a host, with those of other sources. Routes
   * count for the hosts of their subsets. Objects that a change replaces are ignored.
   */
  objectsFor(kind: string, host: string): Iterable<TrafficObject>;
  /** Returns the served WorkloadEntries that an entry with a selector may select. */
  workloadsOf(entry: TrafficObject): Iterable<TrafficObject>;
  limitsOf?(change: Own, served: Resource, newest: Resource): EndpointLimits;
}
