/**
 * Refuses the write of a ServiceEntry whose address would collide with that of another entry in
 * the cluster, or in the same plan. See `base/model/address_collision.ts`. No I/O.
 */
import {
  type AddressUser,
  COLLISION_RULE,
  continues,
  explainCollision,
  findRival,
  isAllocatedTo,
  type Listener,
  listenerKey,
  rivalKeysOf,
  SERVICE_MARKS,
} from "../../../base/model/address_collision.ts";
import { namespaceOf, type Resource } from "../../../base/model/resource.ts";
import { Multimap } from "../../../base/util/indexes/multimap.ts";
import { addressUserOf, listenersOfEntry } from "../../../core/snapshot/address_user.ts";
import { SERVICE_ENTRY } from "../../../core/snapshot/instances.ts";
import { problem } from "../findings.ts";
import type { ObjectIndex } from "../live/object_index.ts";
import { isGone, type LiveObject, summarizeDesired } from "../live/objects.ts";
import { type HostConflict, isLaterCreation } from "./host_conflicts.ts";

/** Judges the writes of one plan, in turn. */
export class AddressCollisions {
  readonly #objects: ObjectIndex;
  readonly #label: string;
  /** The entries that the plan has admitted so far, by listener. */
  readonly #planned = new Multimap<Resource>();

  /** `label` is the owner's. */
  constructor(objects: ObjectIndex, label: string) {
    this.#objects = objects;
    this.#label = label;
  }

  /** `live` is the owner's own version of the entry. */
  judge(resource: Resource, live: LiveObject | undefined): HostConflict | undefined {
    const { listeners: keys = [] } = summarizeDesired(resource);
    const isContested = (key: string): boolean =>
      this.#planned.has(key) || this.#othersAt(key, resource).size > 0 ||
      this.#mayOverlap(key, live).size > 0;
    for (const listener of keys.some(isContested) ? listenersOfEntry(resource) : []) {
      const outcome = this.#judgeListener(listener, resource, live);
      if (outcome === undefined) continue;
      const about = { kind: SERVICE_ENTRY, name: resource.name };
      const { reason, remedy } = explainCollision(listener, addressUserOf(resource));
      const found = problem(COLLISION_RULE, about, reason, remedy);
      return { problem: found, displaces: outcome === "displaced" };
    }
    for (const key of keys) this.#planned.add(key, resource);
    return undefined;
  }

  #judgeListener(
    listener: Listener,
    resource: Resource,
    live: LiveObject | undefined,
  ): "refused" | "displaced" | undefined {
    const key = listenerKey(listener);
    const wanted = addressUserOf(resource);
    const holder = this.#objects.find(key).values().find((one) =>
      continues(wanted, liveUserOf(one))
    );
    // An overlap that is served stays, because each virtual IP beside it still works.
    if (!isAllocatedTo(listener.address, wanted)) {
      const others = this.#mayOverlap(key, live);
      return !holder && findRival(listener, wanted, others, liveUserOf) ? "refused" : undefined;
    }
    const rival = findRival(listener, wanted, this.#othersAt(key, resource), liveUserOf);
    if (holder === undefined) {
      const other = rival ?? findRival(listener, wanted, this.#planned.get(key), addressUserOf);
      return other === undefined ? undefined : "refused";
    }
    // Two owners can create their entries at the same moment, and the later one then yields.
    return rival !== undefined && holder === live && isLaterCreation(live, rival)
      ? "displaced"
      : undefined;
  }

  /** The owner's loader or merge has compared its own entries, of which one may replace another. */
  #mayOverlap(key: string, live: LiveObject | undefined): Set<LiveObject> {
    if (live?.listeners?.includes(key)) return new Set();
    const found = rivalKeysOf(key).flatMap((one) => [...this.#objects.find(one)]);
    return new Set(found.filter((one) => one.owner && one.owner !== this.#label && !isGone(one)));
  }

  #othersAt(key: string, { name }: Resource): Set<LiveObject> {
    return new Set(
      this.#objects.find(key).values().filter((one) => one.name !== name && !isGone(one)),
    );
  }
}

/** The `exportTo` of an entry without an owner is not kept, so it counts as visible to all. */
function liveUserOf({ name, hosts, addresses = [], spec, annotations }: LiveObject): AddressUser {
  return {
    namespace: namespaceOf(name),
    hosts,
    addresses,
    exportTo: JSON.parse(spec).exportTo ?? [],
    isService: SERVICE_MARKS.some((key) => key in annotations) || undefined,
  };
}
