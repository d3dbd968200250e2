/** The inputs of a judgement (`judgement.ts`): what a source has sent, and its conflicts. */
import {
  type BlockCause,
  type BlockedObject,
  keyOf,
  type ObjectName,
} from "../../base/model/blocks.ts";
import type { Resource } from "../../base/model/resource.ts";
import type { ResourceChange, Surroundings } from "../../core/safety/resolve/resolve_set.ts";
import type { Collections } from "../../core/snapshot/collection.ts";
import { SERVICE_ENTRY } from "../../core/snapshot/instances.ts";
import type { Admission } from "../grants/admission.ts";
import type { ReceivedResource, RefusedResource } from "./received.ts";

/** The newest state of an object at its source. It is removed if both fields are absent. */
export interface SentChange extends ObjectName {
  readonly received?: ReceivedResource;
  readonly refused?: RefusedResource;
}

export interface PredictedConflict extends BlockedObject {
  /**
   * The name of the object's previous version, if that must go because it only copies the winner's
   * or blocks the winner.
   */
  readonly drops?: string;
  /** The hosts that the source gives up with the dropped version. Its rules for them go too. */
  readonly yieldedHosts?: readonly string[] | undefined;
  /** Set if the dropped version is a ServiceEntry that only copies the winner's. */
  readonly dropsCopy?: true | undefined;
}

/** The conflicts of one source with the others. */
export interface Conflicts extends Pick<Surroundings, "othersFor" | "retainedHostsOf"> {
  /** The objects of the source's set that have lost a conflict, and are not served. */
  readonly lost: readonly BlockedObject[];
  /**
   * Returns the conflict that a resource would lose. `isRemoved` tells which of the source's
   * ServiceEntries go in the same change, so that a rename is recognized. For a rule,
   * `refusedHosts` are those of the source's new entries that are refused.
   */
  predict(
    kind: string,
    resource: Resource,
    isRemoved?: (name: string) => boolean,
    refusedHosts?: readonly string[],
  ): PredictedConflict | undefined;
  /** Whether an equal object is served already. A traffic rule must be of another source. */
  readonly isServed?: ((kind: string, resource: Resource) => boolean) | undefined;
  /** Returns the hosts of an entry whose rules another source would decide, if it were served. */
  readonly joinedHosts?: ((entry: Resource) => readonly string[]) | undefined;
  /** Whether a member of the source's shared host has sent a rule that encrypts the port. */
  readonly membersNeedTls?: ((host: string, port: number) => boolean) | undefined;
  /** Returns a resource as it would be served, with complete hosts. */
  complete(kind: string, resource: Resource): Resource;
  /** Applies the source's grants to changes of its set. Absent if it has no restrictions. */
  readonly restrict?: (stored: Collections, changes: readonly ResourceChange[]) => Admission;
}

export function removes(
  sent: ReadonlyMap<string, SentChange>,
  name: string,
  kind: string = SERVICE_ENTRY,
): boolean {
  const change = sent.get(keyOf({ kind, name }));
  return change !== undefined && resourceOf(change) === undefined;
}

export function causeOf({ code, reason, remedy, contested }: BlockedObject): BlockCause {
  return { code, reason, remedy, ...(contested !== undefined && { contested }) };
}

export function resourceOf({ received, refused }: SentChange): Resource | undefined {
  return (received ?? refused)?.resource;
}
