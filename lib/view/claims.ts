/**
 * Resolves name conflicts between xDS resources of different services. The first service by key
 * wins, so the result does not depend on arrival order.
 */
import type { Resource } from "../model/resource.ts";
import { xdsType, type XdsTypeName } from "../model/xds_type.ts";
import type { ResourceUpdate, ViewFinding } from "./translator.ts";

/** The resources that share a name, by service key. Usually there is only one. */
type Claimants = Map<string, Resource>;

/** Tracks the resources that belong to a single service. */
export class ResourceClaims {
  readonly #byType = new Map<XdsTypeName, Map<string, Claimants>>();
  readonly #touched = new Map<XdsTypeName, Set<string>>();
  /** Names claimed by more than one service. */
  readonly #conflicts = new Map<XdsTypeName, Set<string>>();

  /** Adds a service's resource. If the service adds the same name twice, the last one wins. */
  add(type: XdsTypeName, key: string, resource: Resource): void {
    const names = getOrCreate(this.#byType, type, () => new Map<string, Claimants>());
    getOrCreate(names, resource.name, () => new Map<string, Resource>()).set(key, resource);
    this.#touch(type, resource.name);
  }

  /** Removes a service's claim to a name. */
  remove(type: XdsTypeName, key: string, name: string): void {
    const claimants = this.#byType.get(type)?.get(name);
    if (claimants === undefined) return;
    claimants.delete(key);
    if (claimants.size === 0) this.#byType.get(type)!.delete(name);
    this.#touch(type, name);
  }

  /** Returns the winning resource, if any, for each name touched since the last call. */
  flush(): ReadonlyMap<XdsTypeName, readonly ResourceUpdate[]> {
    const outcomes = new Map<XdsTypeName, ResourceUpdate[]>();
    for (const [type, names] of this.#touched) {
      outcomes.set(type, Array.from(names, (name) => [name, this.#winner(type, name)?.[1]]));
      const conflicts = getOrCreate(this.#conflicts, type, () => new Set<string>());
      for (const name of names) {
        if ((this.#byType.get(type)?.get(name)?.size ?? 0) > 1) conflicts.add(name);
        else conflicts.delete(name);
      }
    }
    this.#touched.clear();
    return outcomes;
  }

  /** Returns a finding for each resource that lost a name conflict. */
  findings(): ViewFinding[] {
    const findings: ViewFinding[] = [];
    for (const [type, names] of this.#conflicts) {
      for (const name of [...names].sort()) {
        const [winner] = this.#winner(type, name)!;
        for (const key of this.#byType.get(type)!.get(name)!.keys()) {
          if (key !== winner) findings.push(nameTakenFinding(type, name, key, winner));
        }
      }
    }
    return findings;
  }

  #winner(type: XdsTypeName, name: string): readonly [string, Resource] | undefined {
    let first: readonly [string, Resource] | undefined;
    for (const claim of this.#byType.get(type)?.get(name) ?? []) {
      if (first === undefined || claim[0] < first[0]) first = claim;
    }
    return first;
  }

  #touch(type: XdsTypeName, name: string): void {
    getOrCreate(this.#touched, type, () => new Set<string>()).add(name);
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

function getOrCreate<Key, Value>(map: Map<Key, Value>, key: Key, make: () => Value): Value {
  let value = map.get(key);
  if (value === undefined) map.set(key, value = make());
  return value;
}
