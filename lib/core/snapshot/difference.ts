/**
 * Compares the content of two snapshots and reverts the difference. Content is everything that
 * affects peers: resources, the records that views are built from, and the settings that shape
 * views. The instances of a registry's services are not content.
 */
import { canonicalJson } from "../../base/util/canonical_json.ts";
import type { Settings } from "../../base/model/settings.ts";
import type { Collection } from "./collection.ts";
import { sameButForInstances, SERVICE_ENTRY } from "./instances.ts";
import { makePortOrder, NO_PORT_ORDER } from "./port_order.ts";
import { makeSnapshot, NO_MANIFESTS, NO_ORIGINS, type Snapshot } from "./snapshot.ts";
import { keyOf } from "../../base/model/blocks.ts";
import { generatorsOf } from "../../base/model/generated_names.ts";
import { KINDS } from "../../base/model/kind.ts";

const SERVICES = "services";
const MANIFESTS = "manifests";

/** Returns the settings that affect what Envoy and proxyless clients are served. */
export function viewSettings({ envoy, defaults }: Settings): Pick<Settings, "envoy" | "defaults"> {
  return { envoy, defaults };
}

/** Whether both snapshots serve the same content to every peer. */
export function sameContent(a: Snapshot, b: Snapshot): boolean {
  if (a.id === b.id) return true;
  return sameViewSettings(a, b) && partsOf(a).every((part) => {
    if (partOf(a, part).version === partOf(b, part).version) return true;
    const mayBeInstances = part === SERVICE_ENTRY && a.origins && b.origins;
    return mayBeInstances && changedNames(part, a, b).next().done;
  });
}

/** The additions, updates and removals between two snapshots. */
export class Difference {
  readonly #from: Snapshot;
  readonly #to: Snapshot;
  /** The changed names for each kind, and for services and manifests. */
  readonly #names: ReadonlyMap<string, readonly string[]>;
  readonly #settings: boolean;

  /**
   * Takes time proportional to the size of the difference. `only` limits it to some objects, by key.
   * A local service counts as one with all the objects that it generates.
   */
  constructor(from: Snapshot, to: Snapshot, only?: (key: string) => boolean) {
    this.#from = from;
    this.#to = to;
    this.#settings = only === undefined && !sameViewSettings(from, to);
    const names = new Map(partsOf(to).map((part) => [part, [...changedNames(part, from, to)]]));
    this.#names = only === undefined ? names : limitTo(only, names);
  }

  /** The keys of the resources that differ. */
  get keys(): string[] {
    return [...this.#to.collections.keys()]
      .flatMap((kind) => this.#names.get(kind)!.map((name) => keyOf({ kind, name })));
  }

  /** Returns `Kind namespace/name` for each resource, plus `settings` if view settings differ. */
  labels(): string[] {
    const { keys } = this;
    // Some service fields, such as aliases, appear in no resource.
    const shown = keys.length > 0
      ? keys
      : this.#names.get(SERVICES)!.map((one) => `service ${one}`);
    return this.#settings ? [...shown, "settings"] : shown;
  }

  /** Whether a later snapshot still contains all of these changes, unmodified. */
  isIntactIn(later: Snapshot): boolean {
    if (this.#settings && !sameViewSettings(this.#to, later)) return false;
    return this.#names.entries().every(([part, names]) => {
      const [made, now] = [partOf(this.#to, part), partOf(later, part)];
      return names.every((name) =>
        made.get(name)?.version === now.get(name)?.version ||
        (part === SERVICE_ENTRY && sameButForInstances(this.#to, later, name))
      );
    });
  }

  /** Returns a later snapshot with these changes reverted and its other changes kept. */
  revertIn(later: Snapshot): Snapshot {
    const from = this.#from;
    const undo = (part: string) =>
      partOf(later, part).revert(this.#names.get(part)!, partOf(from, part));
    const undoOrigins = (kind: string) =>
      (later.origins?.get(kind) ?? NO_ORIGINS)
        .revert(this.#names.get(kind)!, from.origins?.get(kind));
    const byKind = (make: (kind: string) => Collection) =>
      new Map(later.collections.keys().map((kind) => [kind, make(kind)]));
    const manifests = undo(MANIFESTS);
    const portOrder = makePortOrder((client) =>
      (later.portOrder ?? NO_PORT_ORDER)[client]
        .revert(this.#names.get(SERVICE_ENTRY)!, from.portOrder?.[client])
    );
    return makeSnapshot({
      collections: byKind(undo),
      services: undo(SERVICES),
      ...(manifests.size > 0 && { manifests }),
      ...((later.origins ?? from.origins) && { origins: byKind(undoOrigins) }),
      ...(portOrder && { portOrder }),
      settings: { ...later.settings, ...(this.#settings && viewSettings(from.settings)) },
    });
  }
}

function limitTo(
  only: (key: string) => boolean,
  names: ReadonlyMap<string, readonly string[]>,
): Map<string, readonly string[]> {
  const services = new Set(names.get(SERVICES));
  const manifests = new Set(names.get(MANIFESTS));
  const unitOf = (kind: string, name: string): string => {
    if (kind === SERVICES || kind === MANIFESTS) return name;
    const key = keyOf({ kind, name });
    return manifests.has(key)
      ? key
      : generatorsOf(kind, name).find((one) => services.has(one)) ?? key;
  };
  const units = new Set<string>();
  for (const { kind } of KINDS) {
    for (const name of names.get(kind) ?? []) {
      if (only(keyOf({ kind, name }))) units.add(unitOf(kind, name));
    }
  }
  return new Map(
    Array.from(names, ([part, all]) => [part, all.filter((name) => units.has(unitOf(part, name)))]),
  );
}

function* changedNames(part: string, from: Snapshot, to: Snapshot): Generator<string, void> {
  const { changed, removed } = partOf(to, part).diff(partOf(from, part));
  for (const { name } of changed) {
    if (part !== SERVICE_ENTRY || !sameButForInstances(from, to, name)) yield name;
  }
  yield* removed;
}

function partsOf(snapshot: Snapshot): string[] {
  return [...snapshot.collections.keys(), SERVICES, MANIFESTS];
}

function partOf({ collections, services, manifests }: Snapshot, part: string): Collection {
  if (part === SERVICES) return services;
  return part === MANIFESTS ? manifests ?? NO_MANIFESTS : collections.get(part)!;
}

function sameViewSettings(a: Snapshot, b: Snapshot): boolean {
  return canonicalJson(viewSettings(a.settings)) === canonicalJson(viewSettings(b.settings));
}
