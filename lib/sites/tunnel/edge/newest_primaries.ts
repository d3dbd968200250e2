/**
 * Knows the primary that each tunnelled object has now. A receiver may still serve a renamed service
 * under its old name, so that name follows the primary of the new one. It has no I/O or clock.
 */
import type { Permission, Permissions } from "../../../base/model/tunnel.ts";

/** By the key of the object. */
type Targets = ReadonlyMap<string, Permissions>;

export class NewestPrimaries {
  #newest: Targets;
  /** The present key of each object that has been renamed. */
  readonly #renamed = new Map<string, string>();

  constructor(first: Targets) {
    this.#newest = first;
  }

  /** Returns the `primary` of the object's newest permissions. */
  of(object: string): Permission["primary"] {
    const present = this.#newest.has(object) ? object : this.#renamed.get(object) ?? object;
    return firstOf(this.#newest.get(present))?.primary;
  }

  /** Takes the edge's newest targets. Returns whether they are others than before. */
  follow(newest: Targets): boolean {
    const before = this.#newest;
    if (newest === before) return false;
    this.#newest = newest;
    const renamed = findRenamed(before, newest);
    for (const [earlier, later] of this.#renamed) {
      this.#renamed.set(earlier, renamed.get(later) ?? later);
    }
    for (const [earlier, later] of renamed) this.#renamed.set(earlier, later);
    return true;
  }

  /** Forgets the old names that nothing will ask for any more. */
  retain(isNeeded: (object: string) => boolean): void {
    for (const object of this.#renamed.keys()) {
      if (!isNeeded(object)) this.#renamed.delete(object);
    }
  }
}

/** An object that goes is renamed if a service with a primary has one of its hosts or targets. */
function findRenamed(before: Targets, after: Targets): Map<string, string> {
  const renamed = new Map<string, string>();
  let owners: ReadonlyMap<string, string> | undefined;
  for (const [object, permissions] of before) {
    if (after.has(object)) continue;
    owners ??= primariesByTrait(after);
    const successor = traitsOf(permissions).map((trait) => owners!.get(trait)).find(Boolean);
    if (successor === undefined) continue;
    // An ordinary service that was served beside the other, as for reading, is not renamed.
    const wasBeside = before.has(successor) && firstOf(permissions)?.primary === undefined;
    if (!wasBeside) renamed.set(object, successor);
  }
  return renamed;
}

function primariesByTrait(targets: Targets): Map<string, string> {
  const owners = new Map<string, string>();
  for (const [object, permissions] of targets) {
    if (firstOf(permissions)?.primary === undefined) continue;
    for (const trait of traitsOf(permissions)) owners.set(trait, object);
  }
  return owners;
}

/** A host never equals a target, which has a port. */
function traitsOf(permissions: Permissions): string[] {
  return [...firstOf(permissions)?.hosts ?? [], ...permissions.keys()];
}

/** All permissions of an object have the same `primary` and `hosts`. */
function firstOf(permissions: Permissions | undefined): Permission | undefined {
  return permissions?.values().next().value;
}
