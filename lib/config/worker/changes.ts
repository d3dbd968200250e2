/**
 * What is different from what was sent before, packed for the main thread.
 *
 * @module
 */
import type { CollectionChange } from "../../model/change.ts";
import { KINDS } from "../../model/kind.ts";
import type { Resource } from "../../model/resource.ts";
import { type Item, itemsOf } from "../items.ts";
import type { Content } from "../source_file.ts";

const ORDER = [...KINDS.map(({ kind }) => kind), "Service", "Manifest"];

/** Remembers what was sent. What did not change is the same object from load to load, file by file and service by service. */
export class SentState {
  #sent = new Set<Content>();

  /** Forgets everything: the next changes hold all. */
  clear(): void {
    this.#sent = new Set();
  }

  /** What turns that into these contents, of each kind in which anything changed; they count as sent from now on. */
  changes(contents: readonly Content[]): CollectionChange[] {
    const now = new Set(contents);
    const [had, has] = [loadedIn(this.#sent.difference(now)), loadedIn(now.difference(this.#sent))];
    this.#sent = now;
    const [gone, come] = [byKind(had.difference(has)), byKind(has.difference(had))];
    return ORDER.flatMap((kind) => {
      const [before, after] = [gone.get(kind)!, come.get(kind)!];
      const changed = [...after.values()].filter((one) =>
        before.get(one.name)?.version !== one.version
      ).sort((a, b) => (a.name < b.name ? -1 : 1)); // which spares the main thread the work
      const removed = [...before.keys()].filter((name) => !after.has(name)).sort();
      return changed.length + removed.length === 0 ? [] : [pack(kind, changed, removed)];
    });
  }
}

function loadedIn(contents: ReadonlySet<Content>): Set<Item> {
  return new Set(contents.values().flatMap(itemsOf));
}

/** By kind and name. */
function byKind(loaded: Iterable<Item>): Map<string, Map<string, Resource>> {
  const kinds = new Map(ORDER.map((kind) => [kind, new Map<string, Resource>()]));
  const add = (kind: string, resource: Resource) => kinds.get(kind)!.set(resource.name, resource);
  for (const one of loaded) {
    add("service" in one ? "Service" : "Manifest", one.record);
    for (const { kind, resource } of "service" in one ? one.resources : [one]) add(kind, resource);
  }
  return kinds;
}

/** The bodies of resources end to end, and the length of each. */
export function concatBodies(
  resources: readonly Resource[],
): { readonly bytes: Uint8Array<ArrayBuffer>; readonly lengths: readonly number[] } {
  const bodies = resources.map(({ bytes }) => bytes);
  const lengths = bodies.map(({ length }) => length);
  const bytes = new Uint8Array(lengths.reduce((sum, length) => sum + length, 0));
  let offset = 0;
  for (const body of bodies) {
    bytes.set(body, offset);
    offset += body.length;
  }
  return { bytes, lengths };
}

function pack(
  kind: string,
  changed: readonly Resource[],
  removed: readonly string[],
): CollectionChange {
  return {
    kind,
    names: changed.map(({ name }) => name),
    versions: changed.map(({ version }) => version),
    ...concatBodies(changed),
    removed,
  };
}
