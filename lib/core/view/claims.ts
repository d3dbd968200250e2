/**
 * Resolves name conflicts between xDS resources of different services. The first service by key
 * wins, so the result does not depend on arrival order.
 */
import type { Resource } from "../../base/model/resource.ts";
import { xdsType, type XdsTypeName } from "../../base/model/xds_type.ts";
import type { ResourceUpdates, ViewFinding } from "./translator.ts";

interface NameClaim {
  readonly key: string;
  readonly resource: Resource;
}

/** Tracks the resources of one type that belong to a single service. */
export class ResourceClaims {
  readonly #type: XdsTypeName;
  readonly #winners = new Map<string, NameClaim>();
  /** The other claims to each name that has several, sorted by key. */
  readonly #losers = new Map<string, readonly NameClaim[]>();
  /** The names whose winner may have changed. */
  readonly #touched = new Set<string>();

  constructor(type: XdsTypeName) {
    this.#type = type;
  }

  /** Adds a service's resource. If the service adds the same name twice, the last one wins. */
  add(key: string, resource: Resource): void {
    const { name } = resource;
    if (this.#winners.has(name)) {
      const all = [...this.#claimsOfOthers(key, name), { key, resource }];
      this.#set(name, all.sort((a, b) => (a.key < b.key ? -1 : 1)));
    } else {
      this.#winners.set(name, { key, resource });
      this.#touched.add(name);
    }
  }

  /** Removes a service's claim to a name. */
  remove(key: string, name: string): void {
    this.#set(name, this.#claimsOfOthers(key, name));
  }

  /** Returns the changes to the winning resources since the last call. */
  flush(): ResourceUpdates {
    const updates: ResourceUpdates = { changed: [], removed: [] };
    for (const name of this.#touched) {
      const winner = this.#winners.get(name);
      if (winner === undefined) updates.removed.push(name);
      else updates.changed.push(winner.resource);
    }
    this.#touched.clear();
    return updates;
  }

  /** Returns a finding for each resource that lost a name conflict. */
  findings(): ViewFinding[] {
    return [...this.#losers.keys()].sort().flatMap((name) =>
      this.#losers.get(name)!.map(({ key }) =>
        nameTakenFinding(this.#type, name, key, this.#winners.get(name)!.key)
      )
    );
  }

  #claimsOfOthers(key: string, name: string): NameClaim[] {
    const winner = this.#winners.get(name);
    if (winner === undefined) return [];
    return [winner, ...this.#losers.get(name) ?? []].filter((claim) => claim.key !== key);
  }

  #set(name: string, [winner, ...losers]: readonly NameClaim[]): void {
    if (winner === undefined) this.#winners.delete(name);
    else this.#winners.set(name, winner);
    if (losers.length === 0) this.#losers.delete(name);
    else this.#losers.set(name, losers);
    this.#touched.add(name);
  }
}

function nameTakenFinding(
  type: XdsTypeName,
  name: string,
  key: string,
  winner: string,
): ViewFinding {
  return {
    key,
    rule: "view/name-taken",
    message: `${xdsType(type).shortName} resource name ${name} is already used by ${winner}; ` +
      "give one of the two services a different host, port or alias",
  };
}
