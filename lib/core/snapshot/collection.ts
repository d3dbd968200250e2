/**
 * An immutable set of resources of one kind, sorted by name.
 *
 * A collection is a list of leaves with content-defined boundaries: the hash of a name decides
 * whether a leaf ends after it. Collections with equal content therefore have equal leaves, across
 * instances, restarts and any sequence of patches. This lets the content hash be built from leaf
 * hashes, a diff skip equal leaves, and a patch rebuild only the leaves it changes.
 */
import { cachedByIdentity } from "../../base/util/cached_by_identity.ts";
import type { Resource } from "../../base/model/resource.ts";
import { encodeResources, type Format } from "../../base/wire/compose.ts";
import { contentHash, HashInputs } from "../../base/wire/hash.ts";

/** The average number of resources per leaf. Must be a power of two. */
const LEAF_SIZE = 128;

/** A run of consecutive resources, with its hash and a lazily cached encoding for each format. */
class Leaf {
  readonly resources: readonly Resource[];
  /** The name of the last resource. */
  readonly name: string;
  readonly hash: string;
  /** The total size of the resources, without framing. */
  readonly byteLength: number;
  #encoded: Map<Format, Uint8Array> | undefined;

  /** `picked` has what the index of a larger collection knows about these resources. */
  constructor(resources: readonly Resource[], picked?: Pick<Leaf, "hash" | "byteLength">) {
    this.resources = resources;
    this.name = resources.at(-1)!.name;
    this.hash = picked?.hash ?? hashOfResources(resources);
    this.byteLength = picked?.byteLength ??
      resources.reduce((sum, { bytes }) => sum + bytes.length, 0);
    if (picked === undefined) this.#encoded = new Map();
  }

  encoded(format: Format, anyType: string): Uint8Array {
    const bytes = this.#encoded?.get(format) ?? encodeResources(format, anyType, this.resources);
    // Most picked leaves are sent once, to one client, so their first encoding is not kept.
    if (this.#encoded === undefined) this.#encoded = new Map();
    else this.#encoded.set(format, bytes);
    return bytes;
  }
}

function hashOfResources(resources: readonly Resource[]): string {
  const parts: string[] = [];
  for (const { name, version } of resources) parts.push(name, version);
  return contentHash(parts);
}

/** The changes from one collection to another. `changed` holds added and updated resources. */
export interface Diff {
  readonly from: Collection;
  readonly to: Collection;
  readonly changed: readonly Resource[];
  readonly removed: readonly string[];
  /** Whether a name in `changed` was added rather than updated. */
  adds(name: string): boolean;
  /** Returns the changed resources encoded as a response's repeated field. The result is cached. */
  pieces(format: Format): readonly Uint8Array[];
}

/** An immutable set of resources of one kind. Patched copies share unchanged leaves. */
export class Collection {
  /** The `type_url` of the Any that wraps each resource in an xDS response. */
  readonly anyType: string;
  readonly #leaves: readonly Leaf[];
  readonly #diffs = new WeakMap<Collection, Diff>();
  #version: string | undefined;
  #size: number | undefined;
  #byteLength: number | undefined;
  /** The number of names that {@link pick} has looked up. */
  #picked = 0;
  #index: NameIndex | undefined;

  private constructor(anyType: string, leaves: readonly Leaf[]) {
    this.anyType = anyType;
    this.#leaves = leaves;
  }

  static empty(anyType: string): Collection {
    return new Collection(anyType, []);
  }

  /** Creates a collection from resources in any order. The last of several with one name wins. */
  static of(anyType: string, resources: Iterable<Resource>): Collection {
    return Collection.empty(anyType).patch(resources, []);
  }

  /**
   * Returns a function that applies `edit`, which must keep the name, to a collection's resources.
   * Each is edited once, and unchanged leaves keep sharing their encodings.
   */
  static mapper(edit: (resource: Resource) => Resource): (collection: Collection) => Collection {
    const editResource = cachedByIdentity(edit);
    const editLeaf = cachedByIdentity((leaf: Leaf) => {
      const resources = leaf.resources.map(editResource);
      return resources.every((one, at) => one === leaf.resources[at]) ? leaf : new Leaf(resources);
    });
    return cachedByIdentity((all: Collection) =>
      new Collection(all.anyType, all.#leaves.map(editLeaf))
    );
  }

  /** The number of resources. */
  get size(): number {
    return this.#size ??= this.#leaves.reduce((sum, leaf) => sum + leaf.resources.length, 0);
  }

  /** The total size of the resources, which approximates the size of a full response. */
  get byteLength(): number {
    return this.#byteLength ??= this.#leaves.reduce((sum, leaf) => sum + leaf.byteLength, 0);
  }

  /** A content hash of the sorted (name, version) pairs. Equal content has an equal version. */
  get version(): string {
    return this.#version ??= contentHash(this.#leaves.map((leaf) => leaf.hash));
  }

  get(name: string): Resource | undefined {
    const leaf = this.#leaves[lowerBound(this.#leaves, name)];
    if (leaf === undefined) return undefined;
    const resource = leaf.resources[lowerBound(leaf.resources, name)];
    return resource?.name === name ? resource : undefined;
  }

  /** Returns the resources with these names, or `this` if that is all of them. */
  pick(names: ReadonlySet<string>): Collection {
    // An index pays off once the names, of one caller or of many, are a good part of all.
    this.#picked += names.size;
    if (this.#picked * INDEX_SHARE < this.size) {
      return this.#withSorted([...names].sort().flatMap((name) => this.get(name) ?? []));
    }
    const index = this.#index ??= new NameIndex([...this]);
    const positions = index.positionsOf(names);
    if (positions.length === this.size) return this;
    return new Collection(this.anyType, index.leavesAt(positions));
  }

  /** Iterates over the resources in name order. */
  *[Symbol.iterator](): IterableIterator<Resource> {
    for (const leaf of this.#leaves) yield* leaf.resources;
  }

  /** Returns the resources in runs. An edit keeps the identity of the runs that it does not touch. */
  runs(): (readonly Resource[])[] {
    return this.#leaves.map(({ resources }) => resources);
  }

  /** Returns all resources encoded as a response's repeated field, in shared chunks. */
  pieces(format: Format): readonly Uint8Array[] {
    return this.#leaves.map((leaf) => leaf.encoded(format, this.anyType));
  }

  /** Returns a copy with `changed` upserted and `removed` deleted, or `this` if nothing changes. */
  patch(changed: Iterable<Resource>, removed: Iterable<string>): Collection {
    if (this.#leaves.length === 0) {
      const sorted = sortedByName(changed);
      return sorted.length === 0 ? this : this.#withSorted(sorted);
    }
    const edits = new Map<string, Resource | undefined>();
    for (const name of removed) edits.set(name, undefined);
    for (const resource of changed) edits.set(resource.name, resource);
    const effective: Edit[] = [];
    edits.forEach((resource, name) => {
      if (this.get(name)?.version !== resource?.version) effective.push([name, resource]);
    });
    if (effective.length === 0) return this;
    effective.sort((a, b) => (a[0] < b[0] ? -1 : 1));
    return new Collection(this.anyType, patchLeaves(this.#leaves, effective));
  }

  /** Returns a copy with `names` reset to their state in `to`, or removed if not found there. */
  revert(names: readonly string[], to: Collection | undefined): Collection {
    return this.patch(names.flatMap((name) => to?.get(name) ?? []), names);
  }

  /** Returns the changes since `from`. The result is cached while both are reachable. */
  diff(from: Collection): Diff {
    let diff = this.#diffs.get(from);
    if (diff === undefined) {
      diff = this.#diff(from);
      this.#diffs.set(from, diff);
    }
    return diff;
  }

  /** Returns a collection of the same type with only these resources. */
  #withSorted(resources: readonly Resource[]): Collection {
    const builder = new LeafBuilder();
    builder.add(resources);
    return new Collection(this.anyType, builder.end());
  }

  #diff(from: Collection): Diff {
    const changed: Resource[] = [];
    const removed: string[] = [];
    const had = new Cursor(from.#leaves);
    const has = new Cursor(this.#leaves);
    while (had.current !== undefined || has.current !== undefined) {
      if (had.leaf !== undefined && had.leaf.hash === has.leaf?.hash) {
        had.skipLeaf();
        has.skipLeaf();
        continue;
      }
      const [before, after] = [had.current, has.current];
      if (before?.name === after?.name) {
        if (before!.version !== after!.version) changed.push(after!);
        had.next();
        has.next();
      } else if (after === undefined || (before !== undefined && before.name < after.name)) {
        removed.push(before!.name);
        had.next();
      } else {
        changed.push(after);
        has.next();
      }
    }
    return new ResourceDiff(from, this, changed, removed);
  }
}

/** A collection is indexed once one in this many of its names has been picked. */
const INDEX_SHARE = 8;

/**
 * Finds resources by name, and orders them, without comparing strings. It examines each picked
 * resource once, however many clients pick it.
 */
class NameIndex {
  readonly #resources: readonly Resource[];
  readonly #positions = new Map<string, number>();
  /** These have an item for each position, which is set when that is first picked. */
  readonly #places: Uint8Array;
  readonly #byteLengths: Uint32Array;
  readonly #hashInputs: HashInputs;

  /** `resources` must be sorted by name. */
  constructor(resources: readonly Resource[]) {
    this.#resources = resources;
    this.#places = new Uint8Array(resources.length);
    this.#byteLengths = new Uint32Array(resources.length);
    this.#hashInputs = new HashInputs(resources.length);
    resources.forEach(({ name }, position) => this.#positions.set(name, position));
  }

  /** Returns the ascending positions of those names that exist. */
  positionsOf(names: ReadonlySet<string>): Uint32Array {
    const found = new Uint32Array(names.size);
    let count = 0;
    for (const name of names) {
      const position = this.#positions.get(name);
      if (position !== undefined) found[count++] = position;
    }
    return found.subarray(0, count).sort();
  }

  /** Returns the same leaves as a {@link LeafBuilder} that gets the resources at these positions. */
  leavesAt(positions: Uint32Array): Leaf[] {
    const leaves: Leaf[] = [];
    let from = 0;
    for (let to = 1; to <= positions.length; to++) {
      const position = positions[to - 1]!;
      if (this.#places[position] === PLACE.unknown) this.#examine(position);
      if (this.#places[position] === PLACE.inside && to < positions.length) continue;
      leaves.push(this.#leafOf(positions.subarray(from, to)));
      from = to;
    }
    return leaves;
  }

  #examine(position: number): void {
    const { name, version, bytes } = this.#resources[position]!;
    this.#places[position] = endsLeaf(name) ? PLACE.last : PLACE.inside;
    this.#byteLengths[position] = bytes.length;
    this.#hashInputs.set(position, [name, version]);
  }

  #leafOf(positions: Uint32Array): Leaf {
    const resources = new Array<Resource>(positions.length);
    let byteLength = 0;
    for (let at = 0; at < positions.length; at++) {
      resources[at] = this.#resources[positions[at]!]!;
      byteLength += this.#byteLengths[positions[at]!]!;
    }
    return new Leaf(resources, { hash: this.#hashInputs.hash(positions), byteLength });
  }
}

/** The place of a resource in its leaf. */
const PLACE = { unknown: 0, inside: 1, last: 2 } as const;

class ResourceDiff implements Diff {
  readonly #encoded = new Map<Format, readonly Uint8Array[]>();

  constructor(
    readonly from: Collection,
    readonly to: Collection,
    readonly changed: readonly Resource[],
    readonly removed: readonly string[],
  ) {}

  adds(name: string): boolean {
    const added = this.to.size - this.from.size + this.removed.length;
    return added === this.changed.length || (added > 0 && this.from.get(name) === undefined);
  }

  pieces(format: Format): readonly Uint8Array[] {
    // A diff from empty contains every resource, so reuse the collection's own encoding.
    if (this.from.size === 0) return this.to.pieces(format);
    let pieces = this.#encoded.get(format);
    if (pieces === undefined) {
      pieces = this.changed.length === 0
        ? []
        : [encodeResources(format, this.to.anyType, this.changed)];
      this.#encoded.set(format, pieces);
    }
    return pieces;
  }
}

/** Iterates over a list of leaves, by resource. `leaf` is defined only at the start of a leaf. */
class Cursor {
  #leaf = 0;
  #index = 0;

  constructor(readonly leaves: readonly Leaf[]) {}

  get current(): Resource | undefined {
    return this.leaves[this.#leaf]?.resources[this.#index];
  }

  get leaf(): Leaf | undefined {
    return this.#index === 0 ? this.leaves[this.#leaf] : undefined;
  }

  next(): void {
    if (++this.#index >= this.leaves[this.#leaf]!.resources.length) this.skipLeaf();
  }

  skipLeaf(): void {
    this.#leaf++;
    this.#index = 0;
  }
}

type Edit = readonly [name: string, resource: Resource | undefined];

/** Splits sorted resources into leaves. */
class LeafBuilder {
  readonly #leaves: Leaf[] = [];
  /** The resources of the unfinished leaf. */
  #open: Resource[] = [];

  add(resources: readonly Resource[]): void {
    for (const resource of resources) {
      this.#open.push(resource);
      if (endsLeaf(resource.name)) this.end();
    }
  }

  /** Reuses a leaf, unless the previous leaf lost its boundary and must absorb it. */
  keep(leaf: Leaf): void {
    if (this.#open.length === 0) this.#leaves.push(leaf);
    else this.add(leaf.resources);
  }

  /** Closes the unfinished leaf and returns all leaves so far. */
  end(): Leaf[] {
    if (this.#open.length > 0) this.#leaves.push(new Leaf(this.#open));
    this.#open = [];
    return this.#leaves;
  }
}

/** Returns the leaves with the sorted edits applied. */
function patchLeaves(leaves: readonly Leaf[], edits: readonly Edit[]): Leaf[] {
  const builder = new LeafBuilder();
  let at = 0;
  leaves.forEach((leaf, index) => {
    const until = index === leaves.length - 1 ? edits.length : upTo(edits, at, leaf.name);
    if (until === at) builder.keep(leaf);
    else builder.add(merge(leaf.resources, edits.slice(at, until)));
    at = until;
  });
  return builder.end();
}

/** Sorts resources by name. The last of several with one name wins. */
function sortedByName(resources: Iterable<Resource>): Resource[] {
  const all = [...resources];
  if (all.every(({ name }, at) => at === 0 || all[at - 1]!.name < name)) return all;
  all.sort((a, b) => (a.name < b.name ? -1 : a.name === b.name ? 0 : 1));
  return all.filter(({ name }, at) => name !== all[at + 1]?.name);
}

/** Returns the index of the first edit whose name sorts after `last`. */
function upTo(edits: readonly Edit[], from: number, last: string): number {
  while (from < edits.length && edits[from]![0] <= last) from++;
  return from;
}

function merge(resources: readonly Resource[], edits: readonly Edit[]): Resource[] {
  const out: Resource[] = [];
  let at = 0;
  for (const [name, resource] of edits) {
    while (at < resources.length && resources[at]!.name < name) out.push(resources[at++]!);
    if (resources[at]?.name === name) at++;
    if (resource !== undefined) out.push(resource);
  }
  while (at < resources.length) out.push(resources[at++]!);
  return out;
}

/**
 * Whether a leaf ends after this name, which is true for one name in {@link LEAF_SIZE}. Uses FNV-1a
 * over UTF-16 code units with a final mix.
 */
function endsLeaf(name: string): boolean {
  let hash = 0x811c9dc5;
  for (let i = 0; i < name.length; i++) hash = Math.imul(hash ^ name.charCodeAt(i), 0x01000193);
  hash = Math.imul(hash ^ (hash >>> 15), 0x2c1b3c6d);
  return ((hash ^ (hash >>> 13)) & (LEAF_SIZE - 1)) === 0;
}

/** Returns the index of the first item whose name is not less than `name`. */
function lowerBound(items: readonly { readonly name: string }[], name: string): number {
  let low = 0;
  let high = items.length;
  while (low < high) {
    const middle = (low + high) >>> 1;
    if (items[middle]!.name < name) low = middle + 1;
    else high = middle;
  }
  return low;
}

/** The resources of a snapshot or a source, by kind. */
export type Collections = ReadonlyMap<string, Collection>;
