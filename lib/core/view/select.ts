/**
 * Filters snapshots for peers that are restricted to certain namespaces or labels. Peers with equal
 * selections share a view. Each view is derived from the previous one, so an update takes time
 * proportional to the change. An entry whose TLS rule the filter hides has no endpoints in a view.
 */
import { type AccessScope, scopeKey } from "../../base/model/access.ts";
import { canonicalJson } from "../../base/util/canonical_json.ts";
import { matchesAny } from "../../base/util/pattern.ts";
import { isOfRevision, type Resource } from "../../base/model/resource.ts";
import type { ServiceRecord } from "../../base/model/service.ts";
import { labelsBeforeWithdrawal } from "../../base/model/workload_health.ts";
import { RULE } from "../safety/resolve/host_changes.ts";
import { HostIndex } from "../safety/resolve/host_index.ts";
import type { Collection } from "../snapshot/collection.ts";
import { SERVICE_ENTRY } from "../snapshot/instances.ts";
import { makeSnapshot, type Snapshot, type SnapshotParts } from "../snapshot/snapshot.ts";
import { mcpResourceCodec, type StringMap } from "../../base/wire/messages.ts";
import { EntriesWithoutRules } from "./entries_without_rules.ts";

/** The resources that a peer receives, as set by the {@link PeerRule} that matches it. */
export interface Select {
  /** Namespace patterns. Empty selects all namespaces. */
  readonly namespaces: readonly string[];
  /** Labels that a resource must have, with exactly these values. */
  readonly labels: Readonly<Record<string, string>>;
  /** Excludes objects labelled with any other revision. Absent selects all revisions. */
  readonly revision?: string;
  /** Upper bound on the selection. Absent means unrestricted. */
  readonly rights?: AccessScope;
}

/** Interns selections, so that peers with the same selection and rights share one object. */
export class RestrictedSelects {
  readonly #known = new WeakMap<Select, WeakMap<AccessScope, Select>>();

  /** Returns the selection restricted to the rights. */
  of(select: Select, rights: AccessScope | undefined): Select {
    if (rights === undefined) return select;
    const byRights = this.#known.get(select) ?? new WeakMap<AccessScope, Select>();
    const limited = byRights.get(rights) ?? { ...select, rights };
    this.#known.set(select, byRights.set(rights, limited));
    return limited;
  }
}

/** Views cached per selection: the newest, and older ones that some peers may still be on. */
const MAX_CACHED_VIEWS = 4;

type LabelsOf = (resource: Resource) => StringMap;

/** Whether a resource belongs in the view. */
type ResourceFilter = (resource: Resource) => boolean;

/** Builds filtered snapshots and caches the newest few for each selection. */
export class SnapshotViews {
  readonly #bySelect = new Map<string, SelectViews>();
  readonly #needed = new Map<object, Set<string>>();
  readonly #labels = new LabelCache();
  readonly #rules = new HostIndex(RULE);

  /**
   * Returns the snapshot filtered by the selection, with an id derived from the filtered content.
   * An equal selection and the same snapshot give the same object. Returns the snapshot itself if
   * everything is selected.
   */
  of(select: Select, snapshot: Snapshot, user: object = this): Snapshot {
    if (selectsAll(select)) return snapshot;
    const key = keyOf(select);
    this.#needed.set(user, (this.#needed.get(user) ?? new Set<string>()).add(key));
    let views = this.#bySelect.get(key);
    if (views === undefined) {
      views = new SelectViews(select, this.#labels, this.#rules);
      this.#bySelect.set(key, views);
    }
    return views.of(snapshot);
  }

  /** Sets the selections that a user, such as a wave, needs. Drops those that no user needs. */
  retain(selects: Iterable<Select>, user: object = this): void {
    this.#needed.set(user, new Set(Array.from(selects, keyOf)));
    const wanted = new Set(this.#needed.values().flatMap((keys) => keys));
    for (const key of this.#bySelect.keys()) if (!wanted.has(key)) this.#bySelect.delete(key);
  }

  /** Number of cached views. */
  get size(): number {
    let count = 0;
    for (const views of this.#bySelect.values()) count += views.size;
    return count;
  }
}

interface View {
  /** The resources that pass the filter. */
  readonly selected: SnapshotParts;
  /** Without the endpoints that would lack their TLS. */
  readonly served: Snapshot;
}

/** The views for one selection. */
class SelectViews {
  readonly #resourceFilter: ResourceFilter;
  readonly #serviceFilter: ResourceFilter;
  readonly #kinds: readonly string[] | undefined;
  /** Absent if only the revision is selected, which hides no rule that is meant for the peer. */
  readonly #safeEntries: EntriesWithoutRules | undefined;
  /** Keyed by source snapshot, with the most recently used last. */
  readonly #views = new Map<Snapshot, View>();

  constructor(select: Select, labels: LabelCache, rules: HostIndex) {
    this.#kinds = select.rights?.kinds;
    this.#resourceFilter = filterOf(select, (resource) => labels.ofResource(resource));
    this.#serviceFilter = filterOf(select, (resource) => labels.ofService(resource));
    const { revision, ...rest } = select;
    const isVisible = this.#ofKind(RULE, this.#resourceFilter);
    this.#safeEntries = selectsAll(rest) ? undefined : new EntriesWithoutRules({
      isHidden: (rule) => !isVisible(rule),
      isIgnored: (rule) =>
        revision !== undefined && !isOfRevision(labels.ofResource(rule), revision),
    }, rules);
  }

  get size(): number {
    return this.#views.size;
  }

  of(snapshot: Snapshot): Snapshot {
    const view = this.#views.get(snapshot) ?? this.#make(snapshot);
    this.#views.delete(snapshot);
    this.#views.set(snapshot, view);
    for (const oldest of this.#views.keys()) {
      if (this.#views.size <= MAX_CACHED_VIEWS) break;
      this.#views.delete(oldest);
    }
    return view.served;
  }

  #ofKind(kind: string, filter: ResourceFilter): ResourceFilter {
    return this.#kinds?.includes(kind) === false ? () => false : filter;
  }

  #make(snapshot: Snapshot): View {
    const [from, last] = [...this.#views].at(-1) ?? [];
    const view = last?.selected;
    const collections = new Map<string, Collection>();
    for (const [kind, all] of snapshot.collections) {
      const before = baseOf(from?.collections.get(kind), view?.collections.get(kind));
      collections.set(
        kind,
        filterCollection(all, this.#ofKind(kind, this.#resourceFilter), before),
      );
    }
    const services = filterCollection(
      snapshot.services,
      this.#ofKind("ServiceEntry", this.#serviceFilter),
      baseOf(from?.services, view?.services),
    );
    const { settings, manifests, origins, portOrder } = snapshot;
    const more = {
      ...(manifests && { manifests }),
      ...(origins && { origins }),
      ...(portOrder && { portOrder }),
    };
    const selected = { collections, services, settings, ...more };
    const parts = this.#withSafeEntries(selected, snapshot.collections.get(RULE));
    const same = [snapshot, last?.served].find((one) => one && sameParts(parts, one));
    return { selected, served: same ?? withId(parts) };
  }

  #withSafeEntries(parts: SnapshotParts, rules: Collection | undefined): SnapshotParts {
    const entries = parts.collections.get(SERVICE_ENTRY);
    if (!this.#safeEntries || !entries || !rules || rules === parts.collections.get(RULE)) {
      return parts;
    }
    const kept = this.#safeEntries.keep(entries, rules);
    if (kept.version === entries.version) return parts;
    return { ...parts, collections: new Map(parts.collections).set(SERVICE_ENTRY, kept) };
  }
}

/** Adds a lazy id. Computing it serializes all settings, and there may be one view per rule. */
function withId(parts: SnapshotParts): Snapshot {
  let id: string | undefined;
  return {
    ...parts,
    get id() {
      return id ??= makeSnapshot(parts).id;
    },
  };
}

/** A collection and its selected subset. */
interface FilteredCollection {
  readonly all: Collection;
  readonly selected: Collection;
}

function baseOf(
  all: Collection | undefined,
  selected: Collection | undefined,
): FilteredCollection | undefined {
  return all === undefined || selected === undefined ? undefined : { all, selected };
}

/** Filters in time linear in the change from `before`. Returns `all` if everything is selected. */
function filterCollection(
  all: Collection,
  filter: ResourceFilter,
  before: FilteredCollection | undefined,
): Collection {
  if (before?.all === all) return before.selected;
  const selected = before === undefined
    ? all.patch([], namesOf(all, (resource) => !filter(resource)))
    : patchView(all, filter, before);
  // A subset of the same size is the whole collection.
  return selected.size === all.size ? all : selected;
}

function patchView(
  all: Collection,
  filter: ResourceFilter,
  before: FilteredCollection,
): Collection {
  const { changed, removed } = all.diff(before.all);
  const out = changed.filter((resource) => !filter(resource)).map((resource) => resource.name);
  return before.selected.patch(changed.filter(filter), [...removed, ...out]);
}

function namesOf(collection: Collection, wanted: ResourceFilter): string[] {
  const names: string[] = [];
  for (const resource of collection) if (wanted(resource)) names.push(resource.name);
  return names;
}

function sameParts(parts: SnapshotParts, snapshot: Snapshot): boolean {
  const { settings, services, manifests, origins, portOrder } = snapshot;
  if (parts.settings !== settings || parts.services !== services) return false;
  if (parts.manifests !== manifests) return false;
  if (parts.origins !== origins || parts.portOrder !== portOrder) return false;
  for (const [kind, collection] of parts.collections) {
    if (snapshot.collections.get(kind) !== collection) return false;
  }
  return true;
}

function selectsAll({ namespaces, labels, revision, rights }: Select): boolean {
  if (rights !== undefined) return false;
  return namespaces.length === 0 && Object.keys(labels).length === 0 && revision === undefined;
}

/** Returns a key that is equal for selections that give the same views. */
export function keyOf({ namespaces, labels, revision, rights }: Select): string {
  return canonicalJson([
    [...new Set(namespaces)].sort(),
    labels,
    revision ?? null,
    scopeKey(rights),
  ]);
}

function filterOf(
  { namespaces, labels, revision, rights }: Select,
  labelsOf: LabelsOf,
): ResourceFilter {
  const wanted = Object.entries(labels);
  const here = namespaceTest(namespaces);
  const allowed = namespaceTest(rights?.namespaces ?? []);
  return (resource) => {
    if (!here(resource.name) || !allowed(resource.name)) return false;
    if (wanted.length === 0 && revision === undefined) return true;
    const has = labelsOf(resource);
    if (revision !== undefined && !isOfRevision(has, revision)) return false;
    return wanted.every(([key, value]) => Object.hasOwn(has, key) && has[key] === value);
  };
}

function namespaceTest(patterns: readonly string[]): (name: string) => boolean {
  if (patterns.length === 0) return () => true;
  // Names are sorted, so the namespace is usually the same as the previous one.
  let last = "";
  let matches = matchesAny(patterns, last);
  return (name) => {
    const namespace = name.slice(0, Math.max(0, name.indexOf("/")));
    if (namespace === last) return matches;
    last = namespace;
    return matches = matchesAny(patterns, namespace);
  };
}

/** Decodes and caches the labels of resources. */
class LabelCache {
  readonly #known = new WeakMap<Resource, StringMap>();

  ofResource(resource: Resource): StringMap {
    return this.#cached(resource, () => {
      const { metadata } = mcpResourceCodec.decode(resource.bytes);
      return metadata && { ...labelsBeforeWithdrawal(metadata.annotations), ...metadata.labels };
    });
  }

  ofService(resource: Resource): StringMap {
    const read = () => (JSON.parse(decoder.decode(resource.bytes)) as ServiceRecord).service.labels;
    return this.#cached(resource, read);
  }

  #cached(resource: Resource, read: () => StringMap | undefined): StringMap {
    let labels = this.#known.get(resource);
    if (labels === undefined) {
      labels = read() ?? NO_LABELS;
      if (Object.keys(labels).length === 0) labels = NO_LABELS;
      this.#known.set(resource, labels);
    }
    return labels;
  }
}

const NO_LABELS: StringMap = {};
const decoder = new TextDecoder();
