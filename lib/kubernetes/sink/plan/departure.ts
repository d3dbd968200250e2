/**
 * A site may remove an object that other sites still serve or have sent too. A "departure" then
 * replaces the deletion: the object is relabelled for another site, or only this site's endpoints
 * go. This file has the type of a departure, and builds the patch that relabels an object.
 */
import { cachedByIdentity } from "../../../base/util/cached_by_identity.ts";
import { SERVICE_ENTRY } from "../../../core/snapshot/instances.ts";
import { type LiveObject, OWNER_KEY, ownerLabel, VERSION_KEY } from "../live/objects.ts";
import { PLACEMENT_KEY } from "../live/placement.ts";

/**
 * The annotation of an entry that has passed to another site. It lists the rules that pass with the
 * entry, so that any replica can finish the handover. Commas separate items of `KIND NAME UID`.
 */
const HANDOVER_KEY = "pinnace/handover";

/** Takes the place of deleting an object that other sites serve or have sent too. */
export interface Departure {
  /** The site that gets the entry and its rules. Absent if the leaving site does not own them. */
  readonly successor?: string;
  /** The entry, unless it has passed already, and then its rules. */
  readonly handedOver: readonly LiveObject[];
  /** The endpoints of the site that leaves. */
  readonly workloads: readonly LiveObject[];
  /** Set if the site stays the owner of its entry, which only loses the site's endpoints. */
  readonly keepsEntry?: boolean;
  /** Set if one object passes to a site with a copy of it. `spec` is a merge patch for the object. */
  readonly copy?: { readonly spec?: object };
  /** Whether the successor may have the object only once the site's other objects are deleted. */
  readonly awaitsDeletions?: boolean;
  /** Whether the successor may have a policy only once the site has edited its DENY policies. */
  readonly awaitsDenials?: boolean;
  /** Whether the object differs from the successor's version, which must still be written. */
  readonly dropsVersion?: boolean;
}

type RuleReference = Pick<LiveObject, "kind" | "name" | "uid">;

export interface HandoverPatch {
  readonly metadata: object;
  readonly spec?: object;
}

/** Returns the merge patch that passes one object of a departure to the successor. */
export function handoverPatch(live: LiveObject, departure: Departure): HandoverPatch {
  const { successor, handedOver, copy, dropsVersion } = departure;
  const rules = handedOver.slice(1).map(({ kind, name, uid }) => `${kind} ${name} ${uid}`);
  // In a merge patch, null removes the list of an earlier handover.
  const list = live.kind === SERVICE_ENTRY && { [HANDOVER_KEY]: rules.join() || null };
  // The record of a tunnel that is down would bring the leaving site's endpoints back.
  const dropped = dropsVersion && { [VERSION_KEY]: null, [PLACEMENT_KEY]: null };
  const metadata = {
    labels: { [OWNER_KEY]: ownerLabel(successor!) },
    annotations: { [OWNER_KEY]: successor, ...list, ...dropped },
  };
  return { metadata, ...copy };
}

export const rulesInHandover = cachedByIdentity((entry: LiveObject): readonly RuleReference[] => {
  return (entry.annotations[HANDOVER_KEY]?.split(",") ?? []).map((text) => {
    const [kind = "", name = "", uid = ""] = text.split(" ");
    return { kind, name, uid };
  });
});
